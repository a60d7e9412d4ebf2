// TypeScript declarations of client.mjs. Each node serves them as /v1/client.d.mts: save them beside the module.

export interface Options {
  /** app_listeners or a load balancer. The client learns the other nodes from them. */
  urls: readonly string[];
  /** A token, or a function that supplies one before the first attempt and after each rejection. */
  token?: string | undefined | (() => string | undefined | Promise<string | undefined>);
  /** Selects one switch on a listener of several. */
  switch?: string;
  /** Bounds a get or send with all its attempts, in milliseconds. */
  timeout?: number;
  /** Receives the error of each failed attempt. */
  onError?: (error: Error) => void;
}

export interface Subscription {
  dns?: readonly string[];
  agents?: readonly string[];
  /** Resumes after the event that had this cursor. */
  after?: string;
  signal?: AbortSignal;
}

/** An event of a stream. Its type determines which of call, agent and state it has. */
export type StreamEvent = Event & {cursor: string} & (
  | {type: Extract<Event["type"], `call.${string}`>; call: Call}
  | {type: "agent.changed"; agent: Agent}
  | {type: "reset"; state: State}
  | {type: Exclude<Event["type"], `call.${string}` | "agent.changed" | "reset">}
);

/** An array repeats its parameter, and empty values are omitted. */
export type Query = Record<string, string | number | boolean | readonly string[] | null | undefined>;

type Matching<R, M, P> = R extends {method: M; path: infer Path extends string} ? (P extends Path | `${Path}?${string}` ? R : never) : never;

/** The body and result of a method and path. They are unknown for a path that is not a literal or a template. */
type RouteOf<M, P> = [Matching<Route, M, P>] extends [never] ? {body: object; result: unknown} : Matching<Route, M, P>;

/** A Client uses one node until that fails, and then the next that responds. */
export class Client {
  constructor(options: Options);
  /** True while a loop over events has an open stream. */
  readonly connected: boolean;
  /** The ID of the node in use, or "" if it is not known. */
  readonly node: string;
  /** Yields each event once and in order, until the loop stops or the signal aborts. */
  events(subscription?: Subscription): AsyncGenerator<StreamEvent, void, undefined>;
  /** Reads state. */
  get<P extends string>(path: P, query?: Query): Promise<RouteOf<"GET", P>["result"]>;
  /** Sends a request that the switch executes at most once. key is its idempotency key, by default a new one. */
  send<M extends "POST" | "PUT" | "PATCH" | "DELETE", P extends string>(
    method: M, path: P, body?: RouteOf<M, P>["body"], options?: {key?: string},
  ): Promise<RouteOf<M, P>["result"]>;
}

/** A node's error response. Its code is empty if the response is a proxy's. */
export class Problem extends Error {
  constructor(status: number, body: Partial<ProblemBody>);
  status: number;
  code: ProblemBody["code"] | "";
  csta_error: string;
}

/** The switch may or may not have executed a request. A repeat with its key is safe. */
export class OutcomeUnknown extends Error {
  constructor(key: string, cause: Error);
  key: string;
  cause: Error;
}

// The rest is generated from openapi.json by make docs.

export type Agent = {
  /** The agent ID. */
  agent?: string;
  /** The DN's present display name. */
  display_name?: string;
  dn: string;
  group?: string;
  /** The state that follows the present call. */
  pending?: string;
  /** With group, only that one. */
  queues: Array<Membership>;
  /** The reason code. */
  reason?: string;
  /** The last change of state, reason or unavailable. */
  since?: string;
  state: "logged_on" | "logged_off" | "ready" | "not_ready" | "busy" | "wrap_up";
  switch: string;
  /** The phone is unregistered or out of service. */
  unavailable?: boolean;
};

export type AgentList = {
  agents: Array<Agent>;
  /** Where /v1/events continues this list. */
  cursor: string;
  /** The cluster's present time. */
  time: string;
};

export type ArchiveCursor = {
  /** The unread calls to keep, with four agent changes for each. */
  backlog: number;
  cursor: string;
};

export type ArchivePage = {
  agent_changes: Array<Event>;
  calls: Array<Call>;
  /** For after. Store it with the records. */
  cursor: string;
  /** Each replaces an earlier one with its reason and from. */
  gaps: Array<Gap>;
  /** Another page is ready. */
  more: boolean;
  switch: string;
  /** The time up to which the cursor has read. It stops at the oldest queue visit of a live call. */
  until?: string;
};

