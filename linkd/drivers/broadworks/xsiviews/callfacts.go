package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// A call is named by its tracking ID, which is the same on all links and is also its linkage ID. Each user's events
// report that user's own half. A party without a subscription is known only as the far end of a half.
//
// Events are ordered only per user. One user's event about another can arrive long after that other user's later
// events, so it counts only if the other user has no subscription.

// callFacts maps an event about one call of a device.
func (vs *Views) callFacts(device string, e *xsi.CallEvent) []*fsmpb.Fact {
	v := vs.of(device)
	was, h := v.note(vs.users, &e.Call)
	m := &mapping{Views: vs, device: device, v: v, was: was, h: h, call: &e.Call}
	if m.supervision(e.Type) || m.pickup(e.Type) {
		return m.facts
	}
	switch e.Type {
	case xsi.CallOriginating, xsi.CallCollecting:
		m.begin(fsmpb.EventType_SERVICE_INITIATED)
	case xsi.CallOriginated:
		m.replaces()
		m.begin(fsmpb.EventType_ORIGINATED)
	case xsi.CallReceived:
		m.begin(fsmpb.EventType_DELIVERED)
		m.caller(h.far)
	case xsi.CallAnswered:
		m.answered()
	case xsi.CallWasHeld:
		m.held()
	case xsi.CallRetrieved:
		m.retrieved()
	case xsi.CallParkRetrieved:
		m.unparked()
	case xsi.CallReleasing:
		m.releasing()
	case xsi.CallWasReleased:
		m.released()
	case xsi.CallWasDetached:
		m.redirected([]*half{h}, []xsi.Call{e.Call})
	case xsi.CallTransferred:
		m.recall(true)
		m.transferred()
	case xsi.CallForwarded:
		m.recall(false)
		m.forwarded()
	case xsi.CallPickedUp:
		m.became()
	case xsi.CallRecordingStarted, xsi.CallRecordingResumed:
		m.recording(fsmpb.EventType_RECORD, "")
	case xsi.CallRecordingPaused:
		m.recording(fsmpb.EventType_SUSPEND_RECORD, "")
	case xsi.CallRecordingStopped:
		m.recording(fsmpb.EventType_STOP, e.StopReason)
	default:
		m.renamed()
	}
	return m.facts
}

// recording maps a change of a call's recording. A half has one at a time, which is named by its callId.
func (m *mapping) recording(typ fsmpb.EventType, stopped string) {
	m.renamed()
	e := m.add(typ, m.device)
	e.Message, e.Cause = m.h.id, "normal"
	if stopped == "Failure" { // it was not requested
		e.Cause = "resourcesNotAvailable"
	}
}

// mapping is the mapping of one event.
type mapping struct {
	*Views
	device string
	v      *view
	was, h *half // the half before and now
	call   *xsi.Call
	facts  []*fsmpb.Fact
}

// add appends a fact about a connection of the call.
func (m *mapping) add(typ fsmpb.EventType, subject string) *fsmpb.CallEvent {
	e := &fsmpb.CallEvent{
		Type: typ, Via: m.device, Subject: &fsmpb.SwitchConn{Call: m.h.tracking, Device: subject}, Device: named(subject),
		Linkage: m.h.tracking, Local: own(m.h), HasLocal: true, Withheld: m.withheld(m.call),
	}
	if m.was != nil && m.was.tracking != m.h.tracking {
		e.RenamedFrom = m.was.tracking
		m.checkSoon(m.device)
	}
	m.facts = append(m.facts, callFact(e))
	return e
}

func callFact(e *fsmpb.CallEvent) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}}
}

// renamed reports a change of the tracking ID, if there is one.
func (m *mapping) renamed() {
	if m.was != nil && m.was.tracking != m.h.tracking {
		m.add(fsmpb.EventType_CALL_INFORMATION, m.device)
	}
}

// begin reports a call that begins at the device.
func (m *mapping) begin(typ fsmpb.EventType) {
	e := m.add(typ, m.device)
	e.Cause = "newCall"
	e.Calling, e.Called, e.LastRedirection = m.ends(m.device, m.call)
	switch typ {
	case fsmpb.EventType_SERVICE_INITIATED:
		e.Local = fsmpb.ConnectionState_INITIATED
	case fsmpb.EventType_ORIGINATED:
		e.Local = fsmpb.ConnectionState_CONNECTED
	}
	switch {
	case m.call.Personality == xsi.ClickToDial:
		e.Cause = "makeCall"
	case m.call.Personality == xsi.Originator && m.holdsAnother():
		e.Cause = "consultation"
	case m.call.ACD != nil:
		e.Cause = "distributed"
	}
}

// caller checks that the caller of an arriving call is still in it. Its release may have been mapped first.
func (m *mapping) caller(far string) {
	tracking := m.h.tracking
	switch there, known := m.hasPart(far, tracking); {
	case there || !known:
	case m.byDevice[far].hasLeft(tracking):
		m.facts = append(m.facts, ClearedFact(tracking, m.device, far))
	default: // or its own events are yet to come
		m.lost(far, "no event reported its call to "+m.device)
	}
}

