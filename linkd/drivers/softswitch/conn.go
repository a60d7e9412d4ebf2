package softswitch

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
)

// Model is a graph with a driver's translation of events E. P is the implementing type.
type Model[E, P any] interface {
	CallGraph() *callgraph.Graph
	// Take applies an event to the graph.
	Take(event E)
	// TakeQueues takes the queues, members and other lists of a newer model, and reports the changes.
	TakeQueues(loaded P)
	// Replace takes from its predecessor what neither the lists nor the checkpoint have.
	Replace(old P)
}

// PBX is a driver's access to events E and lists L, of which it loads models P.
type PBX[E, L, P any] interface {
	// EventID returns an ID that the event has on every connection, and no other event has.
	EventID(event E) string
	// ChannelID returns the channel that an event is about; empty if there is none.
	ChannelID(event E) string
	// ReadCallID returns the SIP Call-ID of a channel, or "" if it has none. The caller does not hold the event lock.
	ReadCallID(channel string) string
	// IsShared reports whether an event has the same place in every connection's stream.
	IsShared(event E) bool
	// Barrier fires an event, and calls passed with the event lock held after it. After an error, it does not call
	// passed.
	Barrier(passed func(error)) error
	// Read reads all lists, or without whole those of TakeQueues, and calls done with the event lock held behind a
	// barrier. It runs on its own goroutine.
	Read(whole bool, done func(L, error))
	// LoadModel returns a model of the lists, to which it has applied the events since they were requested.
	LoadModel(lists L, span []E) P
}

// Traits describe a kind of PBX.
type Traits struct {
	// Contradiction is the report that the lists contradict the events.
	Contradiction string
	// MembersEvery is how often the lists of TakeQueues are read. Some of their changes have no event.
	MembersEvery time.Duration
	// RacingLists means that replaying events does not bring a listed call to the barrier. The lists then
	// correct only the calls that had no event while they were read.
	RacingLists bool
	// Recovery returns how long the PBX may take to bring calls back, if it has restarted since an event.
	// It returns 0 otherwise, and may be nil.
	Recovery func(eventID string) time.Duration
}

// Conn is all of a driver.Conn and a driver.Buffer but Execute and Close. Its fields and its other
// methods are for use with the event lock held.
type Conn[E, L any, P Model[E, P]] struct {
	*driver.Base
	Model P
	Tasks Tasks
	Store driver.Store
	Heard time.Time // when the last event arrived
	Clock Clock

	pbx        PBX[E, L, P]
	traits     Traits
	state      driver.State
	o          *driver.Link
	log        hclog.Logger
	monitors   *driver.Monitors
	facts      []*fsmpb.Fact // of the present event
	kept       kept
	checkpoint checkpoint[E, L]
	dialogs    *dialogs // nil: the switch has one server

	reading, next *reading[E] // the one under way, and the one that waits for it
	round         round
	loaded        bool
	listed        time.Time // when the queue members were last listed
	wakeAt        time.Time // the timer of the model that waker is set for
	waker         driver.Timer
}

// New returns a connection with an empty model. The driver must then pass it every event.
func New[E, L any, P Model[E, P]](l *driver.Link, pbx PBX[E, L, P], empty P, t Traits) *Conn[E, L, P] {
	c := &Conn[E, L, P]{Base: driver.NewBase(l.Limits), pbx: pbx, traits: t, o: l, log: l.Logger.With("link", l.Name), monitors: driver.NewMonitors()}
	c.Tasks = Tasks{line: c.Base, log: l.Logger.With("link", l.Name), state: l.State, timeout: l.RequestTimeout, turns: make(map[string]chan struct{})}
	c.Tasks.silence = silence.New(silence.Tolerance{SinceProbe: heartbeatTolerance})
	c.SetGate(driver.SilenceGate(c.Tasks.silence))
	c.state = l.State
	c.Store = c.state
	if c.state.IsSeparateServer() {
		c.dialogs = &dialogs{server: l.Name, byLeg: make(map[uint64]*dialog), read: c.readDialog, learnt: c.reportDialog}
	}
	c.use(empty)
	return c
}

func (c *Conn[E, L, P]) graph() *callgraph.Graph { return c.Model.CallGraph() }