export type Backlog = {
  longest_wait_ms: number;
  /** Visits without a result, those that ring at an agent included. */
  waiting: number;
  /** When that visit began. */
  waiting_since?: string;
};

export type Bucket = Figures & {
  /** The interval has no gaps. */
  complete?: boolean;
  from: string;
};

export type Call = {
  /** The first agent who answered. */
  agent?: string;
  /** When a person first answered. */
  answered?: string;
  /** The device of the first person who answered. */
  answered_by?: string;
  /** When it started. */
  began: string;
  called?: string;
  /** Absent if unknown or withheld. */
  calling?: string;
  calling_name?: string;
  /** The caller withholds the number. */
  calling_withheld?: boolean;
  /** ECMA-269 cause of its failure or clearing. */
  cause?: string;
  /** Of a consultation: the call that its caller had on hold. */
  consulted_from?: string;
  /** The earlier record of the same call, which ended while the call was at an unmonitored queue or its server was unreachable. */
  continues?: string;
  data?: Data;
  direction: "inbound" | "outbound" | "internal";
  /** When it ended. */
  ended?: string;
  /** Events of the call may be missing. */
  gap: boolean;
  /** Time on hold. */
  hold_ms: number;
  /** The party that ended the call; absent if it is not known. */
  hung_up_by?: string;
  /** Digits. It does not repeat after a restore or a recovery. */
  id: string;
  /** The call in which it continues after a transfer, a conference, or a switch outage that outlasted linger. */
  into?: string;
  /** The same for CSTA's global call linkage IDs. */
  linkage_ids?: Array<string>;
  /** Once it has ended. */
  outcome?: "answered" | "abandoned" | "busy" | "no_answer" | "voicemail" | "transferred" | "failed" | "unknown";
  /** Present and former ones, in order of joining. */
  parties: Array<Party>;
  /** The last queue in which it waited. */
  queue?: string;
  /** Of the call's last event. */
  sequence: number;
  state: "connecting" | "queued" | "ringing" | "connected" | "held" | "ended";
  switch: string;
  /** The switch's IDs of this call and of those that merged into it. */
  switch_call_ids?: Array<string>;
  /** Time since the answer, hold included. */
  talk_ms: number;
  /** UUI. */
  user_data?: string;
  /** Oldest first. They move to the call in into, so each is in one record. */
  visits?: Array<Visit>;
  /** Time queued or ringing, up to its last event. */
  wait_ms: number;
};

export type CallList = {
  calls: Array<Call>;
  /** Where /v1/events continues this list. */
  cursor: string;
};

export type Conference = {
  /** The consultation's ID. */
  call: string;
  /** The DN whose connection is meant. Needed only if several of the client's DNs fit. */
  dn?: string;
};

export type Connection = {
  /** The DN whose connection is meant. Needed only if several of the client's DNs fit. */
  dn?: string;
};

export type Consult = {
  data?: Data;
  /** The DN whose connection is meant. Needed only if several of the client's DNs fit. */
  dn?: string;
  /** The destination. */
  to: string;
};

export type Coverage = {
  /** The period has no gaps. */
  complete: boolean;
  /** from, or the later time at which the records begin. */
  counted_from: string;
  gaps: Array<Gap>;
};

export type CreateToken = {
  /** Numbers, ranges and prefixes that it may dial beside DNs, each within one of the client's destinations. */
  destinations?: Array<string>;
  /** A station within the client's dns. */
  dn: string;
  /** Seconds. */
  expires_in?: number;
  /** Hides the calls that the DN had left before this time, and all earlier events. By default the token reads all of its DN's history. */
  history_from?: string;
  /** By default, those of the two that the client has. */
  may?: Array<"monitor" | "control">;
};

/** Attached data. */
export type Data = Record<string, string>;

/** Variables to set. An empty or null value removes one; the others stay. */
export type DataChange = Record<string, string | null>;

export type Digits = {
  /** The keys 0 to 9, *, # and A to D. A comma is a pause. */
  digits: string;
  /** The DN whose connection is meant. Needed only if several of the client's DNs fit. */
  dn?: string;
};

export type Done = {
  /** The call that the request made or acted on, if it is known. */
  call?: string;
  result: "done";
};

