// The web UI of a cluster. The address selects the view: #view/subject?state?cursor. A view only requests data
// and returns elements. This file refreshes it, and marks it as old whenever it may be.
import {APIError, mayAct, selectedOrigin} from "./api.js";
import {showCall} from "./call.js";
import {dn, node} from "./detail.js";
import {Reading, showFreshness} from "./freshness.js";
import {history} from "./history.js";
import {audit, calls, clients, dns, ended} from "./lists.js";
import {overview} from "./overview.js";
import {$, el} from "./page.js";
import {render} from "./render.js";
import {isSignedIn, signOut} from "./signin.js";
import {clusterFreshness, latestStatus, maxDelayMs, mayShowData, pollStatus, sourceLags} from "./status.js";

/**
 * @typedef {object} Query
 * @property {string} subject
 * @property {string} state
 * @property {string} [cursor]
 * @property {Record<string, any>} cache keeps a view's own results until the address or the cluster's condition changes
 *
 * @typedef {object} View
 * @property {(query: Query) => Promise<any[]>} load
 * @property {number} [refreshMs] without it, the view is refreshed with each status
 * @property {string} [tab] if that has another name
 *
 * @typedef {import("./freshness.js").Freshness} Freshness
 */

/** @type {Record<string, View>} */
const views = {
  "": {load: overview},
  node: {load: node, tab: ""},
  calls: {load: calls, refreshMs: 3000},
  call: {load: showCall, refreshMs: 3000, tab: "calls"},
  ended: {load: ended, refreshMs: 30000},
  dns: {load: dns, refreshMs: 5000},
  dn: {load: dn, refreshMs: 3000, tab: "dns"},
  clients: {load: clients, refreshMs: 3000},
  history: {load: history, refreshMs: 5000},
  audit: {load: audit, refreshMs: 10000},
};

const tickMs = 500, retryMs = 3000;

/** The codes of errors that a repeated request would get again. They are a view's result, not a failure. */
const definitive = ["not_found", "invalid_argument", "permission_denied"];

/** A Visit is one address, from its selection until the next one. */
class Visit {
  /** @type {string | undefined} the circumstances of the latest request */
  #requestedIn;
  /** The latest status when the last request ended. */
  #lastStatus;
  #dueMs = 0;
  /** Requests are numbered, because they can overlap. Only the latest can confirm the reading. */
  #requests = 0;
  #shownRequest = 0;
  #isPending = false;
  /** True if the reading's value has arrived in the present circumstances. */
  #confirmed = false;

  /** @param {string} hash */
  constructor(hash) {
    const [path, state = "", cursor] = hash.slice(1).split("?");
    const [name, ...rest] = path.split("/"), known = Object.hasOwn(views, name) ? name : "";
    this.view = {tab: known, ...views[known]};
    /** @type {Query} */
    this.query = {subject: decoded(rest.join("/")), state, cursor, cache: {}};
    /** @type {Reading<Element[]>} */
    this.reading = new Reading((this.view.refreshMs ?? maxDelayMs) + maxDelayMs);
  }

  /**
   * refresh starts a request if one is due. A change of circumstances outdates the last result and any pending one.
   * @param {string} circumstances
   */
  refresh(circumstances) {
    if (circumstances != this.#requestedIn) {
      this.#requestedIn = circumstances;
      this.#confirmed = false;
      this.reading.failure = undefined;
      this.query.cache = {};
      this.#request();
    } else if (!this.#isPending && this.#isDue()) {
      this.#request();
    }
  }

  /** suspend outdates the data while the node does not respond. The next refresh requests it again. */
  suspend() {
    this.#requestedIn = undefined;
  }

