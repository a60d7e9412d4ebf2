package xsilink

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// How an event about a user's own part in a call maps to events about the call. The
// call is the session, by its tracking ID, which is its linkage ID as well: it is the
// same on all links. Each user is told of their own part alone; parties of whom
// nobody is told are known as the far end.
//
// Order holds within one user's events only, and most of all not across a leader's
// death: what one user is told of another may come long after what that one did next.
// So it counts only where the other isn't subscribed to.

// callFacts maps an event about one call of a device.
func (vs *views) callFacts(device string, e *xsi.CallEvent) []*fsmpb.Fact {
	v := vs.of(device)
	was, h := v.note(vs.link, &e.Call)
	m := &mapping{views: vs, device: device, v: v, was: was, h: h, call: &e.Call}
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

// recording tells of the recording of a call, of which there is one at a time: it is
// named as the user's part in the call is.
func (m *mapping) recording(typ fsmpb.EventType, stopped string) {
	m.renamed()
	e := m.add(typ, m.device)
	e.Message, e.Cause = m.h.id, "normal"
	if stopped == "Failure" { // nobody wanted it
		e.Cause = "resourcesNotAvailable"
	}
}

// mapping is the mapping of one event.
type mapping struct {
	*views
	device string
	v      *view
	was, h *half // the half before and now
	call   *xsi.Call
	facts  []*fsmpb.Fact
}

// add makes one fact about a connection of the call.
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

// renamed tells that the call has another tracking ID, if it has.
func (m *mapping) renamed() {
	if m.was != nil && m.was.tracking != m.h.tracking {
		m.add(fsmpb.EventType_CALL_INFORMATION, m.device)
	}
}

// begin tells of a call that begins for this device.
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

// caller looks whether the caller of a call that comes to the device is still there: they may
// have hung up before the device was told of it, and that was told before.
func (m *mapping) caller(far string) {
	tracking := m.h.tracking
	switch there, known := m.hasPart(far, tracking); {
	case there || !known:
	case m.byDevice[far].hasLeft(tracking):
		m.facts = append(m.facts, clearedFact(tracking, m.device, far))
	default: // or its own events are yet to come
		m.lost(far, "no event reported its call to "+m.device)
	}
}

// lost says that a snapshot of a device has to tell what happened.
func (m *mapping) lost(device, reason string) {
	m.facts = append(m.facts, driver.LostFact(device, reason))
}

// ends are who calls whom, and who sent the call here last.
func (vs *views) ends(device string, call *xsi.Call) (calling, called, last *fsmpb.Party) {
	far := vs.party(call.RemoteParty)
	if call.Personality != xsi.Terminator {
		return named(device), far, nil
	}
	called = named(device)
	if acd := call.ACD; acd != nil {
		called = named(vs.deviceOf(xsi.Party{UserID: acd.UserID, Address: acd.Number}))
		last = called
	}
	for i, r := range call.Redirections {
		if r.Party == nil {
			continue
		}
		called = vs.party(*r.Party) // the last one in the list is who was called first
		if i == 0 && call.ACD == nil {
			last = called
		}
	}
	return far, called, last
}

// replaces drops the half by which an application had the user's own phone rung: once
// the call goes out, it has another callId.
func (m *mapping) replaces() {
	for _, o := range m.v.of(m.h.tracking) {
		if o.id != m.h.id && o.personality == xsi.ClickToDial && o.state == xsi.CallAlerting {
			m.v.drop(o.id)
		}
	}
}

// holdsAnother tells whether the device has another call on hold.
func (m *mapping) holdsAnother() bool {
	return slices.ContainsFunc(m.v.live(), func(o *half) bool { return o.id != m.h.id && o.state == xsi.CallHeld })
}

// answered: a user who was called answers for themselves; one who called learns that
// the other end did, and so does one whose call was sent on to somebody else.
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
	if m.o.kind(m.h.far) != person || m.subs.tells(m.h.far) {
		m.renamed() // the one who answered is told; the far end may be a queue's number
		return
	}
	m.add(fsmpb.EventType_ESTABLISHED, m.h.far)
}

