package clients

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/internal/ledger"
)

// This file finds the link gaps that concern a client. Package ledger decides when they are reported.

func isLinkGap(r *fsm.Record) bool { return r.GetStatus().GetStatus() == fsm.StatusMessagesLost }

// linkGapRead takes a gap's record from the feed.
func (c *Conn) linkGapRead(r *fsm.Record) {
	t, device := &c.Session.monitors, r.GetStatus().Device
	if len(t.byDevice[device]) > 0 || t.unbounded > 0 || device == "" && len(t.byXref) > 0 {
		c.ledger.ReadGap(fsm.PositionOf(r.Position))
	}
}

// unclaimedMonitorEnded handles a monitor that the client did not start again. The last connection
// may have left its report to that monitor's gap, so any gap since then is reported.
func (c *Conn) unclaimedMonitorEnded(at fsm.Position) {
	feed, from := c.View().Feed(), c.Session.inherited
	if from.Before(feed.Floor()) {
		from = feed.Floor()
	}
	if c.ledger.HasReportedGap() || len(c.Session.monitors.byXref) == 0 {
		return
	}
	if gaps, _ := c.l.d.Gaps.of(feed, fsm.AnyGapSubject(c.l.place.Switch), from, at); len(gaps) > 0 {
		c.ledger.ReadGap(gaps[len(gaps)-1])
	}
}

// findLinkGaps looks for a monitor's gaps in the part of the feed that is replayed to it.
func (c *Conn) findLinkGaps(feed *fsm.Feed, m *Monitor, from, to fsm.Position) {
	sw := c.l.place.Switch
	subjects := []fsm.Subject{fsm.AnyGapSubject(sw)}
	if m.bounded() {
		subjects = []fsm.Subject{fsm.GapSubject(sw, ""), fsm.GapSubject(sw, m.Device)}
	}
	hasGap := slices.ContainsFunc(subjects, func(s fsm.Subject) bool {
		at, _ := c.l.d.Gaps.of(feed, s, from, to)
		return len(at) > 0
	})
	c.ledger.RestartMonitor(hasGap, time.Now())
}

// stepLinkGap gives the ledger an observation, after which it may owe a messagesLost.
func (c *Conn) stepLinkGap(served, statusChanges bool) {
	if !c.ledger.TracksGap() {
		return
	}
	v, s := c.View(), &c.Session
	o := ledger.Observation{
		Read: c.feed.at, End: v.Feed().Last(), Served: served, StatusChanges: statusChanges,
		Restarted: len(s.monitors.byXref) >= int(v.MonitorsOf(s.ID)),
	}
	if served && c.ledger.AwaitsResync() {
		d := s.monitors.awaitedDevice(v, c.l.place.Switch, c.ledger.AwaitedDevice())
		o.Resync = ledger.Resync{Device: d.GetId(), Recurs: d.GetEventsLost()}
	}
	c.ledger.StepGap(o, time.Now())
}

// awaitedDevice returns one of the monitors' devices that awaits its resync, or nil. To save searches, it
// prefers the previous result, and then the device that is probably resynced last.
func (t *monitors) awaitedDevice(v *fsm.State, sw, previous string) (last *fsm.Device) {
	if d, _ := v.Device(sw, previous); awaitsResync(v, d) && len(t.byDevice[previous])+t.unbounded > 0 {
		return d
	}
	consider := func(d *fsm.Device) {
		if awaitsResync(v, d) && d.Id > last.GetId() {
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
	return last
}

// awaitsResync reports whether the link has still to monitor or resync a device, which may be nil.
func awaitsResync(v *fsm.State, d *fsm.Device) bool {
	if v.Reported(d) {
		return d.EventsLost
	}
	return d != nil && v.Wanted(d) && !d.Refused && d.Silent == 0
}
