// The operators' API, as linkctl asks it: docs/reference/cli-json.md and transport/api/apipb/api.proto. When
// the node doesn't answer that this page came from, the others are asked.
import {$} from "./page.js";

/** pathOf takes a method of the service Operator, or SERVICE/METHOD. */
const pathOf = method => "/holdline.api.v1." + (method.includes("/") ? method : "Operator/" + method);
let nodes = [""]; // where to ask, the one that answered last first; "" is where the page came from

let role = "";

/** mayAct tells whether whoever looks may change something, as the last answer said. */
export const mayAct = () => role == "operator" || role == "admin";

/** know adds nodes that can be asked, by the addresses of their APIs. */
export function know(addresses) {
  if (location.protocol != "https:") return; // without TLS no other node answers a page
  for (const a of addresses) {
    const node = a == location.host ? "" : "https://" + a;
    if (a && !nodes.includes(node)) nodes.push(node);
  }
}

/** isToken tells whether a text looks as linkctl token create prints one. */
const isToken = text => /^holdline_([\w-]{43}|[\w-]{64})$/.test(text);

/** secret is the Authorization header. It has only the token's first 32 bytes, which nodes of every release accept. */
function secret() {
  const token = sessionStorage.getItem("token");
  if (!token) return {};
  const bytes = atob(token.replace("holdline_", "").replaceAll("-", "+").replaceAll("_", "/")).slice(0, 32);
  return {Authorization: "Bearer " + btoa(bytes).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "")};
}

/** lacksTokens tells whether a rejection is access.TokensNotLoaded, so that no other token would help. */
const lacksTokens = rejection => rejection?.startsWith("unknown token, because this node has not loaded");

async function post(method, type, body, signal) {
  let withoutState = false;
  for (const node of [...nodes]) {
    let answer;
    try {
      const headers = {"Content-Type": type, "Cache-Control": "max-age=1", ...secret()};
      answer = await fetch(node + pathOf(method), {method: "POST", headers, body, signal: signal ?? AbortSignal.timeout(8000)});
    } catch (e) {
      if (signal?.aborted) throw e;
      continue; // it is dead: the next one
    }
    if (answer.status == 502 || answer.status == 503) continue;
    const rejection = answer.status == 401 ? secret().Authorization && (await answer.json()).message : undefined;
    if (lacksTokens(rejection)) {
      withoutState = true;
      continue;
    }
    role = answer.headers.get("Holdline-Role") ?? role;
    nodes = [node, ...nodes.filter(n => n != node)];
    if (answer.status == 401) {
      await login(rejection);
      return post(method, type, body, signal);
    }
    return answer;
  }
  if (withoutState) {
    const text = "The node has not loaded the cluster's state, and cannot check your token. For the cause, run linkctl status on its host. Retrying.";
    throw Object.assign(new Error(text), {withoutState});
  }
  throw Object.assign(new Error("No node is reachable. Retrying."), {nodes: nodes.filter(n => n)});
}

/** ask asks a question that has one answer; what the API refuses is an error with its reason. */
export async function ask(method, question = {}) {
  const answer = await post(method, "application/json", JSON.stringify(question));
  const said = await answer.json().catch(e => {
    throw e.name == "TimeoutError" || e.name == "AbortError" ? new Error("The node has stopped responding. Retrying.") : e;
  });
  if (!answer.ok) throw Object.assign(new Error(said.message), {refused: true});
  return said;
}

const known = {}; // what doesn't change every second, by method

/** seldom is ask for what may be some seconds old. */
export async function seldom(method, question) {
  const old = known[method];
  if (!old || performance.now() - old.at > 9000) known[method] = {at: performance.now(), said: await ask(method, question)};
  return known[method].said;
}

/** hear yields what a stream says, until it ends or says nothing for so many ms. */
export async function* hear(method, question, patience = 15000) {
  const text = new TextEncoder().encode(JSON.stringify(question)), enough = new AbortController();
  const frame = new Uint8Array(5 + text.length);
  new DataView(frame.buffer).setUint32(1, text.length);
  frame.set(text, 5);
  let timer = setTimeout(() => enough.abort(), Math.max(patience, 3000)), data = new Uint8Array();
  try {
    const answer = await post(method, "application/connect+json", frame, enough.signal);
    for (const reader = answer.body.getReader();;) {
      const {done, value} = await reader.read();
      if (done) return;
      clearTimeout(timer);
      timer = setTimeout(() => enough.abort(), patience);
      const all = new Uint8Array(data.length + value.length);
      all.set(data);
      all.set(value, data.length);
      data = all;
      for (let n; data.length >= 5 && data.length >= (n = 5 + new DataView(data.buffer, data.byteOffset).getUint32(1)); data = data.subarray(n)) {
        const said = JSON.parse(new TextDecoder().decode(data.subarray(5, n)));
        if (data[0] & 2) {
          if (said.error) throw Object.assign(new Error(said.error.message), {refused: true});
          return;
        }
        yield said;
      }
    }
  } catch (e) {
    if (!enough.signal.aborted) throw e;
  } finally {
    clearTimeout(timer);
    enough.abort();
  }
}

let asking;

/** login asks for a token, once for all questions that wait for one. */
function login(why) {
  sessionStorage.removeItem("token");
  if (!asking || why) $("who").querySelector(".bad").textContent = why || ""; // several may be refused at once
  asking ??= new Promise(done => {
    const form = $("who").querySelector("form");
    form.token.oninput = () => form.token.setCustomValidity(isToken(form.token.value.trim()) ? "" : "The token is invalid or incomplete. Create one with linkctl token create.");
    $("who").addEventListener("close", () => {
      sessionStorage.setItem("token", form.token.value.trim());
      form.reset();
      asking = undefined;
      done();
    }, {once: true});
    $("who").showModal();
  });
  return asking;
}
