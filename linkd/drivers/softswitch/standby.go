package softswitch

import (
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
)

// An event has the same ID on every connection, and the state machine applies its facts once. A standby
// keeps its facts in their order of arrival. When it becomes active, it commits those that follow the last
// event that the state has. IDs are only matched, never ordered.
//
// A change that the lists already showed when the connection began has no facts: the resync finds it.

// The limits of the kept facts, far above those of a time without a leader.
const (
	keepFor  = 10 * time.Minute
	keepMost = 1 << 15 // facts
)

// kept are the facts of events while this connection isn't driven.
type kept struct {
	mu     sync.Mutex // for Uncommitted and Overlapped, which run without the event lock
	facts  []keptFact
	claims [2]uint64 // the last two of the switch that were seen
	shed   bool      // the last fact that was dropped for its age or for room was not known to be committed

	watcher    func(*fsmpb.Fact) // may be nil
	last       time.Time         // when the last event arrived
	overlapped bool              // the state is known to have had one of this connection's events
}

type keptFact struct {
	fact  *fsmpb.Fact
	at    time.Time // of its event
	claim uint64    // of the switch, when it came
	came  time.Time // on this node's clock

	committed bool // the state has had its event ID, which other switches' events can evict
}

func (x keptFact) isCommitted(state driver.State) bool {
	_, all := state.Applied(x.fact.Event)
	return all || x.committed
}

// Number gives the facts of an event its ID, except the snapshots that precede a merger.
func Number(facts []*fsmpb.Fact, id string) {
	facts = slices.DeleteFunc(slices.Clone(facts), func(f *fsmpb.Fact) bool { return f.GetDeviceSnapshot() != nil })
	for i, f := range facts {
		f.Event, f.Part, f.Last = id, uint32(i+1), i == len(facts)-1
	}
}

// keep keeps the facts of an event, if it has any, and forgets those that are old.
func (k *kept) keep(facts []*fsmpb.Fact, now time.Time, state driver.State) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.last = time.Now()
	claim := k.claim(state)
	if len(facts) == 0 {
		return
	}
	driver.MarkReceived(time.Now(), facts...)
	for _, f := range facts {
		k.facts = append(k.facts, keptFact{fact: f, at: now, claim: claim, came: time.Now()})
		if k.watcher != nil {
			k.watcher(f)
		}
	}
	old := max(0, len(k.facts)-keepMost)
	for now.Sub(k.facts[old].at) > keepFor {
		old++
	}
	if old > 0 {
		k.shed = !k.facts[old-1].isCommitted(state)
	}
	clear(k.facts[:old])
	k.facts = k.facts[old:] // append moves the rest only when it needs a new array
}

// ArrivalsOf returns a connection's driver.Arrivals.
func ArrivalsOf[E, L any, P Model[E, P]](c *Conn[E, L, P]) driver.Arrivals { return &c.kept }

// Last implements driver.Arrivals.
func (k *kept) Last() time.Time {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.last
}

// Observe implements driver.Arrivals.
func (k *kept) Observe(f func(*fsmpb.Fact)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.watcher = f
}

// restart forgets the facts, before the events since the checkpoint are replayed. exact says that the
// checkpoint is at one of this connection's events.
func (k *kept) restart(exact bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.facts, k.shed, k.overlapped = nil, false, k.overlapped || exact
}

func (k *kept) claim(state driver.State) uint64 {
	if claim, _ := state.Epoch(); claim != k.claims[1] {
		k.claims = [2]uint64{k.claims[1], claim}
	}
	return k.claims[1]
}

// left takes those that the log lacks, after a claim for this connection.
func (k *kept) left(state driver.State) (facts []*fsmpb.Fact) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.claim(state)
	left := k.uncommitted(state, k.claims[0])
	for _, x := range left {
		facts = append(facts, x.fact)
	}
	if k.shed && len(left) == len(k.facts) {
		facts = append(facts, driver.GapFact("", "the standby connection dropped events that were not committed"))
	}
	k.facts, k.shed = nil, false
	return facts
}

// uncommitted is what follows the last event that the state has heard. If it has heard none of them,
// those from before the last other connection's claim count no more if anything was compared since:
// that connection began with the PBX's lists, which knew them.
func (k *kept) uncommitted(state driver.State, claim uint64) []keptFact {
	for i, x := range slices.Backward(k.facts) {
		if x.isCommitted(state) {
			k.facts[i].committed = true
			return k.facts[i+1:]
		}
	}
	if !state.Resynced(claim) {
		return k.facts
	}
	if from := slices.IndexFunc(k.facts, func(x keptFact) bool { return x.claim >= claim }); from >= 0 {
		return k.facts[from:]
	}
	return nil
}

// Backlog removes the kept facts, and returns those that the Raft log lacks.
func (c *Conn[E, L, P]) Backlog() []*fsmpb.Fact { return c.kept.left(c.o.State) }

// Overlapped implements driver.Buffer. Even an idle PBX gives the proof: the active link moves its
// checkpoint to the barrier behind this connection's lists.
func (c *Conn[E, L, P]) Overlapped() bool {
	k := &c.kept
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.overlapped {
		o := c.checkpoint.origin.Load()
		k.overlapped = o != nil && o.has(c.Store.StoredValue(callgraph.PositionKey)) ||
			slices.ContainsFunc(k.facts, func(x keptFact) bool { return x.isCommitted(c.o.State) })
	}
	return k.overlapped
}

// Uncommitted implements driver.Buffer.
func (c *Conn[E, L, P]) Uncommitted() time.Time {
	c.kept.mu.Lock()
	defer c.kept.mu.Unlock()
	if left := c.kept.uncommitted(c.o.State, c.kept.claims[1]); len(left) > 0 {
		return left[0].came
	}
	return time.Time{}
}

// Forward sends the facts of events to the state. It omits a snapshot if the state has the event that
// it precedes from another connection, because the snapshot would undo that event.
func (c *Conn[E, L, P]) Forward(facts []*fsmpb.Fact) {
	outdated := make(map[*fsmpb.Fact]bool)
	next := ""
	for _, f := range slices.Backward(facts) {
		if f.GetDeviceSnapshot() == nil {
			next = f.Event
		} else if next != "" {
			outdated[f], _ = c.o.State.Applied(next)
		}
	}
	for _, f := range facts {
		if s := f.GetDeviceSnapshot(); s != nil {
			s.Began = c.LastOrdinal()
		}
		if !outdated[f] {
			c.completeLegs(f)
			c.Emit(f)
		}
	}
}
