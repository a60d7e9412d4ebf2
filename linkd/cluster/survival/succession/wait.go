package succession

import (
	"context"
	"math"
	"time"

	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/internal/clock"
)

const (
	// Patience is how long coverage may stand still. It exceeds the highest monitor_lag, for which a
	// new monitor cannot be anchored.
	Patience = 7 * time.Second
	poll     = 250 * time.Millisecond
	// catchUpStep is how many Raft log entries count as much as one device: a restarted node starts its
	// standbys only once it has caught up.
	catchUpStep = 100
	// setback is the loss of coverage from which progress counts afresh, as when a standby reconnects.
	setback = 20
)

// Look returns the cluster's present layout.
type Look func(context.Context) *survival.Layout

// Ending is the reason for which a wait has ended.
type Ending int

const (
	// Done means that there is nothing to wait for.
	Done Ending = iota
	// Stalled means that coverage has not grown for Patience, or not at all before the context ended.
	Stalled
	// Growing means that the context has ended, or a report is due, while coverage was growing.
	Growing
)

// Result is the last observation of a wait.
type Result struct {
	Ending
	// Successors are the nodes with the best coverage. It is empty if no node could take over.
	Successors []string
	// Uncovered counts the devices that they do not cover.
	Uncovered int
}

// AwaitNode waits until a given node could take over from the leader, if it may lead.
func AwaitNode(ctx context.Context, look Look, node string) Result {
	return await(ctx, look, ofNode(node), 0)
}

// AwaitSwitchover waits until a node, or any follower if to is empty, could take over from a leader that
// stays a voter. If report is positive, the first growth of coverage after that time ends the wait.
func AwaitSwitchover(ctx context.Context, look Look, to string, report time.Duration) Result {
	if to == "" {
		return await(ctx, look, (*survival.Layout).Successors, report)
	}
	return await(ctx, look, ofNode(to), report)
}

// A measure returns the best successors, and the number of devices that they do not cover.
type measure func(*survival.Layout) (successors []string, uncovered int)

func ofNode(node string) measure {
	return func(l *survival.Layout) ([]string, int) {
		if !l.Node(node).MayLead() {
			return nil, 0
		}
		return []string{node}, l.Uncovered(node)
	}
}

// AwaitStop waits until a node can stop. A follower can at once. So can a leader whose stop ends the
// quorum, because no successor could serve then.
func AwaitStop(ctx context.Context, look Look, node string) Result {
	return await(ctx, look, func(l *survival.Layout) ([]string, int) {
		if l.Leader != node || !l.HasVoters(survival.OfNode(node)) {
			return nil, 0
		}
		return l.Successors()
	}, 0)
}

func await(ctx context.Context, look Look, measure measure, report time.Duration) (r Result) {
	began := time.Now()
	least, grown := math.MaxInt, began // the least work that was left, and when
	for {
		layout := look(ctx)
		if ctx.Err() != nil { // the members had no time to respond
			return r
		}
		r.Successors, r.Uncovered = measure(layout)
		if r.Uncovered == 0 {
			r.Ending = Done
			return r
		}
		work := r.Uncovered + layout.Node(r.Successors[0]).Behind/catchUpStep
		switch {
		case least == math.MaxInt:
			least, r.Ending = work, Stalled
		case work < least:
			least, grown, r.Ending = work, time.Now(), Growing
			if report > 0 && time.Since(began) >= report {
				return r
			}
		case time.Since(grown) >= Patience:
			r.Ending = Stalled
			return r
		case work > least+setback:
			least = work
		}
		clock.Sleep(ctx, poll)
	}
}
