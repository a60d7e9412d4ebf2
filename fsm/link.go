package fsm

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// systemStatus values (ECMA-323; meanings of ECMA-269 12.2.28).
const (
	StatusDisabled          = "disabled"
	StatusPartiallyDisabled = "partiallyDisabled"
	StatusEnabled           = "enabled"
	StatusInitializing      = "initializing"
	StatusMessagesLost      = "messagesLost"
	StatusNormal            = "normal"
	StatusOverloadImminent  = "overloadImminent"
	StatusOverloadReached   = "overloadReached"
	StatusOverloadRelieved  = "overloadRelieved"
)

// links are the links of the switches, and with them what a switch is to its clients.
type links struct {
	*txn
	*table[string, *Link]
}

func copyLink(l *Link) *Link {
	return &Link{
		Name: l.Name, Switch: l.Switch, Address: l.Address, Priority: l.Priority, Disabled: l.Disabled,
		Settings: l.Settings, Epoch: l.Epoch, LastOrdinal: l.LastOrdinal, Node: l.Node, Term: l.Term,
		Up: l.Up, SinceMs: l.SinceMs, Reason: l.Reason,
	}
}

// claim starts a new epoch of a link for the leader of a term. Nothing that
// an earlier epoch said counts from here on, and everything of the switch is
// unverified. Result.ID is the epoch.
func (t links) claim(c *fsmpb.ClaimLink) Result {
	l, ok := t.links.get(c.Link)
	s, found := t.switches.get(c.Switch)
	switch {
	case !ok || !found || l.Switch != c.Switch:
		return refuse("operation", "objectNotKnown", "claim link %.40q of switch %.40q: there is no such link", c.Link, c.Switch)
	case l.Disabled:
		return refuse("systemResourceAvailibility", "resourceOutOfService", "claim link %s: it is disabled; enable it first", c.Link)
	}
	if t.arriving(s.Island) {
		return refuse("operation", "requestIncompatibleWithObject", "claim link %s: what the island of node %s had is still being taken in", c.Link, s.Island)
	}
	others := ofSwitch(t.Links(), c.Switch)
	for _, o := range others {
		if c.Term < o.Term {
			return refuse(FactStale, "term", "claim link %s for term %d: term %d claimed link %s", c.Link, c.Term, o.Term, o.Name)
		}
	}
	t.counters.Epoch++
	epoch := t.counters.Epoch
	for _, o := range others {
		if o.Name != c.Link && o.Up {
			t.turn(o, false, "link "+c.Link+" was claimed")
		}
	}
	l = t.edit(t.turn(l, true, ""), func(l *Link) { l.Epoch, l.LastOrdinal, l.Node, l.Term = epoch, 0, c.Node, c.Term })
	s = proto.CloneOf(s)
	s.Epoch, s.Link, s.LinkUp, s.LinkStatus, s.Ready, s.DownReason = epoch, l.Name, true, "", false, ""
	s.MonitorEpoch, s.NameEpoch = 0, 0
	t.clearDeadline(fsmpb.DeadlineKind_LINGER, s.Name)
	for _, i := range t.intents.of(s.Name) {
		if i.Term < c.Term {
			t.intents.hasten(i)
		}
	}
	t.tell(l)
	t.setStatus(s, StatusInitializing, "link claimed")
	if t.level >= levelMended {
		t.routes.over(s.Name) // a router that selects now would do so on another association
	}
	return Result{ID: epoch}
}

// turn notes that a link is up, or why it is down.
func (t links) turn(l *Link, up bool, reason string) *Link {
	return t.edit(l, func(l *Link) { l.Up, l.SinceMs, l.Reason = up, t.timeMS, reason })
}

// setStatus stores a switch with another status and tells its clients.
func (t links) setStatus(s *Switch, status, reason string) {
	t.putStatus(s, status)
	t.tellStatus(s, status, reason, "")
}

func (t links) putStatus(s *Switch, status string) {
	if s.Status != status {
		s.Status, s.SinceMs = status, t.timeMS
	}
	t.switches.put(s)
}

func (t links) tellStatus(s *Switch, status, reason, device string) {
	t.emit(&Record{Switch: s.Name, Kind: &fsmpb.Record_Status{Status: &fsmpb.StatusChange{
		Status: status, Reason: reason, Link: s.Link, Epoch: s.Epoch, Device: device,
	}}})
}

// report applies what the leader saw of its link. An epoch whose link went
// down is over: the link must be claimed again.
func (t links) report(c *fsmpb.LinkReport) Result {
	l, ok := t.links.get(c.Link)
	if !ok {
		return refuse("operation", "objectNotKnown", "report on link %.40q: there is no such link", c.Link)
	}
	if c.OldEpoch != 0 || c.Closed {
		t.closed(l.Switch, cmp.Or(c.OldEpoch, c.Epoch))
	}
	if c.OldEpoch != 0 {
		return Result{ID: c.OldEpoch}
	}
	s := t.switches.at(l.Switch)
	switch {
	case c.Epoch == 0 || l.Epoch != c.Epoch || s.GetEpoch() != c.Epoch:
		return refuse(FactStale, "epoch", "report on link %s: epoch %d is over", c.Link, c.Epoch)
	case c.Up && !l.Up:
		return refuse(FactStale, "epoch", "report on link %s: it went down in epoch %d; claim it again", c.Link, c.Epoch)
	case c.Up && l.Reason != c.Reason:
		t.edit(l, func(l *Link) { l.Reason = c.Reason })
		return Result{ID: c.Epoch}
	case c.Up || !l.Up:
		return Result{ID: c.Epoch}
	}
	l = t.turn(l, false, c.Reason)
	s = proto.CloneOf(s)
	s.LinkUp, s.Ready, s.DownReason = false, false, c.Reason
	// Not disabled, which would tell clients that their monitors are gone: they
	// live on and report nothing while the switch can't be reached.
	t.tell(l)
	t.setStatus(s, StatusPartiallyDisabled, c.Reason)
	t.linger(s)
	t.devices.refuseWaiting(s.Name)
	return Result{ID: c.Epoch}
}

