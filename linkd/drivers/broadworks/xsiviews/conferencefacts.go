package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// BroadWorks reports a conference only to its controller, and the other parties keep their calls' tracking IDs.
// The facts make it one call, which the state knows by all of those IDs.

// conferenceFacts maps an event about the conference that a device controls.
func (vs *Views) conferenceFacts(device string, e *xsi.ConferenceEvent) []*fsmpb.Fact {
	v := vs.of(device)
	v.conferenceOver, v.mayHaveLeft = e.Type == xsi.ConferenceReleased, "" // only the controller receives these
	m := &mapping{Views: vs, device: device, v: v}
	switch e.Type {
	case xsi.ConferenceStarted, xsi.ConferenceUpdated:
		if !m.conferenceOfSupervisor(&e.Conference) {
			m.joined(Members(&e.Conference))
			v.conference.supervised = e.Conference.Type != ""
		}
	case xsi.ConferenceWasHeld, xsi.ConferenceRetrieved:
		typ, local := fsmpb.EventType_RETRIEVED, fsmpb.ConnectionState_CONNECTED
		if e.Type == xsi.ConferenceWasHeld {
			typ, local = fsmpb.EventType_HELD, fsmpb.ConnectionState_HOLD
		}
		if v.conference == nil {
			v.conference = &conference{members: Members(&e.Conference), supervised: e.Conference.Type != ""}
		}
		v.conference.held = typ == fsmpb.EventType_HELD
		m.h = v.known(v.conference)
		if m.h == nil && !v.whole {
			m.recallConference()
		}
		if m.h != nil {
			m.add(typ, device).Local = local
		}
	case xsi.ConferenceReleased:
		v.conference = nil // each of its halves has its own release
	}
	return m.facts
}

// Members returns the callIds of a conference's halves.
func Members(x *xsi.Conference) []string {
	var ids []string
	for _, p := range x.Participants {
		ids = append(ids, p.CallID)
	}
	return ids
}

// joined reports the halves that are new in the conference.
func (m *mapping) joined(ids []string) {
	was := m.v.conference
	m.v.conference = new(conference)
	// Earlier members come first, and then the older calls.
	in := m.v.which(func(h *half) bool { return slices.Contains(ids, h.id) && was.has(h.id) })
	in = append(in, m.v.which(func(h *half) bool { return slices.Contains(ids, h.id) && !was.has(h.id) })...)
	for i, h := range in {
		m.v.conference.members = append(m.v.conference.members, h.id)
		if i > 0 && !was.has(h.id) {
			m.confer(in[:i], h)
		}
	}
}

// confer reports that a half has joined others that are already one call.
func (m *mapping) confer(before []*half, h *half) {
	m.h = before[0]
	call := m.h.tracking
	e := m.add(fsmpb.EventType_CONFERENCED, m.device)
	e.Cause, e.Local = "conference", fsmpb.ConnectionState_CONNECTED
	e.SecondaryOld = &fsmpb.SwitchConn{Call: h.tracking, Device: m.device}
	e.Other = named(h.far)
	e.Connections = []*fsmpb.ListItem{item(call, call, m.device)}
	for _, b := range before {
		e.Connections = append(e.Connections, m.farItem(b, call, b.tracking))
	}
	e.Connections = append(e.Connections, m.farItem(h, call, h.tracking))
}
