// A client of Holdline's JSON API that fails over between the nodes, for browsers and Node.js 20 or later.
// Each node serves this module as /v1/client.mjs, and describes the paths and events in /v1/openapi.json.
//
//   const client = new Client({urls: ["http://10.0.0.1:8480", "http://10.0.0.2:8480"], token});
//   for await (const event of client.events({dns: ["1001"]})) console.log(event.type);
//
// The wallboard uses it on TVs, so it avoids syntax after ES2019. Names that begin with _ are private.

const silenceMS = 2500; // a stream has a heartbeat every second, and a dead host closes no connection
const firstPatienceMS = 4000, maxPatienceMS = 16000; // for a response; it doubles so that a slow one arrives
const headStartMS = 250; // of each node over the next, in the search for one that responds
const refreshMS = 60000; // between two updates of the list of nodes

/** A Problem is a node's error response. It has the HTTP status, a stable code, and perhaps a csta_error. */
export class Problem extends Error {
  constructor(status, {code = "", detail = `status ${status}`, csta_error = ""}) {
    super(detail);
    Object.assign(this, {name: "Problem", status, code, csta_error});
  }
}

/** OutcomeUnknown means that the switch may or may not have executed a request. A repeat with its key is safe. */
export class OutcomeUnknown extends Error {
  constructor(key, cause) {
    super(`the outcome is unknown: ${cause.message}`);
    Object.assign(this, {name: "OutcomeUnknown", key, cause});
  }
}

