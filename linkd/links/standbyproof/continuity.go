package standbyproof

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/evidence"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// Continuity is one connection's proof that it continues the active link. It is safe for
// concurrent use. Methods that take a state judge by that state.
type Continuity interface {
	Traits() Traits
	Evidence
	Standby
	Successor
}

// Traits are what a proof requires of its connection.
type Traits struct {
	// OwnMonitors: the connection receives only the events of monitors that it has started itself.
	OwnMonitors bool
	// Probed: a status request tests the path to the switch.
	Probed bool
	// CostlyProbes: the switch logs each such request and reports it to all its clients, so only a failover
	// justifies one.
	CostlyProbes bool
	// KeepsEvents: the driver itself buffers the events until a claim.
	KeepsEvents bool
}

// Evidence reports what a claim would achieve now.
type Evidence interface {
	// Describe completes the connection's part of a survey. The leader needs the proof only if the
	// active link is in doubt.
	Describe(v *fsm.State, p *placement.Path, needed bool)
	// Continues reports whether it is proven that a claim would leave no gap.
	Continues(v *fsm.State) bool
	// Covered counts the devices that a claim would leave without a gap. ok is false if the
	// connection receives no events.
	Covered(v *fsm.State) (devices int, ok bool)
	// Eventless reports whether the connection, or else its link, has sent no events while another link has.
	Eventless(v *fsm.State) bool
	// Differs reports whether waiting may never give the connection cover, because its events differ from the active link's.
	Differs() bool
	// Violations lists the assumptions about the switch that the connection has recently seen broken.
	Violations(v *fsm.State) []Violation
}

// Standby collects evidence before the claim.
type Standby interface {
	// Start begins to compare the connection's events with the Raft log, until the claim or the end
	// of ctx. It must precede the first event. A hot standby may run indefinitely, so it drops its
	// evidence when it is full.
	Start(ctx context.Context, hot bool)
	// Keep offers a fact. If it is not kept, the caller commits it after the claim. full asks for
	// the claim at once.
	Keep(f *fsmpb.Fact) (kept, full bool)
	// KeepUnread offers an event that has not been parsed, and reports whether it is kept.
	KeepUnread(u driver.RawEvent) bool
	// Unheard counts the devices with an event from before some time, since which the Raft log has
	// received no event at all.
	Unheard(before time.Time) int
	// Mark returns the report that sets or clears the link's mark as eventless; nil: the state is right.
	Mark(v *fsm.State) *fsmpb.LinkReport
	// Sweep does a hot standby's periodic work. It returns the number of events that have differed
	// from the Raft log's since the last call.
	Sweep(v *fsm.State) (mismatches uint64)
}

// Successor takes the connection through a claim. The methods are in the order of their calls.
type Successor interface {
	// NeedsOverlap reports whether the claim gains from waiting while the previous link is read.
	NeedsOverlap() bool
	// Unsettled reports whether that wait should go on although all monitors have been up for phase.SettleTime.
	Unsettled() bool
	// MayLose reports whether another node could have events that this claim would lose. own is the
	// connection's part of a survey.
	MayLose(v *fsm.State, c Claim, own placement.Path) bool
	// Open returns the start of the epoch that has just been claimed. before is the state before the
	// claim. A re-elected leader opens a connection again.
	Open(before *fsm.State, c Claim) Opening
	// Judge returns what to commit for a later fact: the fact unless it is a copy, and what must
	// precede it. Either may be nil.
	Judge(f *fsmpb.Fact) (before, fact *fsmpb.Fact)
	// Fence notes the switch's first response after the claim.
	Fence()
	// Missing returns the gaps to commit if the copies that are still to be skipped never arrive.
	Missing() []*fsmpb.Fact
}

// Claim is what the leader knows of the previous active link.
type Claim struct {
	Resumed    bool // it is this connection, in an earlier term
	HandedOver bool // it was read until this connection had all monitors
	StillRead  bool // it is up, and its node may still read it
}

// seamless reports whether the claim leaves no gap, whatever a standby has kept.
func (c Claim) seamless() bool { return c.Resumed || c.HandedOver && c.StillRead }

// Opening is the start of an epoch.
type Opening struct {
	Inheritance *fsmpb.Fact   // the monitors and call IDs that the connection keeps; may be nil
	Backlog     []*fsmpb.Fact // what the Raft log lacks
	Gaps        int           // monitored devices that are left with a gap
}

// Link describes a connection, and gives its proof access to the node.
type Link struct {
	Name, Switch string
	Conn         driver.Conn
	Limit        int              // of kept events
	MonitorLag   time.Duration    // the setting monitor_lag
	Record       *evidence.Record // counts the events that anchors compare; may be nil
	Reporter     Reporter         // nil: the proof keeps its findings to itself
	Node
}

// Node is what a proof needs of its node.
type Node interface {
	View() *fsm.State
	// Watch calls f with each applied fact of the switch, or with nil for a Raft snapshot. f must not wait.
	Watch(f func(*fsmpb.Fact)) (stop func())
	// Go runs a task that the node waits for when it stops.
	Go(task func())
	// RequestStatus calls f in the place of the switch's response, or when none can be expected any more.
	RequestStatus(f func(responded bool))
	// ActiveProber returns a function that has the present active link send a round's probe, and
	// reports whether that was committed. It returns nil if no link is active.
	ActiveProber() func(context.Context, *anchor.Round) bool
}

// kinds make the implementations. Each returns nil for a connection that it does not suit.
var kinds = []func(Link) Continuity{newEventIDs, newOwnCopies, newRedelivery}

// New returns the first kind of proof that suits a connection. Anchors suit all, because they need
// only monitors and status requests.
func New(l Link) Continuity {
	for _, kind := range kinds {
		if c := kind(l); c != nil {
			return c
		}
	}
	return newAnchors(l)
}

// age is how long ago t was, for a survey: 0 only if t is zero.
func age(t time.Time) time.Duration {
	if t.IsZero() {
		return 0
	}
	return max(time.Since(t), 1)
}
