package xsilink

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// BroadWorks tells of a conference to its controller alone, and leaves the others
// under the tracking IDs that their calls had. Here it is one call: the state machine
// knows it by all of them.

// conferenceFacts maps an event about the conference that a device controls.
func (vs *views) conferenceFacts(device string, e *xsi.ConferenceEvent) []*fsmpb.Fact {
	v := vs.of(device)
	v.conferenceOver, v.mayHaveLeft = e.Type == xsi.ConferenceReleased, "" // only the controller receives these
	m := &mapping{views: vs, device: device, v: v}
	switch e.Type {
	case xsi.ConferenceStarted, xsi.ConferenceUpdated:
		if !m.conferenceOfSupervisor(&e.Conference) {
			m.joined(members(&e.Conference))
			v.conference.supervised = e.Conference.Type != ""
		}
	case xsi.ConferenceWasHeld, xsi.ConferenceRetrieved:
		typ, local := fsmpb.EventType_RETRIEVED, fsmpb.ConnectionState_CONNECTED
		if e.Type == xsi.ConferenceWasHeld {
			typ, local = fsmpb.EventType_HELD, fsmpb.ConnectionState_HOLD
		}
		if v.conference == nil {
			v.conference = &conference{members: members(&e.Conference), supervised: e.Conference.Type != ""}
		}
		v.conference.held = typ == fsmpb.EventType_HELD
		if m.h = v.known(v.conference); m.h == nil && !v.whole {
			m.recallConference()
		}
		if m.h != nil {
			m.add(typ, device).Local = local
		}
	case xsi.ConferenceReleased:
		v.conference = nil // the ends of its halves are told one by one
	}
	return m.facts
}

func members(x *xsi.Conference) []string {
	var ids []string
	for _, p := range x.Participants {
		ids = append(ids, p.CallID)
	}
	return ids
}

// joined tells of the halves that came into the conference.
func (m *mapping) joined(ids []string) {
	was := m.v.conference
	m.v.conference = new(conference)
	// Who was in it before comes first, then whose call is older.
	in := m.v.which(func(h *half) bool { return slices.Contains(ids, h.id) && was.has(h.id) })
	in = append(in, m.v.which(func(h *half) bool { return slices.Contains(ids, h.id) && !was.has(h.id) })...)
	for i, h := range in {
		m.v.conference.members = append(m.v.conference.members, h.id)
		if i > 0 && !was.has(h.id) {
			m.confer(in[:i], h)
		}
	}
}

// confer tells that a half was joined to others that are one call already.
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

// redirectedFacts maps an event about the calls that a redirection took away from a
// device: all of them at once.
func (vs *views) redirectedFacts(device string, e *xsi.CallsRedirected) []*fsmpb.Fact {
	v := vs.of(device)
	before := make(map[string]xsi.CallState)
	m := &mapping{views: vs, device: device, v: v}
	var halves []*half
	for i := range e.Calls {
		was, h := v.note(vs.link, &e.Calls[i])
		if was != nil {
			before[h.id] = was.state
		}
		halves = append(halves, h)
	}
	// The held one is the call that was there first.
	if len(halves) == 2 && before[halves[1].id] == xsi.CallHeld && before[halves[0].id] != xsi.CallHeld {
		halves[0], halves[1] = halves[1], halves[0]
		e.Calls[0], e.Calls[1] = e.Calls[1], e.Calls[0]
	}
	m.redirected(halves, e.Calls)
	return m.facts
}

// redirected: the user sent calls on: transferred them, or let them go elsewhere
// before answering.
func (m *mapping) redirected(halves []*half, calls []xsi.Call) {
	if len(halves) == 0 {
		return
	}
	if len(halves) == 2 && halves[0].supervises != "" && halves[0].supervises == halves[1].supervises {
		m.endLegs(halves...)
		return
	}
	var to xsi.Redirect
	for i := range calls {
		if r := calls[i].Redirect; r != nil {
			to = *r
		}
	}
	for _, h := range halves {
		h.detached = true
		m.v.leavesConference(h.id)
	}
	if to.Reason == xsi.RedirectTransfer || len(halves) == 2 {
		m.transfer(halves, number(to.Address))
		return
	}
	for i, h := range halves {
		m.h, m.call = h, &calls[i]
		e := m.add(fsmpb.EventType_DIVERTED, m.device)
		e.NewDestination, e.Cause, e.Local = named(number(to.Address)), redirectCause(&to), fsmpb.ConnectionState_NULL
	}
}

