// The overview: health, a drawing of the cluster, findings, nodes, switches and the last failover.
import {actionButton} from "./actions.js";
import {ask, mayAct} from "./api.js";
import {causes, span} from "./history.js";
import {$, ago, count, el, nodeLink, number, table, time} from "./page.js";
import {plot} from "./plot.js";
import {latestStatus} from "./status.js";
import {maxSwitches, topology} from "./topology.js";
import {headline, isLeaderless, notes, problems} from "./verdict.js";

const detailsMs = 9000; // rates, sites and the last failover change slowly

/** The last failover arrives in the background, because its request waits for every silent node. */
let failover;

/** @param {import("./cluster.js").Query} query */
export async function overview({cache}) {
  if (!cache.details || performance.now() - cache.detailsAt > detailsMs) {
    ask("Failover").then(response => failover = response.failover, () => failover = undefined);
    cache.details = await Promise.all([ask("Rates"), ask("Sites")]);
    cache.detailsAt = performance.now();
  }
  const [rates, sites] = cache.details, status = latestStatus(), may = mayAct();
  const drawing = topology({...status, clients: drawnClients(status), leaderless: isLeaderless(status)}, $("view").clientWidth);
  return [
    headline(status),
    problems(status),
    el("section", {id: "drawing", "data-live": true}, drawing),
    notes(status),
    el("section", {id: "nodes", "data-live": true}, el("h2", {}, "Nodes"), nodes(status, may)),
    (status.switches ?? []).map(s => aSwitch(s, status, rates, may)),
    sites.sites?.length > 1 && sites.sites.some(s => s.dns) && siteList(sites, isLeaderless(status)),
    failover && failover.steps[0].step != "elected" && lastFailover(failover),
    el("p", {class: "more"}, el("a", {href: "#history"}, "All failovers and alarms")),
  ];
}

/** drawnClients selects the CSTA and Cisco clients. One that has been away for long has no kind. */
function drawnClients({clients = []}) {
  return clients.filter(c => ["csta", "cisco", undefined].includes(c.kind)).map(c => ({...c, lost: c.state != "connected"}));
}

function aSwitch(s, status, {switches = [], lastMs, everyMs}, may) {
  const r = switches.find(r => r.switch == s.name) ?? {};
  const links = Object.groupBy((status.links ?? []).filter(l => l.switch == s.name), l => l.name);
  const over = {lastMs: number(lastMs) || number(status.applied.nowMs), everyMs: number(everyMs) || 10000};
  return el("section", {id: "switch/" + s.name, class: "switch"},
    el("h2", {}, `Switch ${s.name}: ${s.status}${s.reason ? ", " + s.reason : ""}`),
    el("p", {class: "summary"}, isLeaderless(status) && "Old count: ", `${number(s.monitored)} of ${count(s.devices, "DN")} monitored.`,
      !s.monitored && " The switch reports no calls until a CTI client starts a monitor, or monitor_all = true is set for its provisioned DNs."),
    el("div", {class: "plots"}, plot("calls/s", r.calls, over), plot("events/s", r.events, over), plot("ms round trip to the switch", r.roundTrip, over)),
    s.servers ? servers(s, links, status) : undrawnLinks(s, links, status),
    may && linkButtons(s, links, status),
    may && resyncButton(s));
}

function resyncButton({name}) {
  return actionButton({
    label: "Resync", name: `Resync switch ${name}`, question: `Resync all calls with switch ${name}?`, method: "Resync", request: {switch: name},
    effect: "Holdline requests a snapshot of every monitored device. Calls that the switch no longer has are cleared, and clients receive the events.",
  });
}

function linkButtons(s, links, status) {
  if (s.servers) return [];
  const standbys = Object.keys(links).filter(name => linkState(s, links[name], status) == "standby");
  return standbys.map(name => actionButton({
    label: `Make link ${name} active`, name: `Make link ${name} active`, question: `Make ${name} the active link of switch ${s.name}?`,
    effect: "Holdline switches over now. Clients stay connected and calls are not affected.", method: "ChangeLink", request: {link: name, action: "SWITCH"},
  }));
}

/** undrawnLinks lists the links for which the drawing is not enough: those in trouble, and those of further switches. */
function undrawnLinks(s, links, status) {
  const works = on => /^(active|standby)$/.test(linkState(s, on, status)) && on.every(l => l.state != "down");
  const listed = Object.entries(links).filter(([, on]) => !works(on) || status.switches.indexOf(s) >= maxSwitches);
  return listed.length > 0 && table([], listed.map(([name, on]) => ["Link " + name, linkState(s, on, status), on.map(connection)]));
}

