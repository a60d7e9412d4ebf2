// A client of Holdline's JSON API that fails over between the nodes, for browsers and Node.js 26 or later.
// Each node serves this module as /v1/client.mjs, and describes the paths and events in /v1/openapi.json.
// Its TypeScript declarations are /v1/client.d.mts.
//
//   const client = new Client({urls: ["http://10.0.0.1:8480", "http://10.0.0.2:8480"], token});
//   for await (const event of client.events({dns: ["1001"]})) console.log(event.type);
//
// The wallboard uses it on TVs, so it avoids syntax after ES2019. Names that begin with _ are private.

const silenceMS = 2500; // a stream has a heartbeat every second, and a dead host closes no connection
const firstPatienceMS = 4000, maxPatienceMS = 16000; // for a response; it doubles so that a slow one arrives
const headStartMS = 250; // of each node over the next, in the search for one that responds
const firstBackoffMS = 1000, maxBackoffMS = 10000; // before a stream asks for yet another token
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
   * @param {string | (() => string | Promise<string>)} [options.token] a token, or a function that supplies one
   *   before the first attempt and after each rejection
   * @param {string} [options.switch] selects one switch on a listener of several
   * @param {number} [options.timeout] bounds a get or send with all its attempts, in milliseconds
   * @param {(error: Error) => void} [options.onError] receives the error of each failed attempt
   */
  constructor({urls, token, switch: switchName, timeout = 30000, onError = () => {}}) {
    if (!Array.isArray(urls) || urls.length == 0 || !urls.every(url => /^https?:\/\/[^/?#\s][^?#\s]*$/.test(url))) {
      throw new TypeError("urls must list the nodes' app_listeners, such as http://10.0.0.1:8480");
    }
    this._token = new Token(token, timeout);
    this._nodes = new Nodes(urls.map(url => url.replace(/\/$/, "")), this._token, switchName);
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
   * set, and whenever events may be missing. With a token function, a rejection of the token or its rights
   * goes only to onError, and the stream tries again with another token.
   * @param {object} [subscription]
   * @param {string[]} [subscription.dns] only the events of these DNs
   * @param {string[]} [subscription.agents] or of these agent IDs
   * @param {string} [subscription.after] resumes after the event that had this property cursor
   * @param {AbortSignal} [subscription.signal]
   */
  async *events({dns, agents, after = "", signal} = {}) {
    if (!isPrintable(after)) throw new TypeError("after is no cursor");
    const retries = new Retries(this._nodes, this._onError, streamRenewal), stopped = () => signal && signal.aborted;
    while (!stopped()) {
      let failure;
      const attempt = new Attempt(signal, firstPatienceMS), refresh = setInterval(() => this._nodes.refresh(), refreshMS);
      try {
        const headers = after ? {"Last-Event-ID": after} : {};
        const response = await this._nodes.open(attempt, "/v1/events", {query: {dn: dns, agent: agents}, headers});
        this._streams.add(attempt);
        retries.renewals = 0;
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
      if (!stopped()) await retries.after(attempt, failure, signal);
    }
  }

  /**
   * get returns the JSON response for a path. A node that lags returns no older state than the previous
   * get has returned. It throws a Problem if the nodes reject it, or the last error when its time is over.
   * @param {string} path such as /v1/calls
   * @param {object} [query] its parameters; an array repeats one, and empty values are omitted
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
    const retries = new Retries(this._nodes, this._onError, requestRenewal), limit = new AbortController();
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
          if (!limit.signal.aborted) await retries.after(attempt, error, limit.signal);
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

/** sleep ends early if its signal aborts. */
function sleep(ms, signal = new AbortController().signal) {
  return new Promise(done => {
    const end = () => {
      clearTimeout(timer);
      signal.removeEventListener("abort", end);
      done();
    };
    const timer = setTimeout(end, signal.aborted ? 0 : ms);
    signal.addEventListener("abort", end);
  });
}

const isPrintable = text => /^[ -~]*$/.test(text);
const newKey = () => crypto.getRandomValues(new Uint32Array(4)).join("-");

/** connectionLimitHint names a cause of silence that a page cannot tell from a dead node. */
const connectionLimitHint = url => typeof location == "undefined" || url.startsWith("https:") ? "" :
  " (over plain HTTP a browser opens only six connections to a node, and each tab's events hold one: use HTTPS)";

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

/** A TokenFailure is the failure of a token function. */
class TokenFailure extends Error {
  constructor(cause) {
    super(`get a token: ${cause && cause.message || cause}`);
    this.cause = cause;
  }
}

/** credentialOf returns a token's headers. accepted becomes true once a node has accepted them. */
function credentialOf(token) {
  token = (token || "").trim();
  if (!isPrintable(token)) throw new TypeError("the token has characters that are not printable ASCII");
  return {headers: token ? {Authorization: "Bearer " + token} : {}, accepted: false};
}

/** Token keeps the credential that all requests and streams of a client share. */
class Token {
  constructor(source, timeoutMS) {
    this.supply = typeof source == "function" ? () => source() : null;
    this.timeoutMS = timeoutMS;
    this.current = this.supply ? null : credentialOf(source);
    this.renewal = null; // the promise of a call of supply that is under way
  }

  /** get returns the credential, unless the attempt ends first. */
  async get(attempt) {
    if (this.current) return this.current;
    this.renewal = this.renewal || this.renew().finally(() => this.renewal = null);
    const credential = await Promise.race([this.renewal, attempt.ended]);
    if (!credential) throw new TokenFailure("the function has not returned");
    return credential;
  }

  /** renew returns nothing if the function takes too long. */
  async renew() {
    const finished = new AbortController();
    try {
      this.current = await Promise.race([Promise.resolve(this.supply()).then(credentialOf), sleep(this.timeoutMS, finished.signal)]);
      return this.current;
    } catch (error) {
      throw new TokenFailure(error);
    } finally {
      finished.abort();
    }
  }

  /** discard drops a rejected credential, but not its successor. */
  discard(credential) {
    if (this.current == credential) this.current = null;
  }
}

// After which statuses from all nodes, and how often, the client goes on with another token.
const streamRenewal = {statuses: [401, 403], times: Infinity}, requestRenewal = {statuses: [401], times: 1};

/** An Attempt is one HTTP request. Only the time in which the client waits for the node counts as silence. */
class Attempt {
  constructor(signal, patienceMS) {
    this.url = ""; // of its node, once it has one
    this.credential = null; // that it has sent
    this.silent = false;
    this.patienceMS = patienceMS;
    this.began = performance.now();
    const own = new AbortController();
    this.signal = own.signal;
    this.ended = new Promise(done => own.signal.addEventListener("abort", () => done()));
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
      const reason = this.signal.aborted ? "no heartbeat or response" + connectionLimitHint(this.url) : (error.cause || error).message;
      throw new Error(`${this.url}: ${reason}`);
    } finally {
      clearTimeout(watchdog);
    }
  }
}

/** Retries decides how a request or a stream goes on after each failed attempt. */
class Retries {
  constructor(nodes, onError, renewal) {
    this.renewal = renewal;
    this.renewals = 0; // without success
    this.nodes = nodes;
    this.onError = onError;
    this.last = null; // error
    this.failures = 0; // in quick succession
    this.rejecting = new Set(); // the URLs that have rejected since the last other failure
  }

  /** after throws an error that is final. Otherwise it pauses before the next attempt. */
  async after(attempt, error, signal) {
    const final = isRejection(error) && (!dependsOnNode(error) || this.rejecting.has(attempt.url));
    if (final && !this.mayRenew(error)) throw error;
    if (final) this.nodes.token.discard(attempt.credential);
    if (final || !isRejection(error)) this.rejecting.clear();
    else this.rejecting.add(attempt.url);
    this.last = error;
    this.nodes.leave(attempt.url);
    this.onError(error);
    const pauseMS = final || error instanceof TokenFailure ? this.nextBackoff() : this.nextPause(attempt);
    // The jitter keeps all clients of a lost node from arriving at once.
    await sleep(pauseMS * (1 + Math.random()) / 2, signal || undefined);
  }

  mayRenew(problem) {
    return this.nodes.token.supply && this.renewal.statuses.includes(problem.status) && this.renewals < this.renewal.times;
  }

  nextBackoff() {
    this.failures = 0;
    return Math.min(firstBackoffMS * 2 ** this.renewals++, maxBackoffMS);
  }

  nextPause(attempt) {
    this.failures = performance.now() - attempt.began > silenceMS ? 1 : this.failures + 1;
    return this.failures <= this.nodes.urls.length ? 100 : 2000;
  }
}

/** Nodes knows the cluster's URLs, and the one in use. */
class Nodes {
  constructor(given, token, switchName) {
    this.given = given;
    this.urls = given;
    this.token = token;
    this.switch = switchName;
    this.url = ""; // in use, or the one that has failed
    this.id = "";
    this.working = false;
    this.search = null; // the promise of a search under way, which all attempts share
  }

  /** open sends a message to the node in use, and returns a response with status 200. */
  async open(attempt, path, message) {
    await this.token.get(attempt);
    if (!this.working) {
      this.search = this.search || this.find().finally(() => this.search = null);
      await Promise.race([this.search, attempt.ended]);
    }
    if (attempt.signal.aborted) throw new Error("no node responds" + connectionLimitHint(this.given[0]));
    return this.send(attempt, this.url, path, message);
  }

  leave(url) {
    if (url == this.url) this.working = false;
  }

  /** send replaces an expired token at once. A token that no node has accepted may only be too new for this one. */
  async send(attempt, node, path, message) {
    try {
      return await this.sendOnce(attempt, node, path, message);
    } catch (error) {
      if (error.status != 401 || !this.token.supply || !attempt.credential.accepted) throw error;
      this.token.discard(attempt.credential);
      attempt.url = ""; // the node has executed nothing
      return this.sendOnce(attempt, node, path, message);
    }
  }

  async sendOnce(attempt, node, path, {query, headers, ...init} = {}) {
    const url = new URL(node + path);
    for (const [name, value] of Object.entries({switch: url.searchParams.get("switch") || this.switch, ...query})) {
      if ([undefined, null].includes(value) || String(value) == "") continue;
      url.searchParams.delete(name);
      for (const item of [].concat(value)) url.searchParams.append(name, item); // an agent's ID may have a comma
    }
    const credential = await this.token.get(attempt);
    attempt.credential = credential;
    attempt.url = node;
    const response = await attempt.wait(fetch(url.href, {...init, headers: {...credential.headers, ...headers}, redirect: "manual", signal: attempt.signal}));
    if (response.ok) {
      credential.accepted = true;
      return response;
    }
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
