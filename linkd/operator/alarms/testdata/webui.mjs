// Reads statuses as JSON, and prints each section that the web UI in the argument's directory makes of them.
import {readFileSync} from "node:fs";
import {pathToFileURL} from "node:url";

class Element {
  text = "";
  setAttribute(name, value) { this[name] = value; }
  append(...children) { this.text += children.map(c => c.text ?? c).join("|"); }
}
globalThis.document = {createElement: () => new Element()};

const {headline, notes, problems} = await import(pathToFileURL(process.argv[2] + "/verdict.js"));
const sections = status => [headline(status), ...problems(status), ...notes(status)].map(e => `${e.class}: ${e.text}`).join("\n");
console.log(JSON.stringify(JSON.parse(readFileSync(0)).map(sections)));
