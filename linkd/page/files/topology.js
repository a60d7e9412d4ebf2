// Draws a cluster from top to bottom: switches, links or servers, the nodes in their sites, and clients.
import {count, el} from "./page.js";

const maxSwitches = 3, maxClientNames = 3;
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

function drawSite({name, left, width, nodes}, y, height) {
  const lost = nodes.every(n => n.down);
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

/** nodeBox stands for one node, or for all edges. */
function nodeBox(members, clients) {
  const [first] = members, up = members.filter(m => !m.error), down = up.length == 0;
  const own = clients.filter(c => members.some(m => m.id == c.node)), drawn = down ? own : own.filter(c => !c.lost);
  return {
    id: first.id, down, classes: "node " + (down ? "down" : first.state == "leader" ? "active" : ""),
    lines: members.length == 1 ? [first.id, first.edge && !down ? "edge" : first.state] : [count(members.length, "edge"), `${up.length} up`],
    clients: {drawn, classes: down ? "clients down" : "clients", lines: nameLines(drawn, maxClientNames)},
  };
}

/** groupBySite returns the sites with their nodes and links. The edges form a group without a name. */
function groupBySite(members, links, clients) {
  const sites = [...Map.groupBy(members.filter(m => !m.edge), m => m.site ?? "default")].map(([name, here]) =>
    ({name, nodes: here.map(m => nodeBox([m], clients)), links: links.filter(l => l.site == name)}));
  const edges = members.filter(m => m.edge);
  if (edges.length) sites.push({nodes: [nodeBox(edges, clients)], links: []});
  return sites;
}

/**
 * topology draws the operator API's members, switches and links, into so many px if they fit. Each client
 * has a name and a node, and is lost if it receives no events.
 */
export function topology({members, switches = [], links = [], clients = []}, room) {
  const switchBoxes = switches.slice(0, maxSwitches).map(s => ({name: s.name, classes: "", lines: ["switch " + s.name]}));
  const switchBox = name => switchBoxes.find(s => s.name == name);
  const servers = switches.flatMap(s => s.servers ?? []);
  const linkBoxes = [...Map.groupBy(links.filter(l => switchBox(l.switch)), l => l.name).values()].map(c => linkBox(c, servers));
  const sites = groupBySite(members, linkBoxes, clients), nodes = sites.flatMap(s => s.nodes);
  const outside = linkBoxes.filter(l => !sites.some(s => s.links.includes(l)));

  const columnsOf = site => Math.max(site.nodes.length, site.links.length);
  const columns = sites.reduce((sum, site) => sum + columnsOf(site), 0);
  const width = Math.max(room, Math.max(columns, outside.length) * minColumn);
  const sitesY = outside.length ? 140 : 56, nodesY = sitesY + (outside.length < linkBoxes.length ? 124 : 26), clientsY = nodesY + 78;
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

  const absent = clients.filter(c => c.lost && !nodes.some(n => n.clients.drawn.includes(c)));
  const absentBoxes = nameLines(absent, maxClientNames).map(name => ({classes: "clients down", lines: [name, "not connected"]}));
  const serving = nodes.filter(n => n.clients.lines.length);
  const absentY = clientsY + Math.max(0, ...serving.map(n => n.clients.height + 14));
  spread(absentBoxes, 0, width, absentY);
  const height = Math.max(clientsY + maxClientNames * lineHeight + 14, ...absentBoxes.map(b => b.y + b.height + 2));

  const up = nodes.filter(n => !n.down);
  const connections = linkBoxes.flatMap(link => link.connections.flatMap(c =>
    up.filter(n => n.id == c.node && connectionKinds[c.state]).map(n => drawLine(link, n, connectionKinds[c.state]))));
  const label = [...linkBoxes, ...nodes, ...absentBoxes].map(b => b.lines.join(" ")).join(", ");
  const drawing = svg("svg", {width, height, role: "img", "aria-label": label},
    up.length > 1 ? svg("path", {class: "raft", d: `M${up[0].x} ${nodesY + up[0].height / 2}H${up.at(-1).x}`}) : [],
    sites.filter(site => site.name).map(site => drawSite(site, sitesY, nodesY + 58 - sitesY)),
    linkBoxes.map(link => drawLine(switchBox(link.sw), link, link.kind)),
    connections,
    serving.map(n => drawLine(n, n.clients, n.down ? "down" : "active")),
    [...switchBoxes, ...linkBoxes, ...nodes, ...serving.map(n => n.clients), ...absentBoxes].map(drawBox));
  return el("figure", {class: "topology"}, drawing, el("figcaption", {},
    el("span", {class: "active"}, "events"), el("span", {class: "standby"}, "standby connection"), el("span", {class: "raft"}, "Raft replication"),
    switches.length > maxSwitches && `The first ${maxSwitches} of ${switches.length} switches are shown.`));
}
