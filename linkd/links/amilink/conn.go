package amilink

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/linkd/links/internal/graphlink"
	"github.com/holdline/holdline/transport/ami"
)

var _ driver.Conn = (*Conn)(nil)

type link = graphlink.Conn[*ami.Message, lists, *picture]

// Conn is a link to one Asterisk.
type Conn struct {
	*link
	Line *driver.Line // the link's

	o       *driver.Link
	own     *Settings
	log     hclog.Logger
	client  *ami.Client
	inbox   inbox
	deaf    deaf
	advice  advice
	missing missingEvents
	making  map[string]func(made bool) // calls that Asterisk is to make, by their first channel's ID
	names   callgraph.Directory
	denied  atomic.Pointer[string] // the permissions that the user lacks

	enforced chan struct{} // closed when the last actions of enforce are written

	guarded map[string]*guardedTap // by Uniqueid

	probes      map[string]bool        // that other connections have set, and whether they have arrived
	otherServer atomic.Pointer[string] // the report that another link leads elsewhere
}

// classes are the events that are asked for. Fences are among dialplan's.
var classes = []string{"system", "call", "agent", "dialplan"}

func newConn(l *driver.Link, client *ami.Client, own *Settings) *Conn {
	c := &Conn{
		o: l, own: own, log: l.Logger.With("link", l.Name), client: client,
		making: make(map[string]func(bool)), names: directoryOf(l.State, own),
		guarded: make(map[string]*guardedTap), probes: make(map[string]bool),
	}
	if l.Relay != nil {
		c.names.Keep = l.Relay.Keep
	}
	c.link = graphlink.New(l, manager{c}, newPicture(c.names), graphlink.Traits{
		Contradiction: "Asterisk's status lists contradict its events", MembersEvery: membersEvery,
	})
	c.Line = c.link.Line
	return c
}

// Lead implements driver.Conn.
func (c *Conn) Lead(sink driver.Sink) {
	c.LeadThen(sink, func() {
		clear(c.guarded)
		c.guardTaps()
	})
}

// start reads, and returns once the first picture is there.
func (c *Conn) start(ctx context.Context) error {
	c.Go(c.read)
	switch err := c.Start(ctx); {
	case err == nil:
	case c.Err() != nil:
		return c.Err()
	case ctx.Err() != nil:
		return fmt.Errorf("read Asterisk's channel and queue lists: %w", err)
	default:
		return fmt.Errorf("read Asterisk's channel and queue lists (the user needs write = call): %w", err)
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
		if module := m.Get("Module"); c.IsDrawn() && (module == "All" || strings.HasPrefix(module, "app_queue")) {
			c.LookAtMembers()
		}
	case "VarSet":
		c.probed(m)
	case "Shutdown":
		c.End(errors.New("the Asterisk server is shutting down"))
	}
	if c.IsDrawn() {
		c.missing.event(c.Picture, m, time.Now())
	}
	_, fence := ami.Tick(m)
	if c.Handle(m, fence); c.Sink != nil {
		c.guardTapsAfter(m)
		c.guardTransfers(m)
		c.Tasks.Watch()
	}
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

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.link.Info()
	n.Edition = "AMI " + c.client.Version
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
