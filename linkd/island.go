package linkd

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/deadlines"
	"github.com/holdline/holdline/linkd/internal/diagnose"
	"github.com/holdline/holdline/linkd/island"
	"github.com/holdline/holdline/linkd/node"
)

// This node serves from the cluster's group. If it is cut off from the others, and switches name it for their
// island, it serves those from a group of its own until it hears the others again.

// drive is the cluster's leader's duty to drive its switches. It waits until this node is no island any more.
func (d *Daemon) drive(ctx context.Context, term uint64) error {
	if !d.take(ctx) {
		return nil
	}
	defer d.letGo()
	return d.plane.Load().links.Lead(ctx, term)
}

func (d *Daemon) take(ctx context.Context) bool {
	select {
	case d.driving <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (d *Daemon) letGo() { <-d.driving }

// alone is the island that this node is; nil: it is none.
func (d *Daemon) alone() *fsmpb.Island {
	if d.plane.Load() == nil { // it is starting
		return nil
	}
	return served{d}.View().Island()
}

// turn makes a data plane the one from which operators and applications are served.
func (d *Daemon) turn(to *dataPlane) {
	before := d.plane.Swap(to)
	before.group.Replica().Wake()
}

// serveSwitches serves clients until ctx ends: from the cluster, and when that can't be, from an island.
func (d *Daemon) serveSwitches(ctx context.Context, running *sync.WaitGroup, failed func(string, error)) {
	defer d.listeners.ClosePorts()
	for {
		end := d.runDataPlane(ctx, d.plane.Load(), running, failed)
		from, behind := d.cutOff(ctx)
		end()
		if from == nil {
			return
		}
		d.crossings.Cross(from, d.c.Node.ID)
		i, err := d.begin(ctx, from, behind)
		back := func() {}
		if err == nil {
			back = d.serveAlone(ctx, i, running, failed)
		} else if ctx.Err() == nil {
			d.log.Error("cannot start serving as an island", "error", err)
			d.awaitOthers(ctx)
		}
		d.turn(d.newDataPlane(d.node.Group, d.failover))
		back()
		d.letGo()
		if err == nil {
			if err := i.End(); err != nil {
				d.log.Warn("island did not shut down cleanly", "error", err)
			}
		}
	}
}

// cutOff waits until this node is cut off and has an island, and gives the state that it begins with: what this
// process last applied or, if the node was started since, what is on its disk. behind says that it is the latter.
// From then on nobody else drives a switch from here. It gives nil when ctx ends.
func (d *Daemon) cutOff(ctx context.Context) (from *fsm.State, behind bool) {
	for ctx.Err() == nil {
		changed := d.node.Role().Changed()
		if d.node.Role().Isolated() && d.node.Outside() == "" && d.take(ctx) {
			if from, behind = d.remains(); d.node.Role().Isolated() && fsm.IslandIndex(from, d.c.Node.ID, 0) != 0 {
				return from, behind
			}
			d.letGo()
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
	return nil, false
}

func (d *Daemon) remains() (from *fsm.State, behind bool) {
	v := d.node.Replica().View()
	if n, _ := v.Node(d.c.Node.ID); n.GetBootId() == d.node.Port().BootID() {
		return v, false
	}
	if r, err := node.ReadRemains(d.store); err == nil { // without a leader Raft doesn't say what was committed
		return r.State, true
	}
	return v, true
}

// begin starts this node's island.
func (d *Daemon) begin(ctx context.Context, from *fsm.State, behind bool) (*island.Island, error) {
	// Log time goes on from the last entry. After a restart that may be where an earlier island began.
	offset := from.WallMS(from.TimeMS()) - from.TimeMS()
	now := max(d.node.Replica().NowMS(), from.TimeMS(), d.host.Clock.Now().UnixMilli()-offset)
	i, err := island.New(island.Options{
		Self: d.node.Self(), State: from, Behind: behind, NowMS: now, Clock: d.host.Clock, Logger: d.log.Named("island"), Fatal: d.fatal,
	})
	if err != nil {
		return nil, err
	}
	i.Duty(func(ctx context.Context, _ uint64) error {
		return deadlines.Run(ctx, i.Log(), i.Replica(), i.Replica().NowMS, d.log.Named("deadlines"))
	})
	i.Duty(func(ctx context.Context, term uint64) error {
		return diagnose.LogUnsyncedParties(ctx, i.Replica(), term, d.log.Named("resync"))
	})
	if err := i.Begin(ctx); err != nil {
		return nil, errors.Join(err, i.End())
	}
	for sw := range i.Replica().View().AloneOn(d.c.Node.ID) {
		d.log.Warn("partitioned: serving the switch as an island", "switch", sw.Name)
	}
	return i, nil
}

// serveAlone serves clients from the island until the cluster has taken in its calls, or ctx ends. The caller calls
// back once the node serves from the cluster again.
func (d *Daemon) serveAlone(ctx context.Context, i *island.Island, running *sync.WaitGroup, failed func(string, error)) (back func()) {
	back = func() {}
	for ctx.Err() == nil {
		s := d.newDataPlane(i.Group, i.Failover)
		d.turn(s)
		end := d.runDataPlane(ctx, s, running, failed)
		leading, resign := context.WithCancel(ctx)
		var leads sync.WaitGroup
		leads.Go(func() { failed("links", s.links.Lead(leading, i.Late().CurrentTerm())) })
		d.awaitOthers(ctx)
		resign()
		leads.Wait()
		end()
		d.crossings.Cross(i.Replica().View(), d.c.Node.ID)
		heard, cancel := d.whileHeard(ctx)
		err := d.writing.Acquire(heard, all)
		if err == nil {
			back = func() { d.writing.Release(all) }
			err = i.Return(heard, d.node.Log(), d.node.Replica())
		}
		again := heard.Err() != nil
		cancel()
		switch {
		case err == nil:
			d.log.Info("island calls merged into the cluster")
			return back
		case !again:
			d.log.Error("the cluster rejected the island's calls: a resync will recover those on monitored devices", "error", err)
			return back
		}
		back()
		back = func() {}
	}
	return back
}

// awaitOthers returns once a leader answers this node, or ctx ends.
func (d *Daemon) awaitOthers(ctx context.Context) {
	for ctx.Err() == nil {
		changed := d.node.Role().Changed()
		if !d.node.Role().Isolated() {
			heard, cancel := d.whileHeard(ctx)
			err := d.node.Register(heard)
			cancel()
			if err == nil {
				return
			}
		}
		select {
		case <-changed:
		case <-time.After(time.Second):
		case <-ctx.Done():
		}
	}
}

// whileHeard is a context that ends when this node is cut off again.
func (d *Daemon) whileHeard(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for ctx.Err() == nil {
			changed := d.node.Role().Changed()
			if d.node.Role().Isolated() {
				cancel()
			}
			select {
			case <-changed:
			case <-ctx.Done():
			}
		}
	})
	return ctx, func() { cancel(); watching.Wait() }
}
