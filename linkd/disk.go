package linkd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/internal/cluster/diskhealth"
	"github.com/holdline/holdline/linkd/internal/cluster/survival"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/transport/raftnet"
)

// methodProbeDisk requests a node's diskhealth.Report.
const methodProbeDisk = "probe-disk"

// openDiskMonitor makes this node's disk monitor, and lets the other nodes probe the disk.
func (d *Daemon) openDiskMonitor() {
	d.disk = diskhealth.New(diskhealth.Options{
		Disk: d.store, Cluster: d.diskCluster, Ask: d.askDiskReport, Logger: d.log.Named("store"),
		Exit: func(state diskhealth.State) {
			d.fatal(fmt.Errorf("the disk under %s is %s; exiting so that the other nodes take over: check the disk and its load", d.c.Node.DataDir, state))
		},
	})
	d.node.Port().Handle(methodProbeDisk, func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
		return json.Marshal(d.diskReport(ctx))
	})
}

// slowDisk reports whether leadership should avoid this node.
func (d *Daemon) slowDisk() bool { return d.disk.State() != diskhealth.Healthy }

func (d *Daemon) stalledDisk() bool { return d.disk.State() == diskhealth.Stalled }

// otherVoters is empty until Raft runs.
func (d *Daemon) otherVoters() []raft.Server {
	return slices.DeleteFunc(slices.Clone(d.node.Configuration().Servers), func(s raft.Server) bool {
		return s.Suffrage != raft.Voter || string(s.ID) == d.c.Node.ID
	})
}

func (d *Daemon) diskCluster() diskhealth.Cluster {
	c := diskhealth.Cluster{Leading: d.node.Late().State() == raft.Leader, Voting: d.votes(d.c.Node.ID), LostSwitches: d.lostSwitches()}
	for _, s := range d.otherVoters() {
		c.Peers = append(c.Peers, diskhealth.Peer{ID: string(s.ID), Address: string(s.Address), Drained: d.node.Drained(string(s.ID))})
	}
	return c
}

func (d *Daemon) askDiskReport(ctx context.Context, address string) diskhealth.Report {
	response, err := d.node.Port().Call(ctx, address, methodProbeDisk, nil)
	refusal, refused := errors.AsType[*raftnet.Error](err)
	if refused && refusal.Code == raftnet.CodeUnknownMethod { // a release before 0.14
		return diskhealth.Report{Sync: diskhealth.Doubtful}
	}
	var r diskhealth.Report
	if err == nil {
		err = json.Unmarshal(response, &r)
	}
	if err != nil {
		return diskhealth.Report{}
	}
	return r
}

// diskReport probes this node's disk and its paths to the other voters.
func (d *Daemon) diskReport(ctx context.Context) diskhealth.Report {
	if !d.votes(d.c.Node.ID) { // it is starting, or has been excluded
		return diskhealth.Report{}
	}
	voters := d.otherVoters()
	failures := make([]error, len(voters))
	var probing sync.WaitGroup
	for i, s := range voters {
		probing.Go(func() { failures[i] = d.probe(ctx, s) })
	}
	r := diskhealth.Report{Sync: d.disk.Probe(ctx), LostSwitches: d.lostSwitches(), Uncovered: d.hasIncompleteStandby()}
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
func (d *Daemon) lostSwitches() (lost []string) {
	manager := d.plane.Load().links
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
func (d *Daemon) hasIncompleteStandby() bool {
	v, own := d.node.Replica().View(), d.plane.Load().links.Status()
	return slices.ContainsFunc(survival.Configured(v).Switches, func(sw survival.Switch) bool {
		state, _ := v.Switch(sw.Name)
		covers := func(l links.LinkInfo) bool { return l.Switch == sw.Name && l.CoversAll }
		return state.GetLinkUp() && sw.Recovery == survival.FromStandby && !slices.ContainsFunc(own, covers)
	})
}
