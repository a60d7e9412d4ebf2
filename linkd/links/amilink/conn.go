package amilink

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/callgraph"
	"github.com/holdline/holdline/linkd/links/internal/contract"
	"github.com/holdline/holdline/linkd/links/internal/graphlink"
	"github.com/holdline/holdline/transport/ami"
)

var _ contract.Conn = (*Conn)(nil)

type link = graphlink.Conn[*ami.Message, lists, *picture]

// Conn is a link to one Asterisk, or to one of its tenants.
type Conn struct {
	*link
	Line *driver.Line // the link's

	o        *driver.Link
	own      *Settings
	log      hclog.Logger
	server   *server
	inbox    *inbox
	fenceTag string
	deaf     deaf
	advice   advice
	survey   survey
	missing  missingEvents
	making   map[string]func(made bool) // calls that Asterisk is to make, by their first channel's ID
	names    callgraph.Directory
	denied   atomic.Pointer[string] // the permissions that the user lacks

	// fencedDespitePing is true if the server rejects only Ping, as a filtering proxy may.
	fencedDespitePing bool
	// testsEvents is true while TestEvents is under way.
	testsEvents atomic.Bool

	enforced chan struct{} // closed when the last actions of enforce are written

	guarded map[string]*guardedTap // by Uniqueid

	probes      map[string]bool        // that other connections have set, and whether they have arrived
	otherServer atomic.Pointer[string] // the report that another link leads elsewhere
}

// classes are the events that are asked for. Fences are among dialplan's.
var classes = []string{"system", "call", "agent", "dialplan"}

func newConn(l *driver.Link, own *Settings) *Conn {
	c := &Conn{
		o: l, own: own, log: l.Logger.With("link", l.Name), inbox: newInbox(), fenceTag: fenceTagOf(l.Switch),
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
		c.restoreInheritedContexts()
	})
}

// start reads, and returns once the first picture is there.
func (c *Conn) start(ctx context.Context) error {
	c.Go(c.drain)
	c.Go(c.beat)
	c.Go(c.watchSilence)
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
	c.Go(c.surveySetup)
	if c.o.Siblings != nil {
		c.Go(c.compareServers)
	}
	return nil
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
	case "Unload":
		c.survey.outdated.Store(true)
	case "Reload", "Load":
		c.survey.outdated.Store(true)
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
	c.Handle(m, c.movesCheckpoint(m))
	if c.Sink != nil {
		c.guardTapsAfter(m)
		c.guardTransfers(m)
		c.omitRingingRows(m)
		c.Tasks.Watch()
	}
}

// send writes an action; answered runs in turn, in the place of the response.
func (c *Conn) send(a ami.Action, answered func(ami.Answer, error)) error {
	return c.exchange(func(done func(ami.Answer, error)) error { return c.server.client.Ask(a, done) }, answered)
}

// ask is send for an action that counts in the link's metrics.
func (c *Conn) ask(a ami.Action, answered func(ami.Answer, error)) error {
	c.Count()
	began := time.Now()
	return c.send(a, func(answer ami.Answer, err error) {
		c.Took(time.Since(began))
		answered(answer, err)
	})
}

// Abilities names the optional interfaces of the connection, for package links.
func (c *Conn) Abilities() contract.Abilities {
	return contract.Abilities{
		Conn: c, Adviser: c, Arrivals: graphlink.ArrivalsOf(c.link), EventTester: c, Keeper: c, Server: c, Silence: graphlink.SilenceOf(c.link),
	}
}

// Close implements driver.Conn.
func (c *Conn) Close() {
	c.End(driver.ErrClosed)
	if c.lacks() != "" { // changes to manager.conf apply from the next login on
		c.server.retire()
	}
	c.server.remove(c)
	c.Wait()
}

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.link.Info()
	n.Edition, n.Lacks = "AMI "+c.server.client.Version, c.lacks()
	return n
}

// lacks describes the most serious fault of the link's set-up; empty if there is none.
func (c *Conn) lacks() string {
	if report := cmp.Or(c.otherServer.Load(), c.missing.report.Load()); report != nil {
		return *report
	}
	if c.deaf.is.Load() {
		return "Asterisk sends no queue or agent events: give its user read = agent, and restart the link on each node"
	}
	if denied := c.denied.Load(); denied != nil {
		return *denied
	}
	return ""
}
