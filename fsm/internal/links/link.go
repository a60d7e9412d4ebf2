package links

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/clients/sessions"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// Links changes the links, and the epoch and status of their switches.
type Links struct {
	*state.Txn
	table       state.Writer[string, *fsmpb.Link]
	switchTable state.Writer[string, *fsmpb.Switch]
	eventTable  state.Writer[uint64, *fsmpb.Heard]
	noteTable   state.Writer[string, *fsmpb.Note]
	calls       *callmodel.Calls
	devices     *callmodel.Devices
	relay       *streams.Relay
	intents     *requests.Intents
	routes      *requests.Routes
	monitors    *sessions.Monitors
	gaps        GapLists

	copied *fsmpb.Link // made by this entry, so no view has it and facts may change it in place
}

// Tables are the tables that this package changes.
type Tables struct {
	Links      state.Writer[string, *fsmpb.Link]
	Switches   state.Writer[string, *fsmpb.Switch]
	SeenEvents state.Writer[uint64, *fsmpb.Heard]
	Notes      state.Writer[string, *fsmpb.Note]
}

// Deps are the lower layers that this package calls.
type Deps struct {
	Calls    *callmodel.Calls
	Devices  *callmodel.Devices
	Relay    *streams.Relay
	Intents  *requests.Intents
	Routes   *requests.Routes
	Monitors *sessions.Monitors
	Gaps     GapLists
}

// GapLists follows the switches' links.
type GapLists interface {
	// LinkClaimed precedes a claim.
	LinkClaimed(sw string)
	// LinkLost precedes the end of the active link.
	LinkLost(sw, reason string)
	// NoLink reports that no link has replaced the lost one.
	NoLink(sw string)
	// IsLossless reports whether a takeover is under way that has lost no event.
	IsLossless(sw string) bool
	// Trust keeps the devices verified across such a takeover.
	Trust(sw string)
}

// New returns the link layer.
func New(txn *state.Txn, w Tables, d Deps) *Links {
	return &Links{
		Txn: txn, table: w.Links, switchTable: w.Switches, eventTable: w.SeenEvents, noteTable: w.Notes,
		calls: d.Calls, devices: d.Devices, relay: d.Relay, intents: d.Intents, routes: d.Routes, monitors: d.Monitors, gaps: d.Gaps,
	}
}

// reconnectMS is how long a switch may be without a link in a mere failover.
const reconnectMS = state.Second

// Claim starts a new epoch of a link for the leader of a term. Facts of earlier epochs are refused
// from now on, and all of the switch's devices are unverified. Result.ID is the epoch.
func (t *Links) Claim(c *fsmpb.ClaimLink) state.Result {
	l, ok := t.Links.Get(c.Link)
	s, found := t.Switches.Get(c.Switch)
	switch {
	case !ok || !found || l.Switch != c.Switch:
		return state.Refuse("operation", "objectNotKnown", "claim link %.40q of switch %.40q: there is no such link", c.Link, c.Switch)
	case l.Disabled:
		return state.Refuse("systemResourceAvailibility", "resourceOutOfService", "claim link %s: it is disabled; enable it first", c.Link)
	}
	if t.IslandArriving(s.Island) {
		return state.Refuse("operation", "requestIncompatibleWithObject", "claim link %s: what the island of node %s had is still being taken in", c.Link, s.Island)
	}
	others := state.OfSwitch(t.Links.Values(), c.Switch)
	for _, o := range others {
		if c.Term < o.Term {
			return state.Refuse(state.FactStale, "term", "claim link %s for term %d: term %d claimed link %s", c.Link, c.Term, o.Term, o.Name)
		}
	}
	t.gaps.LinkClaimed(s.Name)
	t.Counters.Epoch++
	epoch, replaced := t.Counters.Epoch, s.Epoch
	for _, o := range others {
		if o.Rejections > 0 { // the login works
			o = t.table.Edit(o, func(o *fsmpb.Link) { o.Rejections, o.RejectedMs = 0, 0 })
		}
		if o.Name != c.Link && o.Up {
			t.SetUp(o, false, "link "+c.Link+" was claimed")
		}
	}
	l = t.table.Edit(t.SetUp(t.Links.At(c.Link), true, ""), func(l *fsmpb.Link) { l.Epoch, l.LastOrdinal, l.Node, l.Term = epoch, 0, c.Node, c.Term })
	t.convertServers(s, c)
	s = proto.CloneOf(t.Switches.At(s.Name))
	s.Interrupted, s.KeptIds = t.Level >= state.LevelContinuity && s.Epoch != 0 && !s.LinkUp && t.TimeMS-s.SinceMs > reconnectMS, 0
	s.Epoch, s.Link, s.LinkUp, s.LinkStatus, s.Ready, s.DownReason = epoch, l.Name, true, "", false, ""
	s.MonitorEpoch, s.NameEpoch = 0, 0
	t.ClearDeadline(fsmpb.DeadlineKind_LINGER, s.Name)
	t.ClearDeadline(fsmpb.DeadlineKind_FAILOVER, s.Name)
	t.emit(l)
	t.setStatus(s, state.StatusInitializing, "link claimed")
	t.intents.LinkClaimed(s.Name, c.Term)
	if t.Level >= state.LevelClaimEndsRoutes {
		t.routes.EpochChanged(s.Name) // a selection would now go out on another association
	}
	return state.Result{ID: epoch, Replaced: replaced}
}

