package softswitch

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
)

// The PBX's lists hold less than its events did, so the active link keeps a checkpoint of its model
// in the replicated state: the graph's notes, and the ID of the last event that they include.
//
// A new connection starts from the lists, and keeps them and the events since. As soon as the
// checkpoint is at one of these events, it takes the checkpoint and replays the rest, and from then on
// has the same model as the leader. If it must lead before that, events may be missing between the
// checkpoint and the lists, and it takes only those calls that the lists confirm.

const (
	// checkpointDelay is how long changes wait for a fact that can carry them.
	checkpointDelay = 25 * time.Millisecond
	// foreignDelay replaces it for changes within other tenants' calls, which every tenant replicates. A
	// standby does not depend on either: the barrier behind its lists has all changes written.
	foreignDelay = time.Second
	// MaxOrigin bounds the events that a connection keeps until it has taken a checkpoint.
	MaxOrigin = 1 << 14
)

// checkpoint is a connection's side of it.
type checkpoint[E, L any] struct {
	origin                  atomic.Pointer[origin[E, L]] // nil: the checkpoint was taken, or too many events came first
	taken                   bool
	last                    *E // the last event that has the same place in every connection's stream
	writer                  callgraph.Writer
	pending, pendingForeign bool // checkpointDelay or foreignDelay is running

	revision string // the note of revisionKey that the model includes
	revised  bool   // the lists have corrected the active link's model since its last checkpoint
}

// origin is all that a connection has received.
type origin[E, L any] struct {
	lists    L
	span     int          // the number of events before the barrier of the lists
	events   []E          // starting with the span of the lists
	occurred []time.Time  // of each event
	withheld map[int]bool // by the index of an event: its channel was withheld after it

	mu    sync.Mutex     // for Overlapped, which reads index without the event lock
	index map[string]int // by event ID
}

func (c *Conn[E, L, P]) newOrigin(l L, span []E) *origin[E, L] {
	o := &origin[E, L]{lists: l, span: len(span), index: make(map[string]int), withheld: make(map[int]bool)}
	for _, m := range span {
		o.add(m, c.pbx.EventID(m), time.Now())
	}
	return o
}

func (o *origin[E, L]) add(m E, id string, at time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.index[id] = len(o.events)
	o.events, o.occurred = append(o.events, m), append(o.occurred, at)
}

func (o *origin[E, L]) has(event string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, ok := o.index[event]
	return ok
}

// Follow notes an event that the model has taken.
func (c *Conn[E, L, P]) Follow(m E) { c.follow(m) }

// follow is Follow, and returns when the event occurred.
func (c *Conn[E, L, P]) follow(m E) time.Time {
	at := c.occurred()
	if c.pbx.IsShared(m) {
		c.checkpoint.last = &m
	}
	o := c.checkpoint.origin.Load()
	if o == nil {
		return at
	}
	if x := c.graph().Channels[c.pbx.ChannelID(m)]; x != nil && x.IsWithheld() {
		o.withheld[len(o.events)] = true
	}
	o.add(m, c.pbx.EventID(m), at)
	if len(o.events) > MaxOrigin {
		c.checkpoint.origin.Store(nil)
	}
	return at
}

// CatchUp takes the checkpoint if it is at an event of this connection.
func (c *Conn[E, L, P]) CatchUp() {
	o := c.checkpoint.origin.Load()
	if o == nil || !o.has(c.Store.StoredValue(callgraph.PositionKey)) {
		return
	}
	if notes := c.Store.StoredValues(); o.has(notes[callgraph.PositionKey]) { // the state may have advanced since
		c.applyCheckpoint(notes)
	}
}

// awaitCheckpoint lets a connection that is about to lead receive the checkpoint's event, if that is
// still on its way.
func (c *Conn[E, L, P]) awaitCheckpoint() {
	c.awaitRevision()
	needed := false
	c.WithEventLock(func() {
		c.CatchUp()
		needed = !c.checkpoint.taken && c.checkpoint.origin.Load() != nil && c.Store.StoredValue(callgraph.PositionKey) != ""
	})
	passed := make(chan struct{})
	if needed && c.pbx.Barrier(func(error) { close(passed) }) == nil {
		select {
		case <-passed:
		case <-c.Done():
		}
	}
}

