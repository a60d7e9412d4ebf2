package clients

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

const (
	flushAt = 32 << 10  // octets
	pauseAt = 256 << 10 // octets that wait: the feed waits too, or at half the queue's limit
)

// readFeed judges what the feed has, in order, as long as the client takes it. At
// the end of the feed it gives the answers that wait for that.
func (c *Conn) readFeed() {
	c.unpark()
	defer c.turn.end()
	for c.ended == nil && !c.fetching {
		if c.paused() {
			c.checkLag()
			return
		}
		if c.replay != nil && !c.continueReplay() {
			continue // the client is slow, or a secret is being fetched
		}
		c.skip()
		v, skipped, subjects := c.View(), false, c.subjects()
		err := v.Feed().Scan(c.at, func(i fsm.FeedItem) bool {
			var r *fsm.Record
			if c.isAddressed(i) {
				if c.turn.next(); c.needs(i, subjects) {
					r = i.Record()
				}
			}
			if r != nil && c.awaitsSecret(r) {
				return false
			}
			c.at = i.At()
			if c.seq++; r == nil {
				return true
			}
			before := len(c.Out)
			c.handleRecord(v, r)
			if c.replay != nil || c.ended != nil {
				return false
			}
			c.mark(c.at)
			subjects = c.subjects()
			skipped = len(c.Out) > before && c.skip()
			if len(c.Out) >= flushAt {
				c.Flush()
			}
			return !skipped && !c.paused()
		})
		if err != nil {
			c.fellBehind(v, err)
			return
		}
		if !skipped && c.replay == nil && !c.at.Before(v.Feed().Last()) {
			c.seq = v.Feed().Total()
			due := c.due
			c.due = nil
			for _, give := range due {
				give(v)
			}
			return
		}
	}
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
	if feed.Total() <= max(c.seq+limit, c.recountAt) {
		return 0
	}
	_ = feed.Scan(c.at, func(i fsm.FeedItem) bool { // checkLag finds a position that is too old
		if c.isAddressed(i) {
			n++
		}
		return true
	})
	c.recountAt = feed.Total() + limit - min(n, limit)
	return n
}

// checkLag cuts a client off that lags too far behind.
func (c *Conn) checkLag() {
	feed := c.View().Feed()
	switch lag := c.lag(feed); {
	case lag > uint64(c.l.o.QueueRecords):
		c.End(c.tooSlow(fmt.Sprintf("its backlog is %d feed records, and the limit is %d", lag, c.l.o.QueueRecords)))
	case c.at.Before(feed.Floor()):
		c.End(c.tooSlow("the feed no longer holds its undelivered events"))
	case c.unwritten() > c.l.o.QueueBytes:
		c.End(c.tooSlow(fmt.Sprintf("its backlog is %d bytes, and the limit is %d", c.unwritten(), c.l.o.QueueBytes)))
	}
}

// fellBehind ends a session that missed records. A connection that monitors
// nothing goes on from the present state.
func (c *Conn) fellBehind(v *fsm.State, err error) {
	if errors.Is(err, fsm.ErrCursorTooOld) && !c.Session.Attached() {
		c.at, c.seq = v.Feed().Last(), v.Feed().Total()
		c.Switch.now = statusIn(v, c.l.place.Switch)
		return
	}
	c.End(c.tooSlow(err.Error()))
}

// handleRecord judges one record: what of it the client hears.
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
			c.dialect.Notice(r)
		}
	case *fsmpb.Record_RouteOver:
		if k.RouteOver.Session == s.ID && s.attachment.IsActive() {
			c.dialect.Notice(r)
		}
	}
}

// sendEvent tells an event to the monitors that hear it, of those that ok lets
// through; nil lets all. It returns how many there were.
func (c *Conn) sendEvent(r *fsm.Record, ok func(*Monitor) bool) int {
	if r = c.l.here(r); r == nil {
		return 0
	}
	typ, hearers := c.Session.monitors.hearers(r, c.relayer != nil)
	hearers = slices.DeleteFunc(hearers, func(h Hearer) bool { return !h.Monitor.passes(typ) || ok != nil && !ok(h.Monitor) })
	if len(hearers) == 0 {
		return 0
	}
	from := len(c.Out)
	n := c.sendMasked(r, hearers)
	c.traceOutput(from, r, hearers)
	c.confirmations.add(n)
	if c.sent += n; n > 0 && ok == nil {
		c.l.d.Failover.Told(c.l.place.Switch)
	}
	return n
}

// mark notes that everything of the feed up to at is in front of what is sent
// from now on.
func (c *Conn) mark(at fsm.Position) {
	if !c.ledger.Advance(at, c.Leaving) {
		return
	}
	off := c.base + uint64(len(c.Out))
	if n := len(c.marks); n > 0 && c.marks[n-1].off == off {
		c.marks[n-1].at = at
		return
	}
	if len(c.Out) > 0 {
		c.marks = append(c.marks, mark{off, at})
	}
}

// Flush hands what the client gets to the writer.
func (c *Conn) Flush() {
	s := &c.Session
	c.ledger.Advance(c.at, c.Leaving)
	c.confirmations.reach(c.ledger.Position())
	s.joinProgress()
	c.traceOutput(len(c.Out), nil, nil)
	c.kept = 0
	c.out.push(c.Out, c.marks, c.ledger.Position())
	c.base += uint64(len(c.Out))
	c.Out, c.marks = c.Out[:0], c.marks[:0]
	if cap(c.Out) > bufferKept {
		c.Out = nil
	}
	if c.sent+c.answers > 0 {
		c.Count.events.Add(float64(c.sent))
		if s.reports != nil {
			s.reports.Sent(c.sent + c.answers)
		}
		c.sent, c.answers = 0, 0
	}
}

// Alone has what send appends go out in a write of its own: some clients take one read for
// one message while they introduce themselves.
func (c *Conn) Alone(send func()) {
	c.Flush()
	c.out.cut()
	send()
	c.Flush()
	c.out.cut()
}

// unwritten is what the client has still to take, in octets.
func (c *Conn) unwritten() int { return len(c.Out) + c.out.pending() }

// paused tells whether the client has to take some of it before it gets more.
func (c *Conn) paused() bool { return c.unwritten() > min(pauseAt, c.l.o.QueueBytes/2) }