// EndsEpoch reports whether a command claims a link of a switch, or reports its active link as lost, and is
// not from a former leader.
func (t *Links) EndsEpoch(c *fsmpb.Command, s *fsmpb.Switch) bool {
	if claim := c.GetClaimLink(); claim != nil {
		l := t.Links.At(claim.Link)
		return claim.Switch == s.Name && l.GetSwitch() == s.Name && !l.Disabled && claim.Term >= t.Links.At(s.Link).GetTerm()
	}
	r := c.GetLinkReport()
	return r != nil && !r.Up && !r.Rejected && r.OldEpoch == 0 && r.Link == s.Link && r.Epoch == s.Epoch
}

// SetUp records that a link is up, or why it is down.
func (t *Links) SetUp(l *fsmpb.Link, up bool, reason string) *fsmpb.Link {
	return t.table.Edit(l, func(l *fsmpb.Link) { l.Up, l.SinceMs, l.Reason = up, t.TimeMS, reason })
}

// setStatus stores a switch with a new status and reports it to the clients.
func (t *Links) setStatus(s *fsmpb.Switch, status, reason string) {
	t.PutStatus(s, status)
	t.EmitStatus(s, status, reason, "")
}

func (t *Links) PutStatus(s *fsmpb.Switch, status string) {
	if s.Status != status {
		s.Status, s.SinceMs = status, t.TimeMS
	}
	t.switchTable.Put(s)
}

// Report applies the leader's report on its link. A link that goes down ends its epoch, and must be
// claimed again.
func (t *Links) Report(c *fsmpb.LinkReport) state.Result {
	l, ok := t.Links.Get(c.Link)
	if !ok {
		return state.Refuse("operation", "objectNotKnown", "report on link %.40q: there is no such link", c.Link)
	}
	if c.Rejected && t.Level >= state.LevelLoginRetries {
		t.table.Edit(l, func(l *fsmpb.Link) { l.Rejections, l.RejectedMs = l.Rejections+1, t.TimeMS })
		return state.Result{}
	}
	if (c.Eventless != nil || c.Delivers) && t.Level >= state.LevelEventlessLinks {
		t.table.Edit(l, func(l *fsmpb.Link) { l.Eventless = c.Eventless })
		return state.Result{}
	}
	if c.OldEpoch != 0 || c.Closed {
		t.intents.EpochClosed(l.Switch, cmp.Or(c.OldEpoch, c.Epoch))
	}
	if c.OldEpoch != 0 {
		return state.Result{ID: c.OldEpoch}
	}
	s := t.Switches.At(l.Switch)
	switch {
	case c.Epoch == 0 || l.Epoch != c.Epoch || s.GetEpoch() != c.Epoch:
		return state.Refuse(state.FactStale, "epoch", "report on link %s: epoch %d is over", c.Link, c.Epoch)
	case c.Up && !l.Up:
		return state.Refuse(state.FactStale, "epoch", "report on link %s: it went down in epoch %d; claim it again", c.Link, c.Epoch)
	case c.Up && l.Reason != c.Reason:
		t.table.Edit(l, func(l *fsmpb.Link) { l.Reason = c.Reason })
		return state.Result{ID: c.Epoch}
	case c.Up || !l.Up:
		return state.Result{ID: c.Epoch}
	}
	l = t.backdateLastEvent(l, c.BacklogAgeMs)
	t.gaps.LinkLost(s.Name, c.Reason)
	l = t.SetUp(l, false, c.Reason)
	s = proto.CloneOf(s)
	s.LinkUp, s.Ready, s.DownReason = false, false, c.Reason
	// "disabled" would mean that the clients' monitors are gone, but they survive the outage.
	t.emit(l)
	t.setStatus(s, state.StatusPartiallyDisabled, c.Reason)
	t.StartLinger(s)
	if t.Level >= state.LevelRequestsWait {
		t.SetDeadline(fsmpb.DeadlineKind_FAILOVER, s.Name, t.TimeMS+reconnectMS)
	} else {
		t.FailoverExpired(s.Name)
	}
	return state.Result{ID: c.Epoch}
}

