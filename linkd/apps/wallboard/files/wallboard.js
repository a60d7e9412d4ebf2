// The wallboard's start: its options, its token, and the line that says whether its data is current.
import {Client, Problem} from "../v1/client.mjs";
import {Board, sleep} from "./board.js";
import {$, duration, fillsTheScreen, setText, turnPage} from "./elements.js";
import {draw, fitLists} from "./view.js";

const drawMS = 1000, pageMS = 8000, retryMS = 1000;
const storageKey = "holdline-wallboard-token";

/** readOptions reads ?queue=7000:Sales,7001&threshold=30s&target=90&title=Support. */
function readOptions() {
  const query = new URLSearchParams(location.search), known = ["switch", "queue", "threshold", "target", "title"];
  const unknown = [...query.keys()].find(name => !known.includes(name)), target = Number(query.get("target") || 80);
  if (unknown) throw new Error(`Unknown option "${unknown}": the options are ${known.join(", ")}`);
  if (!(target >= 0 && target <= 100)) throw new Error("The option target must be a percentage, such as 80");
  const names = new Map(query.getAll("queue").flatMap(list => list.split(",")).filter(Boolean).map(entry => {
    const [queue, ...name] = entry.split(":");
    return [queue, name.join(":")];
  }));
  return {switch: query.get("switch"), names, target, title: query.get("title"), filter: {queue: [...names.keys()].join(","), threshold: query.get("threshold")}};
}

/** readToken moves a token from the URL's fragment, which no server receives, to the browser's storage. */
function readToken() {
  const token = new URLSearchParams(location.hash.slice(1)).get("token");
  try {
    if (!token) return localStorage.getItem(storageKey);
    localStorage.setItem(storageKey, token);
    history.replaceState(null, "", location.pathname + location.search);
  } catch {
    // The browser has no storage, so the token stays in the URL.
  }
  return token;
}

function setStatus(level, text) {
  document.body.dataset.status = level;
  setText($("status"), text);
}

const invalidToken = "the token is invalid or incomplete. Create one with linkctl client add --token --may monitor NAME";

/**
 * causeOf words an error for a viewer. The API's advice on headers and nodes is meant for programmers.
 * @param {Error | null} error
 */
function causeOf(error) {
  if (!(error instanceof Problem)) return "no node responds";
  if (error.status == 401 && error.message.includes("Authorization")) return invalidToken;
  return error.message.replace(/: try another node$/, "");
}

/** statusOf returns the level and the text of the status line. error is the last one. */
function statusOf(board, client, error) {
  const cause = causeOf(error);
  if (!board.loaded()) return error ? ["stale", "Not connected: " + cause] : ["starting", "Connecting"];
  if (board.stale()) return ["stale", `Data is stale for ${duration(board.now() - board.updated)}: ${cause}`];
  if (!board.figures.switch_up) return ["down", "The switch is disconnected: calls and agents may be out of date"];
  return ["live", "Live from " + client.node];
}

/** follow keeps the board up to date for ever. A screen has no user who could restart it after a rejection. */
async function follow(client, board, onError) {
  const retry = async task => {
    for (;;) {
      try {
        return await task();
      } catch (error) {
        onError(error);
      }
      await sleep(retryMS);
    }
  };
  await retry(async () => {
    const {switches = []} = await client.get("/v1/nodes");
    if (switches.length > 1) throw new Problem(400, {detail: `add ?switch=NAME to the address, with one of ${switches.join(", ")}`});
  });
  retry(() => board.poll(async (path, query) => {
    while (!client.connected) await sleep(100); // without events the board is stale, whatever its figures are
    return client.get(path, query);
  }));
  retry(async () => {
    for await (const event of client.events()) board.apply(event);
  });
}

function start(token, options) {
  const board = new Board(options.filter);
  let error = null, failedAt = 0;
  const onError = e => {
    error = e;
    failedAt = board.updated;
  };
  const client = new Client({urls: [location.origin], token, switch: options.switch, onError});
  follow(client, board, onError);
  setInterval(() => {
    if (board.updated != failedAt) error = null;
    const [level, text] = statusOf(board, client, error);
    const rejected = error instanceof Problem && [401, 403].includes(error.status);
    setStatus(level, text);
    if (level != "stale") $("login").hidden = true;
    else if (rejected) $("login").hidden = false; // it stays while the next node is tried
    $("board").hidden = $("footer").hidden = !board.loaded() || !$("login").hidden;
    if (!board.loaded()) return;
    setText($("title"), options.title || board.switch);
    setText($("clock"), new Date(board.now()).toLocaleTimeString());
    draw(board, options);
  }, drawMS);
  setInterval(() => {
    if (fillsTheScreen()) document.querySelectorAll(".paged").forEach(turnPage);
  }, pageMS);
}

addEventListener("resize", fitLists);
addEventListener("hashchange", () => location.reload());
$("login").addEventListener("submit", event => {
  event.preventDefault();
  location.replace("#" + new URLSearchParams({token: $("token").value.trim()}));
});
$("logout").addEventListener("click", () => {
  try {
    localStorage.removeItem(storageKey);
  } finally {
    location.replace(location.pathname + location.search);
  }
});
try {
  const options = readOptions(), token = readToken();
  $("login").hidden = /^[!-~]+$/.test(token || "");
  if ($("login").hidden) start(token, options);
  else if (token) setStatus("stale", "Not connected: " + invalidToken);
  else setStatus("starting", "");
} catch (error) {
  setStatus("stale", error.message);
}
