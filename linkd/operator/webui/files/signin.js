// The user's token, which the browser keeps until the tab is closed.
import {$} from "./page.js";

/** @param {string} text */
const isToken = text => /^holdline_([\w-]{43}|[\w-]{64})$/.test(text);

export const isSignedIn = () => isToken(sessionStorage.getItem("token") ?? "");

/** authorization returns the header. It has only the token's first 32 bytes, which nodes of every release accept. */
export function authorization() {
  if (!isSignedIn()) return {};
  const bytes = atob(sessionStorage.getItem("token").replace("holdline_", "").replaceAll("-", "+").replaceAll("_", "/")).slice(0, 32);
  return {Authorization: "Bearer " + btoa(bytes).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")};
}

/**
 * signIn prompts for a token, and returns when the dialog is closed.
 * @param {string} rejection is the node's reason, which is shown if a token was sent
 */
export async function signIn(rejection) {
  const dialog = $("who"), form = dialog.querySelector("form");
  dialog.querySelector(".bad").textContent = isSignedIn() ? rejection : "";
  sessionStorage.removeItem("token");
  form.token.oninput = () => form.token.setCustomValidity(isToken(form.token.value.trim()) ? "" : "The token is invalid or incomplete. Create one with linkctl token create.");
  dialog.showModal();
  await new Promise(closed => dialog.addEventListener("close", closed, {once: true}));
  sessionStorage.setItem("token", form.token.value.trim());
  form.reset();
}

export function signOut() {
  sessionStorage.removeItem("token");
  location.reload();
}
