// A client of the application API that follows the cluster from node to node. It knows nothing of
// the wallboard, so another page can copy it.

const requestMS = 4000; // a node that takes longer is taken for frozen
const silenceMS = 2500; // a healthy stream has a heartbeat every second
const headStartMS = 250; // of each node over the next, in the search for one that responds

/** A Problem is a node's error response. */
export class Problem extends Error {
  constructor(status, detail) {
    super(detail);
    this.status = status;
  }
}

export const sleep = ms => new Promise(done => setTimeout(done, ms));

export class Cluster {
  /** origin is the URL of any node's listener, or of a load balancer. A listener of several switches needs a switch's name. */
  constructor(origin, token, switchName) {
    this.switch = switchName;
    this.origin = origin;
    this.token = token;
    this.urls = [origin];
    this.node = ""; // the ID of the node in use
    this.cursor = ""; // of the last response
    this.eventID = ""; // of the last event
  }

  /**
   * run keeps one node in use, for ever. It passes each event to onEvent, and runs poll(get) beside the
   * stream. When either fails, it calls onError and continues on the next node.
   */
  async run({onEvent, poll, onError}) {
    for (let url = "", failures = 0; ; ) {
      const session = new AbortController(), began = performance.now();
      const get = (path, query) => this.get(url, session, path, query);
      try {
        url = await this.nextNode(url);
        await this.findNodes(get);
        await Promise.race([this.stream(url, session, onEvent), poll(get), this.watchNodes(get)]);
      } catch (error) {
        onError(error);
      }
      session.abort();
      failures = performance.now() - began > silenceMS ? 1 : failures + 1;
      // The jitter keeps all screens of a lost node from arriving at once.
      await sleep((failures <= this.urls.length ? 100 : 1000) * (1 + Math.random()));
    }
  }

  /**
   * nextNode returns the first URL that responds, starting after the failed one. The attempts overlap,
   * because a lost site can have several nodes, and a lost host several URLs.
   */
  async nextNode(failed) {
    if (this.urls.length == 1) return this.origin;
    const next = this.urls.indexOf(failed) + 1, search = new AbortController(), errors = [];
    const timeout = setTimeout(() => search.abort(), requestMS + this.urls.length * headStartMS);
    let found = "";
    await Promise.race([
      new Promise(done => search.signal.addEventListener("abort", done)),
      Promise.all([...this.urls.slice(next), ...this.urls.slice(0, next)].map(async (url, i) => {
        await sleep(i * headStartMS);
        try {
          await this.open(url + "/v1/nodes", {}, search);
          found = url;
          search.abort();
        } catch (error) {
          errors.push(error);
        }
      })),
    ]);
    clearTimeout(timeout);
    if (!found) throw errors.find(e => e instanceof Problem) || new Error("no node responds");
    return found;
  }

  async findNodes(get) {
    const {node, listeners, switches = []} = await get("/v1/nodes");
    if (switches.length > 1) throw new Problem(400, `add ?switch=NAME to the address, with one of ${switches.join(", ")}`);
    this.node = node;
    this.urls = [...new Set([this.origin, ...listeners.map(l => l.url)])];
  }

  async watchNodes(get) {
    for (;;) {
      await sleep(60000);
      await this.findNodes(get);
    }
  }

  async open(url, query, session, headers) {
    const parameters = new URLSearchParams(Object.entries({...query, switch: this.switch}).filter(([, value]) => value));
    const response = await fetch(`${url}?${parameters}`, {headers: {Authorization: "Bearer " + this.token, ...headers}, signal: session.signal});
    if (!response.ok) {
      const problem = await response.json().catch(() => ({})); // a proxy's error is no JSON
      throw new Problem(response.status, problem.detail || "status " + response.status);
    }
    return response;
  }

  /** get returns a response's body. The cursor keeps a lagging node from responding with older data. */
  async get(url, session, path, query) {
    const timeout = setTimeout(() => session.abort(), requestMS);
    try {
      const response = await this.open(url + path, query, session, this.cursor && {"Holdline-Cursor": this.cursor});
      const body = await response.json();
      this.cursor = response.headers.get("Holdline-Cursor") || "";
      return body;
    } finally {
      clearTimeout(timeout);
    }
  }

  /** stream reads events until it fails. Unlike an EventSource, it keeps the token out of the URL. */
  async stream(url, session, onEvent) {
    let timeout = setTimeout(() => session.abort(), requestMS);
    try {
      const response = await this.open(url + "/v1/events", {}, session, this.eventID && {"Last-Event-ID": this.eventID});
      const reader = response.body.getReader(), decoder = new TextDecoder();
      for (let rest = "", id = ""; ; ) {
        const {value, done} = await reader.read();
        if (done) throw new Error("the event stream ended");
        clearTimeout(timeout);
        timeout = setTimeout(() => session.abort(), silenceMS);
        const lines = (rest + decoder.decode(value, {stream: true})).split("\n");
        rest = lines.pop();
        for (const line of lines) {
          if (line.startsWith("id: ")) id = line.slice("id: ".length);
          if (!line.startsWith("data: ")) continue;
          this.eventID = id;
          onEvent(JSON.parse(line.slice("data: ".length)));
        }
      }
    } finally {
      clearTimeout(timeout);
    }
  }
}
