// The buttons that change the cluster. Each asks for confirmation, and reports its result.
import {command, stream} from "./api.js";
import {track} from "./outcome.js";
import {$, count, el} from "./page.js";

/**
 * @typedef {object} Action
 * @property {string} label of the button
 * @property {string} name of the action with its object, for the result
 * @property {string} question
 * @property {string} effect
 * @property {string} method
 * @property {object} request
 */

/** @param {Action} action */
export const actionButton = action => el("button", {class: "act", "data-action": JSON.stringify(action)}, action.label);

$("view").addEventListener("click", async event => {
  const button = event.target.closest("[data-action]");
  if (!button) return;
  const action = JSON.parse(button.dataset.action);
  if (await confirm(action)) track(action.name, progress => run(action, progress));
});

/** @param {Action} action */
async function confirm({label, question, effect}) {
  const dialog = $("sure");
  dialog.querySelector("h1").textContent = question;
  dialog.querySelector(".effect").textContent = effect;
  dialog.querySelector(".does").textContent = label;
  dialog.returnValue = "no";
  dialog.showModal();
  await new Promise(closed => dialog.addEventListener("close", closed, {once: true}));
  return dialog.returnValue == "yes";
}

/**
 * @param {Action} action
 * @param {(text: string) => void} progress
 */
async function run({method, request}, progress) {
  try {
    if (method == "Resync") return await resync(request, progress);
    await command(method, request);
  } catch (e) {
    throw e.code == "no_response" ? new Error(`${e.message} The request may still have taken effect.`) : e;
  }
}

/**
 * @param {object} request
 * @param {(text: string) => void} progress
 */
async function resync(request, progress) {
  for await (const p of stream("Resync", request)) {
    const changes = `${count(p.cleared, "stuck connection")} cleared, ${count(p.found, "missing connection")} added`;
    if (p.finished) return `done, ${changes}`;
    progress(`${p.done ?? 0} of ${p.total ?? 0} devices, ${changes}…`);
  }
  throw new Error("the node ended the resync before it was complete");
}
