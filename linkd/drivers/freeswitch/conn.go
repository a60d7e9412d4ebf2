package freeswitch

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/esl"
)

const (
	// maxInbox bounds the messages that wait while the Raft log takes no facts.
	maxInbox = 1 << 14
	// membersEvery is how often agents and registrations are listed. No event reports a deleted agent or a tier.
	membersEvery = time.Minute
	// listLag is how far the channel list can be behind the events: 5.5 s was recorded.
	listLag = 10 * time.Second
	// eventLag is how long the event of a change that a dump shows may take to be fired.
	eventLag = 250 * time.Millisecond
	// maxRecovery bounds the wait for sofia recover.
	maxRecovery = 10 * time.Minute
)

type link = softswitch.Conn[esl.Event, lists, *pbxModel]

var _ driver.Conn = (*Conn)(nil)

// Conn is a link to one tenant of a FreeSWITCH.
type Conn struct {
	*link
	o      *driver.Link
	own    *Settings
	tenant *tenant
	server *server
	inbox  chan func()
	last   esl.Event // the event that is being handled

	agentLocks agentLocks
	peers      *peers
	rows       outdatedRows

	dialplanSource dialplanSource
	missingDNs     softswitch.MissingDNs
	noCallCenter   atomic.Bool
	otherServer    atomic.Pointer[string] // the report that another link leads elsewhere
}

func newConn(l *driver.Link, own *Settings) *Conn {
	c := &Conn{o: l, own: own, tenant: newTenant(l.State, own), inbox: make(chan func(), maxInbox)}
	c.peers, c.rows.added = peersOf(l, c.tenant), make(chan struct{}, 1)
	c.link = softswitch.New(l, socket{c}, newModel(c.tenant), softswitch.Traits{
		Contradiction: "FreeSWITCH's channels contradict its events", MembersEvery: membersEvery, RacingLists: true, Recovery: c.recovery,
	})
	return c
}

// start returns once the first model is loaded.
func (c *Conn) start(ctx context.Context) error {
	c.Go(c.drain)
	c.Go(c.watchSilence)
	if err := c.Start(ctx); err != nil {
		return fmt.Errorf("read FreeSWITCH's lists: %w", err)
	}
	c.peers.add(c)
	if c.tenant.state.IsSeparateServer() {
		c.Go(c.followPeers)
	}
	c.Go(func() {
		for range c.Every(time.Second) {
			c.WithEventLock(c.Tick)
			c.compareServers()
			c.startPendingWrapUps()
		}
	})
	c.Go(c.surveyDNs)
	c.After(listLag, func() { // without a checkpoint, the first list may have lacked the youngest channels
		if !c.Overlapped() {
			c.WithEventLock(func() { c.Look(func(error) {}) })
		}
	})
	return nil
}

// post queues a message without waiting, because the shared connection must always be read.
func (c *Conn) post(handle func()) {
	select {
	case c.inbox <- handle:
	default:
		c.End(driver.ErrStalled)
	}
}

// drain handles the messages, and ends the link after the last one of its connection.
func (c *Conn) drain() {
	for {
		select {
		case handle := <-c.inbox:
			if c.Err() == nil { // or one before it may have been dropped
				c.HandleMessage(handle)
			}
		case <-c.server.client.Done():
			if len(c.inbox) == 0 {
				c.End(c.server.client.Err())
			}
		case <-c.Done():
			return
		}
	}
}

// inPlace returns a callback for the client. It runs done with the event lock held and once: in the place of the
// response, or when the link ends.
func (c *Conn) inPlace(done func(error)) func(error) {
	stop := context.AfterFunc(c.Context(), func() { c.WithEventLock(func() { done(c.Err()) }) })
	return func(err error) {
		c.post(func() {
			if stop() {
				done(err)
			}
		})
	}
}

func (c *Conn) event(e esl.Event) {
	if c.Model.isStrayStep(e) {
		return
	}
	c.last = e
	p := c.Model
	c.Handle(e, e.Fences(c.own.Domain))
	if p.concerned {
		traceEvent(c.o.Trace, e)
		c.announceAgentChange(e)
	}
	if p.outdated {
		p.outdated = false
		c.LookAtMembers()
	}
	c.Tasks.Watch()
}

