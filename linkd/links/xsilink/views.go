package xsilink

import (
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// views are what BroadWorks last told of each device. They turn its events into facts.
type views struct {
	*link
	subs     *subscriptions
	byDevice map[string]*view
	changed  map[string]bool    // devices whose views may differ from their notes
	services map[serviceOf]bool // an event or a query has reported it since the last gap
	looking  map[serviceOf]bool // a query is queued, for a gap
	moves    moves
	parties  newParties
	pickups  pickups
	merging  map[string]bool  // devices to check after a transfer: true once they differed
	barged   map[string]barge // by the new tracking ID, until the supervisor's own event arrives

	guestSignedOut func(host string)
}

func newViews(l *link, s *subscriptions) *views {
	vs := &views{link: l, subs: s, byDevice: make(map[string]*view), changed: make(map[string]bool), services: make(map[serviceOf]bool), looking: make(map[serviceOf]bool), merging: make(map[string]bool), barged: make(map[string]barge)}
	vs.parties = makeNewParties()
	vs.pickups = newPickups()
	s.extraReplaced = vs.missed
	return vs
}

// of returns a device's view for a change, and makes one if there is none.
func (vs *views) of(device string) *view {
	vs.changed[device] = true
	v := vs.byDevice[device]
	if v == nil {
		v = new(view)
		vs.byDevice[device] = v
	}
	return v
}

// forget is for a device that isn't told of any more.
func (vs *views) forget(device string) {
	delete(vs.byDevice, device)
	vs.forgetServices(device)
}

// noteGap is for a device whose events were lost. The end of an announcement may be among them, or a
// change of a service, which no snapshot shows.
func (vs *views) noteGap(device string) {
	vs.of(device).whole = false
	for _, h := range vs.of(device).halves {
		h.treated = false
	}
	vs.recheckServices(device)
}

// missed reports the gap of an extra subscription that was replaced.
func (vs *views) missed(device, reason string) {
	vs.recheckServices(device)
	vs.Tell(driver.MissedFact(device, reason))
}

// markOld notes that the calls that are known now are from before a failover.
func (vs *views) markOld() {
	for device, v := range vs.byDevice {
		for _, h := range v.halves {
			h.old, vs.changed[device] = true, true
		}
	}
}

// hasPart tells whether a device has a part in a call, under any of its tracking IDs, as
// far as it is told: who isn't told of has. If it has none, known says that this is sure.
func (vs *views) hasPart(device string, tracking ...string) (there, known bool) {
	if !vs.subs.tells(device) {
		return true, false
	}
	v := vs.byDevice[device]
	if v == nil {
		return false, false
	}
	there = slices.ContainsFunc(v.live(), func(h *half) bool { return h.goesBy(tracking...) })
	return there, v.whole || v.hasLeft(tracking...)
}

// facts maps an event to facts, in their order.
func (vs *views) facts(device string, e *xsi.SubscriptionEvent) []*fsmpb.Fact {
	switch d := e.Data.(type) {
	case *xsi.CallEvent:
		return vs.callFacts(device, d)
	case *xsi.CallsRedirected:
		return vs.redirectedFacts(device, d)
	case *xsi.ConferenceEvent:
		return vs.conferenceFacts(device, d)
	case *xsi.CallSnapshot:
		return vs.callSnapshot(device, d)
	case *xsi.QueueEvent:
		w := vs.entry(device, &d.Entry)
		w.exit = exitOf(d)
		return w.happens(change{d.Type, d.Position, d.Redirect, d.TreatmentStarted})
	case *xsi.PolicyEvent:
		return vs.policyFacts(device, d)
	case *xsi.QueueSnapshot:
		return entries(vs, device, d.Type, d.Entries, vs.entry)
	case *xsi.RoutePointEvent:
		return vs.routePointFacts(device, d)
	case *xsi.RoutePointSnapshot:
		return slices.Concat(entries(vs, device, d.Type, d.Entries, vs.point), vs.routeRequests(device, d.Entries...), vs.missedBounces(device, d.Entries))
	case *xsi.RoutePointFailedEvent:
		return []*fsmpb.Fact{feature(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_OUT_OF_SERVICE})}
	case *xsi.RoutePointRecoveredEvent:
		return []*fsmpb.Fact{feature(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_BACK_IN_SERVICE})}
	case *xsi.AgentStateEvent:
		return vs.agentFacts(device, &d.Info)
	case *xsi.AgentSubscriptionEvent:
		return vs.agentSnapshotFacts(device, d)
	case *xsi.AgentJoinEvent:
		return vs.joinFacts(device, d.Info)
	case *xsi.ServiceEvent:
		vs.services[serviceOf{device, d.Type}] = true
		if f := vs.serviceFact(device, d); f != nil {
			return []*fsmpb.Fact{f}
		}
	case *xsi.HookStatusEvent:
		return vs.hookFacts(device, d)
	case *xsi.DispositionCodeEvent: // CSTA has no event for it
	case *xsi.SubscriptionTerminatedEvent:
		if vs.subs.is(device, e.SubscriptionID) {
			vs.subs.ended(device)
		}
	default:
		vs.odd("unknown event")
	}
	return nil
}

