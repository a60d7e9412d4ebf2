// Draws a cluster from top to bottom: switches, links or servers, and in each site its voters, clients and edges.
import {count, el} from "./page.js";

export const maxSwitches = 3;
const maxClientNames = 3, maxEdges = 3;
const minColumn = 80, maxBox = 128, lineHeight = 17, charWidth = 6.4; // px

/** The kind of line for each state of an open connection. */
const connectionKinds = {active: "active", standby: "standby", spare: "standby", draining: "standby"};

/** The kind of box and line for each state of a separate server. */
const serverKinds = {up: "active", down: "down", duplicate: "standby"};

function svg(tag, attributes, ...children) {
  const e = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) e.setAttribute(name, value);
  e.append(...children.flat());
  return e;
}

function shorten(text, width) {
  const room = Math.floor(width / charWidth);
  return text.length > room ? text.slice(0, room - 1) + "…" : text;
}

/** spread places boxes side by side between left and left + width. x is a box's centre, and y its top. */
function spread(boxes, left, width, y) {
  const column = width / boxes.length;
  boxes.forEach((box, i) => Object.assign(box, {
    x: left + (i + 0.5) * column, y, width: Math.min(maxBox, column - 16), height: box.lines.length * lineHeight + 12,
  }));
}

function drawBox({x, y, width, height, lines, classes}) {
  return svg("g", {class: "box " + classes}, svg("title", {}, lines.join(", ")),
    svg("rect", {x: x - width / 2, y, width, height, rx: 8}),
    lines.map((line, i) => svg("text", {x, y: y + 2 + (i + 1) * lineHeight}, shorten(line, width))));
}

function drawLine(from, to, kind) {
  const top = from.y + from.height, middle = (top + to.y) / 2;
  return svg("path", {class: kind, d: `M${from.x} ${top}C${from.x} ${middle} ${to.x} ${middle} ${to.x} ${to.y}`});
}

function drawSite({name, left, width, nodes, edges}, y, height) {
  const lost = [...nodes, ...edges].every(n => n.down);
  return svg("g", {class: lost ? "site down" : "site"}, svg("rect", {x: left + 3, y, width: width - 6, height, rx: 12}),
    svg("text", {x: left + 10, y: y + 17}, shorten(name == "default" ? "" : name, width - 16)));
}

/** linkBox summarises the connections of all nodes to one link. A separate server shows its own state instead. */
function linkBox(connections, servers) {
  const {name, site, switch: sw} = connections.find(c => c.site) ?? connections[0];
  const server = servers.find(s => s.link == name);
  if (server) {
    const kind = serverKinds[server.state] ?? "idle";
    const state = server.state == "up" ? count(server.calls, "call") : server.state;
    return {site, sw, kind, connections, classes: "link " + kind, lines: ["server " + name, state]};
  }
  const states = connections.map(c => connectionKinds[c.state] ?? c.state);
  const kind = ["active", "standby", "disabled", "down"].find(k => states.includes(k)) ?? "idle";
  return {site, sw, kind, connections, classes: "link " + kind, lines: ["link " + name, kind]};
}

/** nameLines lists clients, or counts them if they need more than so many lines. */
function nameLines(clients, most) {
  const names = [...new Set(clients.map(c => c.name))];
  return names.length > most ? [count(names.length, "client")] : names;
}

/** nodeBox stands for one node, or for the many edges of a site. */
function nodeBox(members, clients) {
  const [first] = members, up = members.filter(m => !m.error), down = up.length == 0;
  const own = clients.filter(c => members.some(m => m.id == c.node)), drawn = down ? own : own.filter(c => !c.lost);
  return {
    id: first.id, down, classes: "node " + (down ? "down" : first.state == "leader" ? "active" : ""),
    lines: members.length == 1 ? [first.id, first.edge && !down ? "edge" : first.state] : [count(members.length, "edge"), `${up.length} up`],
    clients: {drawn, classes: down ? "clients down" : "clients", lines: nameLines(drawn, maxClientNames)},
  };
}

/** absentBoxes returns one box for the lost clients that no node's box has, or none. */
function absentBoxes(clients, nodes) {
  const absent = clients.filter(c => c.lost && !nodes.some(n => n.clients.drawn.includes(c)));
  return absent.length ? [{classes: "clients down", lines: [...nameLines(absent, maxClientNames), "not connected"]}] : [];
}

/** groupBySite returns the sites with their boxes. */
function groupBySite(members, links, clients) {
  return [...Map.groupBy(members, m => m.site || "default")].map(([name, here]) => {
    const own = clients.filter(c => c.site == name || here.some(m => m.id == c.node)), all = here.filter(m => m.edge);
    const nodes = here.filter(m => !m.edge).map(m => nodeBox([m], own));
    const edges = (all.length > maxEdges ? [all] : all.map(m => [m])).map(group => nodeBox(group, own));
    return {name, nodes, edges, clients: own, absent: absentBoxes(own, [...nodes, ...edges]), links: links.filter(l => l.site == name)};
  });
}