// lost requests a snapshot of a device.
func (m *mapping) lost(device, reason string) {
	m.facts = append(m.facts, driver.ResyncFact(device, reason))
}

// ends returns a call's calling and called party, and the last one to redirect it.
func (vs *Views) ends(device string, call *xsi.Call) (calling, called, last *fsmpb.Party) {
	far := vs.party(call.RemoteParty)
	if call.Personality != xsi.Terminator {
		return named(device), far, nil
	}
	called = named(device)
	if acd := call.ACD; acd != nil {
		called = named(vs.users.DeviceOf(xsi.Party{UserID: acd.UserID, Address: acd.Number}))
		last = called
	}
	for i, r := range call.Redirections {
		if r.Party == nil {
			continue
		}
		called = vs.party(*r.Party) // the last one in the list was called first
		if i == 0 && call.ACD == nil {
			last = called
		}
	}
	return far, called, last
}

// replaces drops the half by which a click-to-dial rang the user's own phone. The outgoing call has another callId.
func (m *mapping) replaces() {
	for _, o := range m.v.of(m.h.tracking) {
		if o.id != m.h.id && o.personality == xsi.ClickToDial && o.state == xsi.CallAlerting {
			m.v.drop(o.id)
		}
	}
}

// holdsAnother reports whether the device has another call on hold.
func (m *mapping) holdsAnother() bool {
	return slices.ContainsFunc(m.v.live(), func(o *half) bool { return o.id != m.h.id && o.state == xsi.CallHeld })
}

// answered maps a called user's own answer. For a caller or a transferred user, it is the far end's answer.
func (m *mapping) answered() {
	again := m.was != nil && m.was.answered || m.was == nil && m.talksInState()
	if m.h.personality == xsi.Terminator && !again {
		m.moves.note(m.h.tracking, m.device)
	}
	if m.h.personality == xsi.Terminator && !again || m.h.far == "" {
		e := m.add(fsmpb.EventType_ESTABLISHED, m.device)
		e.Calling, e.Called, e.LastRedirection = m.ends(m.device, m.call)
		return
	}
	if !m.users.IsPerson(m.h.far) || m.o.Subscribed(m.h.far) {
		m.renamed() // the answering user has its own event, and the far end may be a queue's number
		return
	}
	m.add(fsmpb.EventType_ESTABLISHED, m.h.far)
}

// talksInState reports whether the replicated state has the user connected or on hold in the call.
func (m *mapping) talksInState() bool {
	return slices.ContainsFunc(m.o.State.Calls(m.device), func(p driver.Call) bool { return p.Talking > 0 && slices.Contains(p.Tracking, m.h.tracking) })
}

// held maps a hold by the user or by the far end.
func (m *mapping) held() {
	if m.h.state == xsi.CallRemoteHeld {
		m.remote(fsmpb.EventType_HELD)
		return
	}
	m.add(fsmpb.EventType_HELD, m.device)
}

// retrieved maps a retrieval. The event does not name the holder, so the earlier state decides. Without one, a half
// with a held time was held by its own user.
func (m *mapping) retrieved() {
	if m.was != nil && m.was.state == xsi.CallRemoteHeld || m.was == nil && m.call.TotalHeldTime == 0 {
		m.remote(fsmpb.EventType_RETRIEVED)
		return
	}
	m.add(fsmpb.EventType_RETRIEVED, m.device)
}

// unparked maps the retrieval of a parked call. Another user's call has another tracking ID.
func (m *mapping) unparked() {
	if m.was == nil || m.was.tracking != m.h.tracking {
		m.became()
		return
	}
	m.retrieved()
}

// became requests a snapshot, because the event does not show what has become of the call.
func (m *mapping) became() {
	m.renamed()
	m.lost(m.device, "no event reported the outcome of the device's call")
}

// remote reports an action of the far end, unless that has its own events.
func (m *mapping) remote(typ fsmpb.EventType) {
	if m.h.far == "" || m.o.Subscribed(m.h.far) {
		m.renamed()
		return
	}
	m.add(typ, m.h.far)
}

// releasing maps a call whose far end is unreachable. The user hears a treatment.
func (m *mapping) releasing() {
	failing := m.h.far
	if failing == "" {
		failing, m.h.failed = m.device, true
	}
	e := m.add(fsmpb.EventType_FAILED, failing)
	e.Cause = releaseCause(m.call.ReleaseCause)
	e.Calling, e.Called = named(m.device), m.party(m.call.RemoteParty)
	if failing != m.device {
		m.add(fsmpb.EventType_CONNECTION_CLEARED, failing).Cause = e.Cause
	}
}