// talksInState reports whether the replicated state has the user connected or on hold in the call.
func (m *mapping) talksInState() bool {
	return slices.ContainsFunc(m.o.State.Parts(m.device), func(p driver.Part) bool { return p.Talking > 0 && slices.Contains(p.Tracking, m.h.tracking) })
}

// held: this user holds the call, or the other end does.
func (m *mapping) held() {
	if m.h.state == xsi.CallRemoteHeld {
		m.remote(fsmpb.EventType_HELD)
		return
	}
	m.add(fsmpb.EventType_HELD, m.device)
}

// retrieved: who held is not told, but how the half was. Where that isn't known, a
// half that was ever on hold was held by its own user.
func (m *mapping) retrieved() {
	if m.was != nil && m.was.state == xsi.CallRemoteHeld || m.was == nil && m.call.TotalHeldTime == 0 {
		m.remote(fsmpb.EventType_RETRIEVED)
		return
	}
	m.add(fsmpb.EventType_RETRIEVED, m.device)
}

// unparked: the user took a call back that was parked, or somebody else's, which has
// another tracking ID.
func (m *mapping) unparked() {
	if m.was == nil || m.was.tracking != m.h.tracking {
		m.became()
		return
	}
	m.retrieved()
}

// became: what became of the call isn't told, a snapshot will.
func (m *mapping) became() {
	m.renamed()
	m.lost(m.device, "no event reported the outcome of the device's call")
}

// remote tells what the other end did, unless it is told itself.
func (m *mapping) remote(typ fsmpb.EventType) {
	if m.h.far == "" || m.subs.tells(m.h.far) {
		m.renamed()
		return
	}
	m.add(typ, m.h.far)
}

// releasing: the other end can't be reached, and this user hears a treatment.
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

// released: this user's part is over. A part of a conference that ends because the
// other end left takes that one out of the call, not the controller.
func (m *mapping) released() {
	defer m.v.drop(m.h.id)
	switch {
	case m.was != nil && m.was.detached:
		return // told when it was redirected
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
	isThird := func(p driver.Party) bool { return p.Device != m.device && p.Device != m.h.far }
	return !m.v.conferenceOver && slices.ContainsFunc(m.o.State.Parts(m.device), func(p driver.Part) bool {
		goesOn := p.Talking == 2 && m.subs.tells(m.h.far) && slices.ContainsFunc(p.Parties, isThird)
		return (p.Talking > 2 || goesOn) && slices.Contains(p.Tracking, m.h.tracking)
	})
}

// leftConference: the other end left a conference of which this link has no view yet. If the
// user controls it, it goes on; else it is over for them, too. On-Hook or a snapshot shows which.
func (m *mapping) leftConference() {
	if m.h.far != "" && !m.subs.tells(m.h.far) {
		e := m.add(fsmpb.EventType_CONNECTION_CLEARED, m.h.far)
		e.Cause, e.HasLocal = releaseCause(m.call.ReleaseCause), false
	}
	m.v.mayHaveLeft = m.h.tracking
	m.lost(m.device, "no event reported which party left the conference")
}

// hookFacts clears the connection that leftConference kept, once the user has no call. CSTA has no
// event for the hook status itself.
func (vs *views) hookFacts(device string, e *xsi.HookStatusEvent) []*fsmpb.Fact {
	v := vs.byDevice[device]
	if v == nil || v.mayHaveLeft == "" || e.Status != xsi.OnHook {
		return nil
	}
	tracking := v.mayHaveLeft
	v.mayHaveLeft = ""
	return []*fsmpb.Fact{clearedFact(tracking, device, device)}
}

// forwarded: the other end, who had not answered, sent the call on; told by that one's
// own event if it is watched.
func (m *mapping) forwarded() {
	if by := m.sentBy(); by != "" {
		e := m.add(fsmpb.EventType_DIVERTED, by)
		e.NewDestination, e.Cause = named(m.h.far), redirectCause(m.call.Redirect)
	}
}

// sentBy is who was at the other end and sent the call on. It is empty if that isn't known, or
// told by that one's own event.
func (m *mapping) sentBy() string {
	if m.was == nil || m.was.far == "" || m.was.far == m.h.far || m.subs.tells(m.was.far) {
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
