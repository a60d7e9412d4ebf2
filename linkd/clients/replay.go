package clients

import (
	"iter"
	"strconv"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/internal/attachment"
)

// replay is a part of the feed that a returning client has missed. It is sent before any new record, and
// pauses while the client is slow.
type replay struct {
	feed fsm.Feed       // as it was when the client returned, so no record expires meanwhile
	left []fsm.Position // the records still to be sent, in order
	send func(*fsm.Record)
}

// oweReplay interrupts the feed for a replay.
func (c *Conn) oweReplay(r *replay) {
	c.replay = r
	c.ledger.StartReplay()
}

// continueReplay sends as much of the replay as the client accepts, and reports whether it is complete.
func (c *Conn) continueReplay() bool {
	for p := c.replay; len(p.left) > 0; p.left = p.left[1:] {
		if c.paused() {
			return false
		}
		c.feed.turn.next()
		if r, ok := p.feed.At(p.left[0]); ok {
			if c.awaitsSecret(r) {
				return false
			}
			p.send(r)
		}
		if len(c.Out) >= flushAt {
			c.Flush()
		}
	}
	c.replay = nil
	c.ledger.EndReplay()
	c.reportLoss()
	c.mark()
	return true
}

// startReplay owes a restarted monitor its events after from, up to the record of its restart. The first
// replay of a Late session also has the responses to earlier connections' requests. With a nil monitor, it has
// only those.
func (c *Conn) startReplay(v *fsm.State, m *Monitor, from, to fsm.Position) {
	var lists [][]fsm.Position
	missed := func(subject fsm.Subject) bool {
		at, err := c.l.d.Gaps.of(v.Feed(), subject, from, to)
		if err != nil {
			c.messagesLost(lostBeyondFeed)
			return false
		}
		lists = append(lists, at)
		return true
	}
	if s := &c.Session; s.Late && s.observe(attachment.ReplayStarts) == attachment.ReplayResponses {
		if !missed(fsm.SessionSubject(s.ID)) {
			return
		}
	}
	if m != nil && !missed(c.subjectOf(m)) {
		return
	}
	if m != nil {
		c.findLinkGaps(v.Feed(), m, from, to)
	}
	if at := merged(lists); len(at) > 0 {
		c.oweReplay(&replay{feed: *v.Feed(), left: at, send: func(r *fsm.Record) {
			if k := r.GetReply(); k == nil {
				c.replayEvent(r, func(o *Monitor) bool { return o == m })
			} else if k.Attachment != c.Session.attachment.Number && k.GetDone() != nil {
				c.Session.sendLateResponse(k)
			}
		}})
	}
}

// replayEvent replays one record for some monitors.
func (c *Conn) replayEvent(r *fsm.Record, only func(*Monitor) bool) {
	n := c.sendEvent(r, only)
	c.Count.replayed.Add(float64(n))
	upto, _ := c.l.delivered.Get(c.Session.ID)
	if n > 0 && !upto.Before(fsm.PositionOf(r.Position)) {
		c.Count.repeated.Add(float64(n))
	}
}

// resumeByID continues a session that the client has requested by its ID. The client does not restart its
// monitors, so one replay has all their events and the outstanding responses.
func (c *Conn) resumeByID(v *fsm.State, s *fsm.Session, to fsm.Position) {
	after := make(map[uint64]fsm.Position) // by monitor: where its replay starts
	hasGap := c.l.o.Resume == Snapshot     // even if its monitors have ended
	for m := range v.Monitors() {
		if m.Session == s.Id && m.Claimed && !m.Pending && !to.Before(fsm.PositionOf(m.Started)) {
			resumed := newMonitor(m)
			c.Session.monitors.put(resumed)
			after[m.Xref], hasGap = fsm.PositionOf(m.ResumeFrom), hasGap || m.Gap
			c.correctAfterCrossing(resumed, !m.Gap, m.ResumeFrom)
		}
	}
	c.restoreEndingMonitors(v, s, to)
	c.Session.enforceRights()
	why := lostNoReplay
	if c.l.o.Resume != Snapshot {
		why = lostUnconfirmed
		if err := c.replaySession(*v.Feed(), fsm.PositionOf(s.Delivered), to, after); err != nil {
			why, hasGap = lostBeyondFeed, true
		}
	}
	switch {
	case !hasGap:
	case why == lostUnconfirmed:
		c.replayUnproven()
	default:
		c.messagesLost(why)
	}
}

