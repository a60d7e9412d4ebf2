package xsiface

import (
	"cmp"
	"iter"
	"strconv"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// A book keeps what each user has, and tells the subscribers of every change. It goes by the events alone, and never looks
// at the model's calls: those may be further on already.
type book struct {
	*users
	tell     func(u *user, kind string, body func(w *writer))
	sessions sessions
	hit      func(fault string) bool
	// listsRedirections is true if a diverted call names the user that it comes from. diversion is the latest one.
	listsRedirections bool
	diversion         diversion
}

// diversion is a call's redirection from one user to another device.
type diversion struct {
	call             model.CallID
	from, to, reason string
}

// sessions are the IDs that BroadWorks gives.
type sessions struct {
	tracking    map[model.CallID]string
	began       model.Ring[SessionTruth]
	lastHalf    int
	lastSession int
}

func (x *sessions) half() string {
	x.lastHalf++
	return "callhalf-" + strconv.Itoa(x.lastHalf) + ":0"
}

// of is the tracking ID of a call's session: a counter, and the application server that began it.
func (x *sessions) of(c model.CallID, server int) string {
	if x.tracking[c] == "" {
		x.tracking[c] = x.begin(c, server)
	}
	return x.tracking[c]
}

func (x *sessions) begin(c model.CallID, server int) string {
	x.lastSession++
	id := strconv.Itoa(x.lastSession) + ":" + strconv.Itoa(server+1)
	x.began.Add(SessionTruth{id, c.String()})
	return id
}

// userEvents are the events of a device that matter only if that is a user.
var userEvents = map[model.EventKind]func(*book, *user, *model.Event){
	model.EvServiceInitiated: (*book).initiated, model.EvOriginated: (*book).originated,
	model.EvHeld: (*book).heldOrRetrieved, model.EvRetrieved: (*book).heldOrRetrieved,
	model.EvRecord: (*book).recorded, model.EvSuspendRecord: (*book).recorded, model.EvStop: (*book).recorded,
	model.EvConferenced: (*book).conferenced, model.EvDiverted: (*book).diverted, model.EvQueued: (*book).queued,
	model.EvAgentLoggedOn: (*book).agentChanged, model.EvAgentLoggedOff: (*book).agentChanged,
	model.EvAgentReady: (*book).agentChanged, model.EvAgentNotReady: (*book).agentChanged,
	model.EvAgentBusy: (*book).agentChanged, model.EvAgentWrapUp: (*book).agentChanged,
	model.EvDoNotDisturb: (*book).featureChanged, model.EvForwarding: (*book).featureChanged,
}

var callEvents = map[model.EventKind]func(*book, *model.Event){
	model.EvDelivered: (*book).delivered, model.EvEstablished: (*book).established, model.EvFailed: (*book).failed,
	model.EvConnectionCleared: (*book).cleared, model.EvCallCleared: (*book).over, model.EvTransferred: (*book).transferred,
	model.EvDigitsGenerated: (*book).pressed,
}

// hear turns one event of the model into what BroadWorks tells of it.
func (b *book) hear(ev *model.Event) {
	if f := callEvents[ev.Kind]; f != nil {
		f(b, ev)
	} else if f, u := userEvents[ev.Kind], b.at[ev.Device]; f != nil && u != nil {
		f(b, u, ev)
	}
}

// others are the users that hear an event, but for one device.
func (b *book) others(ev *model.Event, device string) iter.Seq2[*user, model.State] {
	return func(yield func(*user, model.State) bool) {
		for _, p := range ev.Heard {
			if u := b.at[p.Device]; u != nil && p.Device != device && !yield(u, p.State) {
				return
			}
		}
	}
}

// begin begins a user's part in a call.
func (b *book) begin(u *user, ev *model.Event, personality, far string) *half {
	h := &half{
		id: b.sessions.half(), tracking: b.sessions.of(ev.Conn.Call, u.server), call: ev.Conn.Call, personality: personality,
		far: far, start: ev.At,
	}
	u.halves = append(u.halves, h)
	return h
}

// initiated: a phone is taken off the hook, or an application dials for it.
func (b *book) initiated(u *user, ev *model.Event) {
	u.notice()
	h := b.begin(u, ev, originator, "")
	if ev.Cause == "makeCall" {
		h.personality, h.state, h.far = clickToDial, alerting, ev.Called
		b.tellCall(u, "CallOriginatingEvent", h)
		return
	}
	b.tellHook(u)
}

func (b *book) originated(u *user, ev *model.Event) {
	h := u.toward(ev.Conn.Call, "")
	if h == nil {
		h = b.begin(u, ev, originator, "")
	}
	if h.personality == clickToDial {
		h.id = b.sessions.half() // the phone's own call takes the place of the one that rang it
	}
	h.state, h.far = alerting, ev.Called
	u.takePhone(h)
	b.tellCall(u, "CallOriginatedEvent", h)
	b.tellHook(u)
}

// delivered: a phone rings. Phones outside ring unheard. Whoever waits for an answer is told that somebody else is asked
// now.
func (b *book) delivered(ev *model.Event) {
	for u := range b.others(ev, ev.Device) {
		if halves := u.in(ev.Conn.Call); len(halves) == 1 && halves[0].asks() && halves[0].far != ev.Device {
			halves[0].far = ev.Device
			b.tellCall(u, "CallUpdatedEvent", halves[0])
		}
	}
	u := b.at[ev.Device]
	if u == nil || len(u.in(ev.Conn.Call)) > 0 {
		return
	}
	u.notice()
	h := b.begin(u, ev, terminator, b.farOf(ev, ev.Device))
	h.state = alerting
	if d := b.diversion; b.listsRedirections && d.call == ev.Conn.Call && d.to == ev.Device {
		h.diversion = &d
	}
	q := b.queueOf(ev.Conn.Call)
	if q == nil || !ev.ACD {
		b.tellCall(u, "CallReceivedEvent", h)
		return
	}
	e := q.entry(ev.Conn.Call)
	h.tracking, h.queue, h.waited, h.inQueue = e.tracking, q.device.ID, ev.At.Sub(e.added), len(q.entries)
	b.tellCall(u, "CallReceivedEvent", h)
	e.agent, e.agentCall = u, h.id
	b.tellEntry(q, q.queueEvent("OfferedToAgent"), e, nil)
}

// farOf is the first other device in the call that is a party to talk to.
func (b *book) farOf(ev *model.Event, device string) string {
	for _, p := range ev.Heard {
		if p.Device == device || p.State == model.Null || p.State == model.Fail {
			continue
		}
		if u := b.at[p.Device]; u == nil || u.device.Kind == model.Station {
			return p.Device
		}
	}
	return ev.Calling
}

func (b *book) established(ev *model.Event) {
	c, by := ev.Conn.Call, b.at[ev.Device]
	if by != nil {
		if h := by.toward(c, b.farOf(ev, ev.Device)); h != nil && h.state == alerting {
			b.answer(by, h, ev)
		}
	}
	for u, state := range b.others(ev, ev.Device) {
		if h := u.toward(c, ev.Device); state == model.Connected && h != nil && h.state == alerting {
			h.far = ev.Device
			b.answer(u, h, ev)
		}
	}
	if q := b.queueOf(c); q != nil {
		e := q.entry(c)
		if e.agent == nil {
			e.agent = by
		}
		e.answered = e.agent != nil
		q.removeEntry(e, ev.At)
		b.tellEntry(q, q.queueEvent("AnsweredByAgent"), e, nil)
	}
}

func (b *book) answer(u *user, h *half, ev *model.Event) {
	h.state = active
	if h.answered.IsZero() {
		h.answered = ev.At // of the first answer, whatever came later
	}
	if !h.onPhone {
		u.takePhone(h)
	}
	b.tellCall(u, "CallAnsweredEvent", h)
	b.tellHook(u)
}

func (b *book) heldOrRetrieved(u *user, ev *model.Event) {
	c, state, what := ev.Conn.Call, active, "RetrievedEvent"
	if ev.Kind == model.EvHeld {
		state, what = held, "HeldEvent"
	}
	if u.controls(c) {
		u.conference.state = state
		b.tellConference(u, "Conference"+what)
		return
	}
	for _, h := range u.in(c) {
		if state == held {
			h.state, h.held = held, ev.At
		} else {
			h.unhold(ev.At)
		}
		b.tellCall(u, "Call"+what, h)
		b.remoteHold(ev, h.far, state == held)
	}
}

// remoteHold tells the other end, if that is a user of the group who doesn't hold the call, too.
func (b *book) remoteHold(ev *model.Event, far string, hold bool) {
	u := b.at[far]
	if u == nil || u.controls(ev.Conn.Call) {
		return
	}
	switch h := u.toward(ev.Conn.Call, ev.Device); {
	case h == nil:
	case hold && h.state == active:
		h.state = remoteHeld
		b.tellCall(u, "CallHeldEvent", h)
	case !hold && h.state == remoteHeld:
		h.state = active
		b.tellCall(u, "CallRetrievedEvent", h)
	}
}

// releaseCauses are why a destination can't be reached, if it is there at all.
var releaseCauses = map[string]string{"busy": "Busy", "doNotDisturb": "Busy", "destOutOfOrder": "Temporarily Unavailable"}

// failed: the destination can't be reached. The caller hears a treatment, and is told why.
func (b *book) failed(ev *model.Event) {
	for u := range b.others(ev, "") {
		for _, h := range u.in(ev.Conn.Call) {
			if h.asks() {
				h.state, h.releaseCause = active, cmp.Or(releaseCauses[ev.Cause], "User Not Found")
				b.tellCall(u, "CallReleasingEvent", h)
			}
		}
	}
}

// cleared: somebody's part in the call is over.
func (b *book) cleared(ev *model.Event) {
	c, device := ev.Conn.Call, ev.Conn.Device
	if u := b.at[device]; u != nil {
		if u.device.Kind != model.Station {
			b.leftQueue(u, ev)
			return
		}
		if u.supervised == c {
			defer b.supervisorLeft(u, ev)
		}
		if u.controls(c) {
			b.endConference(u)
		}
		for _, h := range u.in(c) {
			b.release(u, h, ev)
		}
		b.tellHook(u)
	}
	for u := range b.others(ev, device) {
		b.farLeft(u, ev, device)
	}
}

// farLeft: the device at the other end of a user's half is gone. A conference goes on with the others.
func (b *book) farLeft(u *user, ev *model.Event, device string) {
	for _, h := range u.in(ev.Conn.Call) {
		if h.far != device {
			continue
		}
		h.farGone = true
		if !u.controls(ev.Conn.Call) {
			continue
		}
		b.release(u, h, ev)
		if len(u.in(ev.Conn.Call)) > 1 {
			b.tellConference(u, "ConferenceUpdatedEvent")
		} else {
			if u.conference.state == held { // the remaining call stays on hold
				for _, rest := range u.in(ev.Conn.Call) {
					rest.state, rest.held = held, ev.At
				}
			}
			b.endConference(u)
		}
	}
}

func (b *book) endConference(u *user) {
	u.conference.state = released
	b.tellConference(u, "ConferenceReleasedEvent")
	u.conference = nil
}

func (b *book) release(u *user, h *half, ev *model.Event) {
	u.halves = model.Without(u.halves, h)
	if !h.visible() {
		return // nobody was told that it began
	}
	h.state, h.released, h.releasedBy = released, ev.At, "localRelease"
	if h.farGone {
		h.releasedBy = "remoteRelease"
	}
	b.tellCall(u, "CallReleasedEvent", h)
}

// recorded tells a user of the recording of their half.
func (b *book) recorded(u *user, ev *model.Event) {
	halves := u.in(ev.Conn.Call)
	if len(halves) == 0 {
		return
	}
	h := halves[0] // a supervisor that joins adds another
	switch was := h.recording; {
	case ev.Kind == model.EvSuspendRecord:
		h.recording = model.RecordingPaused
		b.tellCall(u, "CallRecordingPausedEvent", h)
	case ev.Kind == model.EvStop:
		h.recording = model.RecordingOff
		b.tell(u, "CallRecordingStoppedEvent", func(w *writer) {
			w.within("call", func() { b.call(w, u, h) })
			w.text("reason", "User Requested")
		})
	default:
		h.recording, h.recorded = model.RecordingOn, true
		if was == model.RecordingPaused {
			b.tellCall(u, "CallRecordingResumedEvent", h)
			return
		}
		b.tellCall(u, "CallRecordingStartingEvent", h)
		b.tellCall(u, "CallRecordingStartedEvent", h)
	}
}

// tellCall tells a user of one of their halves.
func (b *book) tellCall(u *user, kind string, h *half) {
	b.tell(u, kind, func(w *writer) { w.within("call", func() { b.call(w, u, h) }) })
}

// tellRedirected tells a user of the halves that a redirection takes away, and of their end.
func (b *book) tellRedirected(u *user, halves []*half) {
	if len(halves) == 0 {
		return
	}
	b.tell(u, "CallRedirectedEvent", func(w *writer) { b.calls(w, u, halves) })
	for _, h := range halves {
		h.state, h.released = released, h.detached
		b.tellCall(u, "CallReleasedEvent", h)
		u.halves = model.Without(u.halves, h)
	}
	b.tellHook(u)
}

// tellConference tells the controller how the conference is.
func (b *book) tellConference(u *user, kind string) {
	b.tell(u, kind, func(w *writer) { w.within("conference", func() { conferenceOf(w, u) }) })
}

// tellHook tells whether the user's phone is off the hook, if that has changed.
func (b *book) tellHook(u *user) {
	if off := u.busyPhone(); off != u.offHook {
		u.offHook = off
		b.tell(u, "HookStatusEvent", func(w *writer) { w.text("hookStatus", u.hook()) })
	}
}

// tellEntry tells of a call in a queue or at a route point; more follows the entry.
func (b *book) tellEntry(u *user, kind string, e *entry, more func(w *writer)) {
	b.tell(u, kind, func(w *writer) {
		b.entry(w, u, e)
		if more != nil {
			more(w)
		}
	})
}
