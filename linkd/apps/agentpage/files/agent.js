// An agent's page on Holdline's JSON API. docs/guides/applications.md describes its options, and how to copy it.
// Callers choose their names and data, so all text enters the page as textContent.
import {Client, OutcomeUnknown} from "../v1/client.mjs";

const reactionMS = 3000; // for a phone that the switch has asked to answer, hold or resume
const $ = id => document.getElementById(id);
const element = (name, textContent) => Object.assign(document.createElement(name), {textContent});

// ?queue=7000:Sales,7001 lists the queues to which the agent can log on. ?agent=4711 is its ID, if the switch needs one.
const options = new URLSearchParams(location.search);
const queues = new Map(options.getAll("queue").flatMap(list => list.split(",")).map(entry => {
  const [queue, ...name] = entry.split(":");
  return [queue, name.join(":") || queue];
}));
const queueName = queue => queues.get(queue) ?? queue;

const calls = new Map(), agents = new Map(); // by ID; by agent ID and group
const pending = new Set(); // the buttons whose requests are under way
const invited = new Set(); // the devices that the agent has joined in a conference, until they leave
let client, dn, switchUp = true, clockOffsetMS = 0;
let hungUpID; // of the last call that the agent has hung up here; its record can say "failed"

/** signIn returns the DN and its token: those of #dn=…&token=…, or else from the CRM's backend. */
async function signIn() {
  if (location.hash) {
    sessionStorage.agent = location.hash.slice(1);
    history.replaceState(null, "", location.pathname + location.search);
  }
  const given = Object.fromEntries(new URLSearchParams(sessionStorage.agent));
  if (given.dn && given.token) return given;
  const fromBackend = async () => {
    const response = await fetch("phone-token", {method: "POST"});
    if (!response.ok) throw new Error(`phone-token responds with ${response.status}, and the address has no #dn=DN&token=TOKEN`);
    return response.json(); // the response of POST /v1/tokens
  };
  return {dn: (await fromBackend()).dn, token: async () => (await fromBackend()).token};
}

// The state follows the events, and never the responses.

const ownState = call => call?.parties.find(p => p.dn && p.device == dn && p.state != "left")?.state;

const otherParties = call => call.parties.filter(p => p.device != dn && !["left", "queued"].includes(p.state));

/** isUnreached reports whether the agent only hears a busy or failure tone. */
const isUnreached = call => otherParties(call).length > 0 && otherParties(call).every(p => p.state == "failed");

/** shownParties omits any party that the agent would not expect, because a record does not mark a silent listener. */
const shownParties = call => otherParties(call).filter(p => [call.calling, call.called].includes(p.device) || invited.has(p.device));

function apply(event) {
  if (event.type == "reset") {
    calls.clear();
    agents.clear();
    switchUp = event.state.switch_up;
  }
  if (event.reason == "start") clockOffsetMS = Date.parse(event.time) - Date.now();
  if (event.type.startsWith("switch.")) switchUp = event.type == "switch.up";
  for (const call of event.state?.calls ?? (event.call ? [event.call] : [])) {
    if (call.state != "ended" && ownState(call)) calls.set(call.id, call);
    else calls.delete(call.id);
  }
  const present = [...calls.values()].flatMap(otherParties).map(p => p.device);
  for (const device of invited) if (!present.includes(device)) invited.delete(device);
  for (const agent of event.state?.agents ?? (event.agent ? [event.agent] : [])) {
    const key = JSON.stringify([agent.agent, agent.group]);
    if (agent.state == "logged_off") agents.delete(key);
    else agents.set(key, agent);
  }
}

const agentStates = {busy: "On a call", wrap_up: "Wrap-up", ready: "Ready", not_ready: "Paused", logged_on: "Logged on"};

/** situation returns the agent's most active state, and its calls by their roles. */
function situation() {
  const callIn = (...states) => [...calls.values()].findLast(call => states.includes(ownState(call)));
  const agent = Object.keys(agentStates).map(state => [...agents.values()].find(a => a.state == state)).find(Boolean);
  const active = callIn("connected", "initiated", "failed", "unknown"), held = callIn("held");
  const talking = ownState(active) == "connected" && active.state != "ringing" && !isUnreached(active) ? active : undefined;
  return {agent, active, held, talking, ringing: callIn("ringing", "initiated")};
}

// The requests.

