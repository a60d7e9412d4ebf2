package xsp

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

const (
	// FirstPriority is that of the channels to which the server sends events first. A channel's priority cannot
	// change (§4.2.3).
	FirstPriority = 1
	// FirstWeight, plus its index in Options.Servers, is the weight of such a channel at an XSP. Only that XSP can
	// delete it, and the server's list of channels names no XSP.
	FirstWeight = 50
)

// errUnlisted ends a channel whose XSP still accepts its heartbeats.
var errUnlisted = errors.New("the channel is no longer in the channel set")

// Channel is an event channel in the connection's channel set. It is safe for concurrent use.
type Channel struct {
	*xsi.EventChannel
	conn     *Conn
	priority int
	// life ends with the channel, or with the connection.
	life context.Context
	end  context.CancelCauseFunc

	mu sync.Mutex
	// listed is true once the set's list has had the channel.
	listed bool
	// absences counts the lists in a row that have lacked it.
	absences int
}

// OpenFirstChannel opens a channel of FirstPriority.
func (c *Conn) OpenFirstChannel(ctx context.Context) (*Channel, error) {
	return c.OpenChannel(ctx, FirstPriority, FirstWeight+c.o.Self)
}

// OpenChannel opens a channel. The caller must close it.
func (c *Conn) OpenChannel(ctx context.Context, priority, weight int) (*Channel, error) {
	wanted := xsi.Channel{ChannelSetID: c.o.SetID, Priority: priority, Weight: weight, Expires: new(c.expires()), ApplicationID: c.o.ApplicationID}
	logTrouble := func(err error) { c.Log.Warn("event channel error", "error", err) }
	stream, err := c.Client.Open(ctx, wanted, xsi.ChannelOptions{Heartbeat: c.o.Heartbeat, Trouble: logTrouble})
	if err != nil {
		return nil, err
	}
	ch := &Channel{EventChannel: stream, conn: c, priority: priority}
	ch.life, ch.end = context.WithCancelCause(c.Context())
	return ch, nil
}

// Read passes each event to deliver, which must have it acknowledged. It returns why the channel has ended.
func (ch *Channel) Read(deliver func(*xsi.SubscriptionEvent)) error {
	defer ch.end(nil)
	return ch.Run(ch.life, func(d xsi.Delivery) {
		if e := ch.eventOf(d); e != nil {
			deliver(e)
		}
	})
}

// IsOpen is false once the channel or its connection has ended.
func (ch *Channel) IsOpen() bool { return ch.life.Err() == nil }

// eventOf returns a delivery's event. It handles any other document, and then returns nil.
func (ch *Channel) eventOf(d xsi.Delivery) *xsi.SubscriptionEvent {
	c := ch.conn
	switch doc := d.Document.(type) {
	case *xsi.SubscriptionEvent:
		if d.Info.Leniencies != 0 {
			c.CountAnomaly("lenient")
		}
		c.NoteServed()
		return doc
	case *xsi.ErrorEvent:
		c.CountAnomaly("error event")
		c.Log.Warn("the switch sent an error event", "code", doc.ErrorCode, "message", doc.ErrorMessage)
	case nil:
		c.CountAnomaly("xml")
		c.Log.Warn("cannot decode an event", "error", d.Err)
		if bad, ok := errors.AsType[*xsi.SyntaxError](d.Err); ok {
			return ch.salvage(bad)
		}
	}
	return nil
}

// salvage returns an unreadable event without its content, so that its device has a gap at once. It drops an event
// whose envelope is unreadable too, and the subscription's next number shows that loss. It also drops a snapshot,
// because the repair of that gap would be another.
func (ch *Channel) salvage(bad *xsi.SyntaxError) *xsi.SubscriptionEvent {
	if e := bad.Envelope; e != nil && !e.Data.EventType().IsSnapshot() {
		e.Data = &xsi.UnknownEvent{Type: xsi.Unreadable}
		return e
	}
	if bad.EventID != "" {
		ch.Acknowledge(bad.EventID, xsi.StatusDropEvent)
	}
	return nil
}

// Acknowledge queues the response to an event of this channel. It never waits.
func (ch *Channel) Acknowledge(event string, status xsi.ResponseStatus) {
	ch.conn.acks.add(ack{ch.EventChannel, strings.Clone(event), status})
}

// CheckListed ends the channel if its set's list lacks it repeatedly, and reports whether it has done so. A server
// that has forgotten a channel may accept its heartbeats as before.
func (ch *Channel) CheckListed(all []xsi.Channel) (ended bool) {
	ch.mu.Lock()
	defer ch.mu.Unlock()
	if slices.ContainsFunc(all, func(x xsi.Channel) bool { return x.ChannelID == ch.ID() }) {
		ch.listed, ch.absences = true, 0
		return false
	}
	var allowed int
	switch {
	case !ch.IsOpen():
		return false
	case ch.listed:
		allowed = 1 // one that has just ended reports that itself
	case ch.priority == FirstPriority && len(all) > 0:
		allowed = 2 // the server may list it late
	default:
		return false // a server may list only the first priority, or nothing
	}
	ch.absences++
	if ch.absences <= allowed {
		return false
	}
	ch.end(errUnlisted)
	return true
}

// ListChannels returns the channels of the connection's set.
func (c *Conn) ListChannels(ctx context.Context) ([]xsi.Channel, error) {
	began := time.Now()
	all, err := c.Client.ChannelSet(ctx, c.o.SetID)
	return all, c.Observe(began, err)
}

// DeleteChannelAt deletes a channel at one of Options.Servers.
func (c *Conn) DeleteChannelAt(server int, id string) error {
	if server == c.o.Self {
		return c.Client.DeleteChannel(c.Context(), id)
	}
	options := c.clientOptions(c.o.Servers[server])
	options.Trace = c.o.Trace
	other, err := xsi.NewClient(options)
	if err != nil {
		return err
	}
	defer other.Close()
	return other.DeleteChannel(c.Context(), id)
}
