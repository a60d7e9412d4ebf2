// The page of `linkd dev`. It shows what GET /demo/look says, four times a second; the timers
// of calls run here, and are only set right.
import {$, clock, el, every} from "./page.js";
import {topology} from "./topology.js";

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
    row.children[0].textContent = agent.name || agent.dn;
    row.children[1].began = timer(agent);
    row.children[2].textContent = doing(agent);
  });
}

function showYou(you) {
  const talks = you.state == "connected";
  $("you").querySelector("[data-timer]").began = timer(you);
  $("you").querySelector(".state").textContent = !you.call ? "Waiting for the next call." :
    `${talks ? "Connected to" : "Incoming call from"} ${who(you.with)}.`;
  $("transfer").disabled = !talks || transferring;
}

const nodeStates = {leads: "leader", ready: "follower", dead: "down", lost: "lost", frozen: "frozen", starting: "restarting"};

/** clientName tells a visitor which kind of client a session is. */
const clientName = ({name = ""}) => (name.startsWith("application") ? "Cisco app" : name.replace("tserver", "T-Server ") || "client");

function showCluster({nodes, links, sessions = []}) {
  const members = nodes.map(n => ({...n, state: nodeStates[n.state], error: !["leads", "ready"].includes(n.state)}));
  const clients = sessions.filter(s => s.attached || s.node_unreachable).map(s => ({name: clientName(s), node: s.node, lost: !s.attached}));
  const cluster = {members, switches: [{name: "pbx"}], links, clients};
  $("drawing").replaceChildren(topology(cluster, $("drawing").clientWidth));
}

const fullBarSeconds = 150;

/** showPause draws the pause of the demo's Cisco client. One that is shorter than a pixel gets one pixel. */
function showPause({what, cisco_seconds: pause}) {
  const fault = {kill: "crash", freeze: "freeze", link: "lost link", site: "lost site"}[what];
  if (!fault) return;
  $("ours").textContent = pause ? `${seconds(pause)} (${fault})` : "no event yet";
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
function headline({calls, lost, stuck, last}) {
  const counts = `${calls} calls, ${lost} lost, ${stuck} stuck`;
  if (last.seconds) return [last.what == "forget" ? `Cleared after ${seconds(last.seconds)};` : `Next event after ${seconds(last.seconds)};`, counts];
  if (last.what == "forget") return [`The PBX dropped ${last.object} calls;`, counts];
  return last.what ? [`No event for ${seconds(last.waiting)};`, `${calls} calls`] : ["Healthy:", counts];
}

function show(look) {
  const {last} = look;
  const leader = look.nodes.find(n => n.state == "leads")?.id ?? "another node";
  headline(look).forEach((line, i) => { $("said").children[i].textContent = line + " "; });
  $("why").textContent = story(last, leader);
  showPause(last);
  for (const b of document.querySelectorAll("[data-break]")) b.disabled = !look.whole;
  showCluster(look);
  showYou(look.you);
  showAgents(look.agents);
}

let pressed = 0; // changes when a button is pressed, and when that is answered: what was read before is old

async function press(what) {
  pressed++;
  for (const b of document.querySelectorAll("[data-break]")) b.disabled = true;
  await fetch("/demo/" + what, {method: "POST"});
  pressed++;
}

let transferring = false;

async function transfer() {
  transferring = $("transfer").disabled = true;
  $("note").textContent = "";
  const answer = await fetch("/demo/transfer", {method: "POST"});
  $("note").textContent = answer.ok ? "Transferred. The call timer continues." : await answer.text();
  transferring = false;
}

function tick() {
  for (const e of document.querySelectorAll("[data-timer]")) {
    const text = e.began ? clock(performance.now() - e.began) : "";
    if (e.textContent != text) e.textContent = text;
  }
  requestAnimationFrame(tick);
}

for (const b of document.querySelectorAll("[data-break]")) b.addEventListener("click", () => press(b.dataset.break));
$("transfer").addEventListener("click", transfer);
tick();
every(250, async () => {
  try {
    const before = pressed, look = await (await fetch("/demo/look")).json();
    if (look.nodes && before == pressed && pressed % 2 == 0) show(look);
  } catch {
    $("why").textContent = "linkd dev is not running. This page reconnects when it is started again.";
  }
});