// FailoverExpired rejects what has waited for a link to replace the lost one.
func (t *Links) FailoverExpired(sw string) {
	if !t.LinkUp(sw) {
		t.gaps.NoLink(sw)
		t.monitors.LinkDown(sw)
		t.intents.RejectWaiting(sw)
	}
}

// emit emits a link's new state.
func (t *Links) emit(l *fsmpb.Link) {
	t.Emit(&fsmpb.Record{Switch: l.Switch, Kind: &fsmpb.Record_Link{Link: &fsmpb.LinkChange{
		Link: l.Name, Up: l.Up, Node: l.Node, Epoch: l.Epoch, Priority: l.Priority, Reason: l.Reason,
	}}})
}

// Ready reports to the switch's clients that monitors are up and live calls are verified or marked.
func (t *Links) Ready(c *fsmpb.SwitchReady) state.Result {
	s, ok := t.Switches.Get(c.Switch)
	if !ok || c.Epoch == 0 || s.Epoch != c.Epoch || !s.LinkUp {
		return state.Refuse(state.FactStale, "epoch", "switch %.40q ready: epoch %d is over", c.Switch, c.Epoch)
	}
	if s.Ready {
		return state.Result{ID: c.Epoch}
	}
	s = proto.CloneOf(s)
	s.Ready = true
	t.setStatus(s, clientStatus(s.LinkStatus), "")
	t.trustTakeover(s)
	return state.Result{ID: c.Epoch}
}

// clientStatus maps the switch's status to the one that clients receive. "enabled" means a restart
// of the switch, which affects only the link's monitors; "overloadRelieved" is a transition to
// normal.
func clientStatus(status string) string {
	switch status {
	case "", state.StatusEnabled, state.StatusOverloadRelieved:
		return state.StatusNormal
	}
	return status
}

// SystemStatus applies a SystemStatus of the switch.
func (t *Links) SystemStatus(src *callmodel.Source, status string) {
	switch status {
	case state.StatusMessagesLost:
		t.eventsLost(src)
		return
	case state.StatusDisabled, state.StatusPartiallyDisabled, state.StatusEnabled, state.StatusInitializing, state.StatusNormal,
		state.StatusOverloadImminent, state.StatusOverloadReached, state.StatusOverloadRelieved:
	default:
		t.Counters.Illegal++
		return
	}
	s := t.Switches.At(src.Switch)
	was := s.LinkStatus
	if was == status {
		return // a heartbeat
	}
	s = proto.CloneOf(s)
	s.LinkStatus = status
	if status == state.StatusEnabled || status == state.StatusDisabled {
		s.Interrupted = src.TracksGaps()
		t.monitorsLost(src)
	}
	// The end of an overload is forwarded in the switch's own words, even if it is reported twice.
	lifted := was == state.StatusOverloadRelieved && status == state.StatusNormal || status == state.StatusOverloadRelieved
	reason := "the switch says " + status
	switch mapped := clientStatus(status); {
	case !s.Ready || mapped == s.Status && !lifted:
		t.switchTable.Put(s)
	case status == state.StatusOverloadRelieved:
		t.PutStatus(s, mapped)
		t.EmitStatus(s, status, reason, "")
	default:
		t.setStatus(s, mapped, reason)
	}
}

