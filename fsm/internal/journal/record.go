package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// maxParties bounds the present and former parties of a record. A standing conference forgets its
// earliest former ones, external parties first, because readers find their calls by the DNs.
const maxParties = 2 * state.MaxParties

// record is a private copy of a call's record while one feed record changes it. Its lists are
// shared, so a change replaces them.
type record struct {
	*fsmpb.CallRecord
	s *state.Data // for the kinds and agents of devices

	missedFrom uint32 // for its next event
	eventMS    int64  // the time of its next event; 0: that of the present fact
	isDerived  bool   // it is the record of a joined call
}

// newRecord returns the record of a call whose durations count from now.
func newRecord(id uint64, sw string, beganMS int64, now state.Instant) *fsmpb.CallRecord {
	return &fsmpb.CallRecord{Id: id, Switch: sw, BeganMs: beganMS, ChangedMs: now.WallMS, SteppedMs: now.SteppedMS, Outcome: fsmpb.CallRecord_ABANDONED}
}

// lastChange is the time up to which a record's durations count.
func lastChange(c *fsmpb.CallRecord) state.Instant {
	return state.Instant{WallMS: c.ChangedMs, SteppedMS: c.SteppedMs}
}

func edit(s *state.Data, c *fsmpb.CallRecord, at state.Instant) record {
	r := record{s: s, CallRecord: &fsmpb.CallRecord{
		Id: c.Id, Switch: c.Switch, Sequence: c.Sequence, Direction: c.Direction, Calling: c.Calling, Called: c.Called,
		CallingName: c.CallingName, CallingWithheld: c.CallingWithheld, Withheld: c.Withheld, Parties: c.Parties, Queue: c.Queue,
		AnsweredBy: c.AnsweredBy, Agent: c.Agent, HungUpBy: c.HungUpBy, Outcome: c.Outcome, Cause: c.Cause, Gap: c.Gap, Into: c.Into,
		BeganMs: c.BeganMs, AnsweredMs: c.AnsweredMs, ChangedMs: c.ChangedMs, SteppedMs: c.SteppedMs, Ended: c.Ended, WaitMs: c.WaitMs, TalkMs: c.TalkMs,
		HoldMs: c.HoldMs, Offered: c.Offered, Data: c.Data, DataSequence: c.DataSequence, FirstEvent: c.FirstEvent,
		Suspended: c.Suspended, Found: c.Found, SeenGap: c.SeenGap, AtGap: c.AtGap, HangUpUnknown: c.HangUpUnknown,
		Visits: c.Visits, SwitchCallIds: c.SwitchCallIds, LinkageIds: c.LinkageIds, ConsultedFrom: c.ConsultedFrom, DirectionFinal: c.DirectionFinal,
		Continues: c.Continues, Dialogs: c.Dialogs, Legs: c.Legs, Distributed: c.Distributed,
	}}
	r.elapse(at)
	return r
}

// elapse adds the time since the last change to the durations. A fact that a standby buffered can
// be older than that change, and then takes no time.
func (r record) elapse(to state.Instant) {
	ms := to.Since(lastChange(r.CallRecord))
	if ms < 0 {
		to.WallMS, ms = to.WallMS-ms, 0
	}
	r.ChangedMs, r.SteppedMs = to.WallMS, to.SteppedMS
	r.elapseVisits(ms)
	switch {
	case r.HungUpBy != "":
	case r.Outcome == fsmpb.CallRecord_ANSWERED:
		r.TalkMs += ms
		if r.count(fsmpb.ConnectionState_HOLD) > 0 {
			r.HoldMs += ms
		}
	case r.Outcome == fsmpb.CallRecord_ABANDONED && r.Offered:
		r.WaitMs += ms
	}
}

// party returns a present or former party, or nil.
func (r record) party(device string) *fsmpb.CallParty {
	for _, p := range r.Parties {
		if p.Device == device {
			return p
		}
	}
	return nil
}

