package tracks

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/identity"
	"github.com/holdline/holdline/fsm/internal/state"
)

const unknownState = fsmpb.ConnectionState_STATE_UNKNOWN

// track is one life of an undecided call ID, as far as the rows show it. The earliest evidence counts,
// because it is the nearest to the gap.
type track struct {
	identity.Track
	devices []string // whose snapshots would list it
	present []string // the monitors that have yet to carry its end
	endedAt uint64   // the ordinal of the fact that ended it, or merged it with another call
	listed  bool     // a snapshot of the link has it
	forced  bool
	merged  bool // a transfer or conference has ended it

	inGap   bool // one of its devices has a gap
	verdict identity.Verdict
	awaited []string
}

func newTrack(id string, forced bool) *track {
	k := &track{forced: forced}
	k.ID, k.OnlyExits = id, true
	return k
}

func (k *track) waits() bool { return len(k.awaited) > 0 }

// isAbout reports whether a call ID is that of an event's call, or of one that the event merges.
func isAbout(e *fsmpb.CallEvent, id string) bool {
	return e.GetSubject().GetCall() == id || e.GetSecondaryOld().GetCall() == id && e.Subject != nil
}

// add takes the evidence of a row that has the track's ID. It reports false if the row is about a later call.
func (k *track) add(src *callmodel.Source, r *row) bool {
	e, s, route := r.Fact.GetCall(), listing(r.Fact), r.Fact.GetRouteRequested()
	switch {
	case k.endedAt != 0:
		return s != nil && s.Began < k.endedAt
	case s != nil:
		// A client's snapshot can lack details that the switch has, so an equal ID in it is too little.
		complete := r.Fact.GetOutcome() == nil
		switch i := slices.IndexFunc(s.Calls, func(c *fsmpb.SnapshotCall) bool { return c.GetCall() == k.ID }); {
		case i < 0:
		case complete || s.Calls[i].Linkage != "" || state.IsDevice(s.Calls[i].Far):
			k.listed = k.listed || complete
			k.addListing(src, r.Device, s.Calls[i])
		default:
			k.devices = withName(k.devices, r.Device)
		}
	case route.GetCall().GetCall() == k.ID:
		k.addEnds(src, route.Calling, state.DeviceParty(route.Device))
	case callmodel.IsMerger(e.GetType()) && isAbout(e, k.ID):
		k.addMerger(src, r.Device, e)
		k.merged = true
		k.endedAt = r.Fact.Ordinal
	case callmodel.IsMerger(e.GetType()) && callmodel.ResultCallID(e) == k.ID:
		k.Progress = cmp.Or(k.Progress, identity.Announced)
	case isAbout(e, k.ID):
		if ended := k.addEvent(src, r.Device, e); ended {
			k.endedAt = r.Fact.Ordinal
		}
		r.leavesUnknown = k.OnlyExits
	case r.Device != "": // the message only mentions the call
		k.devices = withName(k.devices, r.Device)
	}
	return true
}

func withName(list []string, name string) []string {
	if slices.Contains(list, name) {
		return list
	}
	return append(list, name)
}

// addMonitor notes a device that is in the call. arrives means that the fact brings the call to it.
func (k *track) addMonitor(src *callmodel.Source, device string, arrives bool) {
	if device == "" {
		return
	}
	if !k.Has(device) || !slices.Contains(k.devices, device) {
		k.Continuous = k.Continuous || !arrives && src.IsContinuous(device)
	}
	k.devices, k.present = withName(k.devices, device), withName(k.present, device)
}

func (k *track) addParty(src *callmodel.Source, name, alias string, st fsmpb.ConnectionState) {
	if !state.ValidName(name) || len(k.Parties) >= state.MaxParties {
		return
	}
	if i := slices.IndexFunc(k.Parties, func(p identity.Party) bool { return p.Name == name }); i < 0 {
		k.Parties = append(k.Parties, identity.Party{Name: name, Alias: alias, State: st, DN: !src.External(src.Switch, name)})
	} else if k.Parties[i].State == unknownState {
		k.Parties[i].State = st
	}
}

func (k *track) addEnds(src *callmodel.Source, calling, called *fsmpb.Party) {
	k.Calling, k.Called = cmp.Or(k.Calling, callerName(src, calling)), cmp.Or(k.Called, nameOf(src, called))
}

func (k *track) addLinkage(linkage string) {
	if len(linkage) <= state.MaxName {
		k.Linkage = cmp.Or(k.Linkage, linkage)
	}
}

func nameOf(src *callmodel.Source, p *fsmpb.Party) string {
	if !state.IsDevice(p) {
		return ""
	}
	return src.DeviceID(src.Switch, p.Id)
}

func callerName(src *callmodel.Source, p *fsmpb.Party) string {
	if p.GetKind() == fsmpb.Party_RESTRICTED {
		return identity.Withheld
	}
	return nameOf(src, p)
}

// addListing takes a call in a device's snapshot.
func (k *track) addListing(src *callmodel.Source, device string, s *fsmpb.SnapshotCall) {
	k.OnlyExits = false
	k.addMonitor(src, device, false)
	k.addParty(src, device, s.Connection, s.State)
	k.addEnds(src, s.Calling, s.Called)
	k.addLinkage(s.Linkage)
	if s.State == fsmpb.ConnectionState_INITIATED {
		k.Calling, k.Progress = cmp.Or(k.Calling, device), cmp.Or(k.Progress, identity.Dialling)
	}
	for _, p := range s.Parties {
		if p.GetState() != fsmpb.ConnectionState_NULL && (p.Connection == "" || p.Connection != s.Connection) {
			k.addParty(src, src.DeviceID(src.Switch, p.Device), p.Connection, p.State)
		}
	}
	if !s.Detailed {
		k.addParty(src, nameOf(src, s.Far), "", unknownState)
	}
}

