package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/transport/xsi"
)

// redirectedFacts maps the event that lists all the calls that one redirection takes from a device.
func (vs *Views) redirectedFacts(device string, e *xsi.CallsRedirected) []*fsmpb.Fact {
	v := vs.of(device)
	before := make(map[string]xsi.CallState)
	m := &mapping{Views: vs, device: device, v: v}
	calls := slices.Clone(e.Calls)
	var halves []*half
	for i := range calls {
		was, h := v.note(vs.users, &calls[i])
		if was != nil {
			before[h.id] = was.state
		}
		halves = append(halves, h)
	}
	// The held one is the call that was there first.
	if len(halves) == 2 && before[halves[1].id] == xsi.CallHeld && before[halves[0].id] != xsi.CallHeld {
		halves[0], halves[1] = halves[1], halves[0]
		calls[0], calls[1] = calls[1], calls[0]
	}
	m.redirected(halves, calls)
	return m.facts
}

// redirected maps the user's transfer of calls, or their diversion before the answer.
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
		m.transfer(halves, xsiusers.Number(to.Address))
		return
	}
	for i, h := range halves {
		m.h, m.call = h, &calls[i]
		e := m.add(fsmpb.EventType_DIVERTED, m.device)
		e.NewDestination, e.Cause, e.Local = named(xsiusers.Number(to.Address)), redirectCause(&to), fsmpb.ConnectionState_NULL
	}
}

// transfer reports that the user has joined the far ends of two calls, or has transferred one. The call keeps the
// first one's tracking ID until another party's event renames it.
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
func (vs *Views) noteAhead(i *fsmpb.ListItem, h, other *half) {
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

// farItem lists the far end of a half in the resulting call. A subscribed far end without a half there may have left.
// Its events may also be late, or a snapshot may have shown it under the new tracking ID.
func (vs *Views) farItem(h *half, now, before string) *fsmpb.ListItem {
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

// transferred maps a transfer by the far end, unless that has its own events.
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
		e.Cause = "singleStepTransfer" // the destination has not answered yet
	default:
		far := &fsmpb.ListItem{NewConnection: &fsmpb.SwitchConn{Call: m.h.tracking, Device: m.h.far}, Endpoint: named(m.h.far)}
		if !m.o.Subscribed(m.h.far) { // no event of its own will add it
			far.HasState, far.State = true, fsmpb.ConnectionState_CONNECTED
		}
		e.Connections = append(e.Connections, far)
	}
}

// consulted returns a device's half of a consultation with a transferring party, or nil. The half must ring or not,
// as ringing says.
func (vs *Views) consulted(device, by string, ringing bool) *half {
	if v := vs.byDevice[device]; v != nil {
		for _, h := range v.live() {
			if h.far == by && (h.state == xsi.CallAlerting) == ringing {
				return h
			}
		}
	}
	return nil
}