// releaseCauses are the EventCauses (ECMA-269 12.2.15) of internalReleaseCause.
var releaseCauses = map[string]string{
	"Busy": "busy", "Forbidden": "blocked", "User Not Found": "destNotObtainable", "Translation Failure": "destNotObtainable",
	"Temporarily Unavailable": "destOutOfOrder", "Request Timeout": "destOutOfOrder",
	"Routing Failure": "networkNotObtainable", "Global Failure": "networkNotObtainable",
	"Request Failure": "networkNotObtainable", "Server Failure": "networkNotObtainable",
}

func releaseCause(r *xsi.ReleaseCause) string {
	if r == nil || releaseCauses[r.Internal] == "" {
		return "normalClearing"
	}
	return releaseCauses[r.Internal]
}

// released maps the end of a half. In a conference, that takes the far end out of the call, and not the controller.
func (m *mapping) released() {
	defer m.v.drop(m.h.id)
	switch {
	case m.was != nil && m.was.detached:
		return // its redirection has reported the end
	case m.was == nil && len(m.v.of(m.h.tracking)) > 1:
		return // another half has taken its place
	case m.was == nil && !m.v.whole && m.call.ReleasedBy == xsi.RemoteRelease && m.confers():
		m.leftConference()
		return
	}
	gone, by := m.device, m.device
	if m.call.ReleasedBy == xsi.RemoteRelease && m.h.far != "" {
		by = m.h.far
	}
	last := false
	if m.v.conference.has(m.h.id) && m.h.far != "" {
		gone = m.h.far
		last = m.v.leavesConference(m.h.id)
	}
	e := m.add(fsmpb.EventType_CONNECTION_CLEARED, gone)
	e.Device, e.Cause, e.Local = named(by), releaseCause(m.call.ReleaseCause), fsmpb.ConnectionState_NULL
	if gone != m.device {
		e.HasLocal = false
		if last {
			m.add(fsmpb.EventType_CONNECTION_CLEARED, m.device).Cause = e.Cause
		}
	}
}

// confers reports whether the user may control a conference of that call. The state can lag behind
// the conference's release, and can already lack the far end, which reports its own exit.
func (m *mapping) confers() bool {
	isThird := func(p driver.Connection) bool { return p.Device != m.device && p.Device != m.h.far }
	return !m.v.conferenceOver && slices.ContainsFunc(m.o.State.Calls(m.device), func(p driver.Call) bool {
		goesOn := p.Talking == 2 && m.o.Subscribed(m.h.far) && slices.ContainsFunc(p.Connections, isThird)
		return (p.Talking > 2 || goesOn) && slices.Contains(p.Tracking, m.h.tracking)
	})
}

// leftConference maps the exit of the far end from a conference that has no view yet. The call goes on only if the
// user controls it. On-Hook or a snapshot shows which.
func (m *mapping) leftConference() {
	if m.h.far != "" && !m.o.Subscribed(m.h.far) {
		e := m.add(fsmpb.EventType_CONNECTION_CLEARED, m.h.far)
		e.Cause, e.HasLocal = releaseCause(m.call.ReleaseCause), false
	}
	m.v.mayHaveLeft = m.h.tracking
	m.lost(m.device, "no event reported which party left the conference")
}

// hookFacts clears the connection that leftConference kept, once the user has no call. CSTA has no
// event for the hook status itself.
func (vs *Views) hookFacts(device string, e *xsi.HookStatusEvent) []*fsmpb.Fact {
	v := vs.byDevice[device]
	if v == nil || v.mayHaveLeft == "" || e.Status != xsi.OnHook {
		return nil
	}
	tracking := v.mayHaveLeft
	v.mayHaveLeft = ""
	return []*fsmpb.Fact{ClearedFact(tracking, device, device)}
}

// forwarded maps a redirection by a far end that had not answered.
func (m *mapping) forwarded() {
	if by := m.sentBy(); by != "" {
		e := m.add(fsmpb.EventType_DIVERTED, by)
		e.NewDestination, e.Cause = named(m.h.far), redirectCause(m.call.Redirect)
	}
}

// sentBy returns the far end that has redirected the call. It returns "" if that is unknown or has its own events.
func (m *mapping) sentBy() string {
	if m.was == nil || m.was.far == "" || m.was.far == m.h.far || m.o.Subscribed(m.was.far) {
		m.renamed()
		return ""
	}
	return m.was.far
}

// redirectCauses are the EventCauses (ECMA-269 12.2.15) of a redirection's reasons.
var redirectCauses = map[xsi.RedirectReason]string{
	xsi.RedirectBusy: "callForwardBusy", xsi.RedirectNoAnswer: "callForwardNoAnswer",
	xsi.RedirectUnconditional: "callForwardImmediate", xsi.RedirectAway: "callForwardImmediate", xsi.RedirectTimeOfDay: "callForwardImmediate",
	xsi.RedirectCallCenter: "distributed", xsi.RedirectHuntGroup: "distributed",
}

func redirectCause(r *xsi.Redirect) string {
	if r == nil || redirectCauses[r.Reason] == "" {
		return "redirected"
	}
	return redirectCauses[r.Reason]
}
