// Runs a case of TestLibrariesAgree, as its runGo does, and prints the result.
import {Client, OutcomeUnknown, Problem} from "../client.mjs";

const {URLs, Call, DNs, Agents, Tokens} = JSON.parse(process.argv[2]);

async function nextToken() {
  const token = Tokens.length > 1 ? Tokens.shift() : Tokens[0];
  if (token == "error") throw new Error("the backend is down");
  return token;
}

async function run(client) {
  if (Call == "get") return client.get("/v1/calls", {dn: DNs, agent: Agents});
  if (Call == "send") return client.send("POST", "/v1/calls");
  const got = [];
  for await (const event of client.events({dns: DNs, agents: Agents})) {
    got.push(event.device);
    if (event.type == "last") return got.join(", ");
  }
}

function describe(error) {
  if (error instanceof OutcomeUnknown) return "unknown " + error.key;
  return error instanceof Problem ? "status " + error.status : error.stack;
}

console.log(await run(new Client({urls: URLs, token: Tokens ? nextToken : "fixed"})).catch(describe));
process.exit();
