// The screen pop in Node.js 26 or later. The token, if the listener needs one, is in HOLDLINE_TOKEN.
//
//   curl -O http://10.0.0.1:8480/v1/client.mjs
//   node screenpop.mjs 1001 http://10.0.0.1:8480 http://10.0.0.2:8480 http://10.0.0.3:8480
import {Client} from "./client.mjs";

const [dn, ...urls] = process.argv.slice(2);
const client = new Client({urls, token: () => process.env.HOLDLINE_TOKEN, onError: error => console.error(error.message)});
for await (const e of client.events({dns: [dn]})) {
  if (e.type == "call.ringing" && e.device == dn) {
    console.log(`call ${e.call.id}: https://crm.example/search?phone=${encodeURIComponent(e.call.calling ?? "")}`);
  }
}
