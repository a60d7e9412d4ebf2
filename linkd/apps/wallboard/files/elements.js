// Elements and formats. Strings become text nodes, never markup.

export const $ = id => document.getElementById(id);

/** el makes an element with classes. Empty children are left out. */
export function el(tag, classes, ...children) {
  const e = document.createElement(tag);
  if (classes) e.className = classes;
  e.append(...children.flat().filter(c => c || c === 0));
  return e;
}

/** fill replaces only the nodes that differ, so that a selection, a click and the scroll position outlast it. */
export function fill(parent, children) {
  children.forEach((child, i) => {
    const old = parent.childNodes[i];
    if (!old) parent.append(child);
    else if (old.isEqualNode(child)) return;
    else if (old.cloneNode().isEqualNode(child.cloneNode())) fill(old, [...child.childNodes]);
    else old.replaceWith(child);
  });
  while (parent.childNodes.length > children.length) parent.lastChild.remove();
}

export function setText(e, text) {
  if (e.textContent != text) e.textContent = text;
}

/** duration writes milliseconds as 0:07, 12:30 or 1:02:03, and none as a dash. */
export function duration(ms) {
  if (typeof ms != "number" || isNaN(ms)) return "–";
  const s = Math.max(0, Math.floor(ms / 1000)), two = n => String(n).padStart(2, "0");
  const minutes = Math.floor(s / 60);
  return (minutes < 60 ? minutes : `${Math.floor(minutes / 60)}:${two(minutes % 60)}`) + ":" + two(s % 60);
}

export const percent = share => (typeof share == "number" ? Math.round(100 * share) + "%" : "–");

const minutes = new Intl.DateTimeFormat(undefined, {hour: "2-digit", minute: "2-digit"});
export const timeOfDay = time => minutes.format(new Date(time));

const days = new Intl.DateTimeFormat(undefined, {weekday: "short", hour: "2-digit", minute: "2-digit"});
/** recentTime adds the weekday to a time before midnight. */
export const recentTime = (time, midnight) => (Date.parse(time) < midnight ? days : minutes).format(new Date(time));

/** turnPage scrolls a list that does not fit by one page, because a TV has no mouse. */
export function turnPage(list) {
  if (list.contains(getSelection().anchorNode) && !getSelection().isCollapsed) return; // a user is copying from it
  const rows = [...list.querySelectorAll("li, tbody tr")], head = list.querySelector("thead"), box = list.getBoundingClientRect();
  const next = rows.find(row => row.getBoundingClientRect().bottom > box.bottom + 1);
  list.scrollTop = next ? list.scrollTop + next.getBoundingClientRect().top - box.top - (head ? head.offsetHeight : 0) : 0;
}

/** fillsTheScreen is true in the layout for a TV. In the others, the user scrolls. */
export const fillsTheScreen = () => getComputedStyle($("board")).display == "grid";

/** fitRows stretches the rows of a grid that overflows, so that it ends with a whole row. */
export function fitRows(list) {
  const scrolled = list.scrollTop;
  list.style.gridAutoRows = "";
  if (!fillsTheScreen() || list.scrollHeight <= list.clientHeight) return;
  const gap = parseFloat(getComputedStyle(list).rowGap) || 0, room = list.getBoundingClientRect().height + gap;
  const rows = Math.max(1, Math.floor(room / (list.lastElementChild.getBoundingClientRect().height + gap)));
  const pitch = room / rows;
  list.style.gridAutoRows = `${pitch - gap}px`;
  list.scrollTop = Math.round(scrolled / pitch) * pitch;
}

/** grouped spaces a North American number. Other countries' groups vary by area, so their numbers stay as they are. */
export const grouped = number => number.replace(/^\+1(\d{3})(\d{3})(\d{4})$/, "+1 $1 $2 $3");
