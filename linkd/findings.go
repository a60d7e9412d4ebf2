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
		say(operator.NotFormed, operator.Degraded, "", "has no cluster yet: %s", why)
	}
	if rival := d.node.Rival(); rival != "" {
		say(operator.TwoClusters, operator.Unhealthy, "decide for one; linkd rejoin, on each host of the other, has it join", "leads a cluster, and %s leads another one: both serve", rival)
	} else if strangers := d.strangers(); len(strangers) > 0 {
		say(operator.PeerUnknown, operator.OK, "to have them back: linkd rejoin, on their hosts; if they are gone for good, take them out of the file",
			"has a file that names %s, which the cluster doesn't have", strings.Join(strangers, " and "))
	}
	if d.node.Drained(id) {
		say(operator.NodeDrained, operator.OK, "linkctl members undrain "+id+" puts it back", "is drained: it neither leads nor serves clients")
	}
	if i := d.alone(); i != nil {
		var names []string
		for sw := range (served{d}).View().AloneOn(id) {
			names = append(names, sw.Name)
		}
		say(operator.NodeAlone, operator.Degraded, "mend the network to the other nodes: then the cluster takes its calls over by itself (docs/guides/islands.md)",
			"has been cut off since %s, and serves %s alone: nothing else is in service here, and nothing can be configured", time.UnixMilli(i.SinceMs).Local().Format(time.DateTime), strings.Join(names, " and "))
	}
	if text, todo := d.unguarded(); text != "" {
		say(operator.NodeOpen, operator.OK, todo, "%s", text)
	}
	v := d.node.Replica().View()
	if text, todo := d.servesStrangers(v); text != "" {
		say(operator.StrangersServed, operator.OK, todo, "%s", text)
	}
	if text, todo := d.otherFile(v); text != "" {
		say(operator.FileDiffers, operator.OK, todo, "has a file that %s", text)
	}
	if !d.node.Role().LeaderKnown() {
		for _, why := range d.elsewhere() {
			say(operator.NodeOutside, operator.Degraded, "correct its address in its own file, and restart linkd there", "is looked for in vain: %s", why)
		}
	}
	if lost := d.node.Orphaned(); len(lost) > 0 {
		say(operator.NoMajority, operator.Unhealthy, "if those disks are lost for good: linkd recover on this host (docs/guides/backup-restore.md)",
			"has the cluster's data, and %s came back with empty disks: there is no majority any more", strings.Join(lost, " and "))
	}
	if are, wanted := d.node.Votes(); are < wanted {
		say(operator.VotesMissing, operator.Degraded, "linkctl members shows who is to get a vote; if none is, start another node, or take those out of the leader's file that are gone for good",
			"leads %d voters, and there are to be %d: the next fault may be an outage", are, wanted)
	}
	if why := d.node.Outside(); why != "" {
		say(operator.NodeOutside, operator.Degraded, "docs/guides/troubleshooting.md says what each reason means", "is outside of the cluster: %s", why)
	}
	return out
}

func (d *Daemon) stateFindings() (out []*apipb.Finding) {
	if err := d.store.Unsaved(); err != nil {
		out = append(out, operator.StateNotSaved.Finding(operator.Degraded, d.c.Node.ID, "make room under "+d.c.Node.DataDir+" there: the log grows until the disk is full", "can't save its state: %v", err))
	}
	if doubt := d.node.Doubt(); doubt != nil {
		out = append(out, operator.StatesDiffer.Finding(operator.Degraded, "", "restart linkd there, so that it reads its state anew", "holds a state that is in doubt: %v", doubt))
	}
	return out
}

func (d *Daemon) listenerFindings() (out []*apipb.Finding) {
	v := d.node.Replica().View()
	for _, l := range d.c.ClientPorts() {
		if _, ok := v.Switch(l.Switch); !ok && v.ClusterID() != "" && !v.Seeding() {
			out = append(out, operator.ListenerUseless.Finding(operator.Unhealthy, l.Name, "linkctl apply a file that has switch \""+l.Switch+"\"; or name another one in "+l.Block+" there, and restart linkd",
				"has a listener %s for switch %s, which the cluster doesn't have: it serves nobody", l.Name, l.Switch))
		}
		if l.Scope != clients.LocalScope {
			continue
		}
		if n := siteless(v, l.Switch); n > 0 {
			out = append(out, operator.ListenerUseless.Finding(operator.Degraded, l.Name, "set site in switch \""+l.Switch+"\", its dn_range or dn: linkctl apply",
				"has a listener %s with scope = \"local\", and %d DNs of switch %s have no site: its clients hear nothing of them", l.Name, n, l.Switch))
		}
	}
	for _, name := range lacking(v, d.c.Node.ID) {
		out = append(out, operator.FileDiffers.Finding(operator.OK, name, "if they should: add it to the node's file, and restart linkd there",
			"has no listener %s, which all other nodes have: its clients can't come here", name))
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
			out = append(out, operator.ClientRefused.Finding(operator.Degraded, p.Address.String(), p.HowNamed(), "refuses %s on listener %s: no client block names it", p, l.Name()))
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
	return []*apipb.Finding{operator.AlarmsWait.Finding(operator.Degraded, d.c.Alarms.Syslog, "start the server, or mend the way to it; alarms in the node's file names it",
		"leads, and can't tell %s of alarms: %v", d.c.Alarms.Syslog, err)}
}

// clocks are said by the leader, which alone compares them.
func (d *Daemon) clocks() (out []*apipb.Finding) {
	off := d.node.Clocks()
	for _, id := range slices.Sorted(maps.Keys(off)) {
		how := "ahead of"
		if off[id] < 0 {
			how = "behind"
		}
		out = append(out, operator.ClockDiffers.Finding(operator.Degraded, id, "set the clocks of all hosts by NTP: log lines can't be compared, and certificates may seem to have ended",
			"leads, and %s's clock is %s %s its own", id, off[id].Abs().Round(time.Second), how))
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
	return []*apipb.Finding{operator.DiskNearlyFull.Finding(health, d.c.Node.ID, "make room under "+d.c.Node.DataDir+" there: a node that can't write its log ends",
		"has %d MiB left on its disk of %d", free>>20, size>>20)}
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
		return []*apipb.Finding{operator.SecretUnusable.Finding(operator.Unhealthy, d.c.Node.ID, "correct the secret file: it is read without a restart",
			"cannot use its secret file, so the earlier secrets and their tokens stay valid, and it would not start again: %v", err)}
	}
	return nil
}

// ahead is how long before its end a certificate is spoken of.
const ahead = 30 * 24 * time.Hour

// certificates checks the certificates that the node's file names.
func (d *Daemon) certificates() (out []*apipb.Finding) {
	look := func(block, cert, key, ca string) {
		ends, err := tlsfiles.Ends(cert, key, ca)
		todo := "put new files in the place of those that " + block + " names there: they are read without a restart"
		say := func(health, text string, args ...any) {
			out = append(out, operator.CertificateEnds.Finding(health, d.c.Node.ID, todo, text, args...))
		}
		switch left := time.Until(ends); {
		case err != nil:
			say(operator.Unhealthy, "has a certificate that can't be used: %v", err)
		case left < 0:
			say(operator.Unhealthy, "has a certificate that ended on %s", ends.UTC().Format(time.DateOnly))
		case left < ahead:
			say(operator.Degraded, "has a certificate that ends on %s", ends.UTC().Format(time.DateOnly))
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
