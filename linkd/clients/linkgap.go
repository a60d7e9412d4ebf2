package clients

import (
	"time"

	"github.com/holdline/holdline/fsm"
)

// The feed reports a gap on the switch's side for each device, once that device is repaired. A
// client that monitors any of them receives one messagesLost after the last of its devices, so that
// the snapshots it then takes are not ahead of its events. It receives it earlier only before a
// status that may make it leave. A client that was away finds the records in its replay, and receives
// the report after the last replay that has one.

// restartPause is how long a report waits for a client to restart another of its monitors.
const restartPause = time.Second

// linkGap is the state of that report.
type linkGap struct {
	reported  fsm.Position // messagesLost has covered the gaps up to here
	owed      bool
	pending   string       // the device that last held the report back
	recurs    bool         // that device's own record is still to come, so another connection would owe the report too
	due       fsm.Position // the end of the repair; zero: it goes on
	heldUntil time.Time    // unless the client has restarted all its monitors by then; zero: it is not held
}

func isLinkGap(r *fsm.Record) bool { return r.GetStatus().GetStatus() == fsm.StatusMessagesLost }

// linkGapRead takes a gap's record from the feed.
func (c *Conn) linkGapRead(r *fsm.Record) {
	t, device := &c.Session.monitors, r.GetStatus().Device
	if len(t.byDevice[device]) > 0 || t.unbounded > 0 || device == "" && len(t.byXref) > 0 {
		c.noteLinkGap(fsm.PositionOf(r.Position))
	}
}

// unclaimedMonitorEnded handles a monitor that the client did not start again. The last connection
// may have left its report to that monitor's gap, so any gap since then is reported.
func (c *Conn) unclaimedMonitorEnded(at fsm.Position) {
	feed, from := c.View().Feed(), c.Session.inherited
	if from.Before(feed.Floor()) {
		from = feed.Floor()
	}
	if c.linkGap.reported != (fsm.Position{}) || len(c.Session.monitors.byXref) == 0 {
		return
	}
	if gaps, _ := c.l.d.Gaps.of(feed, fsm.AnyGapSubject(c.l.place.Switch), from, at); len(gaps) > 0 {
		c.noteLinkGap(gaps[len(gaps)-1])
	}
}

func (c *Conn) noteLinkGap(at fsm.Position) {
	if c.linkGap.reported.Before(at) {
		c.linkGap.owed, c.linkGap.recurs = true, false
	}
}

// findLinkGaps looks for a monitor's gaps in the part of the feed that is replayed to it.
func (c *Conn) findLinkGaps(feed *fsm.Feed, m *Monitor, from, to fsm.Position) {
	sw := c.l.place.Switch
	subjects := []fsm.Subject{fsm.AnyGapSubject(sw)}
	if m.bounded() {
		subjects = []fsm.Subject{fsm.GapSubject(sw, ""), fsm.GapSubject(sw, m.Device)}
	}
	for _, s := range subjects {
		if at, _ := c.l.d.Gaps.of(feed, s, from, to); len(at) > 0 { // even if reported: the client's snapshots preceded this replay
			c.linkGap.owed, c.linkGap.recurs = true, false
		}
	}
	c.linkGap.heldUntil = time.Now().Add(restartPause)
}

// reportLinkGap sends the messagesLost that is owed: after the repair if the switch is served, or
// at once if the client is about to receive another status.
func (c *Conn) reportLinkGap(served, statusChanges bool) {
	g := &c.linkGap
	if !time.Now().Before(g.heldUntil) || len(c.Session.monitors.byXref) >= int(c.View().MonitorsOf(c.Session.ID)) {
		g.heldUntil = time.Time{}
	}
	if !g.owed || c.replay != nil {
		return
	}
	if v := c.View(); g.due == (fsm.Position{}) && served && !c.awaitsRepair(v) {
		g.due = v.Feed().Last()
	}
	repaired := served && g.due != (fsm.Position{}) && !c.at.Before(g.due) && g.heldUntil.IsZero()
	if repaired || statusChanges && !served {
		*g = linkGap{reported: c.at}
		c.messagesLost("no link to the switch received all events")
	}
}

// awaitsRepair reports whether any of the client's devices is still to be monitored or repaired.
func (c *Conn) awaitsRepair(v *fsm.State) bool {
	sw, g, t := c.l.place.Switch, &c.linkGap, &c.Session.monitors
	pending := func(d *fsm.Device) bool {
		if v.Reported(d) {
			return d.EventsLost
		}
		return d != nil && v.Wanted(d) && !d.Refused && d.Silent == 0
	}
	last, _ := v.Device(sw, g.pending)
	if !pending(last) || len(t.byDevice[g.pending])+t.unbounded == 0 { // find the one that is probably repaired last, so that few searches are needed
		last = nil
		consider := func(d *fsm.Device) {
			if pending(d) && d.Id > last.GetId() {
				last = d
			}
		}
		for id := range t.byDevice {
			d, _ := v.Device(sw, id)
			consider(d)
		}
		if t.unbounded > 0 {
			for d := range v.Devices(sw) {
				consider(d)
			}
		}
	}
	g.pending, g.recurs = last.GetId(), last.GetEventsLost()
	return last != nil
}
