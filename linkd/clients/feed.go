package clients

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
)

const (
	flushAt = 32 << 10  // bytes of Conn.Out
	pauseAt = 256 << 10 // unwritten bytes that pause the feed, unless half of queue_bytes is less
)

// feedReader is a connection's place in the feed.
type feedReader struct {
	// cursor is the last record that was handled or skipped. It never moves back.
	cursor
	// recountAt is the feed's total up to which the client cannot exceed queue_records.
	recountAt uint64
	// atEnd has the responses that are built from the state, which wait until the cursor has reached it.
	atEnd []func(*fsm.State)
	// parking is nil unless the dispatcher reads the feed for this connection. The cursor is stale meanwhile.
	parking *parking
	// turn is held only within readFeed.
	turn   turn
	secret secretFetch
}

func (f *feedReader) whenAtEnd(respond func(*fsm.State)) { f.atEnd = append(f.atEnd, respond) }

// reachEnd sends the responses that have waited for the end of v's feed.
func (f *feedReader) reachEnd(v *fsm.State) {
	f.seq = v.Feed().Total()
	waiting := f.atEnd
	f.atEnd = nil
	for _, respond := range waiting {
		respond(v)
	}
}

// startAtEnd skips all records of a state. Only a connection without a session may do that.
func (c *Conn) startAtEnd(v *fsm.State) {
	c.feed.cursor = cursor{v.Feed().Last(), v.Feed().Total()}
	c.Switch.now = statusIn(v, c.l.place.Switch)
}

// readFeed sends the replay, if there is one, and then the new records, as far as the client keeps up.
func (c *Conn) readFeed() {
	c.feed.unpark(c.l.dispatcher)
	defer c.feed.turn.end()
	for c.ended == nil && !c.feed.secret.waiting {
		if c.paused() {
			c.checkLag()
			return
		}
		if c.replay != nil && !c.continueReplay() {
			continue // the client is slow, or a secret is being fetched
		}
		c.skip()
		v := c.View()
		skipped, err := c.scan(v)
		if err != nil {
			c.fellBehind(v, err)
			return
		}
		if !skipped && c.replay == nil && !c.feed.at.Before(v.Feed().Last()) {
			c.feed.reachEnd(v)
			return
		}
	}
}

// scan handles the unread records of one state, until something interrupts it. skipped means that the
// cursor has jumped to the dispatcher's, which may be beyond that state.
func (c *Conn) scan(v *fsm.State) (skipped bool, err error) {
	subjects := c.subjects()
	err = v.Feed().Scan(c.feed.at, func(i fsm.FeedItem) bool {
		var r *fsm.Record
		if c.isAddressed(i) {
			c.feed.turn.next()
			if c.needs(i, subjects) {
				r = i.Record()
			}
		}
		if r != nil && c.awaitsSecret(r) {
			return false
		}
		c.feed.cursor = cursor{i.At(), c.feed.seq + 1}
		if r == nil {
			return true
		}
		before := len(c.Out)
		c.handleRecord(v, r)
		if c.replay != nil || c.ended != nil {
			return false
		}
		c.mark()
		subjects = c.subjects()
		skipped = len(c.Out) > before && c.skip()
		if len(c.Out) >= flushAt {
			c.Flush()
		}
		return !skipped && !c.paused()
	})
	return skipped, err
}

// isAddressed excludes other switches' records and other sessions' replies. A T-Server that returns
// puts thousands of those into the feed, just when other clients attach.
func (c *Conn) isAddressed(i fsm.FeedItem) bool {
	return i.Of(c.l.place.Switch) && (i.ReplyTo() == 0 || i.ReplyTo() == c.Session.ID)
}

// needs reports whether the connection has to decode a record. Those that lag would otherwise spend the
// node's CPU time on other clients' records, and so lag further. subjects is the result of Conn.subjects.
func (c *Conn) needs(i fsm.FeedItem, subjects []fsm.Subject) bool {
	if i.ModelOnly() && c.relayer != nil && c.Session.monitors.unbounded == 0 {
		return false
	}
	return subjects == nil || i.MayConcern(subjects)
}

