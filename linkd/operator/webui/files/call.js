// One call's life: what the switch said, what each client was told and asked for, in order.
import {ask, find, stream} from "./api.js";
import {clock, el, isCallID, number, time} from "./page.js";

const row = 36, top = 44;

/**
 * showCall traces a call again only when it has changed, because a trace queries every node.
 * @param {import("./cluster.js").Query} query
 */
export async function showCall({subject: id, cache}) {
  if (!isCallID(id)) return [el("p", {class: "none"}, `"${id}" is not a call ID. `, el("a", {href: "#calls"}, "List the active calls"))];
  const active = cache.ending ? undefined : (await find("Calls", {id}))?.calls[0];
  if (!active) cache.ending ??= await ending(id);
  const version = active ? number(active.version) : "ended";
  if (cache.version !== version) {
    cache.sequence = await sequence(active?.id ?? id);
    cache.version = version;
  }
  return [el("section", {}, el("h1", {}, `Call ${id}`), el("p", {}, active ? summary(active) : cache.ending)), ...cache.sequence];
}

/**
 * ending describes a call that is not active, or says why the history lacks it.
 * @param {string} id
 */
async function ending(id) {
  try {
    return endedSummary((await ask("CallHistory", {id})).calls[0]);
  } catch (e) {
    if (e.code != "not_found") throw e;
    return e.message[0].toUpperCase() + e.message.slice(1) + ".";
  }
}

/** @param {string} id */
async function sequence(id) {
  const [{sessions = []}, {failover}, events, {messages, nodes}] = await Promise.all([ask("Sessions"), ask("Failover"), inFeed(id), traced(id)]);
  const all = once([...messages.filter(m => !/^Snapshot/.test(m.name)), ...remembered(events, messages, nodes, sessions)]);
  const clients = [...new Set(all.map(m => m.client).filter(Boolean))].sort();
  return [
    all.length ? el("div", {class: "diagram", tabindex: 0}, diagram(all, clients, failover)) : el("p", {}, "No trace messages are available for this call."),
    all.some(m => m.remembered) && el("p", {class: "more"}, "Dashed lines are reconstructed from the feed: the node that delivered them has restarted or is unreachable."),
  ];
}

/** @param {string} call */
async function traced(call) {
  const messages = [], nodes = [];
  for await (const part of stream("Trace", {call, most: 1000, fields: true}, {idleMs: 40000})) { // it may have to wait for other traces
    messages.push(...part.messages ?? []);
    nodes.push(...part.nodes ?? []);
  }
  return {messages, nodes};
}

function summary(c) {
  return `From ${c.calling || "unknown"} to ${c.called || "unknown"}, active since ${time(c.beganMs)}: ` + (c.parties ?? []).map(p => `${p.device} ${p.state}`).join(", ") + ".";
}

function endedSummary(c) {
  const answered = c.answeredMs ? `answered at ${time(c.answeredMs)}${c.agent ? " by agent " + c.agent : c.answeredBy ? " by " + c.answeredBy : ""}` : "not answered";
  return [
    `From ${c.calling || "unknown"} to ${c.called || "unknown"}`, c.queue && `queue ${c.queue}`, answered, `ended at ${time(c.endedMs, true)}`,
    c.beganMs && `duration ${clock(number(c.endedMs) - number(c.beganMs))}`, c.direction, c.outcome && `outcome ${c.outcome.replace("_", " ")}`,
    c.gap && "events may be missing",
  ].filter(Boolean).join(", ") + (c.how ? `: ${c.how}.` : ".");
}

async function inFeed(call) {
  const events = [];
  for await (const e of stream("Watch", {call, fromStart: true}, {idleMs: 800, endless: true})) if (e.kind == "call") events.push(e);
  return events;
}

/** kind is what an event is called, whatever the protocol: TransferedEvent, CALL_TRANSFERRED_EVENT. */
const kind = name => name.toLowerCase().replace(/[^a-z]|event$/g, "").replace(/^call(?!information)/, "").replace("rr", "r");

