// Updates the document in place. Only the nodes that differ change, so a refresh keeps the selection, the
// focus and a click in progress. Idiomorph inserts copies, so rendered elements cannot have listeners.
import {el} from "./page.js";

/** @typedef {Node | string | false | null | undefined} Part */

/**
 * render makes a parent's children equal to the parts, which it leaves unchanged.
 * @param {Element} parent has an ID
 * @param {Part[]} parts
 */
export function render(parent, parts) {
  const next = el("div", {id: parent.id}, parts.map(part => (part instanceof Node ? part.cloneNode(true) : part)));
  assignIDs(next);
  Idiomorph.morph(parent, [...next.childNodes], {morphStyle: "innerHTML", callbacks: {beforeNodeMorphed: needsMorph}});
}

/**
 * needsMorph also applies the changes that Idiomorph must not make itself.
 * @param {Node} old
 * @param {Node} next
 */
function needsMorph(old, next) {
  if (old instanceof HTMLInputElement) return old.defaultValue != next.defaultValue; // keeps what is being typed
  if (old.localName?.includes("-")) { // a custom element draws its own children
    old.setAttribute("data", next.getAttribute("data"));
    return false;
  }
  return !old.isEqualNode(next);
}

/**
 * assignIDs names sections, rows, links and buttons after their subjects. An element then keeps its subject when
 * others are added or removed, and one node's button never turns into another's.
 * @param {Element} root
 */
function assignIDs(root) {
  const counts = new Map();
  for (const e of root.querySelectorAll(":scope > *, tbody > tr, a, button")) {
    const name = `${e.parentElement.closest("[id]").id}/${e.localName}:${subjectOf(e)}`.replace(/\s/g, "_");
    counts.set(name, (counts.get(name) ?? 0) + 1);
    e.id ||= `${name}:${counts.get(name)}`;
  }
}

/** @param {Element} e */
function subjectOf(e) {
  switch (e.localName) {
    case "tr": return e.firstChild.textContent;
    case "a": return e.getAttribute("href");
    case "button": return e.textContent;
    default: return e.className;
  }
}