/** stack places a site's edges, their clients and its absent clients below each other from y on, and returns where they end. */
function stack(site, y) {
  const boxes = [...site.edges.flatMap(edge => [edge, edge.clients]), ...site.absent];
  for (const box of boxes.filter(b => b.lines.length)) {
    spread([box], site.left, site.width, y);
    y += box.height + 12;
  }
  return y;
}

/** drawReplication joins an edge to the voters' line, which runs at y between two x, past the boxes above it. */
function drawReplication(edge, y, from, to) {
  const side = edge.x < (from + to) / 2 ? 1 : -1, x = edge.x + side * (edge.width / 2 + (edge.width < maxBox ? 4 : 16));
  return svg("path", {class: "raft branch", d: `M${edge.x} ${edge.y + edge.height / 2}H${x}V${y}H${Math.min(Math.max(x, from), to)}`});
}

/**
 * topology draws the operator API's members, switches and links, into so many px if they fit. Each client
 * has a name and a node, and is lost if it receives no events. A leaderless cluster replicates and delivers nothing.
 */
export function topology({members, switches = [], links = [], clients = [], leaderless = false}, room) {
  const switchBoxes = switches.slice(0, maxSwitches).map(s => ({name: s.name, classes: "", lines: ["switch " + s.name]}));
  const switchBox = name => switchBoxes.find(s => s.name == name);
  const servers = switches.flatMap(s => s.servers ?? []);
  const linkBoxes = [...Map.groupBy(links.filter(l => switchBox(l.switch)), l => l.name).values()].map(c => linkBox(c, servers));
  const sites = groupBySite(members, linkBoxes, clients), nodes = sites.flatMap(s => s.nodes);
  const outside = linkBoxes.filter(l => !sites.some(s => s.links.includes(l)));

  const columnsOf = site => Math.max(1, site.nodes.length, site.links.length);
  const columns = sites.reduce((sum, site) => sum + columnsOf(site), 0);
  const width = Math.max(room, Math.max(columns, outside.length) * minColumn);
  const sitesY = outside.length ? 140 : 56, nodesY = sitesY + (outside.length < linkBoxes.length ? 124 : 26), clientsY = nodesY + 58;
  spread(outside, 0, width, 60);
  let left = 0;
  for (const site of sites) {
    Object.assign(site, {left, width: width * columnsOf(site) / columns});
    spread(site.links, left, site.width, sitesY + 26);
    spread(site.nodes, left, site.width, nodesY);
    spread(site.nodes.map(n => n.clients), left, site.width, clientsY);
    left += site.width;
  }
  spread(switchBoxes, 0, width, 1);
  if (switchBoxes.length == 1 && linkBoxes.length) switchBoxes[0].x = linkBoxes.reduce((sum, l) => sum + l.x, 0) / linkBoxes.length;

  const hasClients = n => n.clients.lines.length > 0;
  const edgesY = clientsY + Math.max(0, ...nodes.filter(hasClients).map(n => n.clients.height + 18));
  const sitesEnd = Math.max(edgesY, ...sites.map(site => stack(site, edgesY)));
  const siteless = absentBoxes(clients.filter(c => !sites.some(s => s.clients.includes(c))), []);
  spread(siteless, 0, width, sitesEnd + 10);
  for (const box of siteless) box.width = width - 6; // so that it is below no single site
  const height = Math.max(sitesEnd, ...siteless.map(b => b.y + b.height)) + 2;
  const edges = sites.flatMap(s => s.edges), absent = [...sites.flatMap(s => s.absent), ...siteless];

  const up = nodes.filter(n => !n.down), serving = [...nodes, ...edges].filter(hasClients);
  const connections = linkBoxes.flatMap(link => link.connections.flatMap(c =>
    up.filter(n => n.id == c.node && connectionKinds[c.state]).map(n => drawLine(link, n, connectionKinds[c.state]))));
  const label = [...linkBoxes, ...nodes, ...edges, ...absent].map(b => b.lines.join(" ")).join(", ");
  const drawing = svg("svg", {width, height, role: "img", "aria-label": label},
    sites.map(site => drawSite(site, sitesY, sitesEnd - sitesY)),
    !leaderless && up.length > 1 ? svg("path", {class: "raft", d: `M${up[0].x} ${nodesY + up[0].height / 2}H${up.at(-1).x}`}) : [],
    edges.filter(e => !leaderless && !e.down && up.length).map(e => drawReplication(e, nodesY + up[0].height / 2, up[0].x, up.at(-1).x)),
    linkBoxes.map(link => drawLine(switchBox(link.sw), link, link.kind)),
    connections,
    serving.map(n => drawLine(n, n.clients, n.down ? "down" : leaderless ? "idle" : "active")),
    [...switchBoxes, ...linkBoxes, ...nodes, ...edges, ...serving.map(n => n.clients), ...absent].map(drawBox));
  return el("figure", {class: "topology"}, drawing, el("figcaption", {},
    el("span", {class: "active"}, "events"), el("span", {class: "standby"}, "standby connection"), el("span", {class: "raft"}, "Raft replication"),
    switches.length > maxSwitches && `The first ${maxSwitches} of ${switches.length} switches are shown.`));
}