export type EndedCallPage = Coverage & {
  calls: Array<Call>;
  /** For after. */
  cursor: string;
  /** Calls after the given cursor are no longer kept. */
  cursor_too_old: boolean;
  /** Newer calls follow. */
  more: boolean;
  /** For before, if older calls may match. */
  older?: string;
};

export type Event = {
  agent?: Agent;
  call?: Call;
  /** The party that the event is about. */
  device?: string;
  /** A cursor for every node. */
  id: string;
  /** Of a reset. */
  reason?: "start" | "cursor_too_old" | "unknown_cursor" | "outage" | "overflow";
  /** Rises with each event of a call, not always by one. */
  sequence?: number;
  state?: State;
  switch: string;
  /** When the cluster committed the event. */
  time: string;
  type: "call.started" | "call.queued" | "call.ringing" | "call.answered" | "call.held" | "call.retrieved" | "call.transferred" | "call.conferenced" | "call.diverted" | "call.failed" | "call.left" | "call.updated" | "call.ended" | "agent.changed" | "switch.down" | "switch.up" | "reset" | "cursor";
};

/** Of the visits that began in a period, those of live calls included: all of them, and by result. */
export type Figures = {
  abandoned: number;
  answered: number;
  /** Answered within the threshold. */
  answered_in_time: number;
  /** Of the answered visits whose conversation has ended. */
  average_talk_ms: number | null;
  /** Of the answered visits. */
  average_wait_ms: number | null;
  diverted: number;
  exited: number;
  offered: number;
  /** answered_in_time as a share of the visits with a known result, from 0 to 1. */
  service_level: number | null;
  timed_out: number;
  unknown: number;
};

/** A period of which records may be missing. An open end is omitted. */
export type Gap = {
  from?: string;
  /** Only an archive has the last two. */
  reason: "no_records" | "outage" | "overrun" | "agent_overrun";
  switch: string;
  to?: string;
};

export type Listen = {
  /** The DN that listens. Its phone rings. */
  by: string;
  /** The DN whose connection is meant. Needed only if several of the client's DNs fit. */
  dn?: string;
  /** With active, the parties also hear the listener. The default is silent. */
  mode?: "silent" | "active";
};

export type MakeCall = {
  /** The calling phone goes off hook by itself. */
  auto_answer?: boolean;
  data?: Data;
  /** The calling DN. */
  dn: string;
  /** The destination. */
  to: string;
};

export type Membership = {
  paused: boolean;
  queue: string;
  /** Of the pause. */
  reason?: string;
};

/** Repeat the parameter, or separate its values by commas. */
export type Names = Array<string>;

export type NodeList = {
  listeners: Array<{
    node: string;
    url: string;
  }>;
  /** The node that responds. */
  node: string;
  /** On a listener of several switches, those that the request is about. */
  switches?: Array<string>;
};

export type Party = {
  agent?: string;
  /** A DN, an external number, or a pseudonym such as withheld. */
  device: string;
  /** The DN's present display name. */
  display_name?: string;
  /** It is one of the switch's DNs. */
  dn: boolean;
  state: "initiated" | "ringing" | "connected" | "held" | "queued" | "failed" | "left" | "unknown";
};

export type ProblemBody = {
  /** After outcome_unknown and outcome_pending the request may have been executed; after any other this attempt executed nothing. */
  code: "invalid_request" | "unauthorized" | "forbidden" | "not_found" | "call_not_found" | "method_not_allowed" | "rejected" | "body_too_large" | "key_reused" | "too_many_requests" | "too_many_streams" | "switch_required" | "unavailable" | "outcome_unknown" | "outcome_pending";
  /** Category and value of the ECMA-323 error. */
  csta_error?: string;
  detail: string;
  /** The HTTP status. */
  status: number;
  title: string;
};

export type Queue = Backlog & Figures & {
  agents: Staff;
  /** The DN's present display name. */
  display_name?: string;
  queue: string;
  switch: string;
};

export type Queues = Coverage & {
  from?: string;
  queues: Array<Queue>;
  /** Of the listed queues, with interval. */
  series?: Array<Bucket>;
  /** Without it, the live figures are the last known ones. */
  switch_up: boolean;
  threshold_ms: number;
  /** The cluster's present time. */
  time: string;
  to?: string;
  /** Of the listed queues. */
  total: Backlog & Figures;
};