// How the connections that clients' requests name are found among what is known.

// halfOf finds a device's half of a call; nil: it isn't known. A party of a conference may
// have it under another tracking ID.
func (vs *views) halfOf(x *fsmpb.SwitchConn) *half {
	v := vs.byDevice[x.Device]
	if v == nil {
		return nil
	}
	if list := v.of(x.Call); len(list) > 0 {
		return list[0]
	}
	if h := v.known(v.conference); h != nil {
		return h
	}
	live := v.live()
	if i := slices.IndexFunc(live, func(h *half) bool { return h.goesBy(x.Call) }); i >= 0 {
		return live[i]
	}
	if len(live) == 1 && !v.hasLeft(x.Call) && vs.mayBe(live[0], x.Call) {
		return live[0]
	}
	return nil
}

// mayBe reports whether a half can belong to a call: the state does not know it as another one.
func (vs *views) mayBe(h *half, tracking string) bool {
	known := vs.o.liveCall(h.tracking).Tracking
	return len(known) == 0 || slices.Contains(known, tracking)
}

// inConference tells whether a half is in a conference that the device controls.
func (vs *views) inConference(device string, h *half) bool {
	v := vs.byDevice[device]
	return v != nil && v.conference.has(h.id)
}

// anyPart is a connection of a call that BroadWorks lets us end the whole call by: a
// conference's controller has the say, else any user in it.
func (vs *views) anyPart(x *fsmpb.SwitchConn) *fsmpb.SwitchConn {
	if x == nil || x.Device != "" {
		return x
	}
	found := ""
	for device, v := range vs.byDevice {
		for _, h := range v.live() {
			switch {
			case !h.goesBy(x.Call) || vs.o.kind(device) != person:
			case v.conference.has(h.id):
				return &fsmpb.SwitchConn{Call: x.Call, Device: device}
			case found == "" || device < found:
				found = device
			}
		}
	}
	return &fsmpb.SwitchConn{Call: x.Call, Device: found}
}

// leg is the connection by which a party can be taken out of a call: its own, if it
// is a user that is watched, else that of the conference's controller with it. In that case it also
// returns the half, because the controller's halves can share a tracking ID.
func (vs *views) leg(x *fsmpb.SwitchConn) (*fsmpb.SwitchConn, *half) {
	if x == nil {
		return nil, nil
	}
	if v := vs.byDevice[x.Device]; v != nil && len(v.live()) > 0 {
		return x, nil
	}
	for device, v := range vs.byDevice {
		for _, h := range v.live() {
			if h.far == x.Device && v.conference.has(h.id) {
				return &fsmpb.SwitchConn{Call: h.tracking, Device: device}, h
			}
		}
	}
	return x, nil
}

// view is what BroadWorks last told of one device. Its events tell states, not
// changes: what changed is found by comparing. A new leader takes the views from
// the state (notes.go). A field that affects facts must have its place there.
type view struct {
	halves     []*half     // oldest first
	conference *conference // that the device controls

	// Until a snapshot brings the conference.
	conferenceOver bool   // the last conference event was its release
	mayHaveLeft    string // tracking ID of a released half that may have been the user's last in a conference

	agent      *fsmpb.Agent // nil: signed out
	agentKnown bool
	queues     []string // that the agent has joined

	offers map[string]*offer // of a queue's or route point's calls, by callId

	expected string // the supervisor whom a request has last asked to join the user's call

	whole bool    // a snapshot brought it: what isn't here isn't there
	left  []*half // the last ones that ended

	busySince time.Time // since when it has had calls without a snapshot, as the audit saw it
}

// Limits of what is remembered.
const (
	maxLeft     = 16 // calls that a device left
	maxFormerly = 4  // tracking IDs that a half had before
)

// half is a device's part in a call: BroadWorks knows no other.
type half struct {
	id          string   // callId
	tracking    string   // extTrackingId: the call
	formerly    []string // the last tracking IDs before it
	personality xsi.Personality
	state       xsi.CallState
	far         string // device at the other end
	answered    bool
	detached    bool // it was redirected: its end is told already
	allowAnswer bool
	allowTalk   bool
	old         bool   // from before an Application Server's failover
	noControl   bool   // the Application Server takes no requests on it
	recording   string // recordingState
	lasting
}

// lasting is what only the sequence of a half's events shows. A snapshot leaves it unchanged.
type lasting struct {
	rank    int  // grows with the half's place in its view; 0: it has no note yet
	treated bool // the call has left its queue, and hears a policy's announcement
	failed  bool // the user's own connection has failed, and hears a treatment

	// A supervisor's half.
	dialled    bool   // it has had another personality than Terminator
	supervises string // a tracking ID of the supervised call
	joined     bool   // the state has the supervisor in that call

	// A supervised agent's half.
	supervisors []string
	barged      bool
	peer        string // far, before the first supervisor joined
}

