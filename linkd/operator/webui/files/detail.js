// The detail views of one node and one DN.
import {ask, find} from "./api.js";
import {agentsOf, serviceOf, sessionTable} from "./lists.js";
import {nodeState, uptime} from "./overview.js";
import {callLink, el, number, properties, table, time} from "./page.js";
import {latestStatus} from "./status.js";
import {findingsOfNode} from "./verdict.js";

/** @param {import("./cluster.js").Query} query */
export async function node({subject: id}) {
  const {sessions = [], applied} = await ask("Sessions"), status = latestStatus();
  const m = status.members.find(m => m.id == id), now = number(status.applied.nowMs);
  if (!m) return [el("p", {class: "none"}, `Node ${id} is not a member of the cluster.`)];
  const own = !m.error; // the node itself reported the values below
  return [
    el("section", {"data-live": true}, el("h1", {}, `Node ${m.id}`), el("p", {}, nodeState(m, now))),
    findingsOfNode(status, id),
    el("section", {"data-live": true}, properties({
      "Site": m.site, "Raft role": m.voter ? "voter" : m.edge ? "edge" : "non-voter", "Uptime": uptime(m, now), "Version": m.version,
      "Raft address": m.address, "API address": m.apiAddress, "Health and metrics address": m.httpAddress,
      "Leader": own && (m.leader ?? "none"), "Term": m.term, "Applied index": m.applied, "Last log index": m.lastIndex,
      "Entries behind": own && number(m.behind), "State hash": m.hashIndex && `${m.hash} at index ${number(m.hashIndex)}`,
      "Unreachable peers": (m.unreached ?? []).map(u => `${u.id} (${u.error})`).join(", "),
    })),
    el("section", {"data-live": true}, el("h2", {}, "Links"), table(["Link", "Switch", "Address", "State", "Round trip", "Monitors", "Last error"],
      (status.links ?? []).filter(l => l.node == id).map(l => [
        l.name, l.switch, l.address, l.state, l.roundTripUs && `${(number(l.roundTripUs) / 1000).toFixed(1)} ms`, l.monitors ?? 0, l.lastError,
      ]), "No links.")),
    el("section", {}, el("h2", {}, "Clients"), sessionTable(sessions.filter(s => (s.attached || s.nodeUnreachable) && s.node == id), applied.nowMs, "No CSTA or Cisco client is connected to this node.")),
  ];
}

/**
 * dn shows one device.
 * @param {import("./cluster.js").Query} query has the switch, a slash and the device's ID as its subject
 */
export async function dn({subject}) {
  const [sw, ...rest] = subject.split("/"), id = rest.join("/");
  const d = id && (await find("Devices", {switch: sw, id}))?.devices[0];
  if (!d) return [el("p", {class: "none"}, `There is no DN ${id || sw}${id && " on switch " + sw}. `, el("a", {href: "#dns"}, "List the DNs"))];
  const {monitors = []} = await ask("Monitors", {switch: sw, device: id});
  const list = values => (values ?? []).join(", ");
  return [
    el("section", {}, el("h1", {}, `DN ${d.id}`), el("p", {}, `${d.kind} on switch ${d.switch}`)),
    el("section", {}, properties({
      "Service": serviceOf(d) + (d.outBecause ? ": " + d.outBecause : ""), "Service state source": d.serviceFrom, "Provisioned": d.provisioned ? "yes" : "no",
      "Switch monitor": d.monitored ? (d.verified ? "active, resynced" : "active, resync pending") : d.refused ? "rejected by the switch" : d.silent ? "no response from the switch" : "none",
      "Display name": d.displayName, "Site": d.owner || d.site, "Aliases": list(d.aliases), "Agents": agentsOf(d), "Do not disturb": d.dnd && "on",
      "Forwarding": list(d.forwarding?.filter(f => f.on).map(f => `${f.type} to ${f.destination}`)),
      "Registrations": list(d.signedOn?.map(s => `${s.by} at ${s.site}${s.endsMs ? " until " + time(s.endsMs, true) : ""}`)),
      "Owner clients": list(d.ownerClients), "Default route": d.defaultRoute, "Further routes": list(d.furtherRoutes), "Dialled as": list(d.dialledAs), "User ID": d.userId,
      "Active calls": d.calls?.map(callLink) ?? "none",
      "History": el("a", {href: "#ended/" + encodeURIComponent(d.id)}, "Ended calls of this DN"),
    })),
    el("section", {}, el("h2", {}, "Client monitors"),
      table(["Client", "Cross reference", "Type", "State"], monitors.map(m => [m.client, m.xref, m.type, m.state]), "No client monitors this DN.")),
  ];
}
