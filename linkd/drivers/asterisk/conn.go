package asterisk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

var _ driver.Conn = (*Conn)(nil)

type link = softswitch.Conn[*ami.Message, lists, *pbxModel]

// Conn is a link to one Asterisk, or to one of its tenants.
type Conn struct {
	*link
	Line *driver.Base // the link's

	o          *driver.Link
	own        *Settings
	log        hclog.Logger
	server     *server
	inbox      *inbox
	barrierTag string
	deaf       deaf
	advice     advice
	survey     survey
	missing    missingEvents
	making     map[string]func(made bool) // calls that Asterisk is to make, by their first channel's ID
	names      callgraph.Directory
	denied     atomic.Pointer[string] // the permissions that the user lacks

	// barrierDespitePing is true if the server rejects only Ping, as a filtering proxy may.
	barrierDespitePing bool
	// testsEvents is true while TestEvents is under way.
	testsEvents atomic.Bool

	enforced chan struct{} // closed when the last actions of enforce are written

	guarded map[string]*guardedTap // by Uniqueid
	rung    map[string]string      // the target's ID of each supervisor that has not answered, by Uniqueid

	probes      map[string]bool        // that other connections have set, and whether they have arrived
	otherServer atomic.Pointer[string] // the report that another link leads elsewhere
}

// classes are the events that are asked for. Barriers are among dialplan's.
var classes = []string{"system", "call", "agent", "dialplan"}

func newConn(l *driver.Link, own *Settings) *Conn {
	c := &Conn{
		o: l, own: own, log: l.Logger.With("link", l.Name), inbox: newInbox(), barrierTag: barrierTagOf(l.Switch),
		making: make(map[string]func(bool)), names: directoryOf(l.State, own),
		guarded: make(map[string]*guardedTap), rung: make(map[string]string), probes: make(map[string]bool),
	}
	if l.Relay != nil {
		c.names.Keep = l.Relay.StoreSecrets
	}
	c.link = softswitch.New(l, manager{c}, newModel(c.names), softswitch.Traits{
		Contradiction: "Asterisk's status lists contradict its events", MembersEvery: membersEvery,
	})
	c.Line = c.link.Base
	return c
}

// SetSink implements driver.Conn.
func (c *Conn) SetSink(sink driver.Sink) {
	c.LeadThen(sink, func() {
		clear(c.guarded)
		c.guardTaps()
		c.restoreInheritedContexts()
	})
}

// start reads, and returns once the first model is there.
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

func (c *Conn) countAnomaly(what string) {
	if c.o.CountAnomaly != nil {
		c.o.CountAnomaly(what)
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
		if module := m.Get("Module"); c.IsLoaded() && (module == "All" || strings.HasPrefix(module, "app_queue")) {
			c.LookAtMembers()
		}
	case "VarSet":
		c.probed(m)
	case "Shutdown":
		c.End(errors.New("the Asterisk server is shutting down"))
	}
	if c.IsLoaded() {
		c.missing.event(c.Model, m, time.Now())
	}
	c.Handle(m, c.movesCheckpoint(m))
	if c.Sink != nil {
		c.guardTapsAfter(m)
		c.guardTransfers(m)
		c.omitRingingRows(m)
		c.Tasks.Watch()
	}
}

// send writes an action; answered runs with the event lock held, in the place of the response.
func (c *Conn) send(a ami.Action, answered func(ami.Answer, error)) error {
	return c.exchange(func(done func(ami.Answer, error)) error { return c.server.client.Ask(a, done) }, answered)
}

// ask is send for an action that counts in the link's metrics.
func (c *Conn) ask(a ami.Action, answered func(ami.Answer, error)) error {
	c.CountRequest()
	began := time.Now()
	return c.send(a, func(answer ami.Answer, err error) {
		c.RecordRTT(time.Since(began))
		answered(answer, err)
	})
}

// Capabilities names the optional interfaces of the connection, for package links.
func (c *Conn) Capabilities() driver.Capabilities {
	return driver.Capabilities{
		Advice: c.Advice, Arrivals: softswitch.ArrivalsOf(c.link), TestEvents: c.TestEvents, Buffer: c, Server: c, Silence: softswitch.SilenceOf(c.link),
	}
}

// Close implements driver.Conn.
func (c *Conn) Close() {
	c.End(driver.ErrClosed)
	if c.warning() != "" { // changes to manager.conf apply from the next login on
		c.server.retire()
	}
	c.server.remove(c)
	c.Wait()
}

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.link.Info()
	n.Edition, n.Warning = "AMI "+c.server.client.Version, c.warning()
	return n
}

// warning describes the most serious fault of the link's set-up; empty if there is none.
func (c *Conn) warning() string {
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
