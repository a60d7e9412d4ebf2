package linkd

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/linkd/store"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/tlsfiles"
)

// findings are what needs a person on this node, as it knows itself; linkctl status and the
// alarms have those of every node. Whom it reaches and hears, the others' answers tell. A
// further source is one more function.
func (d *Daemon) findings() (out []*apipb.Finding) {
	for _, source := range []func() []*apipb.Finding{d.membership, d.stateFindings, d.listenerFindings, d.refusals, d.monitorFindings, d.appFindings, d.clocks, d.room, d.certificates, d.secretFile, d.dnsFindings, d.ignoredSettings, d.untold} {
		out = append(out, source()...)
	}
	return out
}

// membership is how this node stands in the cluster.
func (d *Daemon) membership() (out []*apipb.Finding) {
	id := d.c.Node.ID
	say := func(k operator.Kind, health, todo, text string, args ...any) {
		out = append(out, k.Finding(health, id, todo, text, args...))
	}
	d.mu.Lock()
	waiting := d.waiting
	d.mu.Unlock()
	for _, why := range waiting {
		say(operator.NodeNotReady, operator.Degraded, "", "%s", why)
	}
	if why := d.node.Forming(); why != "" {
		say(operator.NotFormed, operator.Degraded, "", "has not joined a cluster yet: %s", why)
	}
	if rival := d.node.Rival(); rival != "" {
		say(operator.TwoClusters, operator.Unhealthy, "choose the cluster to keep, and run linkd rejoin on each host of the other", "leads one cluster and %s leads another (split brain): both serve clients", rival)
	} else if strangers := d.strangers(); len(strangers) > 0 {
		say(operator.PeerUnknown, operator.OK, "run linkd rejoin on their hosts, or remove them from the file if they are permanently gone",
			"has peer blocks for nodes that are not members: %s", strings.Join(strangers, " and "))
	}
	if d.node.Drained(id) {
		say(operator.NodeDrained, operator.OK, "linkctl members undrain "+id+" returns it to service", "is drained: it neither leads nor serves clients")
	}
	if i := d.alone(); i != nil {
		var names []string
		for sw := range (served{d}).View().AloneOn(id) {
			names = append(names, sw.Name)
		}
		say(operator.NodeAlone, operator.Degraded, "restore the network to the other nodes; the cluster then merges the island's calls automatically (docs/guides/islands.md)",
			"has been partitioned since %s and serves %s as an island: other switches and configuration changes are unavailable on it", time.UnixMilli(i.SinceMs).Local().Format(time.DateTime), strings.Join(names, " and "))
	}
	if text, todo := d.unguarded(); text != "" {
		say(operator.NodeOpen, operator.OK, todo, "%s", text)
	}
	v := d.node.Replica().View()
	if text, todo := d.servesStrangers(v); text != "" {
		say(operator.StrangersServed, operator.OK, todo, "%s", text)
	}
	if text, todo := d.otherFile(v); text != "" {
		say(operator.FileDiffers, operator.OK, todo, "has a configuration file that %s", text)
	}
	if !d.node.Role().LeaderKnown() {
		for _, why := range d.elsewhere() {
			say(operator.NodeOutside, operator.Degraded, "correct the node's address in its configuration file, and restart linkd", "may be unreachable at its advertised address: %s", why)
		}
	}
	if lost := d.node.Orphaned(); len(lost) > 0 {
		say(operator.NoMajority, operator.Unhealthy, "if that data is permanently lost, run linkd recover on this host (docs/guides/backup-restore.md)",
			"has the cluster's data, but %s restarted with empty data directories: quorum is lost", strings.Join(lost, " and "))
	}
	if are, wanted := d.node.Votes(); are < wanted {
		say(operator.VotesMissing, operator.Degraded, "check in linkctl members whether a non-voter is catching up; if not, start another node, or remove permanently lost peers from the leader's configuration file",
			"leads a cluster of %d voters instead of %d: the next failure may cause an outage", are, wanted)
	}
	if why := d.node.Outside(); why != "" {
		say(operator.NodeOutside, operator.Degraded, "docs/guides/troubleshooting.md explains each reason", "is excluded from the cluster: %s", why)
	}
	return out
}

