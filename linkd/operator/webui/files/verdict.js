// The node's verdict: its headline, problems and notes.
import {count, el, time} from "./page.js";

/** verdictOf restores the empty lists that JSON omits. */
const verdictOf = status => ({problems: [], notes: [], ...status.verdict});

/** isLeaderless tells whether the cluster can commit nothing, so that its state is old and no command works. */
export const isLeaderless = status => ["no_leader", "leader_lost"].includes(verdictOf(status).condition);

export function headline(status) {
  const verdict = verdictOf(status), sentence = verdict.cause ?? status.survival?.text;
  return el("section", {id: "verdict", class: "verdict " + verdict.condition, "data-live": true},
    el("h1", {}, verdict.headline),
    sentence && el("p", {class: "survival"}, sentence),
    el("p", {}, isLeaderless(status) && oldCounts(status.applied),
      `${count(status.calls, "active call")}, ${count(status.sessions, "client session")}, ${count(status.streams, "event stream")}`,
      verdict.recentGaps > 0 && [", ", el("a", {href: "#history"}, `${count(verdict.recentGaps, "gap")} in the last 24 hours`)]));
}

export const withoutState = node => `${node} has not loaded the cluster's state`;

function oldCounts({node, timeMs}) {
  return timeMs ? `Old counts, from ${time(timeMs, true)}: ` : `Old counts, because ${withoutState(node)}: `;
}

export const problems = status => verdictOf(status).problems.map(problem);

export const notes = status => verdictOf(status).notes.map(note);

/** findingsOfNode lists one node's problems and notes, each with its own remedy. */
export function findingsOfNode(status, id) {
  const verdict = verdictOf(status);
  const faults = verdict.problems.flatMap(({finding, consequences = []}) => [finding, ...consequences]);
  const isOwn = f => f.node == id;
  return [...faults.filter(isOwn).map(finding => problem({finding})), ...verdict.notes.filter(isOwn).map(note)];
}

function problem({finding, consequences}) {
  const effects = consequences && el("ul", {}, consequences.map(f => el("li", {}, f.text)));
  return section(finding.health == "unhealthy" ? "unhealthy" : "degraded", finding, effects);
}

const note = finding => section("ok", finding);

function section(style, {text, todo}, effects) {
  return el("section", {class: "finding " + style, "data-live": true}, el("b", {}, text), todo && el("p", {}, todo), effects);
}
