package graphlink

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/linkd/links/internal/contract"
	"github.com/holdline/holdline/linkd/links/internal/health/silence"
)

// Picture is a graph with a driver's translation of events E. P is the implementing type.
type Picture[E, P any] interface {
	CallGraph() *callgraph.Graph
	// Take applies an event to the graph.
	Take(event E)
	// TakeQueues takes the queues, members and other lists of a newer picture, and reports the changes.
	TakeQueues(drawn P)
	// Replace takes from its predecessor what neither the lists nor the checkpoint have.
	Replace(old P)
}

// PBX is a driver's access to events E and lists L, of which it draws pictures P.
type PBX[E, L, P any] interface {
	// EventID returns an ID that the event has on every connection, and no other event has.
	EventID(event E) string
	// ChannelID returns the channel that an event is about; empty if there is none.
	ChannelID(event E) string
	// IsShared reports whether an event has the same place in every connection's stream.
	IsShared(event E) bool
	// Fence fires an event, and calls passed in turn after it. After an error, it does not call passed.
	Fence(passed func(error)) error
	// Read reads all lists, or without whole those of TakeQueues, and calls done in turn behind a fence.
	// It runs on its own goroutine.
	Read(whole bool, done func(L, error))
	// Draw returns a picture of the lists, to which it has applied the events since they were requested.
	Draw(lists L, span []E) P
}

// Traits describe a kind of PBX.
type Traits struct {
	// Contradiction is the report that the lists contradict the events.
	Contradiction string
	// MembersEvery is how often the lists of TakeQueues are read. Some of their changes have no event.
	MembersEvery time.Duration
	// RacingLists means that replaying events does not bring a listed call to the fence. The lists then
	// correct only the calls that had no event while they were read.
	RacingLists bool
	// Recovery returns how long the PBX may take to bring calls back, if it has restarted since an event.
	// It returns 0 otherwise, and may be nil.
	Recovery func(eventID string) time.Duration
}

// Conn is all of a driver.Conn and a driver.Keeper but Execute and Close. Its fields and its other
// methods are for use in turn.
type Conn[E, L any, P Picture[E, P]] struct {
	*driver.Line
	Picture  P
	Tasks    Tasks
	Notebook driver.Notebook
	Heard    time.Time // when the last event arrived
	Clock    Clock

	pbx        PBX[E, L, P]
	traits     Traits
	state      contract.State
	o          *driver.Link
	log        hclog.Logger
	monitors   *driver.Monitors
	facts      []*fsmpb.Fact // of the present event
	kept       kept
	checkpoint checkpoint[E, L]
	dialogs    *dialogs // nil: the switch has one server

	reading, next *reading[E] // the one under way, and the one that waits for it
	round         round
	drawn         bool
	listed        time.Time // when the queue members were last listed
	followsQueues bool      // the graph did so at that time
	wakeAt        time.Time // the timer of the picture that waker is set for
	waker         driver.Timer
}

// New returns a connection with an empty picture. The driver must then pass it every event.
func New[E, L any, P Picture[E, P]](l *driver.Link, pbx PBX[E, L, P], empty P, t Traits) *Conn[E, L, P] {
	c := &Conn[E, L, P]{Line: driver.NewLine(l.Limits), pbx: pbx, traits: t, o: l, log: l.Logger.With("link", l.Name), monitors: driver.NewMonitors()}
	c.Tasks = Tasks{line: c.Line, timeout: l.RequestTimeout, turns: make(map[string]chan struct{})}
	c.Tasks.silence = silence.New(silence.Tolerance{SinceProbe: heartbeatTolerance})
	c.Gate(c.Tasks.silence.Hold)
	c.state = contract.StateOf(l.State)
	c.Notebook = c.state
	if c.state.IsSeparateServer() {
		c.dialogs = &dialogs{server: l.Name, byLeg: make(map[uint64]*dialog), read: c.readDialog, learnt: c.reportDialog}
	}
	c.use(empty)
	c.followsQueues = c.graph().FollowsQueues()
	return c
}

func (c *Conn[E, L, P]) graph() *callgraph.Graph { return c.Picture.CallGraph() }

// use makes a picture the connection's.
func (c *Conn[E, L, P]) use(p P) {
	c.Picture = p
	c.graph().Emit = func(f *fsmpb.Fact) { c.facts = append(c.facts, f) }
	if c.dialogs != nil {
		c.graph().Dialogs = c.dialogs
	}
}

// maxSetup replaces connect_timeout after the login, because the lists grow with the PBX.
const maxSetup = 30 * time.Second

// SetupContext returns the context for Start. It is cancelled with that of the attempt to connect, but
// has a later deadline.
func SetupContext(attempt context.Context) (context.Context, context.CancelFunc) {
	setup, cancel := context.WithTimeout(context.WithoutCancel(attempt), maxSetup)
	stop := context.AfterFunc(attempt, func() {
		if attempt.Err() == context.Canceled {
			cancel()
		}
	})
	return setup, func() {
		stop()
		cancel()
	}
}