func (d *Daemon) stateFindings() (out []*apipb.Finding) {
	if err := d.store.Unsaved(); err != nil {
		out = append(out, operator.StateNotSaved.Finding(operator.Degraded, d.c.Node.ID, "free disk space under "+d.c.Node.DataDir+" on that node: the Raft log grows until the disk is full", "cannot write a Raft snapshot: %v", err))
	}
	if doubt := d.node.Doubt(); doubt != nil {
		out = append(out, operator.StatesDiffer.Finding(operator.Degraded, "", "restart linkd on that node, so that it reloads its state", "has a state hash mismatch: %v", doubt))
	}
	return out
}

func (d *Daemon) listenerFindings() (out []*apipb.Finding) {
	v := d.node.Replica().View()
	for _, l := range d.c.ClientPorts() {
		if _, ok := v.Switch(l.Switch); !ok && v.ClusterID() != "" && !v.Seeding() {
			out = append(out, operator.ListenerUseless.Finding(operator.Unhealthy, l.Name, "add switch \""+l.Switch+"\" with linkctl apply, or correct the node's "+l.Block+" block and restart linkd",
				"has listener %s for switch %s, which is not configured in the cluster: it serves no clients", l.Name, l.Switch))
		}
		if l.Scope != clients.LocalScope {
			continue
		}
		if n := siteless(v, l.Switch); n > 0 {
			out = append(out, operator.ListenerUseless.Finding(operator.Degraded, l.Name, "set site in switch \""+l.Switch+"\", or in its dn_range or dn blocks, and run linkctl apply",
				"has listener %s with scope = \"local\", but %d DNs of switch %s have no site: its clients receive no events for them", l.Name, n, l.Switch))
		}
	}
	for _, name := range lacking(v, d.c.Node.ID) {
		out = append(out, operator.FileDiffers.Finding(operator.OK, name, "if that is unintended, add the listener to the node's configuration file and restart linkd",
			"lacks listener %s, which all other nodes have: its clients cannot fail over to this node", name))
	}
	return out
}

