// The plot of a switch's rate over time.
import {$, el} from "./page.js";

/** @typedef {{values: (number | null)[], lastMs: number, everyMs: number, width: number, dark: boolean}} Series */

/**
 * plot draws up to an hour of values, and states the newest.
 * @param {string} unit
 * @param {number[] | undefined} values
 * @param {{lastMs: number, everyMs: number}} times of the last value, and between two
 */
export function plot(unit, values = [], times) {
  const newest = values.at(-1), room = $("view").clientWidth;
  /** @type {Series} */
  const series = {
    ...times,
    values: [...Array(Math.max(0, 60 - values.length)).fill(null), ...values], // ten minutes at least
    width: room < 760 ? room : Math.floor((room - 2 * 24) / 3),
    dark: matchMedia("(prefers-color-scheme: dark)").matches,
  };
  const caption = el("figcaption", {}, el("b", {}, newest?.toFixed(newest < 10 ? 1 : 0) ?? "–"), " " + unit);
  return el("figure", {}, caption, el("rate-plot", {data: JSON.stringify(series)}));
}

/** A RatePlot draws the Series in its attribute "data". It is redrawn only when that changes. */
class RatePlot extends HTMLElement {
  static observedAttributes = ["data"];
  #chart;

  connectedCallback() {
    this.#draw();
  }

  disconnectedCallback() {
    this.#chart?.destroy();
    this.#chart = undefined;
  }

  attributeChangedCallback(_, old, data) {
    if (this.#chart && old != data) this.#draw();
  }

  #draw() {
    /** @type {Series} */
    const {values, lastMs, everyMs, width, dark} = JSON.parse(this.getAttribute("data"));
    const line = {stroke: dark ? "#2c3036" : "#e5e2dd", width: 1};
    const axis = {stroke: dark ? "#9a9fa8" : "#686d75", font: "11px system-ui, sans-serif", grid: line, ticks: {...line, size: 4}};
    const minute = s => new Date(s * 1000).toLocaleTimeString([], {hourCycle: "h23", hour: "2-digit", minute: "2-digit"});
    this.#chart?.destroy();
    this.#chart = new uPlot({
      width, height: 130, padding: [8, 16, 0, 0], legend: {show: false}, cursor: {show: false},
      axes: [{...axis, size: 26, space: 60, values: (_, ticks) => ticks.map(minute)}, {...axis, size: 46, space: 26}],
      scales: {y: {range: (_, low, high) => [0, Math.max(1, high * 1.1)]}},
      series: [{}, {stroke: dark ? "#4cc7a2" : "#0b7a5e", width: 1.5, points: {show: false}}],
    }, [values.map((_, i) => (lastMs - (values.length - 1 - i) * everyMs) / 1000), values], this);
  }
}

customElements.define("rate-plot", RatePlot);