// conference is one that the device controls: it joins some of its halves.
type conference struct {
	members    []string // callIds
	held       bool
	supervised bool // the device has joined the call as a supervisor
}

// copy copies a view; nil is one of which nothing is known.
func (v *view) copy() *view {
	if v == nil {
		return new(view)
	}
	n := *v
	n.halves, n.left = slices.Clone(v.halves), slices.Clone(v.left)
	if v.conference != nil {
		n.conference = new(*v.conference)
		n.conference.members = slices.Clone(v.conference.members)
	}
	n.offers = make(map[string]*offer)
	for id, o := range v.offers {
		n.offers[id] = new(*o)
	}
	return &n
}

func (x *conference) has(id string) bool { return x != nil && slices.Contains(x.members, id) }

// half finds a half by its callId; nil: there is none.
func (v *view) half(id string) *half {
	for _, h := range v.halves {
		if h.id == id {
			return h
		}
	}
	return nil
}

// which lists the halves that are so, oldest first.
func (v *view) which(is func(*half) bool) (list []*half) {
	for _, h := range v.halves {
		if is(h) {
			list = append(list, h)
		}
	}
	return list
}

// of lists the halves of a call, live those that are not over.
func (v *view) of(tracking string) []*half {
	return v.which(func(h *half) bool { return h.tracking == tracking })
}

func (v *view) live() []*half {
	return v.which(func(h *half) bool { return !h.detached && h.state != xsi.CallReleased })
}

// known is the first half of a conference that is known; nil: none is.
func (v *view) known(x *conference) *half {
	if x != nil {
		for _, id := range x.members {
			if h := v.half(id); h != nil {
				return h
			}
		}
	}
	return nil
}

// leavesConference takes a half out of the conference, and tells whether it was the last one:
// then that is over.
func (v *view) leavesConference(id string) (last bool) {
	if !v.conference.has(id) {
		return false
	}
	v.conference.members = slices.DeleteFunc(v.conference.members, func(m string) bool { return m == id })
	if last = len(v.conference.members) == 0; last {
		v.conference = nil
	}
	return last
}

// note takes over how a half is now and returns how it was; nil if it is new.
func (v *view) note(l *link, call *xsi.Call) (was, is *half) {
	was = v.half(call.CallID)
	is = &half{
		id: strings.Clone(call.CallID), tracking: strings.Clone(call.ExtTrackingID), personality: call.Personality, state: call.State,
		far: l.deviceOf(call.RemoteParty), answered: call.AnswerTime != 0, allowAnswer: call.AllowAnswer, allowTalk: call.AllowRetrieve,
		recording: strings.Clone(call.RecordingState),
	}
	if was != nil {
		is.answered = is.answered || was.answered
		is.detached, is.old, is.noControl = was.detached, was.old, was.noControl && is.state == was.state
		if is.tracking == "" {
			is.tracking = was.tracking
		}
		is.follows(was)
		if is.far == "" {
			is.far = was.far
		}
		v.halves[slices.Index(v.halves, was)] = is
	} else {
		v.halves = append(v.halves, is)
	}
	return was, is
}

// follows notes the tracking IDs that a half had before, and keeps what lasts.
func (h *half) follows(was *half) {
	h.formerly, h.lasting = was.formerly, was.lasting
	h.dialled = !was.incoming()
	if was.tracking != h.tracking {
		h.formerly = append(slices.Clone(h.formerly[max(0, len(h.formerly)+1-maxFormerly):]), was.tracking)
	}
}

// goesBy tells whether a half is of a call under any of its tracking IDs: who is told
// first of a transfer has the new one when the others still speak of the old one.
func (h *half) goesBy(tracking ...string) bool {
	return slices.ContainsFunc(tracking, func(t string) bool { return t == h.tracking || slices.Contains(h.formerly, t) })
}

func (v *view) drop(id string) {
	if h := v.half(id); h != nil {
		v.left = append(v.left[max(0, len(v.left)+1-maxLeft):], h)
		v.halves = slices.DeleteFunc(v.halves, func(o *half) bool { return o == h })
	}
}

// hasLeft tells whether a part in a call ended, under any of its tracking IDs.
func (v *view) hasLeft(tracking ...string) bool {
	return slices.ContainsFunc(v.left, func(h *half) bool { return h.goesBy(tracking...) })
}

// own is the connection state that a half is in for its own device.
func own(h *half) fsmpb.ConnectionState {
	switch h.state {
	case xsi.CallAlerting:
		switch {
		case h.answered: // its call was sent on to somebody who is yet to answer
		case h.personality == xsi.Terminator:
			return fsmpb.ConnectionState_ALERTING
		case h.personality == xsi.ClickToDial:
			return fsmpb.ConnectionState_INITIATED
		}
		return fsmpb.ConnectionState_CONNECTED // it waits for the other end
	case xsi.CallActive, xsi.CallRemoteHeld:
		return fsmpb.ConnectionState_CONNECTED
	case xsi.CallHeld:
		return fsmpb.ConnectionState_HOLD
	}
	return fsmpb.ConnectionState_NULL
}
