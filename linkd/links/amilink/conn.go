package amilink

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

var _ driver.Conn = (*Conn)(nil)

// Conn is a link to one Asterisk.
type Conn struct {
	*driver.Line
	monitors   *driver.Monitors
	o          *driver.Link
	own        *Settings
	log        hclog.Logger
	client     *ami.Client
	inbox      inbox
	picture    *picture
	facts      []*fsmpb.Fact // that the picture just told
	kept       kept
	notebook   driver.Notebook // nil: the state has none
	checkpoint checkpoint
	deaf       deaf
	advice     advice
	missing    missingEvents
	making     map[string]func(made bool) // calls that Asterisk is to make, by their first channel's ID
	names      callgraph.Directory
	denied     atomic.Pointer[string] // the permissions that the user lacks

	turns    map[string]chan struct{} // by call: closed when its last script has ended
	watchers []*watcher
	started  chan struct{} // closed when the last request has taken its place; only for Serve's goroutine
	enforced chan struct{} // closed when the last actions of enforce are written

	guarded map[string]*guardedTap // by Uniqueid

	probes      map[string]bool        // that other connections have set, and whether they have arrived
	otherServer atomic.Pointer[string] // the report that another link leads elsewhere

	reading, next *reading // of the lists: the one under way, and the one that waits for it
	round         round
	listed        time.Time // when the queue members were last listed
	heard         time.Time // when the last event arrived
	wakeAt        time.Time // the timer of the picture that waker is set for
	waker         driver.Timer
}

// classes are the events that are asked for. Fences are among dialplan's.
var classes = []string{"system", "call", "agent", "dialplan"}

func newConn(l *driver.Link, client *ami.Client, own *Settings) *Conn {
	c := &Conn{
		Line: driver.NewLine(l.Limits), monitors: driver.NewMonitors(), o: l, own: own, log: l.Logger.With("link", l.Name), client: client,
		making: make(map[string]func(bool)), turns: make(map[string]chan struct{}), names: directoryOf(l.State, own),
		guarded: make(map[string]*guardedTap), probes: make(map[string]bool),
	}
	c.notebook, _ = l.State.(driver.Notebook)
	if l.Relay != nil {
		c.names.Keep = l.Relay.Keep
	}
	c.picture = newPicture(c.names)
	c.picture.Emit = c.told
	return c
}

func (c *Conn) told(f *fsmpb.Fact) { c.facts = append(c.facts, f) }

// Lead implements driver.Conn: first comes what the log lacks.
func (c *Conn) Lead(sink driver.Sink) {
	if sink != nil {
		c.awaitCheckpoint()
	}
	c.InTurn(func() {
		if c.Sink = sink; sink != nil {
			c.takeCheckpoint()
			c.picture.Lead(c.o.State.Parts)
			c.forward(c.kept.left(c.o.State))
			c.listFollowedCalls()
			c.checkpointSoon()
			clear(c.guarded)
			c.guardTaps()
		}
		c.wake()
	})
}

// listFollowedCalls sends the list of the followed calls behind a fence, so that it is not older than
// the state. It must be called in turn.
func (c *Conn) listFollowedCalls() {
	if driver.Level(c.o.State) < fsm.LevelFollowedCalls {
		return
	}
	c.Go(func() {
		_ = c.fence(func(err error) { // a failure ends the connection
			if err == nil && c.Sink != nil {
				c.forward(c.picture.FollowedCalls())
			}
		})
	})
}

// Redelivers implements driver.Conn: what was not committed on one connection comes on the others.
func (c *Conn) Redelivers() bool { return true }

// start reads, and returns once the first picture is there.
func (c *Conn) start(ctx context.Context) error {
	c.Go(c.read)
	c.Go(c.Serve)
	drawn := make(chan error, 1)
	c.InTurn(func() { c.look(func(err error) { drawn <- err }) })
	select {
	case err := <-drawn:
		if err != nil {
			return fmt.Errorf("read Asterisk's channel and queue lists (the user needs write = call): %w", err)
		}
	case <-c.Done():
		return c.Err()
	case <-ctx.Done():
		return fmt.Errorf("read Asterisk's channel and queue lists: %w", context.Cause(ctx))
	}
	c.checkPermissions()
	c.Go(c.beat)
	if c.o.Siblings != nil {
		c.Go(c.compareServers)
	}
	return nil
}