// lacking names the listeners that all other nodes have, two at least, and this one doesn't.
// Edges have listeners of their own, and are not compared.
func lacking(v *fsm.State, node string) (names []string) {
	if v.IsEdge(node) {
		return nil
	}
	nodes, have := 0, make(map[string]int)
	for n := range v.CoreNodes() {
		nodes++
		for _, l := range n.Listeners {
			name, _, _ := strings.Cut(l, " ")
			have[name]++
		}
	}
	self, _ := v.Node(node)
	for _, l := range self.GetListeners() {
		name, _, _ := strings.Cut(l, " ")
		delete(have, name)
	}
	for name, n := range have {
		if n > 1 && n == nodes-1 {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// siteless counts a switch's DNs that operators named and that are at no site, wherever their phones are.
func siteless(v *fsm.State, sw string) (n int) {
	for d := range v.Devices(sw) {
		if d.Provisioned && d.ServiceFrom == fsmpb.ServiceFrom_FROM_SWITCH && v.SiteOf(d) == "" {
			n++
		}
	}
	return n
}

// refusals are clients that nobody named: to them all is down.
func (d *Daemon) refusals() (out []*apipb.Finding) {
	for _, l := range d.shift.Load().ports() {
		for _, p := range l.Refused() {
			out = append(out, operator.ClientRefused.Finding(operator.Degraded, p.Address.String(), p.HowNamed(), "refuses %s on listener %s: no client block matches it", p, l.Name()))
		}
	}
	return out
}

// untold is said by the leader, which alone tells the syslog server.
func (d *Daemon) untold() []*apipb.Finding {
	err := d.alarms.Unsent()
	if err == nil {
		return nil
	}
	return []*apipb.Finding{operator.AlarmsWait.Finding(operator.Degraded, d.c.Alarms.Syslog, "check the syslog server, the network path to it, and the alarms block in the node's configuration file",
		"(leader) cannot send alarms to %s: %v", d.c.Alarms.Syslog, err)}
}

// clocks are said by the leader, which alone compares them.
func (d *Daemon) clocks() (out []*apipb.Finding) {
	off := d.node.Clocks()
	for _, id := range slices.Sorted(maps.Keys(off)) {
		how := "ahead of"
		if off[id] < 0 {
			how = "behind"
		}
		out = append(out, operator.ClockDiffers.Finding(operator.Degraded, id, "synchronise all hosts' clocks with NTP; otherwise log timestamps disagree and certificates may appear expired",
			"(leader) reports that %s's clock is %s %s its own", id, off[id].Abs().Round(time.Second), how))
	}
	return out
}

// How much room the Raft log needs.
const (
	littleRoom = 1 << 30   // or a tenth of the disk, if that is less
	noRoom     = 128 << 20 // the next segment of the log, and a snapshot
)

// room watches the disk under node.data_dir.
func (d *Daemon) room() []*apipb.Finding {
	free, size, err := store.Room(d.c.Node.DataDir)
	if err != nil {
		return nil // a disk that can't even say this fails soon, and ends the process
	}
	health := roomHealth(free, size)
	if health == operator.OK {
		return nil
	}
	return []*apipb.Finding{operator.DiskNearlyFull.Finding(health, d.c.Node.ID, "free disk space under "+d.c.Node.DataDir+" on that node: it exits if it cannot write its Raft log",
		"has %d MiB of %d MiB free on its data disk", free>>20, size>>20)}
}

func roomHealth(free, size uint64) string {
	switch {
	case free < noRoom:
		return operator.Unhealthy
	case free < min(size/10, littleRoom):
		return operator.Degraded
	}
	return operator.OK
}

// secretFile checks the cluster secret's file.
func (d *Daemon) secretFile() []*apipb.Finding {
	secret := d.c.Secret()
	if secret == nil {
		return nil
	}
	if err := secret.Check(); err != nil {
		return []*apipb.Finding{operator.SecretUnusable.Finding(operator.Unhealthy, d.c.Node.ID, "correct the secret file; it is reloaded without a restart",
			"cannot use its secret file, so the previous secrets and their tokens stay valid, and a restart would fail: %v", err)}
	}
	return nil
}

// ahead is how long before its end a certificate is spoken of.
const ahead = 30 * 24 * time.Hour

// certificates checks the certificates that the node's file names.
func (d *Daemon) certificates() (out []*apipb.Finding) {
	look := func(block, cert, key, ca string) {
		ends, err := tlsfiles.Ends(cert, key, ca)
		todo := "replace the files named in " + block + " on that node; they are reloaded without a restart"
		say := func(health, text string, args ...any) {
			out = append(out, operator.CertificateEnds.Finding(health, d.c.Node.ID, todo, text, args...))
		}
		switch left := time.Until(ends); {
		case err != nil:
			say(operator.Unhealthy, "has an unusable certificate: %v", err)
		case left < 0:
			say(operator.Unhealthy, "has a certificate that expired on %s", ends.UTC().Format(time.DateOnly))
		case left < ahead:
			say(operator.Degraded, "has a certificate that expires on %s", ends.UTC().Format(time.DateOnly))
		}
	}
	if t := d.c.TLS; t != nil {
		look("tls", t.Cert, t.Key, t.CA)
	}
	if h := d.c.HTTPS; h != nil {
		look("https", h.Cert, h.Key, "")
	}
	for _, l := range d.c.ClientPorts() {
		if l.TLS != nil {
			look(l.Block+" "+l.Name, l.TLS.Cert, l.TLS.Key, "")
		}
	}
	for _, l := range d.c.Apps {
		if l.TLS != nil {
			look("app_listener "+l.Name, l.TLS.Cert, l.TLS.Key, "")
		}
	}
	for _, l := range d.c.IVRs {
		if l.TLS != nil {
			look("ivr_listener "+l.Name, l.TLS.Cert, l.TLS.Key, "")
		}
	}
	return out
}