// Start serves requests, and returns once the first picture is drawn. It is called out of turn.
func (c *Conn[E, L, P]) Start(ctx context.Context) error {
	c.Go(c.Serve)
	drawn := make(chan error, 1)
	c.InTurn(func() { c.Look(func(err error) { drawn <- err }) })
	select {
	case err := <-drawn:
		c.Tasks.silence.Establish()
		return err
	case <-c.Done():
		return c.Err()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Handle applies an event, and commits or keeps its facts. With moves, the checkpoint moves to the event
// even if nothing has changed, for a connection that has just set it as a fence.
func (c *Conn[E, L, P]) Handle(event E, moves bool) {
	if r := c.reading; r != nil && len(r.span) <= maxSpan {
		r.span = append(r.span, event)
	}
	c.Heard = time.Now()
	facts := c.FactsOf(event)
	occurred := c.follow(event)
	c.Tasks.silence.Received(occurred)
	driver.Received(occurred, facts...)
	c.wake()
	if c.Sink == nil {
		c.kept.keep(facts, c.graph().Now, c.o.State)
		c.CatchUp()
		return
	}
	c.commit(facts, moves)
}

// MaySkip reports whether the driver may omit events that change nothing but the time, up to one that it
// passes. They are needed while events are kept for a replay, and if one of them would run a timer.
func (c *Conn[E, L, P]) MaySkip(until time.Time) bool {
	if !c.drawn || c.reading != nil || c.checkpoint.origin.Load() != nil {
		return false
	}
	due, _ := c.graph().NextDue()
	return due.IsZero() || due.After(until)
}

// FactsOf applies an event to the picture, and returns its facts.
func (c *Conn[E, L, P]) FactsOf(event E) []*fsmpb.Fact {
	c.facts = nil
	if c.Picture.Take(event); len(c.facts) > 0 {
		Number(c.facts, c.pbx.EventID(event))
	}
	return c.facts
}

// Tick does the work that is due about once a second.
func (c *Conn[E, L, P]) Tick() {
	if c.Sink == nil {
		c.CatchUp()
		c.followRevision(func() {})
		c.Uncommitted() // notes what is committed while the state still has its ID
	}
	c.reviewDialogs()
	followsQueues := c.graph().FollowsQueues() // an upgrade changes agents' states without an event
	if time.Since(c.listed) >= c.traits.MembersEvery || followsQueues != c.followsQueues {
		c.followsQueues = followsQueues
		c.LookAtMembers()
	}
}

// Lead implements driver.Conn. The facts that the Raft log lacks come first.
func (c *Conn[E, L, P]) Lead(sink driver.Sink) { c.LeadThen(sink, func() {}) }

// LeadThen is Lead, and runs active in the same turn unless sink is nil.
func (c *Conn[E, L, P]) LeadThen(sink driver.Sink, active func()) {
	if sink != nil {
		c.awaitCheckpoint()
	}
	c.InTurn(func() {
		if c.Sink = sink; sink != nil {
			c.TakeCheckpoint()
			c.graph().Lead(c.o.State.Parts)
			c.Forward(c.Backlog())
			c.restartDialogs()
			c.listFollowedCalls()
			c.checkpointSoon()
			active()
		}
		c.wake()
	})
}

// listFollowedCalls sends the list of the followed calls behind a fence, so that it is not older than
// the state.
func (c *Conn[E, L, P]) listFollowedCalls() {
	if c.state.Level() < fsm.LevelFollowedCalls {
		return
	}
	c.Go(func() {
		_ = c.pbx.Fence(func(err error) { // a failure ends the connection
			if err == nil && c.Sink != nil {
				c.Forward(c.graph().FollowedCalls())
			}
		})
	})
}

// Redelivers implements driver.Conn: other connections have the events that this one has not committed.
func (c *Conn[E, L, P]) Redelivers() bool { return true }

// AskStatus implements driver.Conn.
func (c *Conn[E, L, P]) AskStatus(passed func()) {
	c.Go(func() {
		_ = c.pbx.Fence(func(error) { // a failure ends the connection
			if passed != nil {
				passed()
			}
		})
	})
}

// Watch implements driver.Conn. The PBX reports every device without a monitor.
func (c *Conn[E, L, P]) Watch(device string, done func(answered bool)) {
	c.InTurn(func() {
		c.monitors.Put(device, device)
		c.Tell(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Up: true, Existing: true}))
		c.Tell(c.graph().ServiceFact(device))
		done(true)
	})
}

// Unwatch implements driver.Conn.
func (c *Conn[E, L, P]) Unwatch(device string, done func()) {
	c.InTurn(func() {
		c.monitors.Drop(device)
		c.Tell(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device}))
		done()
	})
}

// Watches implements driver.Conn.
func (c *Conn[E, L, P]) Watches(device string) bool { return c.monitors.Watches(device) }

// Info implements driver.Conn.
func (c *Conn[E, L, P]) Info() driver.Info {
	n := c.Line.Info()
	n.Monitors, n.Silent = c.monitors.Count(), c.Tasks.silence.State().Silent
	return n
}
