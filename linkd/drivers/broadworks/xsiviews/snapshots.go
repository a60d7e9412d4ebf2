package xsiviews

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

func snapshotFacts(s *fsmpb.DeviceSnapshot) []*fsmpb.Fact {
	s.CallsKnown = true
	return []*fsmpb.Fact{driver.SnapshotFact(s)}
}

// callSnapshot replaces the view of a user's calls.
func (vs *Views) callSnapshot(device string, e *xsi.CallSnapshot) []*fsmpb.Fact {
	s := &fsmpb.DeviceSnapshot{Device: device}
	before := vs.of(device)
	v := &view{agent: before.agent, agentKnown: before.agentKnown, queues: before.queues, expected: before.expected, whole: true, left: before.left}
	vs.byDevice[device] = v
	if e.Conference != nil && e.Conference.State != xsi.ConferenceOver {
		v.conference = &conference{members: Members(e.Conference), held: e.Conference.State == xsi.ConferenceHeld}
		v.conference.supervised = e.Conference.Type != "" || before.conference != nil && before.conference.supervised && before.known(v.conference) != nil
	}
	var inConference []*xsi.Call
	for i := range e.Calls {
		call := &e.Calls[i]
		_, h := v.note(vs.users, call)
		if was := before.half(h.id); was != nil {
			h.follows(was)
			h.old, h.noControl = was.old, lostControl(was, h)
		} else {
			h.failed = vs.failedInState(device, h.tracking)
		}
		h.old = h.old || IsResync(e.Type)
		switch {
		case own(h) == fsmpb.ConnectionState_NULL:
		case v.conference.has(h.id):
			inConference = append(inConference, call)
		case h.supervises == "" || v.legs(h.supervises)[0] == h && h.joined: // a supervisor's legs are one connection
			s.Calls = append(s.Calls, vs.snapshotCall(device, before.half(h.id), h, call))
		}
	}
	if call := vs.snapshotConference(device, v); call != nil {
		call.Recordings, call.RecordingsKnown = recordingsOf(device, inConference...)
		s.Calls = append(s.Calls, call)
	}
	s.AgentsKnown = v.agentKnown
	if v.agent != nil {
		s.Agents = vs.agents(v)
	}
	if len(v.queues) > 0 && !vs.o.GenesysConnector { // an empty list may be one that this link has not received yet
		s.Queues = v.memberships()
	}
	return snapshotFacts(s)
}

// lostControl reports whether a half in an unchanged state has refused a request, or no longer offers
// a service. If the state has changed, the request may have been based on an outdated view.
func lostControl(was, is *half) bool {
	return was.old && was.state == is.state && (was.noControl || was.allowAnswer && !is.allowAnswer || was.allowTalk && !is.allowTalk)
}

// snapshotCall is a call in which a user has one part. was is that part before; nil if it is new.
func (vs *Views) snapshotCall(device string, was, h *half, call *xsi.Call) *fsmpb.SnapshotCall {
	s := &fsmpb.SnapshotCall{Call: h.tracking, Linkage: h.tracking, State: own(h), Far: vs.party(call.RemoteParty), NoControl: h.noControl}
	s.Calling, s.Called, _ = vs.ends(device, call)
	s.Withheld = vs.withheld(call)
	unknown := len(vs.liveCall(h.tracking).Connections) == 0
	if unknown && h.answered && h.state == xsi.CallAlerting {
		// The user has been transferred to a phone that rings. As the caller, that phone would count as connected.
		s.Calling, s.Called = named(device), s.Far
	}
	renamed := was != nil && was.tracking != h.tracking && unknown
	if renamed && (was.far == h.far || vs.o.Subscribed(was.far)) { // the event was lost; no party that only this user reports has left
		s.Joined = []string{was.tracking}
	}
	s.Recordings, s.RecordingsKnown = recordingsOf(device, call)
	if call.Personality == xsi.ClickToDial && call.State == xsi.CallAlerting && call.Endpoint != nil {
		s.State = fsmpb.ConnectionState_CONNECTED // the user's own phone is off the hook
	}
	if h.failed && s.State == fsmpb.ConnectionState_CONNECTED {
		s.State = fsmpb.ConnectionState_FAIL
	}
	return s
}

// The values of recordingState of a recording that has started.
const (
	RecordingStarted = "Started"
	RecordingPaused  = "Paused"
)

// recordingsOf lists the recordings of a device's halves. A stopped recording leaves the call marked
// as recorded (§4.7.1.1.24), so its state is unknown before release 20, which added the other elements.
func recordingsOf(device string, calls ...*xsi.Call) (recordings []*fsmpb.Recording, known bool) {
	known = true
	for _, call := range calls {
		if state := call.RecordingState; state == RecordingStarted || state == RecordingPaused {
			recordings = append(recordings, &fsmpb.Recording{Device: device, Message: strings.Clone(call.CallID), Paused: state == RecordingPaused})
		}
		known = known && (!call.Recorded || call.RecordingState != "" || call.RecordingControls != "")
	}
	return recordings, known
}

// snapshotConference is the one call that a conference is; nil if there is none.
func (vs *Views) snapshotConference(device string, v *view) *fsmpb.SnapshotCall {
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
	if s != nil && v.conference.supervised {
		vs.snapshotSupervision(device, v, s)
	}
	return s
}

// snapshotSupervision completes the snapshot of a supervisor's conference. The call is the agent's
// and not the one that the supervisor made, and it may have parties that are on no leg.
func (vs *Views) snapshotSupervision(device string, v *view, s *fsmpb.SnapshotCall) {
	all := append([]string{s.Call}, s.Joined...)
	s.Parties = slices.DeleteFunc(s.Parties, func(p *fsmpb.SnapshotParty) bool { return strings.ContainsAny(p.Device[:1], "*#") }) // a feature access code
	named := false
	for i, tracking := range all {
		call := vs.liveCall(tracking)
		if len(call.Connections) == 0 || call.Calling == device {
			continue
		}
		if !named {
			s.Call, s.Linkage, s.Joined, named = tracking, tracking, slices.Delete(slices.Clone(all), i, i+1), true
		}
		for _, p := range call.Connections {
			s.Parties = append(s.Parties, &fsmpb.SnapshotParty{Device: p.Device, State: fsmpb.ConnectionState_STATE_UNKNOWN})
		}
	}
	for _, h := range v.halves {
		if v.conference.has(h.id) {
			h.supervises, h.joined = s.Call, true
		}
	}
}
