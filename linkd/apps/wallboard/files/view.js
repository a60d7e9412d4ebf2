// Draws a Board.
import {agentName} from "./board.js";
import {$, duration, el, fill, fitRows, grouped, percent, recentTime, setText, timeOfDay} from "./elements.js";

const agentStates = {ready: "Ready", busy: "On a call", wrap_up: "Wrap-up", not_ready: "Paused", unavailable: "Offline", logged_on: "Logged on"};
const minBars = 12;

/** draw shows a board. options has the queues' names and the target of the service level. */
export function draw(board, options) {
  const {figures} = board, now = board.shownTime(), waiting = board.waiting();
  const displayNames = new Map(figures.queues.map(q => [q.queue, q.display_name]));
  const name = queue => options.names.get(queue) || displayNames.get(queue) || queue;
  const waitLevel = ms => (ms > 3 * figures.threshold_ms ? "bad" : ms > figures.threshold_ms ? "warn" : "");
  const serviceLevel = share => (typeof share != "number" ? "" : Math.round(100 * share) >= options.target ? "good" : "warn");
  const longest = callers => (callers.length ? now - callers[0].since : null);

  const tile = (id, label, value, level) => el("div", `${id} ${level || ""}`, el("dt", "", label), el("dd", "", value));
  fill($("totals"), [
    tile("waiting", "Waiting", waiting.length, waitLevel(longest(waiting))),
    tile("longest", "Longest wait", duration(longest(waiting)), waitLevel(longest(waiting))),
    tile("offered", "Offered", figures.total.offered),
    tile("answered", "Answered", figures.total.answered),
    tile("abandoned", "Abandoned", figures.total.abandoned),
    tile("service", `Service level, ${figures.threshold_ms / 1000} s`, percent(figures.total.service_level), serviceLevel(figures.total.service_level)),
  ]);

  fill($("queues"), figures.queues.map(q => {
    const callers = waiting.filter(w => w.queue == q.queue), level = waitLevel(longest(callers)), cell = (value, classes) => el("td", classes, value);
    return el("tr", "", el("th", "", name(q.queue)), cell(callers.length, level), cell(duration(longest(callers)), level),
      cell(q.agents.ready, callers.length && !q.agents.ready ? "warn" : ""),
      [q.offered, q.answered, q.abandoned, duration(q.average_wait_ms), duration(q.average_talk_ms)].map(value => cell(value, "wide")),
      cell(percent(q.service_level), serviceLevel(q.service_level)));
  }));

  list("waiting", "No caller is waiting.", waiting.map(w =>
    el("li", "", caller(w.call), el("span", "queue", name(w.queue)), el("b", waitLevel(now - w.since), duration(now - w.since)))));

  const missed = board.missedCallers();
  setText($("missed-count"), missed.length ? missed.length + (board.missed.more ? "+" : "") : "");
  const since = board.missed.since ? ` since ${recentTime(board.missed.since, board.midnight())}` : "";
  list("missed", `No abandoned caller${since} awaits a call.`, missed.map(({call, attempts}) =>
    el("li", "", caller(call, attempts), el("span", "queue", name(call.queue) || call.called), el("time", "", recentTime(call.ended, board.midnight())))));

  drawAgents(board.agents(), now, name);
  drawPlot(board.plot);
  setText($("period"), coverage(figures, board.midnight()));
  fitLists();
}

export const fitLists = () => ["agents", "waiting", "missed"].map($).forEach(fitRows);

/** coverage says from when the figures count, and names the last outage. */
function coverage({from, counted_from: counted, gaps = []}, midnight) {
  const start = counted > from ? `Figures since ${timeOfDay(counted)}: there are no earlier records` : "Figures since midnight";
  const outages = gaps.filter(g => g.reason == "outage"), last = outages.pop();
  if (!last) return start;
  return `${start}. Calls may be missing from ${recentTime(last.from, midnight)} to ${last.to ? timeOfDay(last.to) : "now"}${outages.length ? ", and earlier" : ""}`;
}

function list(id, none, items) {
  fill($(id), items.length ? items : [el("li", "none", none)]);
}

/** caller isolates the name, whose characters could otherwise reverse the number beside it. */
function caller(call, attempts) {
  const number = el(/^\+?\d+$/.test(call.calling) ? "a" : "bdi", "", grouped(call.calling || "") || (call.calling_withheld ? "Withheld" : "Unknown"));
  if (number.tagName == "A") number.href = "tel:" + call.calling;
  return el("span", "caller", number, attempts > 1 && el("em", "", `×${attempts}`), call.calling_name && el("bdi", "name", call.calling_name));
}

function drawAgents(agents, now, name) {
  const stateOf = a => (a.unavailable ? "unavailable" : a.state);
  fill($("agent-counts"), Object.entries(agentStates).flatMap(([state, label]) => {
    const n = agents.filter(a => stateOf(a) == state).length;
    return n || state == "ready" ? [el("span", state, `${n} ${label.toLowerCase()}`)] : [];
  }));
  list("agents", "No agent is logged on.", agents.map(a => {
    const paused = a.queues.filter(q => q.paused), reason = a.reason || paused.map(q => q.reason).find(Boolean);
    let label = agentStates[stateOf(a)] || a.state;
    if (stateOf(a) == "not_ready" && reason) label = reason;
    if (a.state == "ready" && paused.length) label = `Ready ${a.queues.length - paused.length}/${a.queues.length}`;
    const item = el("li", stateOf(a), el("bdi", "name", agentName(a)), el("b", "", duration(now - Date.parse(a.since))), el("bdi", "state", label));
    item.title = `${agentName(a)} at DN ${a.dn}; queues: ${a.queues.map(q => name(q.queue) + (q.paused ? " (paused)" : "")).join(", ")}`;
    return item;
  }));
}

/** drawPlot stacks each interval's answered, abandoned and other calls. */
function drawPlot(plot) {
  setText($("plot-title"), plot.step ? `Calls/${plot.step > 60000 ? plot.step / 60000 + " " : ""}min` : "Calls today");
  if (!plot.buckets.length) return fill($("plot"), [el("p", "none", "No call has entered a queue today.")]);
  const {buckets, step} = plot, from = Date.parse(buckets[0].from), columns = Math.max(minBars, buckets.length);
  const most = Math.max(1, ...buckets.map(b => b.offered)), unit = 10 ** Math.floor(Math.log10(most)), top = Math.ceil(most / unit) * unit;
  const part = (classes, n) => {
    const e = el("i", classes);
    e.style.height = `${100 * n / top}%`;
    return e;
  };
  const bars = el("div", "bars", Array.from({length: columns}, (_, i) => {
    const b = buckets[i];
    if (!b) return el("span");
    const bar = el("span", "", part("answered", b.answered), part("abandoned", b.abandoned), part("other", b.offered - b.answered - b.abandoned));
    bar.title = `${timeOfDay(b.from)}: ${b.offered} offered, ${b.answered} answered, ${b.abandoned} abandoned`;
    return bar;
  }));
  const times = [0, columns / 2, columns].map(i => el("span", "", timeOfDay(from + i * step)));
  fill($("plot"), [el("div", "scale", el("span", "", top), el("span", "", 0)), bars, el("div", "times", times)]);
}
