package diagnose

import (
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

// membership reports this node's standing in the cluster, and its open ports and configuration drift.
func (d *Checks) membership() (out []*apipb.Finding) {
	id := d.Config.Node.ID
	say := func(k finding.Kind, health, todo, text string, args ...any) {
		out = append(out, k.New(health, id, todo, text, args...))
	}
	for _, why := range d.Waiting() {
		say(finding.NodeNotReady, finding.Degraded, "", "%s", why)
	}
	if why := d.Node.Forming(); why != "" {
		say(finding.NotFormed, finding.Degraded, "", "has not joined a cluster yet: %s", why)
	}
	if rival := d.Node.Rival(); rival != "" {
		say(finding.TwoClusters, finding.Unhealthy, "choose the cluster to keep, and run linkd rejoin on each host of the other (docs/guides/backup-restore.md)",
			"leads one cluster and %s leads another (split brain): %s", rival, d.Node.SplitReport())
	} else if strangers := d.absentPeers(); len(strangers) > 0 {
		out = append(out, absentPeersFinding(id, strangers))
	}
	for _, r := range d.Node.Rejected() {
		health, what := finding.OK, "node"
		if r.Edge {
			health, what = finding.Degraded, "edge"
		}
		f := finding.NodeOutside.New(health, r.ID, "run linkd rejoin on the host of "+r.ID+", or stop linkd there",
			"(leader) rejects %s %s, whose data is from before a restore, a recovery or its removal", what, r.ID)
		f.Edge, out = r.Edge, append(out, f)
	}
	if d.Node.Drained(id) && d.Config.IsWitness() {
		say(finding.NodeDrained, finding.OK, "", "is a witness: it votes, but neither leads nor serves clients")
	} else if d.Node.Drained(id) {
		say(finding.NodeDrained, finding.OK, "linkctl members undrain "+id+" returns it to service", "is drained: it neither leads nor serves clients")
	}
	if served := d.Served(); served.Island() != nil {
		var names []string
		for sw := range served.AloneOn(id) {
			names = append(names, sw.Name)
		}
		say(finding.NodeAlone, finding.Degraded, "restore the network to the other nodes; the cluster then merges the island's calls automatically (docs/guides/sites.md)",
			"has been partitioned since %s and serves %s as an island: other switches and configuration changes are unavailable on it", time.UnixMilli(served.WallMS(served.Island().SinceMs)).Local().Format(time.DateTime+" MST"), strings.Join(names, " and "))
	}
	if text, todo := Unauthenticated(d.Config); text != "" {
		say(finding.NodeOpen, finding.OK, todo, "%s", text)
	}
	v := d.Node.Replica().View()
	if text, todo := d.unknownClients(v); text != "" {
		say(finding.StrangersServed, finding.OK, todo, "%s", text)
	}
	for _, edit := range d.IneffectiveEdits(v) {
		say(finding.FileDiffers, finding.OK, edit.Remedy, "has a configuration file that %s", edit.Condition)
	}
	if !d.Node.Role().LeaderKnown() {
		for _, why := range ForeignAddress(d.Config) {
			say(finding.NodeOutside, finding.Degraded, "correct the node's address in its configuration file, and restart linkd", "may be unreachable at its advertised address: %s", why)
		}
	}
	if lost := d.Node.Orphaned(); len(lost) > 0 {
		out = append(out, orphanFinding(id, lost))
	}
	if are, wanted := d.Node.Votes(); are < wanted {
		say(finding.VotesMissing, finding.Degraded, "check in linkctl members whether a non-voter is catching up; if not, start another node, or remove permanently lost peers from the leader's configuration file",
			"leads a cluster with only %d of its %d voters: the next failure may cause an outage", are, wanted)
	}
	if why := d.Node.Outside(); why != "" {
		say(finding.NodeOutside, finding.Degraded, d.exclusionRemedy(), finding.Excluded+"%s", why)
	}
	return out
}

// absentPeersFinding advises no rejoin, because a peer without usable data joins by itself.
func absentPeersFinding(id string, peers []string) *apipb.Finding {
	return finding.PeerUnknown.New(finding.OK, id, "start them, and follow linkctl status on their hosts; if they are permanently gone, remove them from the file",
		"has peer blocks for nodes that are not members: %s", strings.Join(peers, " and "))
}

// orphanFinding names the host in its remedy, because status shows it on the other hosts too.
func orphanFinding(id string, lost []string) *apipb.Finding {
	return finding.NoMajority.New(finding.Unhealthy, id, "if that data is permanently lost, run linkd recover on the host of "+id+" (docs/guides/backup-restore.md)",
		"has the cluster's data, but %s restarted with empty data directories: quorum is lost", strings.Join(lost, " and "))
}

func (d *Checks) exclusionRemedy() string {
	if d.Node.Diverged() && !d.Config.IsEdge() {
		return "run linkd rejoin on its host; that sets aside its changes and call records since the images (docs/guides/backup-restore.md)"
	}
	return "docs/guides/troubleshooting.md explains each reason"
}

// ForeignAddress reports an advertised address that this host does not have.
func ForeignAddress(c *config.Config) []string {
	host, _, _ := net.SplitHostPort(c.Node.RaftAdvertise)
	ip := net.ParseIP(host)
	own, err := net.InterfaceAddrs()
	if ip == nil || ip.IsLoopback() || err != nil || slices.ContainsFunc(own, func(a net.Addr) bool { n, ok := a.(*net.IPNet); return ok && n.IP.Equal(ip) }) {
		return nil
	}
	return []string{fmt.Sprintf("this host does not have its advertised address %s: unless NAT forwards it, correct the address of peer %s in the configuration file", host, c.Node.ID)}
}

// absentPeers are the peers in this node's file that are not members of its cluster.
func (d *Checks) absentPeers() (ids []string) {
	members := d.Node.Configuration().Servers
	for _, p := range d.Config.Cluster.Peers {
		if len(members) > 0 && !slices.ContainsFunc(members, func(m raft.Server) bool { return string(m.ID) == p.ID }) {
			ids = append(ids, p.ID)
		}
	}
	return ids
}
