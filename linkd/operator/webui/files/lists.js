// The list views: active calls, ended calls, DNs, clients and the audit log.
import {ask, find, mayAct, stream} from "./api.js";
import {$, ago, callLink, clock, count, dnLink, el, isCallID, nodeLink, number, table, time} from "./page.js";
import {latestStatus} from "./status.js";

/** @typedef {import("./cluster.js").Query} Query */

const address = (view, what, state) => `#${view}/${encodeURIComponent(what)}${state ? "?" + state : ""}`;

/** controls is a view's search field and its state filter. Both are kept in the address. */
function controls(view, what, hint, state, states) {
  const field = el("input", {type: "search", placeholder: hint, "aria-label": hint, value: what, id: "search"});
  return el("div", {id: "controls/" + view, class: "controls", "data-live": true},
    el("form", {"data-view": view, "data-state": state}, field),
    el("div", {class: "filters", role: "group", "aria-label": "Filter by state"}, Object.entries({"": "All", ...states}).map(([value, label]) =>
      el("a", {href: address(view, what, value), "aria-current": value == state && "true"}, label))));
}

$("view").addEventListener("submit", event => {
  event.preventDefault();
  const {view, state} = event.target.dataset;
  location.hash = address(view, $("search").value.trim(), state);
});

/**
 * oneCall is the result of a search for #ID. The call's own view covers active and ended calls, so the list
 * refers to it if it lacks the call.
 * @param {"Calls" | "CallHistory"} method
 * @param {string} id
 * @param {string} absent
 */
async function oneCall(method, id, absent) {
  if (!isCallID(id)) return {none: `"${id}" is not a call ID. A call ID is a positive number.`};
  return await find(method, {id}) ?? {none: [`Call ${id} ${absent}. `, el("a", {href: "#call/" + id}, "Look up this call")]};
}

/** digits removes the punctuation with which people write numbers. */
const digits = what => /^[+\d\s().-]+$/.test(what) ? what.replace(/[\s().-]/g, "") : what;

/** why explains an empty list. */
const why = reason => reason && el("p", {class: "finding degraded"}, `Reason: ${reason}.`);

const callStates = {alerting: "Alerting", connected: "Connected", hold: "Held", queued: "Queued", initiated: "Initiated", fail: "Failed"};

/** @param {Query} query */
export async function calls({subject, state}) {
  const what = digits(subject);
  const by = what.startsWith("@") ? {site: what.slice(1)} : {device: what};
  const said = await (what.startsWith("#") ? oneCall("Calls", what.slice(1), "is not active") : ask("Calls", {...by, state, pageSize: 100}));
  const now = number(said.applied?.nowMs);
  return [
    controls("calls", what, "DN, number, #call or @site", state, callStates),
    table(["Call", "Duration", "Calling", "Called", "Connections"], (said.calls ?? []).map(c => [
      callLink(c.id), ago(now - number(c.beganMs)), c.calling, c.called,
      (c.parties ?? []).map(p => `${p.device} ${p.state}`).join(", "),
    ]), said.none ?? (what || state ? "No active call matches." : "No active calls.")),
    why(said.emptyBecause),
    said.next && el("p", {class: "more"}, "Showing the first 100 calls. Search or filter to narrow the list."),
  ];
}

/** @param {Query} query */
export async function ended({subject, state, cursor: before = ""}) {
  const what = digits(subject);
  const said = await (what.startsWith("#") ? oneCall("CallHistory", what.slice(1), "is not among the ended calls") : ask("CallHistory", {device: what, before, most: 200}));
  const span = (from, to) => from && to && clock(number(to) - number(from));
  const shown = (said.calls ?? []).filter(c => !state || !!c.answeredMs == (state == "answered"));
  return [
    controls("ended", what, "DN, number or #call", state, {answered: "Answered", unanswered: "Not answered"}),
    table(["Call", "Ended", "Direction", "Calling", "Called", "Queue", "Agent", "Waited", "Talked", "Duration", "Outcome", "Detail"], shown.map(c => [
      callLink(c.id), time(c.endedMs, true), c.direction, c.calling, c.called, c.queue, c.agent, c.waitMs && clock(number(c.waitMs)),
      c.talkMs && clock(number(c.talkMs)), span(c.beganMs, c.endedMs), (c.outcome ?? "").replace("_", " ") + (c.gap ? " (gap)" : ""), c.how,
    ]), said.none ?? (what || state ? "No ended call on this page matches." : "No ended calls.")),
    why(said.emptyBecause),
    el("p", {class: "more"}, said.sinceMs && `History is available since ${time(said.sinceMs, true)}. `, "External numbers are masked. ",
      said.older && el("a", {href: `${address("ended", what)}?${state}?${said.older}`}, "Older calls")),
  ];
}

