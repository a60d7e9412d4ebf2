package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/node/admission"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/lib/iolock"
)

const (
	// inspectEvery is the time between two inspections of a node's own membership.
	inspectEvery = 2 * time.Second
	// retryEvery replaces inspectEvery while a node waits for a cluster or a confirmation.
	retryEvery = 100 * time.Millisecond
	// leaderTimeout is how long a node with data waits for the leader's response.
	leaderTimeout = 2 * time.Second
)

// admitter makes the observations for package admission, and carries out its actions. It works in
// rounds: an inspection, and then actions until the next one is Wait.
type admitter struct {
	node *Node
	// lostEntries means that the Raft log lacked acknowledged entries when it was opened.
	lostEntries bool
	// turn has one slot, which is held for a whole round.
	turn chan struct{}
	// observing serialises transitions, because reports from peers arrive during a round.
	observing iolock.Mutex
	// current is never nil. Only observe replaces it, and readers never wait.
	current atomic.Pointer[admission.State]
	// voteNeeded is set, and never cleared, when a requested rejoin has to wait for this node's own vote.
	voteNeeded atomic.Bool
	// loggedReason is the last reason for having no cluster that observe has logged.
	loggedReason string
}

func newAdmitter(n *Node) (*admitter, error) {
	lostEntries, err := n.o.Store.LogIsGone()
	if err != nil {
		return nil, err
	}
	verdict, err := n.o.Store.Verdict()
	if err != nil {
		return nil, err
	}
	a := &admitter{node: n, lostEntries: lostEntries, turn: make(chan struct{}, 1)}
	a.current.Store(new(admission.Open(admission.Verdict(verdict), n.disk != "")))
	return a, nil
}

func (a *admitter) state() admission.State { return *a.current.Load() }

func (a *admitter) mayVote() bool { return a.state().MayVote() }

// awaitStart returns nil once Raft may start.
func (a *admitter) awaitStart(ctx context.Context) error {
	for {
		s, err := a.round(ctx, a.inspectBeforeStart)
		switch {
		case s.Phase.MayStartRaft() || s.Phase == admission.Forming: // a round ends in Forming only with an error
			return err
		case err != nil && s.Phase.SeeksCluster():
			return fmt.Errorf("wait for the cluster: %w", err)
		case err != nil:
			return fmt.Errorf("wait for readmission to the cluster: %w", err)
		case s.Phase.SeeksCluster():
			clock.Sleep(ctx, retryEvery)
		default:
			clock.Sleep(ctx, inspectEvery)
		}
	}
}

// awaitConfirmation returns nil once a leader has confirmed the directory. It runs at least one round.
func (a *admitter) awaitConfirmation(ctx context.Context) error {
	for {
		s, err := a.round(ctx, a.inspect)
		if err != nil || s.Confirmed {
			return err
		}
		clock.Sleep(ctx, retryEvery)
	}
}

// watch inspects a running node until ctx ends. It may have been removed, or have found a defect.
func (a *admitter) watch(ctx context.Context) {
	for ctx.Err() == nil {
		clock.Sleep(ctx, inspectEvery)
		_, _ = a.round(ctx, a.inspectRunning) // it fails only when ctx ends
	}
}

func (a *admitter) inspect() admission.Observation {
	return admission.Observation{Event: admission.Inspected, Defects: a.defects()}
}

func (a *admitter) inspectBeforeStart() admission.Observation {
	o := a.inspect()
	o.Blank = a.node.o.Store.Blank()
	return o
}

func (a *admitter) inspectRunning() admission.Observation {
	n, o := a.node, a.inspect()
	o.Following = n.Role().LeaderKnown() && slices.ContainsFunc(n.Configuration().Servers, func(m raft.Server) bool {
		return string(m.ID) == n.o.ID && string(m.Address) == n.port.Raft().Addr().String()
	})
	return o
}

func (a *admitter) defects() admission.Defects {
	n := a.node
	outvoted := errors.Is(n.Doubt(), errOutvoted) && n.Late().State() != raft.Leader
	d := admission.Defects{LostEntries: a.lostEntries, Outvoted: outvoted}
	if !a.rejoinPostponed() {
		d.Reported = n.o.Unfit()
	}
	if n.o.Self.GetEdge() && a.state().Verdict == admission.VerdictDiverged { // its client has no other node
		d.Reported = cmp.Or(d.Reported, admission.DivergedReason)
	}
	return d
}

// discardReason is why the data must be set aside, or empty.
func (a *admitter) discardReason() string {
	return admission.DiscardReason(a.state().Verdict, a.defects())
}

// round returns the state in which it has ended. It ignores the result of an action that ctx interrupts.
func (a *admitter) round(ctx context.Context, inspect func() admission.Observation) (admission.State, error) {
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-ctx.Done():
		return a.state(), context.Cause(ctx)
	}
	o := inspect()
	for ctx.Err() == nil {
		s, action := a.observe(o)
		switch action {
		case admission.Wait:
			return s, nil
		case admission.Survey:
			var err error
			o, err = a.node.formation.survey(ctx)
			if err != nil {
				return s, err
			}
		case admission.Bootstrap:
			if err := a.node.formation.bootstrap(); err != nil {
				return s, err
			}
			o = admission.Observation{Event: admission.Listed}
		case admission.Join:
			o = a.node.formation.join(ctx)
		case admission.Confirm:
			o = a.confirm(ctx)
		case admission.Discard:
			o = a.discard(ctx, admission.DiscardReason(s.Verdict, o.Defects))
		}
	}
	return a.state(), context.Cause(ctx)
}

// observe makes one transition, and logs and stores its changes.
func (a *admitter) observe(o admission.Observation) (admission.State, admission.Action) {
	a.observing.Lock()
	defer a.observing.Unlock()
	n, before := a.node, a.state()
	o.Reason = strings.ReplaceAll(o.Reason, "\n", "; ")
	after, action := before.Next(o)
	a.logChanges(before, after, o.Reason)
	if after.Verdict != before.Verdict {
		if err := n.o.Store.Judge(string(after.Verdict)); err != nil {
			n.log.Error("cannot record whether the leader accepted this node's data", "error", err)
		}
	}
	a.current.Store(&after)
	return after, action
}

func (a *admitter) logChanges(before, after admission.State, reason string) {
	log := a.node.log
	if after.Exclusion != "" && after.Exclusion != before.Exclusion {
		log.Error("node excluded from the cluster", "reason", after.Exclusion)
	}
	if !after.Phase.SeeksCluster() {
		return
	}
	if !before.Phase.SeeksCluster() {
		log.Info("data directory is empty: looking for the cluster", "peers", len(a.node.o.Peers))
	}
	if reason != "" && reason != a.loggedReason {
		a.loggedReason = reason
		log.Info("node has not joined a cluster yet", "reason", reason)
	}
}

func (a *admitter) confirm(ctx context.Context) admission.Observation {
	if a.node.o.Store.Blank() || a.state().Verdict == admission.VerdictNone {
		return a.node.formation.confirm(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout)
	defer cancel()
	return joinResult(a.node.sendJoin(ctx, a.node.application()))
}

// DataRejected reports whether a leader has rejected this node's data.
func (n *Node) DataRejected() bool { return n.admitter.state().Verdict.Rejects() }

// Outside is why the cluster runs without this node, or empty.
func (n *Node) Outside() string { return n.admitter.state().Exclusion }

// Forming is why a node with an empty data directory has no cluster yet, or empty.
func (n *Node) Forming() string { return n.admitter.state().Obstacle }
