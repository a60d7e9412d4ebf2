// The active link's events by their copies on each standby.
import {el, nodeLink, table, time} from "./page.js";

/**
 * @typedef {{name: string, node: string, standby?: string, covered?: string, matched?: string, differed?: string,
 *   missing?: string, difference?: string, differenceAtMs?: string}} Link
 */

/** @param {Link[]} links */
export function evidenceSection(links) {
  const standbys = links.filter(l => l.standby == "hot" || l.matched || l.difference);
  const rows = standbys.map(l => [l.name, nodeLink(l.node), l.covered ?? "0", l.matched ?? "0", fault(l.differed), fault(l.missing)]);
  const examples = standbys.filter(l => l.difference).map(l =>
    el("p", {class: "more"}, `Last difference of ${l.name} on ${l.node}, at `, time(l.differenceAtMs, true), `: ${l.difference}`));
  return el("section", {}, el("h2", {}, "Events on the standbys"),
    table(["Link", "Node", "Covered", "Matched", "Differed", "Missing"], rows, "No hot standby has compared events."), ...examples);
}

/** @param {string} [count] */
function fault(count) {
  return count ? el("span", {class: "bad"}, count) : "0";
}
