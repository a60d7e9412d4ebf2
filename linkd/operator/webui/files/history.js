// The history of gaps, failovers and alarms, newest first.
import {ask} from "./api.js";
import {evidenceSection} from "./evidence.js";
import {ago, count, el, nodeLink, number, table, time} from "./page.js";
import {latestStatus} from "./status.js";

export const causes = {crash: "leader exit", planned: "planned switchover", silence: "leader silence", start: "start or quorum loss"};

/** span writes a duration, with more precision if it is short. */
export function span(ms) {
  if (ms < 1000) return `${Math.round(ms)} ms`;
  return ms < 120000 ? `${(ms / 1000).toFixed(1)} s` : ago(ms);
}

export async function history() {
  const [{history: failovers = [], gapHistory}, {alarms = []}] = await Promise.all([ask("Failover", {history: true}), ask("Alarms")]);
  return [
    gapHistory && gapSection(gapHistory),
    el("section", {}, el("h2", {}, "Failovers"), failoverTable(failovers)),
    evidenceSection(latestStatus().links ?? []),
    el("section", {}, el("h2", {}, "Alarms"), alarmTable(alarms)),
  ];
}

const gapCauses = {...causes, no_link: "no link", link_change: "change of link", server_lost: "server lost", switch_fault: "switch fault",
  monitor_lost: "monitor lost", missed_events: "missed events", planned: "leadership transfer"};

function gapSection({gaps = [], clientLosses = [], partial}) {
  const rows = gaps.toReversed().map(g => [
    time(g.fromMs, true), gapLength(g), g.switch, g.devices, gapCauses[g.cause] ?? g.cause ?? "unknown", g.detail,
  ]);
  return el("section", {}, el("h2", {}, "Gaps"),
    table(["Began", "Lasted", "Switch", "Devices", "Cause", "Detail"], rows, "No gap is recorded."),
    clientLosses.length > 0 && el("p", {class: "more"}, "Single clients may have lost further events: see the alarm client_lost_events below."),
    partial && el("p", {class: "more"}, "This list is incomplete below feature level 16."));
}

function gapLength({fromMs, toMs}) {
  if (!toMs) return el("span", {class: "bad"}, "ongoing");
  return span(toMs - fromMs);
}

function failoverTable(failovers) {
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
