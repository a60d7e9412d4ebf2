// Uses of the declarations that must compile, and mistakes that must not.
import {type Call, Client, OutcomeUnknown, Problem} from "./client.mjs";

const client = new Client({urls: ["https://n1"], token: "fixed"});
const calls: Call[] = (await client.get("/v1/calls?dn=1", {agent: ["1", "2"]})).calls;
const call: Call = await client.get(`/v1/calls/${calls[0].id}`);
const token: string = (await client.send("POST", "/v1/tokens", {dn: "1001"})).token;
try {
  await client.send("POST", "/v1/calls/" + call.id + "/end", {}, {key: token});
} catch (error) {
  if (error instanceof OutcomeUnknown) console.log(error.key);
  if (error instanceof Problem && error.code == "rejected") console.log(error.csta_error);
}
// @ts-expect-error: a consultation needs a destination
await client.send("POST", `/v1/calls/${call.id}/consult`, {dn: "1001"});
await client.send("POST", `/v1/calls/${call.id}/digits`, {digits: "1#"});
await client.send("POST", `/v1/calls/${call.id}/alternate`, {call: call.id});
// @ts-expect-error: there is no such mode
await client.send("POST", `/v1/calls/${call.id}/listen`, {by: "1009", mode: "whisper"});
for await (const e of client.events()) {
  if (e.type == "reset") console.log(e.state.calls, e.cursor);
  // @ts-expect-error: this event has no call
  if (e.type == "agent.changed") console.log(e.call.id);
}
