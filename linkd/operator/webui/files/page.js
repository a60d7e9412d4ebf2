// What both pages need. Text becomes text, never markup.

/** el makes an element: el("li", {class: "on"}, "text", otherElement). */
export function el(tag, attributes = {}, ...children) {
  const e = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (name.startsWith("on")) e.addEventListener(name.slice(2), value);
    else if (value !== undefined && value !== false) e.setAttribute(name, value === true ? "" : value);
  }
  e.append(...children.flat(2).filter(c => c || c === 0));
  return e;
}

export const $ = id => document.getElementById(id);

/** number reads one of the API's: large ones are texts, and 0 is left out. */
export const number = n => Number(n ?? 0);

/** @param {number} ms */
export const sleep = ms => new Promise(done => setTimeout(done, ms));

/**
 * setText leaves an equal text alone, and so its selection.
 * @param {Element} e
 * @param {string} text
 */
export function setText(e, text) {
  if (e.textContent != text) e.textContent = text;
}

/** clock writes a time in ms as people read it: 0:07, 12:30, 1:02:03. */
export function clock(ms) {
  const s = Math.max(0, Math.floor(ms / 1000));
  const two = n => String(n).padStart(2, "0");
  return s < 3600 ? `${Math.floor(s / 60)}:${two(s % 60)}` : `${Math.floor(s / 3600)}:${two(Math.floor(s / 60) % 60)}:${two(s % 60)}`;
}

/** ago writes how long something has lasted, for people: 12 s, 4 min, 3 h, 2 days. */
export function ago(ms) {
  const s = Math.max(0, ms / 1000);
  if (s < 100) return `${Math.round(s)} s`;
  if (s < 6000) return `${Math.round(s / 60)} min`;
  return s < 172800 ? `${Math.round(s / 3600)} h` : `${Math.round(s / 86400)} days`;
}

/** time writes a moment, with its day if that isn't today. */
export function time(ms, day) {
  const t = new Date(Number(ms)), today = t.toDateString() == new Date().toDateString();
  return (day && !today ? t.toLocaleDateString() + " " : "") + t.toLocaleTimeString([], {hourCycle: "h23"});
}

/** table makes a table of texts and elements; on a phone each row is a block. */
export function table(heads, rows, none) {
  if (!rows.length) return el("p", {class: "none"}, none);
  return el("table", {}, heads.length > 0 && el("thead", {}, el("tr", {}, heads.map(h => el("th", {}, h)))),
    el("tbody", {}, rows.map(r => el("tr", {}, r.map((c, i) => el("td", {"data-head": heads[i]}, c))))));
}

/** properties makes a list of names and values. Empty values are left out. */
export function properties(all) {
  return el("dl", {class: "properties"}, Object.entries(all).filter(([, v]) => v || v === 0).map(([name, v]) => [el("dt", {}, name), el("dd", {}, v)]));
}

/** count writes a number with its noun: 1 call, 2 calls. */
export const count = (n, noun) => `${number(n)} ${noun}${number(n) == 1 ? "" : "s"}`;

/** @param {string} text */
export const isCallID = text => /^[1-9]\d{0,18}$/.test(text);

export const callLink = id => el("a", {href: "#call/" + id}, id);
export const nodeLink = id => el("a", {href: "#node/" + encodeURIComponent(id)}, id);
export const dnLink = (sw, id) => el("a", {href: `#dn/${encodeURIComponent(sw)}/${encodeURIComponent(id)}`}, id);