/** A Client uses one node until that fails, and then the next that responds. */
export class Client {
  /**
   * @param {object} options
   * @param {string[]} options.urls app_listeners or a load balancer; the client learns the other nodes from them
   * @param {string} [options.token] an application's token, or a short-lived one
   * @param {string} [options.switch] selects one switch on a listener of several
   * @param {number} [options.timeout] bounds a get or send with all its attempts, in milliseconds
   * @param {(error: Error) => void} [options.onError] receives the error of each failed attempt
   */
  constructor({urls, token, switch: switchName, timeout = 30000, onError = () => {}}) {
    if (!Array.isArray(urls) || urls.length == 0 || !urls.every(url => /^https?:\/\/[^/?#\s][^?#\s]*$/.test(url))) {
      throw new TypeError("urls must list the nodes' app_listeners, such as http://10.0.0.1:8480");
    }
    token = (token || "").trim();
    if (!isPrintable(token)) throw new TypeError("the token has characters that are not printable ASCII");
    this._nodes = new Nodes(urls.map(url => url.replace(/\/$/, "")), token, switchName);
    this._timeout = timeout;
    this._onError = onError;
    this._seen = ""; // the last response's Holdline-Cursor
    this._streams = new Set(); // the attempts whose streams are open
  }

  /** connected is true while a loop over events has an open stream. */
  get connected() {
    return this._streams.size > 0;
  }

  /** node is the ID of the node in use, or "" if it is not known. */
  get node() {
    return this._nodes.id;
  }

  /**
   * events yields each event once and in order, until the loop stops or the signal aborts. It keeps trying
   * while the nodes are down, and throws a Problem if they reject it. A reset comes first unless after is
   * set, and whenever events may be missing.
   * @param {object} [subscription]
   * @param {string[]} [subscription.dns] only the events of these DNs
   * @param {string[]} [subscription.agents] or of these agent IDs
   * @param {string} [subscription.after] resumes after the event that had this property cursor
   * @param {AbortSignal} [subscription.signal]
   */
  async *events({dns, agents, after = "", signal} = {}) {
    if (!isPrintable(after)) throw new TypeError("after is no cursor");
    const retries = new Retries(this._nodes, this._onError), stopped = () => signal && signal.aborted;
    while (!stopped()) {
      let failure;
      const attempt = new Attempt(signal, firstPatienceMS), refresh = setInterval(() => this._nodes.refresh(), refreshMS);
      try {
        const headers = after ? {"Last-Event-ID": after} : {};
        const response = await this._nodes.open(attempt, "/v1/events", {query: {dn: dns, agent: agents}, headers});
        this._streams.add(attempt);
        for await (const event of eventsOf(response, attempt)) {
          after = event.cursor;
          yield event;
        }
      } catch (error) {
        failure = error;
      } finally {
        this._streams.delete(attempt);
        clearInterval(refresh);
        attempt.abort();
      }
      if (!stopped()) await retries.after(attempt, failure);
    }
  }

  /**
   * get returns the JSON response for a path. A node that lags returns no older state than the previous
   * get has returned. It throws a Problem if the nodes reject it, or the last error when its time is over.
   * @param {string} path such as /v1/calls
   * @param {object} [query] its parameters; empty values are omitted
   */
  async get(path, query) {
    const headers = this._seen ? {"Holdline-Cursor": this._seen} : {};
    const {body, cursor} = await this._request(path, {query, headers}, () => {});
    this._seen = cursor || this._seen;
    return body;
  }

  /**
   * send returns the JSON response to a call control request. It repeats the request on the other nodes
   * with the same idempotency key, so the switch executes it at most once. It throws OutcomeUnknown if the
   * request may have been executed. After any other error it was not, except that ending a conference may
   * have cleared some of its parties.
   * @param {string} method such as POST
   * @param {string} path such as /v1/calls/1798576630066001/answer
   * @param {object} [body]
   * @param {{key?: string}} [options] key is the idempotency key, by default a new one
   */
  async send(method, path, body = {}, {key} = {}) {
    key = key || newKey();
    if (!isPrintable(key)) throw new TypeError("the idempotency key has characters that are not printable ASCII");
    if (!/^(POST|PUT|PATCH|DELETE)$/i.test(method)) throw new TypeError("the method must be POST, PUT, PATCH or DELETE");
    const message = {method: method.toUpperCase(), body: JSON.stringify(body), headers: {"Content-Type": "application/json", "Idempotency-Key": key}};
    let inDoubt = false;
    try {
      return (await this._request(path, message, error => inDoubt = inDoubtAfter(inDoubt, error))).body;
    } catch (error) {
      throw inDoubt ? new OutcomeUnknown(key, error) : error;
    }
  }

  /** _request makes attempts until one succeeds. onSent receives the error of each that may have reached a node. */
  async _request(path, message, onSent) {
    if (!/^\//.test(path)) throw new TypeError(`${path} is no path of the API, such as /v1/calls`);
    const retries = new Retries(this._nodes, this._onError), limit = new AbortController();
    const timer = setTimeout(() => limit.abort(), this._timeout);
    try {
      for (let patienceMS = firstPatienceMS; ; ) {
        const attempt = new Attempt(limit.signal, patienceMS);
        try {
          const response = await this._nodes.open(attempt, path, message);
          return {body: await attempt.wait(response.json()), cursor: response.headers.get("Holdline-Cursor")};
        } catch (error) {
          if (attempt.url) onSent(error);
          if (attempt.silent) patienceMS = Math.min(2 * patienceMS, maxPatienceMS);
          if (!limit.signal.aborted) await retries.after(attempt, error);
          if (limit.signal.aborted) throw retries.last || error;
        } finally {
          attempt.abort();
        }
      }
    } finally {
      clearTimeout(timer);
    }
  }
}

const sleep = ms => new Promise(done => setTimeout(done, ms));
const isPrintable = text => /^[ -~]*$/.test(text);
const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

/** isRejection reports whether a repeat on the same node would fail too. */
const isRejection = error => error instanceof Problem && (error.code == "outcome_unknown" || error.status < 500 && error.status != 429);

/** dependsOnNode reports whether another node may accept a rejected request: this one may not know a new token yet. */
const dependsOnNode = problem => [401, 403].includes(problem.status) || !problem.code;

/** inDoubtAfter reports whether a request may have been executed. Only an outcome that is stored under its key removes a doubt. */
function inDoubtAfter(before, error) {
  if (!(error instanceof Problem) || error.code.startsWith("outcome_")) return true;
  if (!error.code && error.status >= 500) return true; // a proxy may have passed it on
  return before && !(error.csta_error && isRejection(error));
}

/** An Attempt is one HTTP request. Only the time in which the client waits for the node counts as silence. */
class Attempt {
  constructor(signal, patienceMS) {
    this.url = ""; // of its node, once it has one
    this.silent = false;
    this.patienceMS = patienceMS;
    this.began = performance.now();
    const own = new AbortController();
    this.signal = own.signal;
    this.abort = () => {
      if (signal) signal.removeEventListener("abort", this.abort);
      own.abort();
    };
    if (signal) signal.addEventListener("abort", this.abort);
    if (signal && signal.aborted) this.abort();
  }

  /** wait returns the result of a promise that ends with the attempt's signal. */
  async wait(promise, ms = this.patienceMS) {
    const watchdog = setTimeout(() => {
      this.silent = true;
      this.abort();
    }, ms);
    try {
      return await promise;
    } catch (error) {
      const reason = this.signal.aborted ? "no heartbeat or response" : (error.cause || error).message;
      throw new Error(`${this.url}: ${reason}`);
    } finally {
      clearTimeout(watchdog);
    }
  }
}

/** Retries decides how a request or a stream goes on after each failed attempt. */
class Retries {
  constructor(nodes, onError) {
    this.nodes = nodes;
    this.onError = onError;
    this.last = null; // error
    this.failures = 0; // in quick succession
    this.rejecting = new Set(); // the URLs that have rejected since the last other failure
  }

  /** after throws an error that is final. Otherwise it pauses before the next attempt. */
  async after(attempt, error) {
    if (!isRejection(error)) this.rejecting.clear();
    else if (!dependsOnNode(error) || this.rejecting.has(attempt.url)) throw error;
    else this.rejecting.add(attempt.url);
    this.last = error;
    this.nodes.leave(attempt.url);
    this.onError(error);
    this.failures = performance.now() - attempt.began > silenceMS ? 1 : this.failures + 1;
    // The jitter keeps all clients of a lost node from arriving at once.
    await sleep((this.failures <= this.nodes.urls.length ? 50 : 1000) * (1 + Math.random()));
  }
}

/** Nodes knows the cluster's URLs, and the one in use. */
class Nodes {
  constructor(given, token, switchName) {
    this.given = given;
    this.urls = given;
    this.headers = token ? {Authorization: "Bearer " + token} : {};
    this.switch = switchName;
    this.url = ""; // in use, or the one that has failed
    this.id = "";
    this.working = false;
    this.search = null; // the promise of a search under way, which all attempts share
  }

  /** open sends a message to the node in use, and returns a response with status 200. */
  async open(attempt, path, message) {
    if (!this.working) {
      this.search = this.search || this.find().finally(() => this.search = null);
      await Promise.race([this.search, new Promise(done => attempt.signal.addEventListener("abort", done))]);
    }
    if (attempt.signal.aborted) throw new Error("no node responds");
    return this.send(attempt, this.url, path, message);
  }

  leave(url) {
    if (url == this.url) this.working = false;
  }

  async send(attempt, node, path, {query, headers, ...init} = {}) {
    const url = new URL(node + path);
    for (const [name, value] of Object.entries({switch: url.searchParams.get("switch") || this.switch, ...query})) {
      if (![undefined, null].includes(value) && String(value) != "") url.searchParams.set(name, value);
    }
    attempt.url = node;
    const response = await attempt.wait(fetch(url.href, {...init, headers: {...this.headers, ...headers}, redirect: "manual", signal: attempt.signal}));
    if (response.ok) return response;
    const problem = await attempt.wait(response.json()).catch(() => null); // a proxy's error is no JSON
    throw new Problem(response.status, problem || {});
  }

  /**
   * find uses the first URL that responds, starting after the failed one. The attempts overlap, because a lost
   * site can have several nodes, and a lost host several URLs. A node that rejects the search comes second,
   * because a client may lack the right to list the nodes.
   */
  async find() {
    const next = this.urls.indexOf(this.url) + 1, order = [...this.urls.slice(next), ...this.urls.slice(0, next)];
    const found = new AbortController(), errors = [];
    let turn = Promise.resolve();
    await Promise.all(order.map((url, i) => {
      const probe = turn.then(() => this.list(new Attempt(found.signal, firstPatienceMS), url)).then(list => {
        if (found.signal.aborted) return;
        this.use(url, list);
        found.abort();
      }).catch(error => errors[i] = error);
      turn = turn.then(() => Promise.race([probe, sleep(headStartMS)]));
      return probe;
    }));
    if (found.signal.aborted) return;
    const rejecting = errors.findIndex(isRejection);
    if (rejecting < 0) throw errors.find(e => e instanceof Problem) || new Error("no node responds: " + errors.map(e => e.message).join("; "));
    this.use(order[rejecting], {node: "", listeners: this.urls.map(url => ({url}))});
  }

  async list(attempt, url) {
    const response = await this.send(attempt, url, "/v1/nodes");
    return attempt.wait(response.json());
  }

  /** use selects a URL, and learns the others from its list. A token that was given for TLS stays within TLS. */
  use(url, {node, listeners}) {
    const secure = address => address.startsWith("https:");
    const learnt = listeners.map(l => l.url).filter(address => secure(address) || !this.given.every(secure));
    this.urls = [...new Set([...this.given, ...learnt])];
    this.url = url;
    this.id = node;
    this.working = true;
  }

  /** refresh learns of nodes that were added. A failure is left to the stream's own heartbeat. */
  async refresh() {
    const url = this.url, list = await this.list(new Attempt(null, firstPatienceMS), url).catch(() => null);
    if (list && list.listeners && this.working && url == this.url) this.use(url, list);
  }
}

/** eventsOf yields a stream's events, and throws at its end. Unlike an EventSource, it notices silence. */
async function* eventsOf(response, attempt) {
  const reader = response.body.getReader(), decoder = new TextDecoder();
  for (let rest = "", cursor = ""; ; ) {
    const {value, done} = await attempt.wait(reader.read(), silenceMS);
    if (done) throw new Error(`${attempt.url}: the event stream ended`);
    const lines = decoder.decode(value, {stream: true}).split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop();
    for (const line of lines) {
      if (attempt.signal.aborted) return;
      if (line.startsWith("id: ")) cursor = line.slice("id: ".length);
      if (line.startsWith("data: ")) yield {...JSON.parse(line.slice("data: ".length)), cursor};
    }
  }
}
