// The age of a page's data, and the one way in which every page and dialog shows it.
import {ago, el, time} from "./page.js";
import {render} from "./render.js";

/**
 * A Freshness says how far the displayed data can be trusted.
 * @typedef {object} Freshness
 * @property {"current" | "stale" | "unknown"} level stale: a node responds, but its replicated state is old;
 *   unknown: there is no recent response, so everything is old
 * @property {string} [condition] two or three words for the tab's title
 * @property {import("./render.js").Part[]} [notice]
 */

/**
 * A Reading is the last result of a repeated request.
 * @template T
 */
export class Reading {
  /** @type {T | undefined} */
  value;
  /** @type {Error | undefined} the error of the last request, if that failed */
  failure;
  #wallMs = Date.now();
  #monotonicMs = performance.now();
  #maxAgeMs;

  /** @param {number} maxAgeMs */
  constructor(maxAgeMs) {
    this.#maxAgeMs = maxAgeMs;
  }

  /** @param {T} value */
  set(value) {
    this.value = value;
    this.failure = undefined;
    this.#wallMs = Date.now();
    this.#monotonicMs = performance.now();
  }

  /** The wall clock can be set back, and the monotonic clock stops while a laptop sleeps. */
  get #ageMs() {
    return Math.max(Date.now() - this.#wallMs, performance.now() - this.#monotonicMs);
  }

  /** isLate is true if the last request has failed, or if the next result is overdue. */
  get isLate() {
    return this.failure !== undefined || this.#ageMs > this.#maxAgeMs;
  }

  /** describeAge dates the value, if there is one. Screen readers do not announce each second. */
  describeAge() {
    if (this.value === undefined) return [];
    return [` Showing old data from ${time(this.#wallMs, true)}`, el("span", {"aria-hidden": "true"}, ` (${ago(this.#ageMs)} ago)`), "."];
  }
}

/**
 * showFreshness sets the page's style and title, fills each notice, and disables what needs current data.
 * @param {Freshness} freshness
 */
export function showFreshness({level, condition, notice = []}) {
  if (document.body.dataset.freshness != level) document.body.dataset.freshness = level;
  const title = condition ? `${condition} – Holdline` : "Holdline";
  if (document.title != title) document.title = title;
  for (const e of document.querySelectorAll(".notice")) {
    e.toggleAttribute("hidden", notice.length == 0);
    render(e, notice);
  }
  for (const e of document.querySelectorAll("[data-needs-current]")) e.toggleAttribute("disabled", level != "current");
}
