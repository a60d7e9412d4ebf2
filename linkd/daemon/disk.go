package daemon

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/cluster/store/diskhealth"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/links"
)

// diskWatch supplies package diskhealth with the facts from which it decides whether a node with a
// slow disk exits: this node, or a peer that requests a report.
type diskWatch struct {
	id      string
	node    *node.Node
	peers   *peers
	serving *serving
	monitor *diskhealth.Monitor
}

func newDiskWatch(env *environment, data *store.Store, n *node.Node, p *peers, s *serving) *diskWatch {
	w := &diskWatch{id: env.id, node: n, peers: p, serving: s}
	w.monitor = diskhealth.New(diskhealth.Options{
		Disk: data, Cluster: w.cluster, Ask: p.diskReport, Logger: env.Logger.Named("store"),
		Exit: func(state diskhealth.State) {
			next := "exiting so that the other nodes take over: check the disk and its load"
			if env.Config.IsEdge() {
				next = edgeExit
			}
			env.exit.fatal(fmt.Errorf("the disk under %s is %s; %s", env.Config.Node.DataDir, state, next))
		},
	})
	return w
}

// slow reports whether leadership should avoid this node.
func (w *diskWatch) slow() bool { return w.monitor.State() != diskhealth.Healthy }

func (w *diskWatch) stalled() bool { return w.monitor.State() == diskhealth.Stalled }

func (w *diskWatch) cluster() diskhealth.Cluster {
	c := diskhealth.Cluster{Leading: w.node.Late().State() == raft.Leader, Voting: w.peers.IsVoter(w.id), LostSwitches: w.lostSwitches()}
	for _, s := range w.peers.otherVoters() {
		c.Peers = append(c.Peers, diskhealth.Peer{ID: string(s.ID), Address: string(s.Address), Drained: w.node.Drained(string(s.ID))})
	}
	return c
}

// report probes this node's disk and its paths to the other voters.
func (w *diskWatch) report(ctx context.Context) diskhealth.Report {
	if !w.peers.IsVoter(w.id) { // it is starting, or has been excluded
		return diskhealth.Report{}
	}
	voters := w.peers.otherVoters()
	failures := make([]error, len(voters))
	var probing sync.WaitGroup
	for i, s := range voters {
		probing.Go(func() { failures[i] = w.peers.prober.probe(ctx, s) })
	}
	r := diskhealth.Report{Sync: w.monitor.Probe(ctx), LostSwitches: w.lostSwitches()}
	// A node that has just started may not know yet what its standbys must cover.
	r.Uncovered = !w.node.Role().Live() || w.hasIncompleteStandby()
	probing.Wait()
	for i, s := range voters {
		if failures[i] != nil {
			r.LostVoters = append(r.LostVoters, string(s.ID))
		}
	}
	return r
}

// lostSwitches lists the switches to which this node has no working link without a tunnel. A cold
// standby opens no link, so its path is assumed to work.
func (w *diskWatch) lostSwitches() (lost []string) {
	manager := w.serving.links()
	reached := manager.Reachable()
	for _, l := range manager.Status() {
		wanted := l.State != links.Idle && l.State != links.Disabled
		if wanted && !slices.Contains(reached, l.Switch) {
			lost = append(lost, l.Switch)
		}
	}
	return slices.Compact(lost)
}

// hasIncompleteStandby reports whether a failover to this node would cause a gap that a hot standby
// may yet prevent.
func (w *diskWatch) hasIncompleteStandby() bool {
	v, own := w.node.Replica().View(), w.serving.links().Status()
	reached := w.serving.links().Reachable()
	return slices.ContainsFunc(survival.Configured(v).Switches, func(sw survival.Switch) bool {
		state, _ := v.Switch(sw.Name)
		covers := func(l links.LinkInfo) bool { return l.Switch == sw.Name && l.CoversAll }
		sendsEvents := state.GetLinkUp() || slices.Contains(reached, sw.Name) // the leader may be about to claim it
		return sendsEvents && sw.Recovery == survival.FromStandby && !slices.ContainsFunc(own, covers)
	})
}
