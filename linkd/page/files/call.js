// One call's life: what the switch said, what each client was told and asked for, in order.
import {ask, hear} from "./api.js";
import {clock, el, number, time} from "./page.js";

const row = 36, top = 44;

export async function showCall(id) {
  const messages = [], nodes = [];
  const [about, {sessions = []}, {failover}, events] = await Promise.all([
    ask("Calls", {id}).then(said => summary(said.calls[0]), () => ask("CallHistory", {id}).then(said => endedSummary(said.calls[0]), e => e.message + ".")),
    ask("Sessions"), ask("Failover"), inFeed(id),
    (async () => {
      for await (const said of hear("Trace", {call: id, most: 1000, fields: true}, 40000)) { // it may have to wait for others
        messages.push(...said.messages ?? []);
        nodes.push(...said.nodes ?? []);
      }
    })(),
  ]);
  const all = once([...messages.filter(m => !/^Snapshot/.test(m.name)), ...remembered(events, messages, nodes, sessions)]);
  const clients = [...new Set(all.map(m => m.client).filter(Boolean))].sort();
  return [
    el("section", {}, el("h1", {}, `Call ${id}`), el("p", {}, about)),
    all.length ? el("div", {class: "diagram", tabindex: 0}, diagram(all, clients, failover)) : el("p", {}, "No trace messages are available for this call."),
    all.some(m => m.remembered) && el("p", {class: "more"}, "Dashed lines are reconstructed from the feed: the node that delivered them has restarted or is unreachable."),
  ];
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
  for await (const e of hear("Watch", {call, fromStart: true}, 800)) if (e.kind == "call") events.push(e);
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