// use makes a model the connection's.
func (c *Conn[E, L, P]) use(p P) {
	c.Model = p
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

// Start serves requests, and returns once the first model is loaded. It is called without the event lock.
func (c *Conn[E, L, P]) Start(ctx context.Context) error {
	c.Go(c.ServeQueue)
	loaded := make(chan error, 1)
	c.WithEventLock(func() { c.Look(func(err error) { loaded <- err }) })
	select {
	case err := <-loaded:
		c.Tasks.silence.Establish()
		return err
	case <-c.Done():
		return c.Err()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Handle applies an event, and commits or keeps its facts. With moves, the checkpoint moves to the event
// even if nothing has changed, for a connection that has just set it as a barrier.
func (c *Conn[E, L, P]) Handle(event E, moves bool) {
	if r := c.reading; r != nil && len(r.span) <= maxSpan {
		r.span = append(r.span, event)
	}
	c.Heard = time.Now()
	facts := c.FactsOf(event)
	occurred := c.follow(event)
	c.Tasks.silence.Received(occurred)
	driver.MarkReceived(occurred, facts...)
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
	if !c.loaded || c.reading != nil || c.checkpoint.origin.Load() != nil {
		return false
	}
	due, _ := c.graph().NextDue()
	return due.IsZero() || due.After(until)
}

// FactsOf applies an event to the model, and returns its facts.
func (c *Conn[E, L, P]) FactsOf(event E) []*fsmpb.Fact {
	c.facts = nil
	if c.Model.Take(event); len(c.facts) > 0 {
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
	if time.Since(c.listed) >= c.traits.MembersEvery {
		c.LookAtMembers()
	}
}

// SetSink implements driver.Conn. The facts that the Raft log lacks come first.
func (c *Conn[E, L, P]) SetSink(sink driver.Sink) { c.LeadThen(sink, func() {}) }

// LeadThen is Lead, and runs active in the same turn unless sink is nil.
func (c *Conn[E, L, P]) LeadThen(sink driver.Sink, active func()) {
	if sink != nil {
		c.awaitCheckpoint()
	}
	c.WithEventLock(func() {
		if c.Sink = sink; sink != nil {
			c.TakeCheckpoint()
			c.graph().Lead(c.o.State.Calls)
			c.Forward(c.Backlog())
			c.restartDialogs()
			c.listFollowedCalls()
			c.checkpointSoon()
			active()
		}
		c.wake()
	})
}

// listFollowedCalls sends the list of the followed calls behind a barrier, so that it is not older than
// the state.
func (c *Conn[E, L, P]) listFollowedCalls() {
	c.Go(func() {
		_ = c.pbx.Barrier(func(err error) { // a failure ends the connection
			if err == nil && c.Sink != nil {
				c.Forward(c.graph().FollowedCalls())
			}
		})
	})
}

// Redelivers implements driver.Conn: other connections have the events that this one has not committed.
func (c *Conn[E, L, P]) Redelivers() bool { return true }

// RequestStatus implements driver.Conn.
func (c *Conn[E, L, P]) RequestStatus(passed func()) {
	c.Go(func() {
		_ = c.pbx.Barrier(func(error) { // a failure ends the connection
			if passed != nil {
				passed()
			}
		})
	})
}

// StartMonitor implements driver.Conn. The PBX reports every device without a monitor.
func (c *Conn[E, L, P]) StartMonitor(device string, done func(answered bool)) {
	c.WithEventLock(func() {
		c.monitors.Put(device, device)
		c.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Up: true, Existing: true}))
		c.Emit(c.graph().ServiceFact(device))
		done(true)
	})
}

// StopMonitor implements driver.Conn.
func (c *Conn[E, L, P]) StopMonitor(device string, done func()) {
	c.WithEventLock(func() {
		c.monitors.Remove(device)
		c.Emit(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device}))
		done()
	})
}

// HasMonitor implements driver.Conn.
func (c *Conn[E, L, P]) HasMonitor(device string) bool { return c.monitors.HasMonitor(device) }

// Info implements driver.Conn.
func (c *Conn[E, L, P]) Info() driver.Info {
	n := c.Base.Info()
	n.Monitors, n.Silent = c.monitors.Len(), c.Tasks.silence.State().Silent
	return n
}