/** preceding is a text that sorts just before all texts with the given prefix. */
const preceding = prefix => prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) - 1) + "\uffff";

const dnStates = {
  in_call: "In a call", idle: "Idle", in_service: "In service", out_of_service: "Out of service", unmonitored: "Not monitored",
  ready: "Agent ready", notReady: "Agent not ready", workingAfterCall: "After-call work",
};

export const serviceOf = d => ({InSrv: "in service", OOS: "out of service"}[d.service] ?? d.service);
export const agentsOf = d => (d.agents ?? []).map(a => `${a.agent ?? ""}${a.group ? "@" + a.group : ""} ${a.state ?? ""}`).join(", ");

/** @param {Query} query */
export async function dns({subject: what, state}) {
  const {switches = []} = latestStatus();
  const site = what.startsWith("@") ? what.slice(1) : "", prefix = site ? "" : what;
  const lists = await Promise.all(switches.map(s => ask("Devices", {switch: s.name, site, state, after: prefix && `${s.name}/${preceding(prefix)}`, pageSize: 200})));
  const found = lists.flatMap(l => l.devices ?? []).filter(d => d.id.startsWith(prefix));
  const sites = Object.groupBy(found, d => d.owner || d.site || "");
  return [
    controls("dns", what, "DN, prefix or @site", state, dnStates),
    ...Object.keys(sites).sort().map(name => el("section", {id: "site/" + encodeURIComponent(name)}, name && el("h2", {}, name),
      table(["DN", "Name", "Switch", "Kind", "Service", "Monitored", "Agent", "Calls"], sites[name].map(d => [
        dnLink(d.switch, d.id), d.displayName, d.switch, d.kind, el("span", {class: d.service == "OOS" && "bad"}, serviceOf(d)), d.monitored ? "yes" : "no", agentsOf(d), (d.calls ?? []).map(callLink),
      ])))),
    lists.some(l => l.next && l.devices.at(-1).id.startsWith(prefix)) && el("p", {class: "more"}, "Showing the first 200 DNs of each switch. Search or filter to narrow the list."),
    !found.length && el("p", {class: "none"}, what || state ? "No DN matches." : "No DN is provisioned or monitored. Add DNs with linkctl dn import."),
  ];
}

/** sessionTable lists client sessions. now is the cluster's time in ms. */
export function sessionTable(sessions, now, none) {
  return table(["Client", "Switch", "Node", "Backlog", "Monitors", "Reconnects"], sessions.map(s => [
    `${s.name} ${s.seat ?? ""}`, s.switch, s.attached ? nodeLink(s.node) : absence(s, now),
    number(s.behind) ? count(s.behind, "event") : "none", s.monitors ?? 0, s.resumed ?? 0,
  ]), none);
}

function absence(session, now) {
  const cause = session.nodeUnreachable ? `${session.node} is unreachable` : "disconnected";
  return el("span", {class: "bad"}, `${cause}; the session expires in ${ago(number(session.endsMs) - number(now))}`);
}

function clientTable({clients = [], applied}) {
  const expiry = t => el("div", {class: t.state != "valid" && "bad"}, {valid: new Date(number(t.endsMs)).toLocaleDateString(), ended: "expired"}[t.state] ?? t.state);
  return table(["Client", "Kind", "State", "Node", "Open", "Lag", "Token expires", "Last rejection"], clients.map(c => [
    c.name, c.kind, el("span", {class: ["rejected", "failing", "away", "unknown"].includes(c.state) && "bad"}, c.state), c.node && nodeLink(c.node), c.connections ?? 0, number(c.lag),
    (c.tokens ?? []).map(expiry), c.rejection && `${ago(Math.max(0, number(applied.nowMs) - number(c.rejectedMs)))} ago: ${c.rejection}`,
  ]), "No client is configured or connected. Add one with linkctl client add.");
}

export async function clients() {
  const [list, said] = await Promise.all([ask("Clients/ListClients"), ask("Sessions")]);
  return [
    list.unreachable && el("p", {class: "bad"}, `The clients of these nodes may be missing: ${list.unreachable.join(", ")}.`),
    el("section", {}, clientTable(list)),
    el("section", {}, el("h2", {}, "CSTA and Cisco sessions"), sessionTable(said.sessions ?? [], said.applied.nowMs, "No client sessions.")),
  ];
}

export async function audit() {
  if (!mayAct()) return [el("p", {class: "none"}, "The audit log requires a token with the role operator or admin.")];
  await ask("Calls", {pageSize: 1}); // the stream does not report the age of the node's state
  const actions = [];
  for await (const a of stream("Actions", {last: 200})) actions.unshift(a);
  return [table(["Time", "User", "Source", "Action", "Outcome"], actions.map(a => [time(a.timeMs, true), a.who, a.from, a.what, a.outcome]), "The audit log is empty.")];
}