// addEvent takes a device's copy of an event, and reports whether the call has ended for all monitors. A
// diverted call goes on.
func (k *track) addEvent(src *callmodel.Source, via string, e *fsmpb.CallEvent) (ended bool) {
	subject, exit := src.PlainSubjectOf(e), callmodel.Clears(e.Type)
	if len(k.Parties) == 0 {
		k.Progress = progressBefore(src, e, subject)
	}
	k.OnlyExits = k.OnlyExits && exit
	k.addEnds(src, e.Calling, e.Called)
	k.addLinkage(e.Linkage)
	if callmodel.Originates(e.Type) {
		k.Calling = cmp.Or(k.Calling, subject)
	}
	to, _ := callmodel.TargetState(e, subject)
	if e.Type == fsmpb.EventType_DELIVERED && subject == via && !k.Has(via) && src.Level >= state.LevelArrivals {
		k.Arrivals = append(k.Arrivals, via)
	}
	follows := subject != via && !exit && e.HasLocal && e.Local == fsmpb.ConnectionState_NULL // it is no party
	if !follows {
		k.addMonitor(src, via, subject == via && callmodel.CanStartCall(e.Type) && e.Type != fsmpb.EventType_ORIGINATED)
	}
	k.addParty(src, subject, "", stateBefore(e.Type, to))
	if !follows {
		k.addParty(src, via, "", localState(e, to))
	}
	if !exit || subject != via && e.Type != fsmpb.EventType_CALL_CLEARED {
		return false
	}
	k.present = slices.DeleteFunc(k.present, func(d string) bool { return d == via })
	return len(k.present) == 0 && e.Type != fsmpb.EventType_DIVERTED
}

// progressBefore is the furthest that a call can have got before its first event after a gap.
func progressBefore(src *callmodel.Source, e *fsmpb.CallEvent, subject string) identity.Progress {
	switch e.Type {
	case fsmpb.EventType_SERVICE_INITIATED:
		return identity.Announced
	case fsmpb.EventType_ORIGINATED:
		return identity.Dialling
	case fsmpb.EventType_DELIVERED, fsmpb.EventType_OFFERED, fsmpb.EventType_QUEUED:
		isFirst := e.Cause == callmodel.CauseNewCall || e.Cause == callmodel.CauseConsultation && src.Level >= state.LevelArrivals
		if isFirst && !state.IsDevice(e.LastRedirection) && cmp.Or(nameOf(src, e.Called), subject) == subject {
			return identity.Dialling
		}
	}
	return 0
}

// stateBefore is the state that an event presupposes of its subject, or else the one in which it leaves it.
func stateBefore(typ fsmpb.EventType, to fsmpb.ConnectionState) fsmpb.ConnectionState {
	switch typ {
	case fsmpb.EventType_ORIGINATED:
		return fsmpb.ConnectionState_INITIATED
	case fsmpb.EventType_ESTABLISHED, fsmpb.EventType_DIVERTED:
		return fsmpb.ConnectionState_ALERTING
	case fsmpb.EventType_HELD:
		return fsmpb.ConnectionState_CONNECTED
	case fsmpb.EventType_RETRIEVED:
		return fsmpb.ConnectionState_HOLD
	}
	return cmp.Or(to, unknownState)
}

// localState is the monitored device's state in an event that leaves another party in the state to. Some
// switches report that one instead.
func localState(e *fsmpb.CallEvent, to fsmpb.ConnectionState) fsmpb.ConnectionState {
	if !e.HasLocal || e.Local == to && to != fsmpb.ConnectionState_CONNECTED {
		return unknownState
	}
	return cmp.Or(e.Local, unknownState)
}

// addMerger takes a transfer or conference of which the track is an old call.
func (k *track) addMerger(src *callmodel.Source, via string, e *fsmpb.CallEvent) {
	controller, st := cmp.Or(nameOf(src, e.Device), src.PlainSubjectOf(e)), fsmpb.ConnectionState_CONNECTED
	if k.ID == e.Subject.GetCall() && e.SecondaryOld.GetCall() != "" {
		st = fsmpb.ConnectionState_HOLD
	}
	parties := src.PartiesFrom(e, k.ID)
	if via == controller || slices.Contains(parties, via) || len(e.Connections) == 0 {
		k.addMonitor(src, via, false)
	}
	if src.Level >= state.LevelMergersInGaps && src.Watched(src.Switch, controller) && !src.HasNoGap(controller) {
		k.devices = withName(k.devices, controller) // the merger needs that device's calls
	}
	k.OnlyExits = false
	k.addParty(src, controller, "", st)
	for _, name := range parties {
		k.addParty(src, src.DeviceID(src.Switch, name), "", unknownState)
	}
	// The linkage ID is the result's. If no call has it, the parties may have met again in the gap.
	if k.ID == callmodel.ResultCallID(e) && src.InGap(via) && len(src.CallsWithTrait(state.LinkageTrait(src.Switch, e.Linkage))) == 0 {
		k.addLinkage(e.Linkage)
	}
}