// count is the number of parties in one of some states, apart from queues.
func (r record) count(states ...fsmpb.ConnectionState) (n int) {
	for _, p := range r.Parties {
		if !p.Queue && slices.Contains(states, p.State) {
			n++
		}
	}
	return n
}

// kind returns the kind of one of the switch's devices. Any other party counts as a trunk, like an
// unprovisioned one whose monitor the switch has rejected.
func (r record) kind(device string) fsmpb.DeviceKind {
	if d, ok := r.s.DeviceByID(r.Switch, device); ok && (d.Provisioned || !d.Refused) {
		return d.Kind
	}
	return fsmpb.DeviceKind_TRUNK
}

// setParty gives a party a state, and adds it if it is new.
func (r record) setParty(device string, to fsmpb.ConnectionState) {
	old := r.party(device)
	if old != nil && old.State == to {
		return
	}
	kind := r.kind(device)
	p := &fsmpb.CallParty{
		Device: device, State: to, Agent: old.GetAgent(), Joined: cmp.Or(old.GetJoined(), r.Sequence+1),
		Dn: kind != fsmpb.DeviceKind_TRUNK, Queue: kind == fsmpb.DeviceKind_ACD || kind == fsmpb.DeviceKind_ROUTE_POINT,
	}
	if d, _ := r.s.DeviceByID(r.Switch, device); len(d.GetAgents()) > 0 && !p.Queue {
		p.Agent = cmp.Or(p.Agent, d.Agents[0].AgentId)
	}
	if to == fsmpb.ConnectionState_NULL {
		p.Left = r.Sequence + 1
	}
	r.Parties = slices.Clone(r.Parties)
	if old != nil {
		r.Parties[slices.Index(r.Parties, old)] = p
		return
	}
	if len(r.Parties) >= maxParties {
		first := slices.IndexFunc(r.Parties, func(p *fsmpb.CallParty) bool { return p.Left != 0 && !p.Dn })
		if first < 0 {
			first = max(slices.IndexFunc(r.Parties, func(p *fsmpb.CallParty) bool { return p.Left != 0 }), 0)
		}
		r.Parties = slices.Delete(r.Parties, first, first+1)
	}
	r.Parties = append(r.Parties, p)
}

// setParties takes the parties of a change, which lists all that are in the call. A party that it
// omits has left or got its name. The events that are reconstructed for a renamed party list only that one.
func (r record) setParties(ch *fsmpb.CallChange) {
	listed := r.partiesAfter(ch)
	for _, p := range r.Parties {
		stays := ch.Reconstructed && state.HasDevice(r.s.Calls.At(r.Id).GetConnections(), p.Device)
		if !stays && !slices.ContainsFunc(listed, func(h *fsmpb.Hearer) bool { return h.Device == p.Device }) {
			r.setParty(p.Device, fsmpb.ConnectionState_NULL)
		}
	}
	if queue := r.queueOf(ch); queue != "" && r.party(queue) == nil {
		r.setParty(queue, fsmpb.ConnectionState_NULL) // an agent was free, so the call only passed it
	}
	for _, h := range listed {
		r.setParty(h.Device, h.State)
	}
}

// identify takes the numbers and the name that a change adds. The first ones count.
func (r record) identify(ch *fsmpb.CallChange) {
	if len(ch.Withheld) > 0 {
		known := r.Withheld
		r.Withheld = ch.Withheld // first, so that pseudonyms agree with the model's
		r.keepWithheld(known)
	}
	switch {
	case ch.Calling.GetKind() == fsmpb.Party_RESTRICTED && (r.Calling == "" || r.AnsweredBy == ""):
		r.CallingWithheld = true
	case r.Calling != "" || r.CallingWithheld:
	case originates(ch.Type):
		r.Calling = ch.Device
	case state.IsDevice(ch.Calling) && r.AnsweredBy == "":
		r.Calling = ch.Calling.Id
	}
	if r.Called == "" && state.IsDevice(ch.Called) {
		r.Called = ch.Called.Id
	}
	// After a transfer, a change may still have the name of the party that made the consultation.
	mayBeCallers := r.CallingName == "" && (r.s.Level < state.LevelOwnCallerName || r.Calling == "" || !state.IsDevice(ch.Calling) && ch.ResultCall == 0)
	for _, v := range ch.Data.GetVariables() {
		if v.Name == callmodel.NameVariable && len(v.Value) <= state.MaxName && (mayBeCallers || state.IsParty(ch.Calling, r.Calling)) {
			r.CallingName = validText(v.Value)
		}
	}
	r.setDirection()
	r.noteDistribution(ch)
	r.noteReferences(ch)
	r.noteLegs(ch.Course.GetLegs()...)
}