// transfer tells that the user joined the other ends of two calls, or sent one on.
// The call goes on under the first one's name, until the others' events say better.
func (m *mapping) transfer(halves []*half, to string) {
	first := halves[0]
	m.h = first
	e := m.add(fsmpb.EventType_TRANSFERRED, m.device)
	e.Local, e.Cause, e.Other = fsmpb.ConnectionState_NULL, "singleStepTransfer", named(to)
	e.Connections = []*fsmpb.ListItem{m.farItem(first, first.tracking, first.tracking)}
	if len(halves) > 1 {
		second := halves[1]
		e.Cause, e.Other = "transfer", named(second.far)
		e.SecondaryOld = &fsmpb.SwitchConn{Call: second.tracking, Device: m.device}
		e.Connections = append(e.Connections, m.farItem(second, first.tracking, second.tracking))
		m.noteAhead(e.Connections[0], first, second)
		m.noteAhead(e.Connections[1], second, first)
	}
}

// noteAhead gives the far end of h its own state if it has already moved to the other half's tracking
// ID. The state machine may have it in both calls by now, and only one of the two states is current.
func (vs *views) noteAhead(i *fsmpb.ListItem, h, other *half) {
	v := vs.byDevice[h.far]
	if v == nil || h.tracking == other.tracking {
		return
	}
	for _, far := range v.live() {
		if far.tracking == other.tracking && far.goesBy(h.tracking) {
			i.HasState, i.State = true, own(far)
		}
	}
}

// farItem lists the far end of a half, which goes on in a call. Who is watched and has
// no part there has left, or its own events are yet to come, or a snapshot has shown its part
// under a tracking ID that the transfer gave it.
func (vs *views) farItem(h *half, now, before string) *fsmpb.ListItem {
	i := item(now, before, h.far)
	vs.checkSoon(h.far)
	switch there, known := vs.hasPart(h.far, now, before); {
	case there:
	case known && (vs.byDevice[h.far].hasLeft(now, before) || len(vs.byDevice[h.far].live()) == 0):
		i.HasState, i.State = true, fsmpb.ConnectionState_NULL
	default:
		i.HasState, i.State = true, fsmpb.ConnectionState_STATE_UNKNOWN
	}
	return i
}

// item lists one party of a call that goes on.
func item(now, before, device string) *fsmpb.ListItem {
	return &fsmpb.ListItem{
		NewConnection: &fsmpb.SwitchConn{Call: now, Device: device}, OldConnection: &fsmpb.SwitchConn{Call: before, Device: device},
		Endpoint: named(device),
	}
}

// transferred: the other end of this user's call transferred it, which is told by that
// one's own event if it is watched.
func (m *mapping) transferred() {
	by := m.sentBy()
	if by == "" {
		return
	}
	e := m.add(fsmpb.EventType_TRANSFERRED, by)
	e.Subject.Call = m.was.tracking
	e.Other = named(m.h.far)
	e.Cause = "transfer"
	e.Connections = []*fsmpb.ListItem{item(m.h.tracking, m.was.tracking, m.device)}
	consulted := m.consulted(m.h.far, by, m.h.state == xsi.CallAlerting && m.h.answered)
	switch {
	case consulted != nil:
		e.SecondaryOld = &fsmpb.SwitchConn{Call: consulted.tracking, Device: by}
		e.Connections = append(e.Connections, item(m.h.tracking, consulted.tracking, m.h.far))
	case m.h.state == xsi.CallAlerting:
		e.Cause = "singleStepTransfer" // whom it goes to is yet to answer
	default:
		far := &fsmpb.ListItem{NewConnection: &fsmpb.SwitchConn{Call: m.h.tracking, Device: m.h.far}, Endpoint: named(m.h.far)}
		if !m.subs.tells(m.h.far) { // no event of its own will add it
			far.HasState, far.State = true, fsmpb.ConnectionState_CONNECTED
		}
		e.Connections = append(e.Connections, far)
	}
}

// consulted is the part that a device had in a call with the one who transfers, before it is
// told itself; nil if none is known. ringing says how it has to be.
func (vs *views) consulted(device, by string, ringing bool) *half {
	if v := vs.byDevice[device]; v != nil {
		for _, h := range v.live() {
			if h.far == by && (h.state == xsi.CallAlerting) == ringing {
				return h
			}
		}
	}
	return nil
}
