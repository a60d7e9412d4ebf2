// The web UI of a cluster. Each view is a function that queries the API and returns elements. The
// address selects it: #view/subject?state?cursor.
import {showCall} from "./call.js";
import {dn, node} from "./detail.js";
import {history} from "./history.js";
import {audit, calls, clients, dns, ended} from "./lists.js";
import {overview} from "./overview.js";
import {$, el} from "./page.js";

// Each view has its refresh interval in ms (0: none), and its tab if that has another name.
const views = {
  "": [overview, 2000], node: [node, 2000, ""], calls: [calls, 3000], call: [showCall, 0, "calls"], ended: [ended, 30000],
  dns: [dns, 5000], dn: [dn, 3000, "dns"], clients: [clients, 3000], history: [history, 5000], audit: [audit, 10000],
};

/** decoded tolerates an address that was typed with a bare %. */
function decoded(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/** replace shows a view anew; who went there by keyboard stays where he was. */
function replace(parts) {
  const stops = () => [...$("view").querySelectorAll("a, button, input, [tabindex]")], at = stops().indexOf(document.activeElement);
  $("view").replaceChildren(...parts);
  if (at >= 0) stops()[at]?.focus({preventScroll: true});
}

let turn = 0; // of the address: what was asked for another view isn't shown any more

async function show() {
  const mine = ++turn;
  const [path, state = "", cursor] = location.hash.slice(1).split("?");
  const [name, ...rest] = path.split("/"), what = decoded(rest.join("/"));
  const [view, again, tab = name] = Object.hasOwn(views, name) ? views[name] : views[""];
  $("outcome").hidden = true;
  if (!again) $("view").replaceChildren(el("p", {class: "none"}, "Loading…"));
  for (const a of document.querySelectorAll("nav a")) a.ariaCurrent = a.hash.slice(1) == tab ? "page" : null;
  for (let first = true; mine == turn; first = false) {
    let soon = again;
    try {
      const parts = (await view(what, state, cursor)).flat().filter(Boolean);
      if (mine != turn) return;
      $("trouble").hidden = true;
      const field = $("search"), writing = !first && field && document.activeElement == field;
      if (!writing && !document.getSelection().toString()) replace(parts); // nobody is in the middle of something
    } catch (e) {
      if (mine != turn) return;
      $("trouble").hidden = false;
      // A node whose certificate the browser doesn't trust can still be opened by hand. It asks for
      // the token anew: one in an address would stay in the browser's history.
      $("trouble").replaceChildren(e.message, ...(e.nodes ?? []).flatMap(n => [" ", el("a", {href: n}, n)]));
      if (e.withoutState || first && e.refused) $("view").replaceChildren();
      soon ||= 3000; // it may be busy
    }
    if (!soon) return;
    await new Promise(done => setTimeout(done, soon));
  }
}

$("zone").textContent = `Times are in this browser's time zone, ${Intl.DateTimeFormat().resolvedOptions().timeZone}.`;
addEventListener("hashchange", show);
addEventListener("keydown", e => {
  if (e.key == "/" && e.target == document.body && $("search")) { e.preventDefault(); $("search").focus(); }
});
show();