export type SetAgentState = {
  /** The agent ID. */
  agent?: string;
  /** The ACD group or queue. */
  group?: string;
  /** A reason code, on Asterisk and BroadWorks. */
  reason?: string;
  state: "logged_on" | "logged_off" | "ready" | "not_ready" | "wrap_up";
};

/** A queue's agents by state. A ready one that is paused in it is not_ready. */
export type Staff = {
  busy: number;
  logged_on: number;
  not_ready: number;
  ready: number;
  wrap_up: number;
};

/** The current state, in a stream's reset. */
export type State = {
  agents: Array<Agent>;
  calls: Array<Call>;
  /** The switch has an active link. */
  switch_up: boolean;
};

export type Token = {
  destinations?: Array<string>;
  dn: string;
  /** Never later than its parent. */
  expires: string;
  history_from?: string;
  may: Array<string>;
  token: string;
};

/** Give either to, with optional data, or call. */
export type Transfer = {
  /** The consultation's ID. */
  call?: string;
  data?: Data;
  /** The DN whose connection is meant. Needed only if several of the client's DNs fit. */
  dn?: string;
  /** The destination. */
  to?: string;
};

export type TwoCalls = {
  /** The ID of the call in which the DN is talking. */
  call: string;
  /** The DN whose connection is meant. Needed only if several of the client's DNs fit. */
  dn?: string;
};

/** One stay of a call in a queue. */
export type Visit = {
  agent?: string;
  answered_by?: string;
  entered: string;
  queue: string;
  /** Any value but waiting is final. */
  result: "waiting" | "answered" | "abandoned" | "timed_out" | "exited" | "diverted" | "unknown";
  /** From the answer until the agent or the caller left, hold included. */
  talk_ms: number;
  /** Until its result, ringing included; while it waits, up to the call's last event. */
  wait_ms: number;
};

export type Route =
  | {path: `/v1/agents/${string}`; method: "PUT"; body: SetAgentState; result: Done}
  | {path: `/v1/agents`; method: "GET"; body: never; result: AgentList}
  | {path: `/v1/archive/cursor`; method: "PUT"; body: ArchiveCursor; result: ArchiveCursor}
  | {path: `/v1/archive/records`; method: "GET"; body: never; result: ArchivePage}
  | {path: `/v1/archive`; method: "GET"; body: never; result: {
    switches: Array<string>;
  }}
  | {path: `/v1/calls/${string}/alternate`; method: "POST"; body: TwoCalls; result: Done}
  | {path: `/v1/calls/${string}/answer`; method: "POST"; body: Connection; result: Done}
  | {path: `/v1/calls/${string}/conference`; method: "POST"; body: Conference; result: Done}
  | {path: `/v1/calls/${string}/consult`; method: "POST"; body: Consult; result: Done}
  | {path: `/v1/calls/${string}/data`; method: "PATCH"; body: DataChange; result: Done}
  | {path: `/v1/calls/${string}/digits`; method: "POST"; body: Digits; result: Done}
  | {path: `/v1/calls/${string}/end`; method: "POST"; body: Connection; result: Done}
  | {path: `/v1/calls/${string}/hold`; method: "POST"; body: Connection; result: Done}
  | {path: `/v1/calls/${string}/listen`; method: "POST"; body: Listen; result: Done}
  | {path: `/v1/calls/${string}/pause-recording`; method: "POST"; body: Connection; result: Done}
  | {path: `/v1/calls/${string}/reconnect`; method: "POST"; body: TwoCalls; result: Done}
  | {path: `/v1/calls/${string}/resume-recording`; method: "POST"; body: Connection; result: Done}
  | {path: `/v1/calls/${string}/retrieve`; method: "POST"; body: Connection; result: Done}
  | {path: `/v1/calls/${string}/transfer`; method: "POST"; body: Transfer; result: Done}
  | {path: `/v1/calls/${string}`; method: "GET"; body: never; result: Call}
  | {path: `/v1/calls`; method: "GET"; body: never; result: CallList}
  | {path: `/v1/calls`; method: "POST"; body: MakeCall; result: Done}
  | {path: `/v1/ended-calls`; method: "GET"; body: never; result: EndedCallPage}
  | {path: `/v1/nodes`; method: "GET"; body: never; result: NodeList}
  | {path: `/v1/openapi.json`; method: "GET"; body: never; result: object}
  | {path: `/v1/queues`; method: "GET"; body: never; result: Queues}
  | {path: `/v1/tokens`; method: "POST"; body: CreateToken; result: Token};