const post = (call, service, body) => client.send("POST", `/v1/calls/${call.id}/${service}`, body);
const setAgent = body => client.send("PUT", `/v1/agents/${encodeURIComponent(dn)}`, body);
const onBoth = service => ({held, active}) => held && active && (() => post(held, service, {call: active.id}));
const number = () => ({to: $("number").value});

/** askPhone sends a request that the switch may only pass on to the phone, which need not obey. */
async function askPhone(call, service) {
  await post(call, service);
  setTimeout(() => {
    if (client.connected && calls.get(call.id) == call) explain("The phone has not reacted: use its own key.");
  }, reactionMS);
}

function conference(held, active) {
  for (const party of [held, active].flatMap(shownParties)) invited.add(party.device);
  return post(held, "conference", {call: active.id});
}

function hangUp(call) {
  hungUpID = call.id;
  return post(call, "end", {dn});
}

/** Each action returns the request of the button with its name, or nothing if that does not apply. */
const actions = {
  ready: ({agent}) => agent && !["ready", "busy"].includes(agent.state) && (() => setAgent({state: "ready"})),
  pause: ({agent}) => agent && (() => setAgent({state: "not_ready", reason: $("reason").value})),
  "log-off": ({agent}) => agent && (() => setAgent({state: "logged_off"})),
  answer: ({ringing}) => ringing && (() => askPhone(ringing, "answer")),
  hold: ({talking, held}) => talking && !held && (() => askPhone(talking, "hold")),
  retrieve: ({held, active}) => held && !active && (() => askPhone(held, "retrieve")),
  complete: onBoth("transfer"),
  conference: ({held, active}) => held && active && (() => conference(held, active)),
  alternate: onBoth("alternate"),
  reconnect: onBoth("reconnect"),
  end: ({active, ringing, held}) => (active ?? ringing ?? held) && (() => hangUp(active ?? ringing ?? held)),
  dial: ({active, ringing}) => !active && !ringing && (() => client.send("POST", "/v1/calls", {dn, ...number(), auto_answer: true})),
  consult: ({talking, held}) => talking && !held && (() => post(talking, "consult", number())),
  transfer: ({talking, held}) => talking && !held && (() => post(talking, "transfer", number())),
};

function explain(text) {
  $("problem").textContent = text;
  $("problem").hidden = !text;
}

function explainFailure(label, error) {
  if (error instanceof OutcomeUnknown) explain(`${label}: the switch may or may not have done that. Check your phone before you try again.`);
  else explain(`${label} failed: ${error.message.replace("the request was rejected: ", "")}.`);
}

/** explainEnd reports a call of the agent that has reached nobody, although the switch had accepted its request. */
function explainEnd(call) {
  if (call.calling != dn || !call.called || call.gap || call.id == hungUpID) return;
  if (call.outcome == "busy") explain(`${call.called} is busy.`);
  else if (["failed", "unknown"].includes(call.outcome) && call.hung_up_by != dn) explain(`The call to ${call.called} has failed.`);
}

async function run(button, request) {
  if (!request) return;
  explain("");
  pending.add(button);
  draw();
  try {
    await request();
    if (button.form) button.form.reset();
  } catch (error) {
    explainFailure(button.textContent, error);
  }
  pending.delete(button);
  draw();
}

let digits = Promise.resolve();

/**
 * sendDigit keeps the digits in order. After a failure it drops those that wait, because they would be a wrong number.
 * The error stays visible during further digits, because the agent may be typing without looking.
 */
function sendDigit(key) {
  const {talking} = situation();
  const sent = digits = digits.then(() => post(talking, "digits", {digits: key}));
  sent.catch(error => {
    explainFailure("Sending digits", error);
    if (digits == sent) digits = Promise.resolve();
  });
}

// The view.

const callStates = {ringing: "Incoming call", initiated: "Lift the handset", connected: "Connected", held: "On hold", failed: "Not reached"};

function decodeUUI(base64) {
  try {
    return new TextDecoder("utf-8", {fatal: true}).decode(Uint8Array.from(atob(base64), c => c.charCodeAt(0)));
  } catch {
    return base64; // it is binary
  }
}