// lag counts the unread records that may concern the client, or returns 0 if they cannot have
// reached its limit since the last count.
func (c *Conn) lag(feed *fsm.Feed) (n uint64) {
	limit := uint64(c.l.o.QueueRecords)
	if feed.Total() <= max(c.feed.seq+limit, c.feed.recountAt) {
		return 0
	}
	_ = feed.Scan(c.feed.at, func(i fsm.FeedItem) bool { // checkLag finds a position that is too old
		if c.isAddressed(i) {
			n++
		}
		return true
	})
	c.feed.recountAt = feed.Total() + limit - min(n, limit)
	return n
}

// checkLag disconnects a client whose backlog exceeds a limit.
func (c *Conn) checkLag() {
	feed := c.View().Feed()
	switch lag := c.lag(feed); {
	case lag > uint64(c.l.o.QueueRecords):
		c.End(c.tooSlow(fmt.Sprintf("its backlog is %d feed records, and the limit is %d", lag, c.l.o.QueueRecords)))
	case c.feed.at.Before(feed.Floor()):
		c.End(c.tooSlow("the feed no longer holds its undelivered events"))
	case c.unwritten() > c.l.o.QueueBytes:
		c.End(c.tooSlow(fmt.Sprintf("its backlog is %d bytes, and the limit is %d", c.unwritten(), c.l.o.QueueBytes)))
	}
}

// fellBehind handles unread records that have left the feed. A connection with a session ends, so that the
// next one reports the loss. Any other continues from the present state.
func (c *Conn) fellBehind(v *fsm.State, err error) {
	if errors.Is(err, fsm.ErrCursorTooOld) && !c.Session.Attached() {
		c.startAtEnd(v)
		return
	}
	c.End(c.tooSlow(err.Error()))
}

// handleRecord sends the messages that one new record has for the client.
func (c *Conn) handleRecord(v *fsm.State, r *fsm.Record) {
	if r.Switch != "" && r.Switch != c.l.place.Switch {
		return
	}
	s := &c.Session
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		c.sendEvent(r, nil)
		s.enforceCallRights(k.Call)
	case *fsmpb.Record_Agent, *fsmpb.Record_Feature, *fsmpb.Record_Private, *fsmpb.Record_Relayed:
		c.sendEvent(r, nil)
	case *fsmpb.Record_FromSwitch:
		if c.receives(k.FromSwitch) {
			c.relayer.FromSwitch(k.FromSwitch)
		}
	case *fsmpb.Record_Link:
		if c.relayer != nil {
			c.relayer.LinkChanged()
		}
	case *fsmpb.Record_Status:
		if isLinkGap(r) {
			c.linkGapRead(r)
		} else {
			c.statusChanged(k.Status)
		}
	case *fsmpb.Record_Reply:
		s.replyRead(r, k.Reply)
	case *fsmpb.Record_MonitorEnded:
		s.monitorEnded(r, k.MonitorEnded)
	case *fsmpb.Record_Session:
		s.sessionChangeRead(v, r, k.Session)
	case *fsmpb.Record_Route:
		if k.Route.Session == s.ID && s.attachment.IsActive() {
			c.sendRouting(r)
		}
	case *fsmpb.Record_RouteOver:
		if k.RouteOver.Session == s.ID && s.attachment.IsActive() {
			c.sendRouting(r)
		}
	}
}

// sendRouting sends a message of a routing dialogue. A client without a registration has not shown its right yet.
func (c *Conn) sendRouting(r *fsm.Record) {
	point := r.GetRouteOver().GetMonitored()
	if route := r.GetRoute().GetRoute(); len(route.GetMonitoring()) > 0 {
		point = route.Device
	}
	if point == "" || c.allowed(auth.MayRoute, auth.Object{Device: point}) == nil {
		c.dialect.Notice(r)
	}
}

// sendEvent sends an event to the monitors that it concerns, and returns their number. only restricts them,
// and is nil for a new event.
func (c *Conn) sendEvent(r *fsm.Record, only func(*Monitor) bool) int {
	if r = c.l.here(r); r == nil {
		return 0
	}
	typ, hearers := c.Session.monitors.hearers(r, c.relayer != nil)
	hearers = slices.DeleteFunc(hearers, func(h Hearer) bool { return !h.Monitor.passes(typ) || only != nil && !only(h.Monitor) })
	if len(hearers) == 0 {
		return 0
	}
	from := len(c.Out)
	n := c.sendMasked(r, hearers)
	c.traceOutput(from, r, hearers)
	c.confirmations.add(n)
	c.batch.countEvents(n, len(c.Out)-from)
	if n > 0 && only == nil {
		c.l.d.Failover.Told(c.l.place.Switch)
	}
	return n
}
