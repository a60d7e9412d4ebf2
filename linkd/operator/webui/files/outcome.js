// The results of buttons, at the bottom of the window wherever the page is scrolled to.
import {$, el, setText} from "./page.js";

/**
 * track shows an action until its result is dismissed, or until the next action begins.
 * @param {string} name says what is done to which object: "Drain n2"
 * @param {(progress: (text: string) => void) => Promise<string | void>} action may return a summary
 */
export async function track(name, action) {
  for (const finished of $("outcome").querySelectorAll(".succeeded, .failed")) finished.remove();
  const text = el("p", {}, `${name}: in progress…`), entry = el("div", {class: "pending"}, text);
  $("outcome").append(entry);
  try {
    const summary = await action(progress => setText(text, `${name}: ${progress}`));
    entry.className = "succeeded";
    setText(text, `${name}: ${summary ?? "done"}.`);
  } catch (e) {
    entry.className = "failed";
    setText(text, `${name} failed: ${e.message}`);
  }
  entry.append(el("button", {onclick: () => entry.remove()}, "Dismiss"));
}