func (c *Conn) read() {
	err := c.client.Run(c.receiveEvent, func(err error) {
		c.odd("long")
		c.log.Warn("skipped an unreadable message from Asterisk", "error", err)
	})
	c.End(fmt.Errorf("the connection to Asterisk is closed: %w", err))
}

func (c *Conn) odd(what string) {
	if c.o.Odd != nil {
		c.o.Odd(what)
	}
}

func (c *Conn) event(m *ami.Message) {
	if r := c.reading; r != nil && len(r.span) <= maxSpan {
		r.span = append(r.span, m)
	}
	c.heard = time.Now()
	switch m.Event() {
	case "Newchannel":
		c.made(m.Get("Uniqueid"), true)
		c.advice.newChannel(c.names, m)
	case "OriginateResponse":
		if m.Get("Response") == "Failure" {
			c.made(m.Get("Uniqueid"), false)
		}
	case "QueueCallerJoin", "DeviceStateChange":
		c.deaf.event(m)
	case "Reload", "Load":
		if module := m.Get("Module"); !c.listed.IsZero() && (module == "All" || strings.HasPrefix(module, "app_queue")) {
			c.lookAtMembers()
		}
	case "VarSet":
		c.probed(m)
	case "Shutdown":
		c.End(errors.New("the Asterisk server is shutting down"))
	}
	if !c.listed.IsZero() {
		c.missing.event(c.picture, m, c.heard)
	}
	facts := c.factsOf(m)
	c.follow(m)
	c.wake()
	if c.Sink == nil {
		c.kept.keep(facts, c.picture.Now, c.o.State)
		c.catchUp()
		return
	}
	_, fence := ami.Tick(m)
	c.commit(facts, fence)
	c.guardTapsAfter(m)
	c.guardTransfers(m)
	c.watch()
}

// factsOf shows the picture an event, and returns its facts.
func (c *Conn) factsOf(m *ami.Message) []*fsmpb.Fact {
	c.facts = nil
	c.picture.event(m)
	numbered(c.facts, m)
	return c.facts
}

// ask writes an action; answered runs in the place of the answer.
func (c *Conn) ask(a ami.Action, answered func(ami.Answer, error)) error {
	c.Count()
	began := time.Now()
	return c.client.Ask(a, func(answer ami.Answer, err error) {
		c.Took(time.Since(began))
		c.receive(func() { answered(answer, err) })
	})
}

// Close implements driver.Conn.
func (c *Conn) Close() {
	c.End(driver.ErrClosed)
	_ = c.client.Close()
	c.Wait()
}

// AskStatus implements driver.Conn.
func (c *Conn) AskStatus(passed func()) {
	c.Go(func() {
		_ = c.fence(func(error) {
			if passed != nil {
				passed()
			}
		})
	})
}

// Watch implements driver.Conn: Asterisk tells of every device, asked or not.
func (c *Conn) Watch(device string, done func(answered bool)) {
	c.InTurn(func() {
		c.monitors.Put(device, device)
		c.Tell(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device, Up: true, Existing: true}))
		c.Tell(c.picture.ServiceFact(device))
		done(true)
	})
}

// Unwatch implements driver.Conn.
func (c *Conn) Unwatch(device string, done func()) {
	c.InTurn(func() {
		c.monitors.Drop(device)
		c.Tell(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: device}))
		done()
	})
}

// Watches implements driver.Conn.
func (c *Conn) Watches(device string) bool { return c.monitors.Watches(device) }

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.Line.Info()
	n.Edition, n.Monitors = "AMI "+c.client.Version, c.monitors.Count()
	if denied := c.denied.Load(); denied != nil {
		n.Lacks = *denied
	}
	if c.deaf.is.Load() {
		n.Lacks = "Asterisk sends no queue or agent events: give its user read = agent, and restart the link on each node"
	}
	if missing := c.missing.report.Load(); missing != nil {
		n.Lacks = *missing
	}
	if other := c.otherServer.Load(); other != nil {
		n.Lacks = *other
	}
	return n
}
