// The history of failovers and alarms, newest first.
import {ask} from "./api.js";
import {ago, count, el, nodeLink, number, table, time} from "./page.js";

export const causes = {crash: "leader process exited", planned: "planned switchover", silence: "leader heartbeat timed out", start: "start or quorum loss"};

/** span writes a short duration. */
export const span = ms => (ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`);

export async function history() {
  const [{history: failovers = []}, {alarms = []}] = await Promise.all([ask("Failover", {history: true}), ask("Alarms")]);
  return [
    el("section", {}, el("h2", {}, "Failovers"), failoverTable(failovers)),
    el("section", {}, el("h2", {}, "Alarms"), alarmTable(alarms)),
  ];
}

export function failoverTable(failovers) {
  return table(["Began", "Cause", "From", "To", "Pause", "Gaps"], failovers.toReversed().map(f => [
    time(f.beganMs, true), causes[f.kind] ?? f.kind, f.previous && nodeLink(f.previous), nodeLink(f.node),
    f.pauseUs ? span(number(f.pauseUs) / 1000) : "unknown", gaps(f),
  ]), "No failover is recorded.");
}

function gaps({gaps: claimed}) {
  if (!claimed) return "no link claimed";
  const lost = claimed.filter(g => g.devices).map(g => `${count(g.devices, "device")} of ${g.switch}`);
  return lost.length ? el("span", {class: "bad"}, lost.join(", ")) : "none";
}

function alarmTable(alarms) {
  return table(["Raised", "State", "Alarm", "Condition"], alarms.toSorted((a, b) => b.raisedMs - a.raisedMs).map(a => [
    time(a.raisedMs, true), a.clearedMs ? `cleared after ${ago(a.clearedMs - a.raisedMs)}` : el("span", {class: "bad"}, "active"), a.name, a.text,
  ]), "No alarm has been raised.");
}
