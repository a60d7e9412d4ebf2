package xsiviews

import (
	"cmp"
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// A supervisor originates a call (§3.5.4.36, §3.5.4.43), and the agent's call gets a new tracking ID
// (§4.7.1.1.14, §4.7.1.1.15). The supervisor then hosts a conference (§3.5.4.32.10). We infer that it
// has two calls, the supervisor's legs: one with the agent and one with the agent's other party.
// The two users' events come in either order.
// Clients receive one Conferenced, in which the agent's call keeps its ID, and one ConnectionCleared
// when the supervisor leaves.

// barge is an agent's call that a supervisor has joined, before the supervisor's own events.
type barge struct{ agent, callID string }

// supervised is a user's half of a call that a supervisor joins.
type supervised struct {
	device string
	*half
}

// other is the party that the user talks to, apart from supervisors.
func (h *half) other() string {
	if h.barged {
		return h.peer
	}
	return h.far
}

// incoming reports whether the user was called. The personality alone does not show it, because a
// barge-in changes that (§4.7.1.1.7).
func (h *half) incoming() bool { return h.personality == xsi.Terminator && !h.dialled }

// legs are the live halves by which a device supervises a call.
func (v *view) legs(call string) []*half {
	return slices.DeleteFunc(v.live(), func(h *half) bool { return call == "" || h.supervises != call })
}

// Talks reports whether a party is connected or on hold.
func Talks(p driver.Connection) bool {
	return p.State == fsmpb.ConnectionState_CONNECTED || p.State == fsmpb.ConnectionState_HOLD
}

// ClearedFact takes a party out of a call.
func ClearedFact(tracking, via, party string) *fsmpb.Fact {
	return callFact(&fsmpb.CallEvent{
		Type: fsmpb.EventType_CONNECTION_CLEARED, Via: via, Subject: &fsmpb.SwitchConn{Call: tracking, Device: party}, Device: named(party),
		Linkage: tracking, Cause: "normalClearing",
	})
}

// supervision maps an event if it is about supervision, and reports whether it is.
func (m *mapping) supervision(typ xsi.EventType) bool {
	switch {
	case typ == xsi.CallBargedIn || typ == xsi.CallMonitored:
		m.bargedIn()
		return true
	case m.h.supervises != "":
		return m.legChanged(typ)
	case m.h.barged || len(m.h.supervisors) > 0:
		return m.supervisorLeft(typ)
	case m.h.state == xsi.CallReleased || m.h.state == xsi.CallDetached:
		return false
	}
	return m.joinsBargedCall() || m.was == nil && typ != xsi.CallOriginating && m.isSecondLeg()
}

// bargedIn maps the agent's event.
func (m *mapping) bargedIn() {
	agent, call := supervised{m.device, m.h}, m.callBefore()
	if call == "" {
		m.became()
		return
	}
	if !m.h.barged && m.was != nil {
		m.h.peer = m.was.far
	}
	m.h.barged = true
	if !m.h.goesBy(call) {
		m.h.formerly = []string{call}
	}
	expected := m.v.expected
	m.v.expected = ""
	if supervisor, leg := m.supervisorOf(agent, call); leg != nil {
		m.join(agent, call, supervisor, leg)
		return
	}
	if own := m.liveCall(m.h.tracking); own.Calling != "" && !slices.Contains(own.Tracking, call) { // an earlier leader has reported it
		m.conferenced(agent, call, own.Calling, m.h.tracking)
		return
	}
	if call != m.h.tracking {
		m.add(fsmpb.EventType_CALL_INFORMATION, m.device).RenamedFrom = call
	}
	if m.was != nil && m.h.far != m.was.far {
		expected = m.h.far
	}
	if expected != "" && !m.o.Subscribed(expected) {
		m.conferenced(agent, m.h.tracking, expected, "")
		return
	}
	maps.DeleteFunc(m.barged, func(_ string, b barge) bool { return m.of(b.agent).half(b.callID) == nil })
	m.barged[m.h.tracking] = barge{m.device, m.h.id}
}

// callBefore is the tracking ID that the event's call had before; empty if that is not known.
func (m *mapping) callBefore() string {
	if m.was != nil {
		return m.was.tracking
	}
	parts := slices.DeleteFunc(slices.Clone(m.o.State.Calls(m.device)), func(p driver.Call) bool {
		return p.Talking == 0 || p.Holds != (m.h.state == xsi.CallHeld)
	})
	switch {
	case len(parts) != 1:
		return ""
	case slices.Contains(parts[0].Tracking, m.h.tracking):
		return m.h.tracking
	}
	return parts[0].Tracking[0]
}

// supervisorOf finds the user whose call has the agent's new tracking ID, and who is no party of the
// agent's call, which had the ID call.
func (vs *Views) supervisorOf(agent supervised, call string) (supervisor string, leg *half) {
	parties := vs.liveCall(call).Connections
	for device, v := range vs.byDevice {
		for _, h := range v.live() {
			isParty := device == agent.peer || slices.ContainsFunc(parties, func(p driver.Connection) bool { return p.Device == device })
			if device != agent.device && h.tracking == agent.tracking && (h.supervises != "" || !isParty) && (leg == nil || leg.joined) {
				supervisor, leg = device, h
			}
		}
	}
	return supervisor, leg
}

// joinsBargedCall maps a supervisor's event that follows the agent's, and reports whether it is one.
func (m *mapping) joinsBargedCall() bool {
	b, ok := m.barged[m.h.tracking]
	if !ok || m.h.incoming() {
		return false
	}
	agent := supervised{b.agent, m.of(b.agent).half(b.callID)}
	if agent.half == nil || m.wasPartyOf(agent) {
		return false
	}
	own := ""
	if m.was != nil {
		own = m.was.tracking
	}
	m.h.supervises, m.h.joined = agent.tracking, true
	m.conferenced(agent, agent.tracking, m.device, own)
	return true
}

// wasPartyOf reports whether the event's user was in an agent's call before a supervisor joined it.
func (m *mapping) wasPartyOf(agent supervised) bool {
	if agent.peer == m.device {
		return true
	}
	isUser := func(p driver.Connection) bool { return p.Device == m.device }
	return m.was != nil && agent.goesBy(m.was.tracking) && slices.ContainsFunc(m.liveCall(m.was.tracking).Connections, isUser)
}

// isSecondLeg reports whether a new half is a supervisor's second leg, and marks it. It is no new call.
func (m *mapping) isSecondLeg() bool {
	for _, first := range m.v.live() {
		if first == m.h || first.incoming() || first.state == xsi.CallHeld || own(m.h) == fsmpb.ConnectionState_ALERTING {
			continue
		}
		if agent, ok := m.agentBetween(m.device, first, m.h); ok {
			m.h.supervises, m.h.joined = cmp.Or(first.supervises, agent.tracking), first.joined
			return true
		}
	}
	return false
}

// agentBetween finds the user whose established call two halves of a supervisor join.
func (vs *Views) agentBetween(supervisor string, first, second *half) (agent supervised, found bool) {
	best := noEvidence
	for device, v := range vs.byDevice {
		for _, h := range v.live() {
			if device == supervisor || h.state == xsi.CallAlerting || !vs.users.IsPerson(device) {
				continue
			}
			if h.other() == supervisor && !first.joined { // an ordinary call with the supervisor
				continue
			}
			candidate := supervised{device, h}
			if e := candidate.evidence(first, second); e > best {
				best, agent = e, candidate
			}
		}
	}
	return agent, best > noEvidence
}

// evidence ranks the signs that a supervisor's two legs join an agent's call, weakest first.
type evidence int

const (
	noEvidence evidence = iota
	// reversedLegs share the call's tracking ID, and lead to the other party and then to the agent.
	reversedLegs
	// legToOtherParty shares the call's tracking ID, and the second leg leads to the other party.
	legToOtherParty
	// legsToBoth lead to the agent and then to the other party.
	legsToBoth
	// reportedBargeIn means that the agent's own event has reported a supervisor.
	reportedBargeIn
)

func (agent supervised) evidence(first, second *half) evidence {
	sameCall := agent.goesBy(first.tracking, second.tracking)
	secondFits := slices.Contains([]string{agent.device, agent.peer, ""}, second.far) || agent.goesBy(second.tracking)
	switch {
	case agent.barged && sameCall && secondFits:
		return reportedBargeIn
	case first.far == agent.device && second.far == agent.other() && (sameCall || agent.state != xsi.CallHeld):
		return legsToBoth
	case sameCall && second.far == agent.other():
		return legToOtherParty
	case sameCall && second.far == agent.device && first.far == agent.other():
		return reversedLegs
	}
	return noEvidence
}

// conferenceOfSupervisor maps the start of a supervisor's conference, and reports whether it is one.
func (m *mapping) conferenceOfSupervisor(x *xsi.Conference) bool {
	ids := Members(x)
	legs := m.v.which(func(h *half) bool { return slices.Contains(ids, h.id) })
	if len(legs) == 0 || x.Type == "" && !slices.ContainsFunc(legs, func(h *half) bool { return h.supervises != "" }) {
		return false
	}
	if agent, ok := m.agentBetween(m.device, legs[0], legs[len(legs)-1]); ok {
		for _, leg := range legs {
			m.join(agent, agent.tracking, m.device, leg)
		}
	} else if !legs[0].joined {
		return false // no monitored user has the call
	}
	if len(legs) < len(ids) {
		m.lost(m.device, "no events were received for a call in the device's conference")
	}
	m.v.conference = &conference{members: ids, supervised: true, held: x.State == xsi.ConferenceHeld}
	return true
}

// join takes a supervisor's leg into an agent's call, which the state knows by the tracking ID call.
func (m *mapping) join(agent supervised, call, supervisor string, leg *half) {
	v := m.of(supervisor)
	m.changed[agent.device] = true
	own, joined := leg.tracking, leg.joined
	if leg.supervises != "" { // clients have received nothing of it, but perhaps of the first leg
		own = ""
		joined = joined || slices.Contains(agent.supervisors, supervisor)
	}
	shared := cmp.Or(leg.supervises, call)
	for _, h := range v.live() {
		if h == leg || h.supervises != "" && (agent.goesBy(h.supervises) || h.supervises == shared) {
			h.supervises, h.joined = shared, true
		}
	}
	if joined {
		if !slices.Contains(agent.supervisors, supervisor) {
			agent.supervisors = append(slices.Clip(agent.supervisors), supervisor)
		}
		m.renamed()
		return
	}
	m.conferenced(agent, call, supervisor, own)
}

// conferenced reports that a supervisor has joined an agent's call. ownCall is the tracking ID of the
// supervisor's call, if clients have received that.
func (m *mapping) conferenced(agent supervised, call, supervisor, ownCall string) {
	delete(m.barged, agent.tracking)
	m.changed[agent.device] = true
	e := &fsmpb.CallEvent{
		Type: fsmpb.EventType_CONFERENCED, Via: agent.device, Subject: &fsmpb.SwitchConn{Call: call, Device: agent.device}, Device: named(agent.device),
		Linkage: call, Other: named(supervisor), Cause: "singleStepConference",
	}
	parties := append([]string{agent.other()}, agent.supervisors...)
	for _, p := range m.liveCall(call).Connections {
		if Talks(p) {
			parties = append(parties, p.Device)
		}
	}
	slices.Sort(parties)
	for _, device := range slices.Compact(parties) {
		if device != "" && device != agent.device && device != supervisor {
			e.Connections = append(e.Connections, item(call, call, device))
		}
	}
	stays, joins := item(call, call, agent.device), item(call, ownCall, supervisor)
	stays.HasState, stays.State = true, own(agent.half)
	joins.HasState, joins.State = true, fsmpb.ConnectionState_CONNECTED
	if ownCall == "" || ownCall == call {
		joins.OldConnection = nil
	} else {
		e.SecondaryOld = &fsmpb.SwitchConn{Call: ownCall, Device: agent.device}
	}
	e.Connections = append(e.Connections, stays, joins)
	if !slices.Contains(agent.supervisors, supervisor) {
		agent.supervisors = append(slices.Clip(agent.supervisors), supervisor)
	}
	m.facts = append(m.facts, callFact(e))
}

// legChanged maps an event about a supervisor's leg, and reports whether nothing more is to be mapped.
func (m *mapping) legChanged(typ xsi.EventType) bool {
	switch typ {
	case xsi.CallWasReleased, xsi.CallWasDetached:
		if typ == xsi.CallWasReleased {
			defer m.v.drop(m.h.id)
		}
		if m.h.detached {
			return true
		}
		if m.call.ReleasedBy == xsi.RemoteRelease && m.h.far != "" && !m.o.Subscribed(m.h.far) && m.h.joined {
			m.facts = append(m.facts, ClearedFact(m.h.supervises, m.device, m.h.far))
		}
		m.endLegs(m.h)
		return true
	case xsi.CallOriginating, xsi.CallOriginated, xsi.CallCollecting, xsi.CallReceived:
		return true
	case xsi.CallAnswered, xsi.CallTransferred, xsi.CallForwarded, xsi.CallUpdated:
		return !m.h.joined || m.was == nil || !m.was.answered || len(m.v.legs(m.h.supervises)) > 1
	}
	return !m.h.joined
}

// endLegs ends some legs of a supervisor, who leaves the call with the last one.
func (m *mapping) endLegs(legs ...*half) {
	for _, h := range legs {
		h.detached = true
		m.v.leavesConference(h.id)
	}
	if h := legs[0]; h.joined && len(m.v.legs(h.supervises)) == 0 {
		m.facts = append(m.facts, ClearedFact(h.supervises, m.device, m.device))
		for device, v := range m.byDevice {
			for _, o := range v.halves {
				if slices.Contains(o.supervisors, m.device) {
					m.changed[device] = true
					o.supervisors = slices.DeleteFunc(slices.Clone(o.supervisors), func(d string) bool { return d == m.device })
				}
			}
		}
	}
}

// supervisorLeft maps the event by which a supervised agent is connected to its other party again,
// and reports whether it is one. A monitored supervisor's own events report the leaving.
func (m *mapping) supervisorLeft(typ xsi.EventType) bool {
	if len(m.h.supervisors) == 0 || typ != xsi.CallTransferred && typ != xsi.CallUpdated {
		return false
	}
	last := m.h.supervisors[len(m.h.supervisors)-1]
	reconnected := m.was.far == last && m.h.far != last || typ == xsi.CallTransferred && m.was.far == m.h.far
	if !reconnected {
		return false
	}
	m.renamed()
	if !m.o.Subscribed(last) {
		m.facts = append(m.facts, ClearedFact(m.h.tracking, m.device, last))
	}
	m.h.supervisors = m.h.supervisors[:len(m.h.supervisors)-1]
	return true
}