// replaySession replays the session's own records between from and to, and each monitor's events
// after its position. A monitor without one has ended since, and starts at from.
func (c *Conn) replaySession(feed fsm.Feed, from, to fsm.Position, after map[uint64]fsm.Position) error {
	own, err := c.l.d.Gaps.of(&feed, fsm.SessionSubject(c.Session.ID), from, to)
	if err != nil {
		return err
	}
	for _, at := range own {
		r, _ := feed.At(at)
		if k := r.GetMonitorEnded(); k != nil {
			c.Session.monitors.put(endedMonitor(k.Xref))
		} else if m := r.GetReply().GetMonitor(); m != nil && !m.Resumed {
			after[m.Xref] = at
		}
	}
	lists := [][]fsm.Position{own}
	for _, m := range c.Session.monitors.byXref {
		if _, ok := after[m.Xref]; !ok {
			after[m.Xref] = from
		}
		at, err := c.l.d.Gaps.of(&feed, c.subjectOf(m), after[m.Xref], to)
		if err != nil {
			return err
		}
		lists = append(lists, at)
	}
	for _, m := range c.Session.monitors.byXref {
		c.findLinkGaps(&feed, m, after[m.Xref], to)
	}
	c.oweReplay(&replay{feed: feed, left: merged(lists), send: func(r *fsm.Record) { c.replaySessionRecord(r, after) }})
	return nil
}

// restoreEndingMonitors adds the call monitors that have ended since the attachment's record. The state no
// longer has them, but their last events are still to be sent.
func (c *Conn) restoreEndingMonitors(v *fsm.State, s *fsm.Session, to fsm.Position) {
	_ = v.Feed().After(to, func(r *fsm.Record) bool { // cannot fail: to is a record of this state
		if k := r.GetMonitorEnded(); k != nil && k.Session == s.Id {
			c.Session.monitors.put(endedMonitor(k.Xref))
		}
		return true
	})
}

// endedMonitor stands in for a monitor that has ended with its call, until its last events are sent. Its
// filter is no longer known.
func endedMonitor(xref uint64) *Monitor {
	return &Monitor{Xref: xref, ID: strconv.FormatUint(xref, 10), typ: fsmpb.MonitorType_CALL_TYPE, filter: ^uint64(0)}
}

// replaySessionRecord sends one record of replaySession.
func (c *Conn) replaySessionRecord(r *fsm.Record, after map[uint64]fsm.Position) {
	at := fsm.PositionOf(r.Position)
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call, *fsmpb.Record_Agent, *fsmpb.Record_Feature, *fsmpb.Record_Private, *fsmpb.Record_Relayed:
		c.replayEvent(r, func(m *Monitor) bool { return after[m.Xref].Before(at) })
	case *fsmpb.Record_Reply:
		c.Session.sendLateResponse(k.Reply)
	case *fsmpb.Record_MonitorEnded:
		c.Session.monitorEnded(r, k.MonitorEnded)
	case *fsmpb.Record_RouteOver:
		c.sendRouting(r)
	}
}

// Missed yields all of a monitor's events that the feed has, oldest first. It yields none outside a replay.
func (c *Conn) Missed(m *Monitor) iter.Seq[*fsm.Record] {
	return func(yield func(*fsm.Record) bool) {
		if c.replay == nil {
			return
		}
		feed := &c.replay.feed
		all, err := c.l.d.Gaps.of(feed, c.subjectOf(m), feed.Floor(), feed.Last())
		for i := 0; err == nil && i < len(all); i++ {
			if r, ok := feed.At(all[i]); ok && !yield(c.masked(r, m)) {
				return
			}
		}
	}
}
