// The overview: health, a drawing of the cluster, findings, nodes, switches and the last failover.
import {ask, hear, know, mayAct, seldom} from "./api.js";
import {causes, span} from "./history.js";
import {$, ago, count, el, nodeLink, number, table, time} from "./page.js";
import {maxSwitches, topology} from "./topology.js";
import {headline, isLeaderless, notes, problems} from "./verdict.js";

export async function overview() {
  const [status, {failover}, rates, sites] = await Promise.all([ask("Status"), seldom("Failover"), seldom("Rates"), seldom("Sites")]);
  const may = mayAct() && !isLeaderless(status);
  know(status.members.map(m => m.apiAddress));
  return [
    headline(status),
    problems(status),
    el("section", {}, topology({...status, clients: drawnClients(status), leaderless: isLeaderless(status)}, $("view").clientWidth)),
    notes(status),
    el("section", {}, el("h2", {}, "Nodes"), nodes(status, may)),
    (status.switches ?? []).map(s => aSwitch(s, status, rates, may)),
    sites.sites?.length > 1 && sites.sites.some(s => s.dns) && siteList(sites, isLeaderless(status)),
    failover && failover.kind != "start" && lastFailover(failover),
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
  const over = {last: number(lastMs) || number(status.applied.nowMs), every: number(everyMs) || 10000};
  return el("section", {class: "switch"},
    el("h2", {}, `Switch ${s.name}: ${s.status}${s.reason ? ", " + s.reason : ""}`),
    el("p", {class: "summary"}, isLeaderless(status) && "Old count: ", `${number(s.monitored)} of ${count(s.devices, "DN")} monitored.`,
      !s.monitored && " The switch reports no calls until a CTI client starts a monitor, or monitor_all = true is set for its provisioned DNs."),
    el("div", {class: "plots"}, plot("calls/s", r.calls, over), plot("events/s", r.events, over), plot("ms round trip to the switch", r.roundTrip, over)),
    s.servers ? servers(s, links, status) : undrawnLinks(s, links, status),
    may && linkButtons(s, links, status),
    may && act("Resync", `Resync all calls with switch ${s.name}?`,
      "Holdline requests a snapshot of every monitored device. Calls that the switch no longer has are cleared, and clients receive the events.", "Resync", {switch: s.name}));
}

function linkButtons(s, links, status) {
  if (s.servers) return [];
  const standbys = Object.keys(links).filter(name => linkState(s, links[name], status) == "standby");
  return standbys.map(name => act(`Make link ${name} active`, `Make ${name} the active link of switch ${s.name}?`,
    "Holdline switches over now. Clients stay connected and calls are not affected.", "ChangeLink", {link: name, action: "SWITCH"}));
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
  return el("section", {}, el("h2", {}, "Calls and DNs by site", isOld && " (old counts)"),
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

function switchoverButton(m) {
  return m.voter && m.state == "follower" && act("Make leader", `Make ${m.id} the leader?`,
    "Holdline makes a planned switchover, unless the node's standby is still starting. Leader placement may move leadership again.",
    "TransferLeader", {to: m.id, progressMs: 3000});
}

function drainButton(m) {
  if (m.state == "drained") return act("Undrain", `Undrain ${m.id}?`, "The node can become leader and accept clients again.", "DrainMember", {id: m.id, back: true});
  const effect = m.edge ? "The edge reports disabled to its clients until it is undrained." :
    "The node transfers leadership and disconnects its clients, which resume their sessions on other nodes. It stays drained until it is undrained.";
  return act("Drain", `Drain ${m.id}?`, effect, "DrainMember", {id: m.id});
}

const steps = {
  "old leader last heard": "Leader lost", "stream ended": "Leader lost", "process found ended": "Leader lost", "asked to lead": "Switchover requested",
  elected: "Leader elected", "link claimed": "Link claimed", "event told": "First event to the leader's own clients", "all verified": "Resync complete",
};

function lastFailover(f) {
  const seen = new Map();
  for (const s of f.steps) if (steps[s.step] && !seen.has(steps[s.step])) seen.set(steps[s.step], number(s.afterUs) / 1000);
  return el("section", {}, el("h2", {}, "Last failover"),
    el("p", {class: "summary"}, `${time(f.beganMs, true)}, ${causes[f.kind]}; new leader ${f.node}`),
    el("ol", {class: "steps"}, [...seen].map(([step, ms]) => el("li", {}, step, el("small", {}, span(ms))))));
}

/** plot draws up to an hour of values, which are every ms apart and end at last, and states the newest. */
function plot(what, values = [], {last, every}) {
  const now = values.at(-1) ?? "–", box = el("figure", {}, el("figcaption", {}, el("b", {}, now < 10 ? now.toFixed(1) : Math.round(now) || now), " " + what));
  const all = [...Array(Math.max(0, 60 - values.length)).fill(null), ...values]; // ten minutes at least
  const dark = matchMedia("(prefers-color-scheme: dark)").matches, room = $("view").clientWidth;
  const line = {stroke: dark ? "#2c3036" : "#e5e2dd", width: 1};
  const axis = {stroke: dark ? "#9a9fa8" : "#686d75", font: "11px system-ui, sans-serif", grid: line, ticks: {...line, size: 4}};
  const minute = s => new Date(s * 1000).toLocaleTimeString([], {hourCycle: "h23", hour: "2-digit", minute: "2-digit"});
  new uPlot({
    width: room < 760 ? room : Math.floor((room - 2 * 24) / 3), height: 130, padding: [8, 16, 0, 0], legend: {show: false}, cursor: {show: false},
    axes: [{...axis, size: 26, space: 60, values: (_, ticks) => ticks.map(minute)}, {...axis, size: 46, space: 26}],
    scales: {y: {range: (_, low, high) => [0, Math.max(1, high * 1.1)]}},
    series: [{}, {stroke: dark ? "#4cc7a2" : "#0b7a5e", width: 1.5, points: {show: false}}],
  }, [all.map((_, i) => (last - (all.length - 1 - i) * every) / 1000), all], box);
  return box;
}

/** say tells what came of a button; it stays until the next one, or another view. */
function say(text) {
  $("outcome").hidden = false;
  $("outcome").textContent = text;
}

function compared(p) {
  const calls = `${count(p.cleared, "stuck connection")} cleared, ${count(p.found, "missing connection")} added`;
  return p.finished ? `Resync of switch ${p.switch} complete: ${calls}.` : `Resync of switch ${p.switch}: ${p.done ?? 0} of ${p.total ?? 0} devices; ${calls}.`;
}

/** act is a button for something that is done once it was said what it does. */
function act(label, question, happens, method, request) {
  return el("button", {class: "act", onclick: () => {
    const sure = $("sure");
    sure.querySelector("h1").textContent = question;
    sure.querySelector("p").textContent = happens;
    sure.querySelector(".does").textContent = label;
    sure.returnValue = "no";
    sure.addEventListener("close", async () => {
      if (sure.returnValue != "yes") return;
      say(`${label}: in progress…`);
      try {
        if (method == "Resync") for await (const p of hear(method, request)) say(compared(p));
        else {
          await ask(method, request);
          say(`${label}: done.`);
        }
      } catch (e) {
        say(`${label} failed: ${e.message}`);
      }
    }, {once: true});
    sure.showModal();
  }}, label);
}
