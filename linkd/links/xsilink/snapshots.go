package xsilink

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// callSnapshot maps all that a user has.
func (vs *views) callSnapshot(device string, e *xsi.CallSnapshot) []*fsmpb.Fact {
	s := &fsmpb.DeviceSnapshot{Device: device}
	before := vs.of(device)
	v := &view{agent: before.agent, agentKnown: before.agentKnown, whole: true, left: before.left}
	vs.byDevice[device] = v
	if e.Conference != nil && e.Conference.State != xsi.ConferenceOver {
		v.conference = &conference{members: members(e.Conference), held: e.Conference.State == xsi.ConferenceHeld}
	}
	for i := range e.Calls {
		call := &e.Calls[i]
		_, h := v.note(vs.link, call)
		if was := before.half(h.id); was != nil {
			h.follows(was)
			h.old, h.noControl = was.old, was.noControl || lostControl(was, h)
		}
		h.old = h.old || resyncs(e.Type)
		if own(h) == fsmpb.ConnectionState_NULL || v.conference.has(h.id) {
			continue
		}
		s.Calls = append(s.Calls, vs.snapshotCall(device, h, call))
	}
	if call := vs.snapshotConference(device, v); call != nil {
		s.Calls = append(s.Calls, call)
	}
	if s.AgentsKnown = v.agentKnown; v.agent != nil {
		s.Agents = []*fsmpb.Agent{v.agent}
	}
	return vs.subs.complete(s)
}

// lostControl tells whether what could be done with a half can't be any more, though
// it is where it was.
func lostControl(was, is *half) bool {
	return was.old && was.state == is.state && (was.allowAnswer && !is.allowAnswer || was.allowTalk && !is.allowTalk)
}

// snapshotCall is a call in which a user has one part.
func (vs *views) snapshotCall(device string, h *half, call *xsi.Call) *fsmpb.SnapshotCall {
	s := &fsmpb.SnapshotCall{Call: h.tracking, Linkage: h.tracking, State: own(h), Far: vs.party(call.RemoteParty), NoControl: h.noControl}
	s.Calling, s.Called, _ = vs.ends(device, call)
	s.Withheld = vs.withheld(call)
	if call.Personality == xsi.ClickToDial && call.State == xsi.CallAlerting && call.Endpoint != nil {
		s.State = fsmpb.ConnectionState_CONNECTED // the user's own phone is off the hook
	}
	return s
}

// snapshotConference is the one call that a conference is; nil if there is none.
func (vs *views) snapshotConference(device string, v *view) *fsmpb.SnapshotCall {
	var s *fsmpb.SnapshotCall
	for _, h := range v.halves {
		if !v.conference.has(h.id) || own(h) == fsmpb.ConnectionState_NULL {
			continue
		}
		if s == nil {
			s = &fsmpb.SnapshotCall{Call: h.tracking, Linkage: h.tracking, State: fsmpb.ConnectionState_CONNECTED, Detailed: true}
			if v.conference.held {
				s.State = fsmpb.ConnectionState_HOLD
			}
			s.Parties = []*fsmpb.SnapshotParty{{Device: device, State: s.State}}
		}
		s.NoControl = s.NoControl || h.noControl
		if h.tracking != s.Call {
			s.Joined = append(s.Joined, h.tracking)
		}
		if h.far != "" {
			far := &fsmpb.SnapshotParty{Device: h.far, State: fsmpb.ConnectionState_STATE_UNKNOWN}
			if vs.byDevice[h.far] == nil {
				far.State = fsmpb.ConnectionState_CONNECTED
			}
			s.Parties = append(s.Parties, far)
		}
	}
	return s
}
