// The wallboard's data. Agents and waiting callers come from the event stream, and all that is
// counted over the day from requests. The page counts nothing itself, so a failover changes no figure.

export const sleep = ms => new Promise(done => setTimeout(done, ms));

const minute = 60000, hour = 60 * minute;
// Together these stay below one request per second, so that 100 screens can share a token.
const figuresMS = 2000, missedMS = 6000, plotMS = 15000, namesMS = 30000;
const staleMS = 10000; // longer than the move from a frozen node takes
const maxMissed = 100, maxBars = 48;
const missedDays = 7; // before today, so that the list outlasts a long weekend

const names = new Intl.Collator(undefined, {numeric: true});
const iso = ms => new Date(ms).toISOString();
const agentKey = a => JSON.stringify([a.dn, a.agent, a.group]);
export const agentName = a => a.display_name || a.agent || a.dn;

/** every returns a function that runs a task if it has not succeeded for some time. */
function every(ms, task) {
  let last = -Infinity;
  return async get => {
    if (performance.now() - last < ms) return;
    await task(get);
    last = performance.now();
  };
}

export class Board {
  /** filter has the parameters queue and threshold of /v1/queues, or empty strings. */
  constructor(filter) {
    this.filter = filter;
    this.switch = "";
    this.calls = new Map(); // live ones, by ID
    this.memberships = new Map(); // the API's agents; CSTA has one per group
    this.figures = null; // the last response of /v1/queues
    this.missed = null;
    this.plot = null; // without buckets on a day without calls
    this.offset = null; // the cluster's time minus performance.now()
    this.updated = 0; // the cluster's time of the last figures
    this.lastEvent = 0; // and of the last event
    this.tasks = [every(missedMS, get => this.loadMissed(get)), every(plotMS, get => this.loadPlot(get)), every(namesMS, get => this.loadNames(get))];
  }

  /** now is the cluster's time, because a TV's own clock may be wrong. */
  now() {
    return performance.now() + this.offset;
  }

  /** setClock ignores a reading that only the network has delayed, which would turn timers back. */
  setClock(time) {
    const offset = Date.parse(time) - performance.now();
    if (this.offset === null || offset > this.offset || offset < this.offset - staleMS) this.offset = offset;
  }

  /** midnight is the start of today or of an earlier day, which need not have 24 hours. */
  midnight(daysAgo = 0) {
    const today = new Date(this.now());
    return new Date(today.getFullYear(), today.getMonth(), today.getDate() - daysAgo).getTime();
  }

  /** loaded is true once all parts have arrived. Until then an empty list would be a false statement. */
  loaded() {
    return Boolean(this.switch && this.figures && this.missed && this.plot);
  }

  stale() {
    return this.now() - this.updated > staleMS;
  }

  /** shownTime is the time from which the page's timers count. It stands still while the data is stale. */
  shownTime() {
    return this.stale() ? Math.max(this.updated, this.lastEvent) : this.now();
  }

  apply(event) {
    this.lastEvent = Date.parse(event.time);
    if (event.type == "reset") {
      this.switch = event.switch;
      this.calls = new Map(event.state.calls.map(c => [c.id, c]));
      this.memberships = new Map(event.state.agents.map(a => [agentKey(a), a]));
    } else if (event.type == "call.ended") {
      this.calls.delete(event.call.id);
    } else if (event.call) {
      this.calls.set(event.call.id, event.call);
    } else if (event.agent && event.agent.state == "logged_off") {
      this.memberships.delete(agentKey(event.agent));
    } else if (event.agent) {
      this.memberships.set(agentKey(event.agent), event.agent);
    }
  }

  /** poll refreshes the figures until a request fails. */
  async poll(get) {
    if (this.offset === null) this.setClock((await get("/v1/agents")).time);
    for (;;) {
      this.figures = await get("/v1/queues", {...this.filter, from: iso(this.midnight())});
      this.setClock(this.figures.time);
      this.updated = this.now();
      const pause = sleep(figuresMS);
      for (const task of this.tasks) await task(get);
      await pause;
    }
  }

  /** loadNames updates the agents' display names, because a change of one is no event. */
  async loadNames(get) {
    for (const a of (await get("/v1/agents")).agents) {
      const shown = this.memberships.get(agentKey(a));
      if (shown) shown.display_name = a.display_name;
    }
  }

  async loadMissed(get) {
    const {calls, counted_from: since, gaps = []} = await get("/v1/ended-calls", {
      from: iso(this.midnight(missedDays)), direction: "inbound", outcome: "abandoned", called_back: "false", queue: this.filter.queue, limit: maxMissed,
    });
    this.missed = {calls, more: calls.length == maxMissed, since: gaps.some(g => g.reason == "no_records") && since};
  }

  /** loadPlot covers the day from its first call, in the finest steps that fit. */
  async loadPlot(get) {
    const series = async (from, step) => (await get("/v1/queues", {queue: this.filter.queue, from: iso(from), interval: step / minute + "m"})).series || [];
    const firstBusy = async (from, step) => {
      const bucket = (await series(from, step)).find(b => b.offered > 0);
      return bucket && Date.parse(bucket.from);
    };
    const midnight = this.midnight();
    const began = this.plot && this.plot.began >= midnight ? this.plot.began : await firstBusy(midnight, 5 * minute);
    if (!began) {
      this.plot = {buckets: []};
      return;
    }
    const step = [1, 2, 5, 10, 15, 30].map(n => n * minute).find(ms => this.now() - began < (maxBars - 1) * ms) || hour;
    const buckets = await series(began - (began - midnight) % step, step), first = buckets.findIndex(b => b.offered > 0);
    this.plot = first < 0 ? {buckets: []} : {began, step, buckets: buckets.slice(first)};
  }

  /** waiting lists the callers in the shown queues, the longest wait first. */
  waiting() {
    const shown = new Set(this.figures.queues.map(q => q.queue));
    return [...this.calls.values()]
      .flatMap(call => (call.visits || []).filter(v => v.result == "waiting" && shown.has(v.queue)).map(v => ({call, queue: v.queue, since: Date.parse(v.entered)})))
      .sort((a, b) => a.since - b.since);
  }

  /** agents lists each agent of the shown queues once, with its most engaged state. Those who take no calls come first. */
  agents() {
    const rank = a => ["not_ready", "logged_on", "ready", "wrap_up", "busy"].indexOf(a.state);
    const wanted = new Set(this.figures.queues.map(q => q.queue)), agents = new Map();
    for (const a of this.memberships.values()) {
      const key = JSON.stringify([a.dn, a.agent]), other = agents.get(key);
      if (this.filter.queue && !a.queues.some(q => wanted.has(q.queue))) continue;
      agents.set(key, {...(other && rank(other) >= rank(a) ? other : a), queues: [...(other ? other.queues : []), ...a.queues]});
    }
    const away = a => a.state == "not_ready";
    return [...agents.values()].sort((a, b) => away(b) - away(a) || names.compare(agentName(a), agentName(b)));
  }

  /** missedCallers lists each abandoned number once, the latest first. A caller without a number cannot be called back. */
  missedCallers() {
    const callers = new Map();
    for (const call of [...this.missed.calls].reverse().filter(c => c.calling && !c.into)) {
      const caller = callers.get(call.calling) || {call, attempts: 0};
      caller.attempts++;
      callers.set(call.calling, caller);
    }
    return [...callers.values()];
  }
}