/** remembered are events that clients were told by a node whose own memory ended with it: a session knows how far it was told. */
function remembered(events, messages, nodes, sessions) {
  const place = text => (text ?? "0.0").split(".").map(Number), before = ([a, b], [c, d]) => a < c || a == c && b <= d;
  const forgot = Math.max(...nodes.map(n => n.error ? Infinity : number(n.sinceMs)));
  return events.filter(e => number(e.timeMs) < forgot).flatMap(e => {
    const same = messages.filter(m => kind(m.name) == kind(e.event) && Math.abs(number(m.timeMs) - number(e.timeMs)) < 5000);
    const timeMs = Math.max(number(e.timeMs), ...same.filter(m => !m.client).slice(0, 1).map(m => number(m.timeMs))) + 1;
    return sessions
      .filter(s => number(s.openedMs) <= number(e.timeMs) && before(place(e.position), place(s.delivered)) && !same.some(m => m.client == s.name))
      .map(s => ({timeMs, client: s.name, sent: true, name: e.event, device: e.device, text: e.text, remembered: true}));
  });
}

/** once takes together what was said for several monitors, or on several links. The second time on one of them it is news. */
function once(messages) {
  const out = [];
  for (const m of messages.sort((a, b) => a.timeMs - b.timeMs)) {
    const heard = [m.node, m.link, m.fields?.find(f => /^monitor/i.test(f.name))?.value].join();
    const same = out.find(o => o.client == m.client && !o.sent == !m.sent && o.name == m.name && o.device == m.device && m.timeMs - o.timeMs < 3000 && !o.heard.has(heard));
    if (same) same.heard.add(heard);
    else out.push({...m, heard: new Set([heard])});
  }
  return out;
}

function svg(tag, attributes, text) {
  const e = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [name, value] of Object.entries(attributes)) e.setAttribute(name, value);
  if (text) e.textContent = text;
  return e;
}

function diagram(messages, clients, failover) {
  const lanes = ["Switch", "Holdline", ...clients], lane = Math.max(210, 900 / (lanes.length - 1)), x = i => 150 + i * lane;
  const lines = [...messages];
  const broke = number(failover?.beganMs);
  if (broke > messages[0].timeMs && broke < messages.at(-1).timeMs) {
    lines.splice(lines.findIndex(m => m.timeMs > broke), 0, {timeMs: broke, failover: `${failover.kind == "planned" ? "Planned switchover" : "Failover"} to ${failover.node}`});
  }
  const height = top + lines.length * row + 10, width = x(lanes.length - 1) + 90;
  const picture = svg("svg", {viewBox: `0 0 ${width} ${height}`, width, height, role: "img"});
  lanes.forEach((name, i) => picture.append(
    svg("text", {x: x(i), y: 18, class: "lane"}, name), svg("line", {x1: x(i), x2: x(i), y1: 30, y2: height, class: "life"})));
  lines.forEach((m, i) => {
    const y = top + (i + .7) * row;
    picture.append(svg("text", {x: 0, y: y + 4, class: "time"}, `${time(m.timeMs)}.${String(m.timeMs % 1000).padStart(3, "0")}`));
    if (m.failover) {
      picture.append(svg("line", {x1: 100, x2: width, y1: y + 8, y2: y + 8, class: "failover"}), svg("text", {x: x(1) + 10, y: y, class: "failover"}, m.failover));
      return;
    }
    const ends = m.client ? [x(1), x(2 + clients.indexOf(m.client))] : [x(1), x(0)];
    const [from, to] = m.sent ? ends : ends.reverse(), tip = to > from ? -7 : 7;
    const line = svg("g", {class: m.remembered ? "message remembered" : "message"});
    line.append(svg("title", {}, m.text ?? ""), svg("line", {x1: from, x2: to, y1: y, y2: y}),
      svg("path", {d: `M${to} ${y}l${tip} -4v8z`}), svg("text", {x: (from + to) / 2, y: y - 6}, label(m)));
    picture.append(line);
  });
  return picture;
}

function label(m) {
  const name = m.name.replace(/Event$/, ""), answers = m.answers ? `${m.answers} response` : name;
  return (answers + (m.device ? " " + m.device : "")).slice(0, 34);
}