function cardOf(call) {
  const card = $("call").content.firstElementChild.cloneNode(true), part = selector => card.querySelector(selector);
  const others = shownParties(call);
  const nameOf = p => p.display_name || p.device == call.calling && call.calling_name || p.device;
  const state = isUnreached(call) ? "failed" : ownState(call);
  const isUnanswered = state == "connected" && call.state != "connected" && call.state != "held";
  card.className = isUnanswered ? "ringing" : state;
  part(".state").textContent = isUnanswered ? "Calling" : callStates[state] ?? "Unknown";
  part("time").dateTime = call.answered ?? call.began;
  part(".party").textContent = others.map(nameOf).join(", ") || (call.calling == dn ? call.called : call.calling) || "Unknown caller";
  const numbers = others.filter(p => nameOf(p) != p.device).map(p => p.device);
  part(".detail").textContent = [...numbers, call.queue && "Queue " + queueName(call.queue)].filter(Boolean).join(" · ");
  const data = Object.entries(call.data ?? {}).concat(call.user_data ? [["UUI", decodeUUI(call.user_data)]] : []);
  part("dl").append(...data.flatMap(([name, value]) => [element("dt", name), element("dd", value)]));
  return card;
}

/** tick draws what changes without an event. */
function tick() {
  const [level, text] = !client.connected ? ["lost", "Reconnecting"] : switchUp ? ["live", "Connected to " + client.node] : ["lost", "The switch is disconnected"];
  document.body.dataset.status = level;
  if ($("status").textContent != text) $("status").textContent = text;
  for (const time of $("calls").querySelectorAll("time")) {
    const seconds = Math.max(0, Math.floor((Date.now() + clockOffsetMS - Date.parse(time.dateTime)) / 1000));
    time.textContent = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")}`;
  }
}

function draw() {
  const now = situation(), {agent} = now;
  const joined = [...agents.values()].flatMap(a => a.queues.map(m => m.queue));
  $("name").textContent = agent?.display_name ? `${agent.display_name} · ${dn}` : `Agent ${dn}`;
  $("state").className = agent?.state ?? "logged_off";
  $("state").textContent = agent?.unavailable ? "Phone offline" : [agentStates[agent?.state] ?? "Logged off", agent?.reason].filter(Boolean).join(": ");
  $("queues").textContent = joined.map(queueName).join(" · ");
  for (const [id, action] of Object.entries(actions)) $(id).hidden = !action(now);
  for (const button of $("logons").children) button.hidden = button.value ? joined.includes(button.value) : Boolean(agent);
  for (const button of document.querySelectorAll(".buttons button")) button.disabled = pending.has(button);
  $("pausing").hidden = $("pause").hidden;
  $("dialler").hidden = $("dial").hidden && $("consult").hidden;
  $("keypad").hidden = !now.talking;
  $("calls").replaceChildren(...[...calls.values()].map(cardOf));
  tick();
}

function addButtons() {
  for (const [id, action] of Object.entries(actions)) {
    $(id).onclick = event => {
      event.preventDefault();
      if ($(id).form?.reportValidity() != false) run($(id), action(situation()));
    };
  }
  $("number").onkeydown = event => {
    if (event.key != "Enter") return;
    event.preventDefault();
    $("dialler").querySelector("button:not([hidden])").click();
  };
  for (const [group, name] of queues.size > 0 ? queues : [["", ""]]) {
    const button = $("logons").appendChild(element("button", name ? `Log on to ${name}` : "Log on"));
    button.value = group;
    button.onclick = () => run(button, () => setAgent({state: "logged_on", group, agent: options.get("agent") ?? undefined}));
  }
  for (const key of "123456789*0#") $("keypad").appendChild(element("button", key)).onclick = () => sendDigit(key);
}

addEventListener("hashchange", () => location.reload());
let clock;
try {
  const session = await signIn(), nodes = document.querySelector("meta[name=holdline-nodes]").content.match(/\S+/g);
  dn = session.dn;
  client = new Client({urls: nodes ?? [location.origin], token: session.token});
  addButtons();
  clock = setInterval(tick, 500);
  for await (const event of client.events({dns: [dn]})) {
    if (event.type == "cursor") continue;
    if (["call.ringing", "call.answered"].includes(event.type)) explain(""); // it was about an earlier step
    if (event.type == "call.ended") explainEnd(event.call);
    apply(event);
    draw();
    document.querySelector("main").hidden = false;
  }
} catch (error) {
  clearInterval(clock);
  document.querySelector("main").hidden = true;
  document.body.dataset.status = "lost";
  $("status").textContent = "Not signed in";
  explain(error.message);
}