// TakeCheckpoint completes the model with the state's notes, once.
func (c *Conn[E, L, P]) TakeCheckpoint() {
	if !c.checkpoint.taken {
		c.applyCheckpoint(c.Store.StoredValues())
	}
	c.checkpoint.origin.Store(nil) // of a revision
}

func (c *Conn[E, L, P]) applyCheckpoint(notes map[string]string) {
	o, own := c.checkpoint.origin.Load(), c.Model
	c.checkpoint.taken, c.checkpoint.revision = true, notes[callgraph.RevisionKey]
	defer c.checkpoint.origin.Store(nil) // not before kept has the proof of an overlap
	if notes[callgraph.PositionKey] == "" {
		return
	}
	known, complete := callgraph.Restore(notes, own.CallGraph().Directory)
	if !complete {
		c.log.Warn("replicated call details are incomplete: the affected calls are rebuilt from the PBX's channel list")
	}
	known.TakeUnreplicated(own.CallGraph())
	if o == nil {
		own.CallGraph().TakeListedCalls(known)
		return
	}
	span := o.span
	at, exact := o.index[notes[callgraph.PositionKey]]
	if exact {
		span = at + 1
	}
	p := c.pbx.LoadModel(o.lists, o.events[:span])
	g := p.CallGraph()
	if c.traits.Recovery != nil {
		known.AwaitRecovery(g, c.traits.Recovery(notes[callgraph.PositionKey]), c.o.State.Calls)
	}
	if revised := g.TakeCheckpoint(known, exact && complete); !exact || !complete {
		c.checkpoint.revised = revised && c.Sink != nil
	}
	p.Replace(own)
	c.use(p)
	c.kept.restart(exact)
	for i, m := range o.events[span:] {
		if x := g.Channels[c.pbx.ChannelID(m)]; x != nil && o.withheld[span+i] {
			x.SetWithheld(true)
		}
		facts := c.FactsOf(m)
		driver.MarkReceived(o.occurred[span+i], facts...)
		c.kept.keep(facts, g.Now, c.o.State)
	}
	g.TakeUnreplicated(own.CallGraph())
	g.Silently(func() { p.TakeQueues(own) }) // they may have been listed again since
}

// commit hands on the facts of an event. The last one carries the checkpoint, so that the state never
// has one without the other. A barrier moves the checkpoint for the connection that has just set it.
// It is for the active link.
func (c *Conn[E, L, P]) commit(facts []*fsmpb.Fact, marker bool) {
	if len(facts) == 0 && !marker {
		c.checkpointSoon()
		return
	}
	for i, notes := range c.NextCheckpoint(true) {
		if i > 0 || len(facts) == 0 {
			facts = append(facts, new(fsmpb.Fact))
		}
		facts[len(facts)-1].Notes = notes
	}
	c.Forward(facts)
}

// checkpointSoon writes the model's changes, unless a fact carries them first.
func (c *Conn[E, L, P]) checkpointSoon() {
	if c.checkpoint.pending || c.Sink == nil || !c.graph().HasChanged() {
		return
	}
	delay, pending := foreignDelay, &c.checkpoint.pendingForeign
	if c.graph().HasUrgentChanges() {
		delay, pending = checkpointDelay, &c.checkpoint.pending
	}
	if *pending {
		return
	}
	*pending = true
	c.After(delay, func() {
		c.WithEventLock(func() {
			*pending = false
			if c.Sink != nil {
				for _, notes := range c.NextCheckpoint(false) {
					c.Emit(&fsmpb.Fact{Notes: notes})
				}
			}
		})
	})
}

// NextCheckpoint returns the notes that bring the state up to the model, divided among facts. If
// only the position would change, it does so on request.
func (c *Conn[E, L, P]) NextCheckpoint(move bool) [][]*fsmpb.Note {
	k := &c.checkpoint
	if k.last == nil {
		return nil
	}
	position, revised := c.pbx.EventID(*k.last), k.revised
	if revised {
		k.revised, k.revision = false, position
	}
	claim, _ := c.o.State.Epoch()
	return k.writer.Next(c.graph(), c.Store, claim, position, revised, move)
}