// recovery is softswitch.Traits.Recovery. Calls wait for sofia recover as long as they would for a link.
// With separate servers they do not, because another one may be recovering them.
func (c *Conn) recovery(eventID string) time.Duration {
	if c.tenant.state.IsSeparateServer() || strings.HasPrefix(eventID, c.last["Core-UUID"]+"/") {
		return 0
	}
	linger := setting.Of[struct {
		Text string `option:"linger" default:"30s"`
	}](c.o.Options)
	ms, _ := fsm.ParseLinger(linger.Text)
	if ms == fsm.LingerForever {
		return maxRecovery
	}
	return min(max(time.Duration(ms)*time.Millisecond, time.Millisecond), maxRecovery)
}

// compareServers notes another open link of the switch that leads to another process.
func (c *Conn) compareServers() {
	if c.o.Siblings == nil {
		return
	}
	var report *string
	for _, sibling := range c.o.Siblings() {
		if o, ok := sibling.(*Conn); ok && o.Err() == nil && o.server.client.Core != c.server.client.Core {
			report = new(fmt.Sprintf("%s behind links %s and %s", driver.DifferentServers, min(c.o.Name, o.o.Name), max(c.o.Name, o.o.Name)))
		}
	}
	c.otherServer.Store(report)
}

// Capabilities names the optional interfaces of the connection, for package links.
func (c *Conn) Capabilities() driver.Capabilities {
	return driver.Capabilities{Advice: c.Advice, Arrivals: softswitch.ArrivalsOf(c.link), Buffer: c, Server: c, Silence: softswitch.SilenceOf(c.link)}
}

// Close implements driver.Conn.
func (c *Conn) Close() {
	if c.End(driver.ErrClosed); c.server != nil {
		c.server.remove(c)
	}
	c.Wait()
}

// Info implements driver.Conn.
func (c *Conn) Info() driver.Info {
	n := c.link.Info()
	n.Edition, n.RTT = "FreeSWITCH "+c.server.client.Version, c.server.client.RoundTrip()
	if other := c.otherServer.Load(); other != nil {
		n.Warning = *other
	}
	return n
}

// socket is a link as a softswitch.PBX.
type socket struct{ *Conn }

func (socket) EventID(e esl.Event) string   { return e.ID() }
func (socket) ChannelID(e esl.Event) string { return e[channelID] }
func (socket) IsShared(esl.Event) bool      { return true }

func (c socket) LoadModel(l lists, span []esl.Event) *pbxModel {
	return loadModel(l, span, c.tenant, c.o.State.Calls)
}

func (c socket) Barrier(passed func(error)) error {
	c.barrier(true, passed)
	return nil
}

// barrier is Fence. With moves, the tenant's active link moves its checkpoint there, which is a Raft entry.
func (c socket) barrier(moves bool, passed func(error)) {
	tag, done := esl.Phrase("-"), c.inPlace(passed)
	if moves {
		tag = esl.Name(c.own.Domain)
	}
	if err := c.server.client.Fence(tag, done); err != nil {
		done(err)
	}
}

func (c socket) Read(whole bool, done func(lists, error)) {
	calls, resync := make(map[string]string), false
	if whole {
		calls = callgraph.NotedChannels(c.Store.StoredValues())
	}
	c.WithEventLock(func() {
		for id, x := range c.Model.Channels {
			if whole && x.Call != nil {
				calls[id] = x.Call.Name
			}
		}
		resync = whole && c.IsLoaded()
	})
	l, err := c.server.read(c.Context(), whole, slices.Collect(maps.Keys(calls)))
	if err != nil {
		c.WithEventLock(func() { done(l, err) })
		return
	}
	if c.noCallCenter.Store(l.Missing); resync {
		c.Sleep(eventLag)
	}
	if l.calls = calls; !whole {
		l.dumps = nil
	}
	c.barrier(whole, func(err error) { done(l, err) })
}
