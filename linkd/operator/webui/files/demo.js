// The page of `linkd dev`. It shows what GET /demo/look says, four times a second; the timers
// of calls run here, and are only set right.
import {Reading, showFreshness} from "./freshness.js";
import {track} from "./outcome.js";
import {$, clock, el, setText, sleep, time} from "./page.js";
import {render} from "./render.js";
import {topology} from "./topology.js";

const pollMs = 250, maxAgeMs = 4000, timerMs = 100;
const requestTimeoutMs = 40000; // a transfer is retried for 30 s

/** @type {Reading<object>} */
const reading = new Reading(maxAgeMs);

let names = new Map(); // of the shown agents, by DN

/** who is somebody's number as people read it. */
function who(number) {
  if (/^7\d{3}$/.test(number)) return "a queue";
  return names.get(number) || number.replace(/^\+1(\d{3})(\d{3})(\d{4})$/, "+1 $1 $2 $3");
}

const states = {
  initiated: "dialling", alerting: "ringing: ", connected: "", hold: "on hold: ", queued: "queued: ", fail: "busy: ",
  ready: "ready", notReady: "not ready", workingAfterCall: "after-call work", busy: "busy", "": "no call",
};

const began = new Map(); // call → when it began, by this page's clock

function timer(agent) {
  if (!agent.call) return 0;
  const at = performance.now() - agent.ms;
  if (Math.abs((began.get(agent.call) ?? -1e9) - at) > 1500) began.set(agent.call, at);
  return began.get(agent.call);
}

function doing(agent) {
  if (agent.stuck) return "stuck call";
  return states[agent.state] + (agent.with && agent.state != "initiated" ? who(agent.with) : "") || "connected";
}

function showAgents(agents) {
  names = new Map(agents.map(agent => [agent.dn, agent.name]));
  const rows = $("agents").children;
  agents.forEach((agent, i) => {
    const row = rows[i] ?? $("agents").appendChild(el("li", {}, el("b"), el("span", {"data-timer": true}), el("small")));
    row.className = agent.stuck ? "stuck" : !agent.call ? "idle" : agent.with?.startsWith("+1900") ? "yours" : "";
    setText(row.children[0], agent.name || agent.dn);
    row.children[1].began = timer(agent);
    setText(row.children[2], doing(agent));
  });
}

function showYou(you) {
  const talks = you.state == "connected";
  $("you").querySelector("[data-timer]").began = timer(you);
  setText($("you").querySelector(".state"), !you.call ? "Waiting for the next call." : `${talks ? "Connected to" : "Incoming call from"} ${who(you.with)}.`);
}

const nodeStates = {leads: "leader", ready: "follower", dead: "down", lost: "lost", frozen: "frozen", starting: "restarting", silent: "no response", isolated: "no leader"};

/** clientName tells a visitor which kind of client a session is. */
const clientName = ({name = ""}) => (name.startsWith("application") ? "Cisco app" : name.replace("tserver", "T-Server ") || "client");

function showCluster({nodes, links, sessions = []}, leaderless) {
  const members = nodes.map(n => ({...n, state: nodeStates[n.state], error: !["leads", "ready", "isolated"].includes(n.state)}));
  const clients = sessions.filter(s => s.attached || s.node_unreachable).map(s => ({name: clientName(s), node: s.node, lost: !s.attached}));
  const cluster = {members, switches: [{name: "pbx"}], links, clients, leaderless};
  render($("drawing"), [topology(cluster, $("drawing").clientWidth)]);
}

const fullBarSeconds = 150;

/** showPause draws the pause of the demo's Cisco client. One that is shorter than a pixel gets one pixel. */
function showPause({what, cisco_seconds: pause}) {
  const fault = {kill: "crash", freeze: "freeze", link: "lost link", site: "lost site"}[what];
  if (!fault) return;
  setText($("ours"), pause ? `${seconds(pause)} (${fault})` : "no event yet");
  $("bar").style.width = pause ? `max(1px, ${100 * pause / fullBarSeconds}%)` : "0";
}

/** story says what was broken, and what has come of it. */
function story({what, object, seconds, reconnects}, leader) {
  const after = {
    site: [`Site ${object} went silent.`, `The other two sites continued with the same calls, and ${leader} leads.`],
    kill: [`The leader process on ${object} was killed.`, `${leader} took over with the same calls and monitors.`],
    freeze: [`The leader, ${object}, was frozen. Like a host failure, this is detected by a timeout.`, `${leader} took over.`],
    link: [`Link ${object} was disconnected.`, "The standby link took over."],
    forget: ["The PBX sent no events for them, so their agents appear busy.", "A resync cleared the stuck calls."],
  }[what];
  if (!after) return "A simulated contact centre is running on three sites. Lose one, and watch the path and the call timers.";
  if (what != "forget" && !reconnects) after.push(what == "site" ? "No T-Server there had to reconnect." : "No T-Server had to reconnect.");
  return seconds ? after.join(" ") : after[0];
}