// monitorsLost marks the link's monitors as gone, as "enabled" after a restart and "disabled" imply.
func (t *Links) monitorsLost(src *callmodel.Source) {
	sw := src.Switch
	src.VoidAllIDs()
	t.devices.EditEach(sw, func(d *fsmpb.Device) bool { return d.MonitoredEpoch != 0 }, func(d *fsmpb.Device) {
		src.MonitorEnded(d)
		d.VerifiedEpoch, d.Tries = 0, 0
	})
	for _, d := range slices.Collect(t.DevicesOf(sw)) {
		src.VoidUnobservedIDs(d)
	}
	t.unverifyCalls(sw)
}

// eventsLost makes all devices of a switch unverified, and on a CSTA switch begins their gaps.
func (t *Links) eventsLost(src *callmodel.Source) {
	sw := src.Switch
	src.VoidAllIDs()
	for _, d := range slices.Collect(t.DevicesOf(sw)) {
		if t.Reported(d) && src.TracksGaps() {
			src.BeginGap(d.Id)
			src.RequestSnapshots(d.Id)
		}
	}
	if t.Relayed(sw) {
		t.devices.EditEach(sw, func(d *fsmpb.Device) bool { return !d.Gap && t.Reported(d) }, func(d *fsmpb.Device) { d.Gap = true })
	}
	t.devices.EditEach(sw, func(d *fsmpb.Device) bool { return d.VerifiedEpoch != 0 || d.Tries != 0 }, func(d *fsmpb.Device) {
		d.VerifiedEpoch, d.Tries = 0, 0
	})
	t.unverifyCalls(sw)
}

func (t *Links) unverifyCalls(sw string) {
	for _, c := range state.OfSwitch(t.Calls.Values(), sw) {
		if c.Epoch != 0 {
			t.calls.Edit(c, func(c *fsmpb.Call) { c.Epoch = 0 })
		}
	}
}

// Resync requests a snapshot of one device, or of every watched device of a switch.
func (t *Links) Resync(c *fsmpb.RequestResync) state.Result {
	if _, ok := t.Switches.Get(c.Switch); !ok {
		return state.Refuse("operation", "objectNotKnown", "resync switch %.40q: there is no such switch", c.Switch)
	}
	routine := t.isRoutine(c)
	again := func(d *fsmpb.Device) {
		switch {
		case routine:
			callmodel.MarkForRecheck(d)
		case c.Audit && t.Switches.At(c.Switch).RanksCalls: // a relayed stream is repaired only if its difference lasts
			callmodel.MarkForResync(d)
		default:
			callmodel.MarkForResync(d)
			d.Gap = t.Relayed(c.Switch)
		}
		if t.Level >= state.LevelResyncRetriesMonitor {
			t.devices.RetryMonitor(d)
		}
	}
	if c.Device == "" {
		t.devices.EditEach(c.Switch, func(d *fsmpb.Device) bool { return t.Watched(c.Switch, d.Id) }, again)
		return state.Result{}
	}
	d, ok := t.Device(c.Switch, c.Device)
	if !ok {
		return state.Refuse("operation", "invalidDeviceID", "resync device %.40q of switch %s: there is no such device", c.Device, c.Switch)
	}
	forStuckCall := c.Audit && !t.hasUnauditedCall(d)
	d = t.devices.Edit(d, func(d *fsmpb.Device) {
		again(d)
		d.Audit = d.Audit || forStuckCall
	})
	if c.Audit {
		t.Counters.Audits++
	}
	return state.Result{ID: d.Resync}
}

// isRoutine reports whether a request casts no doubt on a CSTA device's events. A quiet call proves no loss,
// and a client's node cannot know yet whether a claim has left a gap.
func (t *Links) isRoutine(c *fsmpb.RequestResync) bool {
	if t.Level < state.LevelContinuity || !state.SpeaksCSTA(t.Switches.At(c.Switch)) {
		return false
	}
	return c.ForClient || c.Audit && t.Level >= state.LevelStuckCallGaps
}
