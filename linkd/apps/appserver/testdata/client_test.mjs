// Tests of client.mjs against fake nodes. TestClientModule runs them.
import assert from "node:assert/strict";
import {once} from "node:events";
import {createServer} from "node:http";
import {test} from "node:test";
import {Client} from "../client.mjs";

const responds = (status, body) => (_, res) => res.writeHead(status).end(JSON.stringify(body));
const crashes = req => req.socket.destroy();
const frozen = () => {};

/** streams sends the events after the cursor up to last, and then half of the next. */
const streams = (last, then) => (req, res) => {
  let text = "retry: 500\n\n";
  for (let n = Number(req.headers["last-event-id"] || 0) + 1; n <= last; n++) text += `id: ${n}\nevent: x\ndata: {"name": "Zoë"}\n\n`;
  res.write(text + `id: ${last + 1}\ndata: {"na`, () => then(req, res));
};

/** cluster starts one node for each behaviour. Each lists them all. */
async function cluster(t, ...behaviours) {
  const urls = [], requests = [];
  for (const [i, behaviour] of behaviours.entries()) {
    const server = createServer((req, res) => {
      if (req.url.startsWith("/v1/nodes")) return responds(200, {node: "n" + i, listeners: urls.map(url => ({url}))})(req, res);
      requests.push(req);
      behaviour(req, res);
    }).listen(0, "127.0.0.1");
    await once(server, "listening");
    urls.push("http://127.0.0.1:" + server.address().port);
    t.after(() => server.close().closeAllConnections());
  }
  return {requests, client: options => new Client({urls: [urls[0]], token: "secret\n", ...options})};
}

test("each event comes once through a crash and a silent node", async t => {
  const c = await cluster(t, streams(3, (_, res) => res.end()), streams(5, frozen), streams(7, frozen)), client = c.client({switch: "east"}), got = [];
  for await (const event of client.events({dns: ["1001", "1002"], after: "1"})) {
    got.push(event.cursor + event.name);
    assert.ok(client.connected);
    if (event.cursor == "7") break;
  }
  assert.equal(got.join(" "), "2Zoë 3Zoë 4Zoë 5Zoë 6Zoë 7Zoë");
  assert.equal(c.requests[0].url, "/v1/events?switch=east&dn=1001&dn=1002");
  assert.equal(c.requests[0].headers.authorization, "Bearer secret");
  assert.equal(client.node, "n2");
  assert.ok(!client.connected);
});

test("a signal ends the events", async t => {
  const c = await cluster(t, streams(3, frozen)), stop = new AbortController(), got = [];
  for await (const event of c.client().events({signal: stop.signal})) {
    got.push(event.cursor);
    stop.abort();
  }
  assert.deepEqual(got, ["1"]);
});

test("a request keeps its key on every node", async t => {
  const c = await cluster(t, crashes, responds(504, {code: "outcome_pending"}), responds(200, {call: "7"})), client = c.client();
  assert.deepEqual(await client.send("POST", "/v1/calls", {dn: "1001"}), {call: "7"});
  const keys = () => new Set(c.requests.map(r => r.headers["idempotency-key"])).size;
  assert.equal(keys(), 1);
  await client.send("POST", "/v1/calls", {dn: "1001"});
  assert.equal(keys(), 2);
});

test("a request ends with its timeout", async t => {
  await assert.rejects((await cluster(t, frozen)).client({timeout: 100}).get("/v1/calls"), /no heartbeat or response|no node responds/);
});

test("get sends the last cursor", async t => {
  const c = await cluster(t, (_, res) => res.writeHead(200, {"Holdline-Cursor": "x-5"}).end("{}")), client = c.client();
  await client.get("/v1/queues", {queue: "", limit: 0});
  await client.get("/v1/queues");
  assert.deepEqual(c.requests.map(r => [r.url, r.headers["holdline-cursor"]]), [["/v1/queues?limit=0", undefined], ["/v1/queues", "x-5"]]);
});

test("invalid options are rejected", () => {
  for (const options of [{}, {urls: "http://a"}, {urls: []}, {urls: ["10.0.0.1:8480"]}, {urls: ["http://a"], token: "a\nb"}]) {
    assert.throws(() => new Client(options), TypeError);
  }
});

test("a timeout in a browser names its limit of connections", async t => {
  globalThis.location = {};
  t.after(() => delete globalThis.location);
  await assert.rejects((await cluster(t, frozen)).client({timeout: 100}).get("/v1/calls"), /six connections.*HTTPS/);
});

test("requests share a call of the token function, and do not wait for it beyond their timeout", async t => {
  let calls = 0;
  const client = (await cluster(t, frozen)).client({timeout: 100, token: () => new Promise(() => calls++)});
  await Promise.all([1, 2].map(() => assert.rejects(client.send("POST", "/v1/calls"), {name: "Error", message: /get a token/})));
  assert.equal(calls, 1);
});
