package amilink

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// Asterisk's lists hold less than its events did, so the active link keeps a checkpoint of its picture
// in the replicated state: the graph's notes, and the ID of the last event that they include.
//
// A new connection starts from the lists, and keeps them and the events since. As soon as the
// checkpoint is at one of these events, it takes the checkpoint and replays the rest, and from then on
// has the same picture as the leader. If it must lead before that, events may be missing between the
// checkpoint and the lists, and it takes only those calls that the lists confirm.

const (
	// checkpointDelay is how long changes wait for a fact that can carry them.
	checkpointDelay = 25 * time.Millisecond
	// maxOrigin bounds the events that a connection keeps until it has taken a checkpoint.
	maxOrigin = 1 << 14
)

// checkpoint is a connection's side of it.
type checkpoint struct {
	origin  atomic.Pointer[origin] // nil: the checkpoint was taken, or too many events came first
	taken   bool
	last    *ami.Message // the last event that has the same place in every connection's stream
	writer  callgraph.Writer
	pending bool // checkpointDelay is running

	revision string // the note of revisionKey that the picture includes
	revised  bool   // the lists have corrected the active link's picture since its last checkpoint
}

// origin is all that a connection has received.
type origin struct {
	lists    lists
	events   []*ami.Message // starting with the span of the lists
	arrived  []time.Time    // of each event
	withheld map[string]bool

	mu    sync.Mutex     // for Overlapped, which reads index out of turn
	index map[string]int // by event ID
}

func newOrigin(l lists) *origin {
	o := &origin{lists: l, index: make(map[string]int), withheld: make(map[string]bool)}
	for _, m := range l.span {
		o.add(m)
	}
	return o
}

func (o *origin) add(m *ami.Message) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.index[eventID(m)] = len(o.events)
	o.events, o.arrived = append(o.events, m), append(o.arrived, time.Now())
}

func (o *origin) has(event string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, ok := o.index[event]
	return ok
}

// follow notes an event that the picture has taken. It must be called in turn.
func (c *Conn) follow(m *ami.Message) {
	if handlers[m.Event()] != nil {
		c.checkpoint.last = m
	}
	o := c.checkpoint.origin.Load()
	if o == nil {
		return
	}
	if x := c.picture.Channels[m.Get("Uniqueid")]; x != nil && x.Withheld {
		o.withheld[x.ID] = true
	}
	if o.add(m); len(o.events) > maxOrigin {
		c.checkpoint.origin.Store(nil)
	}
}

// catchUp takes the checkpoint if it is at an event of this connection. It must be called in turn.
func (c *Conn) catchUp() {
	o := c.checkpoint.origin.Load()
	if o == nil || !o.has(c.notebook.Note(callgraph.PositionKey)) {
		return
	}
	if notes := c.notebook.Notes(); o.has(notes[callgraph.PositionKey]) { // the state may have advanced since
		c.applyCheckpoint(notes)
	}
}

// awaitCheckpoint lets a connection that is about to lead receive the checkpoint's event, if that is
// still on its way.
func (c *Conn) awaitCheckpoint() {
	c.awaitRevision()
	needed := false
	c.InTurn(func() {
		c.catchUp()
		needed = !c.checkpoint.taken && c.checkpoint.origin.Load() != nil && c.notebook.Note(callgraph.PositionKey) != ""
	})
	passed := make(chan struct{})
	if needed && c.fence(func(error) { close(passed) }) == nil {
		select {
		case <-passed:
		case <-c.Done():
		}
	}
}

// takeCheckpoint completes the picture with the state's notes, once. It must be called in turn.
func (c *Conn) takeCheckpoint() {
	if !c.checkpoint.taken && c.notebook != nil {
		c.applyCheckpoint(c.notebook.Notes())
	}
	c.checkpoint.origin.Store(nil) // of a revision
}

func (c *Conn) applyCheckpoint(notes map[string]string) {
	o, own := c.checkpoint.origin.Load(), c.picture
	c.checkpoint.taken, c.checkpoint.revision = true, notes[callgraph.RevisionKey]
	defer c.checkpoint.origin.Store(nil) // not before kept has the proof of an overlap
	if notes[callgraph.PositionKey] == "" {
		return
	}
	known, complete := callgraph.Restore(notes, own.Directory)
	if !complete {
		c.log.Warn("replicated call details are incomplete: the affected calls are rebuilt from Asterisk's channel list")
	}
	known.TakeUnreplicated(own.Graph)
	if o == nil {
		own.TakeListedCalls(known)
		return
	}
	l := o.lists
	at, exact := o.index[notes[callgraph.PositionKey]]
	if exact {
		l.span = o.events[:at+1]
	}
	p := draw(l, own.Directory, c.o.State.Parts)
	if revised := p.TakeCheckpoint(known, exact && complete); !exact || !complete {
		c.checkpoint.revised = revised && c.Sink != nil
	}
	p.Emit, p.tenantID, c.picture = c.told, own.tenantID, p
	c.kept.restart(exact)
	for i, m := range o.events[len(l.span):] {
		if x := p.Channels[m.Get("Uniqueid")]; x != nil && o.withheld[x.ID] {
			x.Withheld = true
		}
		facts := c.factsOf(m)
		driver.Received(o.arrived[len(l.span)+i], facts...)
		c.kept.keep(facts, p.Now, c.o.State)
	}
	p.TakeUnreplicated(own.Graph)
	p.Silently(func() { p.takeQueues(own) }) // they may have been listed again since
}

// commit hands on the facts of an event. The last one carries the checkpoint, so that the state never
// has one without the other. A fence moves the checkpoint for the connection that has just set it.
// It must be called in turn, on the active link.
func (c *Conn) commit(facts []*fsmpb.Fact, fence bool) {
	if len(facts) == 0 && !fence {
		c.checkpointSoon()
		return
	}
	for i, notes := range c.nextCheckpoint(true) {
		if i > 0 || len(facts) == 0 {
			facts = append(facts, new(fsmpb.Fact))
		}
		facts[len(facts)-1].Notes = notes
	}
	c.forward(facts)
}

// checkpointSoon writes the picture's changes, unless a fact carries them first.
func (c *Conn) checkpointSoon() {
	if c.checkpoint.pending || c.Sink == nil || !c.picture.HasChanged() || c.notebook == nil || !c.notebook.KeepsNotes() {
		return
	}
	c.checkpoint.pending = true
	c.After(checkpointDelay, func() {
		c.InTurn(func() {
			if c.checkpoint.pending = false; c.Sink != nil {
				for _, notes := range c.nextCheckpoint(false) {
					c.Tell(&fsmpb.Fact{Notes: notes})
				}
			}
		})
	})
}

// nextCheckpoint returns the notes that bring the state up to the picture, divided among facts. If
// only the position would change, it does so on request.
func (c *Conn) nextCheckpoint(move bool) [][]*fsmpb.Note {
	k := &c.checkpoint
	if c.notebook == nil || k.last == nil || !c.notebook.KeepsNotes() {
		return nil
	}
	position, revised := eventID(k.last), k.revised && driver.Level(c.o.State) >= fsm.LevelRevisions
	if revised {
		k.revised, k.revision = false, position
	}
	claim, _ := c.o.State.Led()
	return k.writer.Next(c.picture.Graph, c.notebook, claim, position, revised, move)
}