// tell tells readers of the feed what became of a link.
func (t links) tell(l *Link) {
	t.emit(&Record{Switch: l.Switch, Kind: &fsmpb.Record_Link{Link: &fsmpb.LinkChange{
		Link: l.Name, Up: l.Up, Node: l.Node, Epoch: l.Epoch, Priority: l.Priority, Reason: l.Reason,
	}}})
}

// ready tells the switch's clients that monitors are up and live calls
// are verified or marked.
func (t links) ready(c *fsmpb.SwitchReady) Result {
	s, ok := t.switches.get(c.Switch)
	if !ok || c.Epoch == 0 || s.Epoch != c.Epoch || !s.LinkUp {
		return refuse(FactStale, "epoch", "switch %.40q ready: epoch %d is over", c.Switch, c.Epoch)
	}
	if s.Ready {
		return Result{ID: c.Epoch}
	}
	s = proto.CloneOf(s)
	s.Ready = true
	t.setStatus(s, heardStatus(s.LinkStatus), "")
	return Result{ID: c.Epoch}
}

// heardStatus is what clients are told while the link says status. Enabled is
// the switch's own restart: it concerns the link's monitors, not the clients'.
// overloadRelieved is about the moment: from then on all is normal.
func heardStatus(status string) string {
	switch status {
	case "", StatusEnabled, StatusOverloadRelieved:
		return StatusNormal
	}
	return status
}

// status applies a SystemStatus of the switch.
func (t links) status(src *source, status string) {
	switch status {
	case StatusMessagesLost:
		t.eventsLost(src.sw)
		return
	case StatusDisabled, StatusPartiallyDisabled, StatusEnabled, StatusInitializing, StatusNormal,
		StatusOverloadImminent, StatusOverloadReached, StatusOverloadRelieved:
	default:
		t.counters.Illegal++
		return
	}
	s := t.switches.at(src.sw)
	was := s.LinkStatus
	if was == status {
		return // a heartbeat
	}
	s = proto.CloneOf(s)
	s.LinkStatus = status
	if status == StatusEnabled || status == StatusDisabled {
		t.unmonitored(src.sw)
	}
	// What ends an overload is told in the switch's own words, and both of them
	// if it says so twice.
	lifted := was == StatusOverloadRelieved && status == StatusNormal || status == StatusOverloadRelieved
	reason := "the switch says " + status
	switch heard := heardStatus(status); {
	case !s.Ready || heard == s.Status && !lifted:
		t.switches.put(s)
	case status == StatusOverloadRelieved:
		t.putStatus(s, heard)
		t.tellStatus(s, status, reason, "")
	default:
		t.setStatus(s, heard, reason)
	}
}

// unmonitored takes the link's monitors for gone: enabled after a restart says
// that none is outstanding, disabled that those that are report nothing more.
func (t links) unmonitored(sw string) {
	t.eachDevice(sw, func(d *Device) bool { return d.MonitoredEpoch != 0 }, func(d *Device) {
		d.MonitoredEpoch, d.VerifiedEpoch, d.Tries = 0, 0, 0
	})
	t.unverifyCalls(sw)
}

// eventsLost makes everything of a switch unverified. Clients hear of it only
// if the snapshots that follow can't prove the state right.
func (t links) eventsLost(sw string) {
	if t.relay.on(sw) {
		t.eachDevice(sw, func(d *Device) bool { return !d.Gap && t.reported(d) }, func(d *Device) { d.Gap = true })
	}
	t.eachDevice(sw, func(d *Device) bool { return d.VerifiedEpoch != 0 || d.Tries != 0 }, func(d *Device) {
		d.VerifiedEpoch, d.Tries = 0, 0
	})
	t.unverifyCalls(sw)
}

func (t links) unverifyCalls(sw string) {
	for _, c := range ofSwitch(t.Calls(), sw) {
		if c.Epoch != 0 {
			t.calls.edit(c, func(c *Call) { c.Epoch = 0 })
		}
	}
}

// eachDevice changes the devices of a switch that want it.
func (t links) eachDevice(sw string, want func(*Device) bool, change func(*Device)) {
	for _, d := range slices.Collect(t.Devices(sw)) {
		if want(d) {
			t.devices.edit(d, change)
		}
	}
}

// resync asks for new snapshots of one device, or of every watched
// device of a switch.
func (t links) resync(c *fsmpb.RequestResync) Result {
	if _, ok := t.switches.get(c.Switch); !ok {
		return refuse("operation", "objectNotKnown", "resync switch %.40q: there is no such switch", c.Switch)
	}
	again := func(d *Device) {
		compareAgain(d)
		d.Gap = t.relay.on(c.Switch)
		if t.level >= levelMended {
			d.Refused, d.RefusedEpoch = false, 0 // its monitor is tried again
		}
	}
	if c.Device == "" {
		t.eachDevice(c.Switch, func(d *Device) bool { return t.devices.watched(c.Switch, d.Id) }, again)
		return Result{}
	}
	d, ok := t.Device(c.Switch, c.Device)
	if !ok {
		return refuse("operation", "invalidDeviceID", "resync device %.40q of switch %s: there is no such device", c.Device, c.Switch)
	}
	d = t.devices.edit(d, func(d *Device) {
		again(d)
		d.Audit = d.Audit || c.Audit
	})
	if c.Audit {
		t.counters.Audits++
	}
	return Result{ID: d.Resync}
}