function seconds(s) { return `${s.toFixed(s < 0.1 ? 2 : 1)} s`; }

/** headline is how it went on, and whether a call was harmed: both are measured. */
function headline({calls, lost, stuck, last, whole}) {
  const counts = `${calls} calls, ${lost} lost, ${stuck} stuck`;
  if (last.seconds) return [last.what == "forget" ? `Cleared after ${seconds(last.seconds)};` : `Next event after ${seconds(last.seconds)};`, counts];
  if (last.what == "forget") return [`The PBX dropped ${last.object} calls;`, counts];
  return last.what ? [`No event for ${seconds(last.waiting)};`, `${calls} calls`] : [whole ? "Healthy:" : "Degraded:", counts];
}

/** @returns {import("./freshness.js").Freshness} */
function freshness() {
  if (reading.isLate) {
    const notice = ["No response from linkd dev. This page reconnects when it runs again.", ...reading.describeAge()];
    return {level: "unknown", condition: "No response", notice};
  }
  const look = reading.value;
  if (!look) return {level: "unknown"};
  if (!look.stale_since_ms) return {level: "current"};
  return {level: "stale", condition: "No leader", notice: [`No leader: showing the calls and agents of ${time(look.stale_since_ms)}.`]};
}

const quorumLoss = "A majority of the nodes is lost or partitioned, so clients receive no events. The cluster resumes when two nodes reach each other.";

/** summary returns the headline's two lines, and the sentence below it. */
function summary(look, level) {
  if (level == "unknown") return ["Status unknown", "", ""];
  if (level == "stale") return ["No leader:", "events have stopped", quorumLoss];
  return [...headline(look), story(look.last, look.nodes.find(n => n.state == "leads")?.id ?? "another node")];
}

/** A fault is pending from its button's click until a look that was requested after its response. */
let faultPendingUntil = -Infinity, lookRequestedAt = 0;
let transferring = false;

function update() {
  const current = freshness(), {level} = current, look = reading.value;
  showFreshness(current);
  if (!look) return;
  const isFaultPending = lookRequestedAt <= faultPendingUntil;
  const [first, second, sentence] = summary(look, level);
  setText($("said").children[0], first + " ");
  setText($("said").children[1], second + " ");
  setText($("why"), sentence);
  for (const b of document.querySelectorAll("[data-break]")) b.disabled = level != "current" || !look.whole || isFaultPending;
  $("transfer").disabled = level != "current" || look.you.state != "connected" || transferring;
  if (level == "unknown") return;
  showPause(look.last);
  showCluster(look, level == "stale");
  showYou(look.you);
  showAgents(look.agents);
}

/** @param {string} path */
async function post(path) {
  const response = await fetch(path, {method: "POST", signal: AbortSignal.timeout(requestTimeoutMs)}).catch(() => {
    throw new Error("no response from linkd dev");
  });
  if (!response.ok) throw new Error((await response.text()).trim());
}

/**
 * press injects a button's fault. The headline reports its effect, so only a failure is shown here.
 * @param {HTMLButtonElement} button
 */
async function press(button) {
  faultPendingUntil = Infinity;
  update();
  try {
    await post("/demo/" + button.dataset.break);
  } catch (e) {
    track(button.closest(".sites") ? `Lose site ${button.textContent}` : button.textContent, () => Promise.reject(e));
  }
  faultPendingUntil = performance.now();
}

async function transfer() {
  transferring = true;
  update();
  $("note").textContent = "";
  const failure = await post("/demo/transfer").catch(e => e);
  $("note").textContent = failure ? `Transfer failed: ${failure.message}` : "Transferred. The call timer continues.";
  $("note").classList.toggle("bad", failure !== undefined);
  transferring = false;
}

/** showTimers leaves out the timers of old calls, which may have ended. */
function showTimers() {
  const isCurrent = document.body.dataset.freshness == "current";
  for (const e of document.querySelectorAll("[data-timer]")) setText(e, isCurrent && e.began ? clock(performance.now() - e.began) : "");
}

async function poll() {
  for (;; await sleep(pollMs)) {
    const requestedAt = performance.now();
    try {
      const look = await (await fetch("/demo/look", {signal: AbortSignal.timeout(maxAgeMs)})).json();
      if (look.nodes) reading.set(look);
      lookRequestedAt = requestedAt;
    } catch (e) {
      reading.failure = e;
    }
    update();
  }
}

for (const b of document.querySelectorAll("[data-break]")) b.addEventListener("click", () => press(b));
$("transfer").addEventListener("click", transfer);
setInterval(showTimers, timerMs);
poll();