  #isDue() {
    return this.view.refreshMs ? performance.now() >= this.#dueMs : latestStatus() != this.#lastStatus;
  }

  async #request() {
    const request = ++this.#requests;
    this.#isPending = true;
    const result = await this.view.load({...this.query}).then(parts => parts.flat().filter(Boolean), explain);
    const hasFailed = result instanceof Error;
    if (!hasFailed && request > this.#shownRequest) {
      this.#shownRequest = request;
      this.reading.set(result);
    }
    if (request != this.#requests) return;
    if (hasFailed) this.reading.failure = result;
    this.#confirmed = !hasFailed;
    this.#isPending = false;
    this.#lastStatus = latestStatus();
    if (sourceLags()) this.query.cache = {};
    this.#dueMs = performance.now() + (this.#confirmed && !sourceLags() ? this.view.refreshMs : retryMs);
    update();
  }

  /**
   * freshness combines the cluster's freshness with that of the view's own data.
   * @param {Freshness} cluster
   * @returns {Freshness}
   */
  freshness(cluster) {
    const {value, failure, isLate} = this.reading;
    if (cluster.level == "unknown") return cluster;
    if (failure || isLate && value && cluster.level == "current") {
      const cause = failure ? `This view cannot be refreshed: ${failure.message.replace(/\.$/, "")}.` : "This view is waiting for the node's response.";
      return {level: "unknown", condition: cluster.condition ?? "Not refreshed", notice: [cluster.condition && cluster.condition + ". ", cause, ...this.reading.describeAge()]};
    }
    return value && (isLate || !this.#confirmed) ? {...cluster, level: "unknown"} : cluster;
  }
}

/**
 * decoded tolerates an address that was typed with a bare %.
 * @param {string} text
 */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** @param {Error} error */
function explain(error) {
  if (!(error instanceof APIError)) console.error(error);
  return definitive.includes(error.code) ? [el("p", {class: "none"}, `The node rejected this address: ${error.message}.`)] : error;
}

/**
 * restrict leaves out what old data must not show: buttons, and without a recent status the verdict too.
 * @param {Element} part
 * @param {Freshness["level"]} level
 */
function restrict(part, level) {
  if (level == "current") return part;
  if (level == "unknown" && part.id == "verdict") return el("section", {id: "verdict", class: "verdict unknown"}, el("h1", {}, "Status unknown"));
  const copy = part.cloneNode(true);
  for (const button of copy.querySelectorAll("[data-action]")) button.remove();
  return copy;
}

let visit = new Visit(location.hash);
/** @type {Element | false | null} stays, with the focus, while the same list loads with another filter */
let searchControls;
/** The last arguments of showView. */
let shown = {};

function update() {
  const cluster = clusterFreshness(visit.reading.describeAge());
  if (cluster.level == "unknown") visit.suspend();
  else visit.refresh([cluster.condition, selectedOrigin()].join());
  const freshness = visit.freshness(cluster);
  showFreshness(freshness);
  $("audit").hidden = !mayAct();
  $("signout").hidden = !isSignedIn();
  showView(mayShowData() ? visit.reading.value : undefined, freshness);
}

/**
 * @param {Element[] | undefined} parts
 * @param {Freshness} freshness
 */
function showView(parts, {level, condition}) {
  if (shown.parts === parts && shown.level == level && shown.condition == condition) return;
  shown = {parts, level, condition};
  const hasFailed = level == "unknown" && condition;
  if (parts) render($("view"), parts.map(part => restrict(part, level)));
  else render($("view"), hasFailed ? [] : [searchControls, el("p", {class: "none"}, "Loading…")]);
}

function navigate() {
  const previous = visit;
  visit = new Visit(location.hash);
  searchControls = visit.view.load == previous.view.load && $("view").querySelector(".controls");
  for (const a of document.querySelectorAll("nav a")) a.ariaCurrent = a.hash.slice(1) == visit.view.tab ? "page" : null;
  update();
}

$("zone").textContent = `Times are in this browser's time zone, ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`;
$("signout").addEventListener("click", signOut);
addEventListener("hashchange", navigate);
addEventListener("keydown", e => {
  if (e.key != "/" || e.target != document.body || !$("search")) return;
  e.preventDefault();
  $("search").focus();
});
document.addEventListener("visibilitychange", update);
setInterval(update, tickMs);
navigate();
pollStatus(update);