// keepWithheld adds parties that withhold their numbers. The model forgets them when linger clears their
// call, but a record can still name them.
func (r record) keepWithheld(parties []string) {
	for _, p := range parties {
		if r.s.Level >= state.LevelSuspendedRecords && !slices.Contains(r.Withheld, p) && len(r.Withheld) < maxParties {
			r.Withheld = append(slices.Clip(r.Withheld), p)
		}
	}
}

// validText replaces what is not UTF-8, which no protobuf string may hold.
func validText(b []byte) string { return string([]rune(string(b))) }

func originates(t fsmpb.EventType) bool {
	return t == fsmpb.EventType_SERVICE_INITIATED || t == fsmpb.EventType_ORIGINATED
}

// setDirection decides the direction, which an answer or a merger makes final.
func (r record) setDirection() {
	otherDN := func(p *fsmpb.CallParty) bool { return p.Dn && p.Device != r.Calling }
	switch {
	case r.AnsweredBy != "", r.DirectionFinal:
	case r.kind(r.Calling) == fsmpb.DeviceKind_TRUNK:
		r.Direction = fsmpb.CallRecord_INBOUND
	case r.kind(r.Called) != fsmpb.DeviceKind_TRUNK || slices.ContainsFunc(r.Parties, otherDN):
		r.Direction = fsmpb.CallRecord_INTERNAL
	default:
		r.Direction = fsmpb.CallRecord_OUTBOUND
	}
}

// queueOf returns the queue that a change shows its call to wait in, or "".
func (r record) queueOf(ch *fsmpb.CallChange) string {
	switch ch.Type {
	case fsmpb.EventType_QUEUED:
		if ch.Cause != "park" && ch.Cause != "campOn" {
			return ch.Device
		}
	case fsmpb.EventType_DELIVERED:
		for _, id := range []string{ch.Device, ch.LastRedirection.GetId()} {
			if r.kind(id) == fsmpb.DeviceKind_ACD && (id == ch.Device || !ch.RedirectedByOrigin) {
				return id
			}
		}
	}
	return ""
}

// inherit makes the result of a transfer the call of the party that was transferred, whichever ID
// the switch keeps. from is the call that the transferring device held.
func (r record) inherit(from *fsmpb.CallRecord, controller string) {
	r.Calling, r.Called, r.CallingName, r.CallingWithheld = from.Calling, from.Called, from.CallingName, from.CallingWithheld
	r.Direction, r.Queue, r.Gap = from.Direction, cmp.Or(r.Queue, from.Queue), r.Gap || from.Gap
	r.DirectionFinal = r.s.Level >= state.LevelInheritedDirection
	r.ConsultedFrom = from.ConsultedFrom
	if r.Calling == controller && r.Direction == fsmpb.CallRecord_INTERNAL {
		r.Calling, r.Called, r.CallingName, r.CallingWithheld = from.Called, controller, "", false
		stays := func(p *fsmpb.CallParty) bool { return p.Left == 0 && p.Device != controller }
		left := func(p *fsmpb.CallParty) bool { return p.Left != 0 && p.Device == from.Called }
		if i := slices.IndexFunc(from.Parties, stays); i >= 0 && r.DirectionFinal && slices.ContainsFunc(from.Parties, left) {
			r.Calling = from.Parties[i].Device
		}
	}
}
