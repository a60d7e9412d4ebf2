// Polls the cluster's status for every view, and decides whether the node's data is current.
import {know, requestStatus, responses, selectedOrigin} from "./api.js";
import {Reading} from "./freshness.js";
import {el, number, sleep, time} from "./page.js";
import {signIn} from "./signin.js";
import {isLeaderless, withoutState} from "./verdict.js";

/**
 * @typedef {import("./freshness.js").Freshness} Freshness
 * @typedef {{node: string, index?: string, timeMs?: string}} Applied
 */

const pollMs = 2000;
const maxLagMs = 3000, indexesKept = 10;
const maxLinks = 6;

/** maxDelayMs is how long a response may take. In a quorum loss, a node needs 2 s for one. */
export const maxDelayMs = 4000;

/** @type {Reading<object>} */
const reading = new Reading(pollMs + maxDelayMs);

/** @type {{index: number, at: number}[]} the Raft indexes of the last statuses, and when each arrived */
let indexes = [];

/** @type {(Applied & {lags: boolean}) | undefined} the state that the views show; the status can be another node's */
let source;

responses.addEventListener("applied", ({detail: {applied, sentAt}}) => {
  const due = indexes.findLast(({at}) => at < sentAt - maxLagMs);
  source = {...applied, lags: due !== undefined && number(applied.index) < due.index};
});

/** latestStatus is undefined until a node has responded. */
export const latestStatus = () => reading.value;

/** mayShowData is false while the page cannot have the user's token checked. */
export const mayShowData = () => reading.value !== undefined && !["unauthenticated", "no_state"].includes(reading.failure?.code);

export const sourceLags = () => source?.lags ?? false;

/**
 * pollStatus never returns.
 * @param {() => void} onResult
 */
export async function pollStatus(onResult) {
  for (;;) {
    const next = sleep(pollMs);
    try {
      const status = await requestStatus();
      reading.set(status);
      indexes = [...indexes, {index: number(status.applied.index), at: performance.now()}].slice(-indexesKept);
      know(status.members.map(m => m.apiAddress));
    } catch (e) {
      reading.failure = e;
    }
    onResult();
    await (reading.failure?.code == "unauthenticated" ? signIn(reading.failure.message) : next);
  }
}

/**
 * @param {import("./render.js").Part[]} age describes the age of the view's data
 * @returns {Freshness}
 */
export function clusterFreshness(age) {
  const {value: status, failure} = reading;
  if (failure?.code == "unauthenticated") return {level: "unknown", condition: "Sign in"};
  if (failure?.code == "no_state") return {level: "unknown", condition: "No state", notice: [failure.message, ...otherNodes()]};
  if (reading.isLate) return {level: "unknown", condition: "No response", notice: [silence(), ...age, ...otherNodes()]};
  if (!status) return {level: "unknown"};
  if (isLeaderless(status)) return stale("No leader", "No leader", source ?? status.applied);
  const member = status.members.find(m => m.id == source?.node && !m.error);
  if (member && !member.leader) return stale("Node isolated", `${member.id} has no contact with the leader`, source, otherNodes());
  if (sourceLags()) return stale("Node behind", `${source.node} is behind the leader`, source, otherNodes());
  return {level: "current"};
}

/**
 * @param {string} condition
 * @param {string} cause
 * @param {Applied} applied
 * @param {import("./render.js").Part[]} [remedy]
 * @returns {Freshness}
 */
function stale(condition, cause, {node, timeMs}, remedy = []) {
  const shown = timeMs ? `showing the state of ${node} at ${time(timeMs, true)}` : withoutState(node);
  return {level: "stale", condition, notice: [`${cause}: ${shown}.`, ...remedy]};
}

/** @param {{id: string, apiAddress?: string}} member */
function isSelected(member) {
  if (selectedOrigin() == "https://" + member.apiAddress) return true;
  return selectedOrigin() == location.origin && member.id == source?.node; // the page was opened by another name
}

function silence() {
  const {failure} = reading, host = new URL(selectedOrigin()).host;
  if (failure && failure.code != "no_response") return `The status is unavailable: ${failure.message}.`;
  const node = location.protocol == "https:" && reading.value?.members.find(isSelected);
  return `No response from ${node ? `${node.id} at ${host}` : host}.`;
}

/**
 * otherNodes links to the same view on the other nodes, because a browser that does not trust their certificates
 * can still open them by hand. The token stays out of the address, which the browser's history keeps.
 */
function otherNodes() {
  const others = (reading.value?.members ?? []).filter(m => m.apiAddress && !isSelected(m));
  if (location.protocol != "https:" || !others.length) return [];
  const links = others.toSorted((a, b) => !a.voter - !b.voter).slice(0, maxLinks).map(m => [" ", el("a", {href: `https://${m.apiAddress}/${location.hash}`}, m.id)]);
  return [el("span", {class: "remedy"}, " Try another node:", links)];
}