/** linkState sums up the nodes' connections on one link. An idle link is a standby, unless it has failed or its site is lost. */
function linkState(s, connections, {health, members}) {
  const has = states => connections.some(l => states.includes(l.state) && !l.silentMs);
  if (has(["active"])) return "active";
  if (s.link == connections[0].name && health == "no_leader") return "last active";
  if (has(["disabled"])) return "disabled";
  if (has(["spare", "standby"])) return "standby";
  if (connections.some(l => l.silentMs)) return "silent";
  const atItsSite = members.filter(m => m.site && connections.some(l => l.site == m.site));
  if (atItsSite.length && atItsSite.every(m => m.error)) return "site unreachable";
  return has(["idle"]) && !has(["down", "connecting"]) ? "standby" : "down";
}

function connection(l) {
  return el("span", {title: l.lastError, class: /down|unreach/.test(l.state) && "bad"}, `${l.node} ${l.state}`);
}

/** servers lists a switch's separate servers. links has the nodes' connections to each. */
function servers(s, links, {applied}) {
  return table(["Server", "Address", "State", "Calls", "Connections"], s.servers.map(server => [
    server.link, server.address, serverState(server, number(applied.nowMs)), String(number(server.calls)), (links[server.link] ?? []).map(connection),
  ]));
}

function serverState({state, sameAs, sinceMs}, now) {
  if (sameAs) return el("span", {class: "bad"}, "duplicate of " + sameAs);
  return el("span", {class: state == "down" && "bad"}, sinceMs ? `${state} for ${ago(now - number(sinceMs))}` : state);
}

/** siteList counts the calls and DNs of the sites that have DNs. */
function siteList({sites, dnsWithoutSite, callsWithoutSite}, isOld) {
  const filter = (view, s, text) => el("a", {href: `#${view}/@${encodeURIComponent(s.name)}`}, text);
  return el("section", {id: "sites"}, el("h2", {}, "Calls and DNs by site", isOld && " (old counts)"),
    table([], sites.filter(s => s.dns).map(s => [
      s.name, filter("calls", s, count(s.calls, "call")), filter("dns", s, count(s.dns, "DN")),
      s.outOfService && el("span", {class: "bad"}, `${s.outOfService} out of service`),
    ])),
    dnsWithoutSite && el("p", {class: "more"}, `${count(dnsWithoutSite, "DN")} and ${count(callsWithoutSite, "call")} belong to no site.`));
}

/** nodeState is a member's state, with its duration if the node knows when it began. */
export function nodeState(m, now) {
  if (m.error) return el("span", {class: "bad"}, `${m.state}: ${m.error}`);
  return m.stateSinceMs ? `${m.state} for ${ago(now - number(m.stateSinceMs))}` : m.state;
}

export const uptime = (m, now) => !m.error && m.sinceMs && ago(now - number(m.sinceMs));

function nodes({members, applied}, may) {
  const now = number(applied.nowMs);
  return table(["Node", "Site", "State", "Uptime", "Version", "Lag", ""], members.map(m => [
    m.edge ? el("span", {}, nodeLink(m.id), " (edge)") : nodeLink(m.id), m.site,
    m.error ? el("span", {class: "bad", title: m.error}, m.state) : nodeState(m, now), uptime(m, now), m.version, !m.error && lag(m),
    may && !m.error && [switchoverButton(m), drainButton(m)],
  ]));
}

/** lag is the time that a member needs to store the leader's entries, and the number that it has yet to apply. */
function lag({lagMs, behind}) {
  return span(number(lagMs)) + (number(behind) > 1 ? `, ${behind} entries` : "");
}

function switchoverButton({id, voter, state}) {
  return voter && state == "follower" && actionButton({
    label: "Make leader", name: `Make ${id} the leader`, question: `Make ${id} the leader?`, method: "TransferLeader", request: {to: id, progressMs: 3000},
    effect: "Holdline makes a planned switchover, unless the node's standby is still starting. Leader placement may move leadership again.",
  });
}

function drainButton({id, edge, state}) {
  const button = (label, effect, request) => actionButton({label, name: `${label} ${id}`, question: `${label} ${id}?`, effect, method: "DrainMember", request});
  if (state == "drained") return button("Undrain", "The node can become leader and accept clients again.", {id, back: true});
  const effect = edge ? "The edge reports disabled to its clients until it is undrained." :
    "The node transfers leadership and disconnects its clients, which resume their sessions on other nodes. It stays drained until it is undrained.";
  return button("Drain", effect, {id});
}

const steps = {
  "old leader last heard": "Leader lost", "stream ended": "Leader lost", "process found ended": "Leader lost", "asked to lead": "Switchover requested",
  elected: "Leader elected", "link claimed": "Link claimed", "event told": "First event to the leader's own clients", "all verified": "Resync complete",
};

function lastFailover(f) {
  const seen = new Map();
  for (const s of f.steps) if (steps[s.step] && !seen.has(steps[s.step])) seen.set(steps[s.step], number(s.afterUs) / 1000);
  return el("section", {id: "failover"}, el("h2", {}, "Last failover"),
    el("p", {class: "summary"}, `${time(f.beganMs, true)}, ${causes[f.kind]}; new leader ${f.node}`),
    el("ol", {class: "steps"}, [...seen].map(([step, ms]) => el("li", {}, step, el("small", {}, span(ms))))));
}
