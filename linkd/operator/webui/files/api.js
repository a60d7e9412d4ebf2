// The operator API: docs/reference/cli-json.md and transport/api/apipb/api.proto. The request for the status
// selects a node that responds, and all other requests go to that node.
import {sleep} from "./page.js";
import {authorization} from "./signin.js";

const timeoutMs = 8000;
const commandTimeoutMs = 60000;
const failoverMs = 3000; // a node waits 2 s for the status of a silent peer

/** @type {string[]} the origins of the nodes' APIs, the selected one first */
let origins = [location.origin];
let role = "";

/** responses emits "applied", with the position of the state from which a node has responded, and the request's time. */
export const responses = new EventTarget();

/** An APIError's code is one of Connect's, "no_response" or "no_state". */
export class APIError extends Error {
  /**
   * @param {string} code
   * @param {string} message
   */
  constructor(code, message) {
    super(message);
    this.code = code;
  }
}

/** mayAct is true if the user's role may change the cluster and read its audit log. */
export const mayAct = () => role == "operator" || role == "admin";

export const selectedOrigin = () => origins[0];

/**
 * know adds the nodes to which the page can fail over.
 * @param {(string | undefined)[]} addresses of their APIs, host:port
 */
export function know(addresses) {
  if (location.protocol != "https:") return; // without TLS, a node accepts no request from another node's page
  origins = [...new Set([...origins, ...addresses.filter(Boolean).map(a => "https://" + a)])];
}

/** @param {string} origin */
const noResponse = origin => new APIError("no_response", `No response from ${new URL(origin).host}.`);

/** @param {{code?: string, message?: string}} body */
function rejection({code, message}) {
  if (code == "unauthenticated" && message.startsWith("unknown token, because this node has not loaded")) { // access.TokensNotLoaded
    return new APIError("no_state", "The node has not loaded the cluster's state, and cannot check your token. For the cause, run linkctl status on its host.");
  }
  return new APIError(code, message);
}

/**
 * post returns a successful response, and throws an APIError for a node's rejection.
 * @param {string} origin
 * @param {string} method of the service Operator, or SERVICE/METHOD
 * @param {string} type
 * @param {BodyInit} body
 * @param {AbortSignal} signal
 */
async function post(origin, method, type, body, signal) {
  const path = "/holdline.api.v1." + (method.includes("/") ? method : "Operator/" + method);
  const headers = {"Content-Type": type, "Cache-Control": "max-age=1", ...authorization()};
  const response = await fetch(origin + path, {method: "POST", headers, body, signal});
  role = response.headers.get("Holdline-Role") ?? role;
  if (response.ok) return response;
  if (response.headers.get("Content-Type")?.startsWith("application/json")) throw rejection(await response.json());
  if (response.status >= 500) throw noResponse(origin); // a proxy's own response
  throw new APIError("unknown", (await response.text()).trim() || `HTTP status ${response.status}`);
}

/**
 * @param {string} origin
 * @param {string} method
 * @param {object} request
 * @param {AbortSignal} signal
 */
async function unary(origin, method, request, signal) {
  try {
    const response = await post(origin, method, "application/json", JSON.stringify(request), signal);
    return await response.json();
  } catch (e) {
    throw e instanceof APIError ? e : noResponse(origin);
  }
}

/**
 * requestStatus returns the status from the selected node. If that one fails or is slow, it selects the first
 * of all nodes that responds. That includes the same origin, because a proxy may then choose another node.
 */
export async function requestStatus() {
  const settled = new AbortController();
  const attempt = async origin => {
    const signal = AbortSignal.any([settled.signal, AbortSignal.timeout(timeoutMs)]);
    return {origin, status: await unary(origin, "Status", {}, signal)};
  };
  try {
    const first = attempt(origins[0]);
    const early = await Promise.race([first.catch(e => e), sleep(failoverMs)]);
    if (early?.code == "unauthenticated") throw early;
    const {origin, status} = early?.status ? early : await Promise.any([first, ...origins.map(attempt)]);
    origins = [origin, ...origins.filter(o => o != origin)];
    return status;
  } catch (e) {
    const errors = e.errors ?? [e];
    throw errors.find(error => error.code != "no_response") ?? errors[0];
  } finally {
    settled.abort();
  }
}

/**
 * ask sends a read-only request that has one response.
 * @param {string} method
 * @param {object} [request]
 */
export async function ask(method, request = {}) {
  const sentAt = performance.now();
  const response = await unary(origins[0], method, request, AbortSignal.timeout(timeoutMs));
  if (response.applied?.node) responses.dispatchEvent(new CustomEvent("applied", {detail: {applied: response.applied, sentAt}}));
  return response;
}

/**
 * find is ask for one object, and returns undefined if that does not exist.
 * @param {string} method
 * @param {object} request
 */
export async function find(method, request) {
  try {
    return await ask(method, request);
  } catch (e) {
    if (e.code != "not_found") throw e;
  }
}

/**
 * command sends a request that changes the cluster. It is never repeated.
 * @param {string} method
 * @param {object} request
 */
export const command = (method, request) => unary(origins[0], method, request, AbortSignal.timeout(commandTimeoutMs));

/**
 * stream yields the messages of a streaming response. A longer silence than idleMs is an error, unless the stream
 * is endless: then it shows that the backlog has been read.
 * @param {string} method
 * @param {object} request
 * @param {{idleMs?: number, endless?: boolean}} [options]
 */
export async function* stream(method, request, {idleMs = 15000, endless = false} = {}) {
  const origin = origins[0], silence = new AbortController();
  let timer = setTimeout(() => silence.abort(), Math.max(idleMs, failoverMs));
  try {
    const response = await post(origin, method, "application/connect+json", envelope(request), silence.signal);
    for await (const {isEnd, message} of envelopes(response.body)) {
      if (isEnd && message.error) throw rejection(message.error);
      if (isEnd) return;
      clearTimeout(timer);
      timer = setTimeout(() => silence.abort(), idleMs);
      yield message;
    }
    throw noResponse(origin);
  } catch (e) {
    if (e instanceof APIError) throw e;
    if (!endless || !silence.signal.aborted) throw noResponse(origin);
  } finally {
    clearTimeout(timer);
    silence.abort();
  }
}

const envelopeHeader = 5; // bytes: flags and length
const endOfStream = 2; // a flag

/** @param {object} message */
function envelope(message) {
  const text = new TextEncoder().encode(JSON.stringify(message)), bytes = new Uint8Array(envelopeHeader + text.length);
  new DataView(bytes.buffer).setUint32(1, text.length);
  bytes.set(text, envelopeHeader);
  return bytes;
}

/** @param {ReadableStream<Uint8Array>} body */
async function* envelopes(body) {
  const reader = body.getReader();
  let data = new Uint8Array();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const joined = new Uint8Array(data.length + chunk.value.length);
    joined.set(data);
    joined.set(chunk.value, data.length);
    data = joined;
    while (data.length >= envelopeHeader) {
      const end = envelopeHeader + new DataView(data.buffer, data.byteOffset).getUint32(1);
      if (data.length < end) break;
      yield {isEnd: (data[0] & endOfStream) != 0, message: JSON.parse(new TextDecoder().decode(data.subarray(envelopeHeader, end)))};
      data = data.subarray(end);
    }
  }
}
