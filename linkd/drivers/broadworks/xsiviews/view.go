package xsiviews

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/transport/xsi"
)

// view is the last reported state of one device. A field that affects facts must have its place in the notes.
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

	whole bool    // a snapshot has brought it, so the device has no other halves
	left  []*half // the last ones that ended

}

// Limits of what is remembered.
const (
	maxLeft     = 16 // calls that a device left
	maxFormerly = 4  // tracking IDs that a half had before
)

// half is a device's part in a call. BroadWorks has no object for the whole call.
type half struct {
	id          string   // callId
	tracking    string   // extTrackingId: the call
	formerly    []string // the last tracking IDs before it
	personality xsi.Personality
	state       xsi.CallState
	far         string // device at the other end
	answered    bool
	detached    bool // it was redirected, and its end has been reported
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

// copy returns an empty view for nil.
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

// half returns the half with a callId, or nil.
func (v *view) half(id string) *half {
	for _, h := range v.halves {
		if h.id == id {
			return h
		}
	}
	return nil
}

// which lists the halves that meet a condition, oldest first.
func (v *view) which(is func(*half) bool) (list []*half) {
	for _, h := range v.halves {
		if is(h) {
			list = append(list, h)
		}
	}
	return list
}

// of lists the halves of a call.
func (v *view) of(tracking string) []*half {
	return v.which(func(h *half) bool { return h.tracking == tracking })
}

func (v *view) live() []*half {
	return v.which((*half).isLive)
}

func (h *half) isLive() bool { return !h.detached && h.state != xsi.CallReleased }

// known returns the first of a conference's halves that the view has, or nil.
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

// leavesConference removes a half from the conference. It reports whether that was the last one, which ends the conference.
func (v *view) leavesConference(id string) (last bool) {
	if !v.conference.has(id) {
		return false
	}
	v.conference.members = slices.DeleteFunc(v.conference.members, func(m string) bool { return m == id })
	if len(v.conference.members) == 0 {
		v.conference = nil
	}
	return v.conference == nil
}

// note stores the present state of a half. was is the state before, or nil for a new half.
func (v *view) note(users *xsiusers.Directory, call *xsi.Call) (was, is *half) {
	was = v.half(call.CallID)
	is = &half{
		id: strings.Clone(call.CallID), tracking: strings.Clone(call.ExtTrackingID), personality: call.Personality, state: call.State,
		far: users.DeviceOf(call.RemoteParty), answered: call.AnswerTime != 0, allowAnswer: call.AllowAnswer, allowTalk: call.AllowRetrieve,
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

// goesBy reports whether a half has or had one of some tracking IDs. After a transfer, one user has the new ID
// while the others still have the old one.
func (h *half) goesBy(tracking ...string) bool {
	return slices.ContainsFunc(tracking, func(t string) bool { return t == h.tracking || slices.Contains(h.formerly, t) })
}

func (v *view) drop(id string) {
	if h := v.half(id); h != nil {
		v.left = append(v.left[max(0, len(v.left)+1-maxLeft):], h)
		v.halves = slices.DeleteFunc(v.halves, func(o *half) bool { return o == h })
	}
}

// hasLeft reports whether a half with one of some tracking IDs has ended.
func (v *view) hasLeft(tracking ...string) bool {
	return slices.ContainsFunc(v.left, func(h *half) bool { return h.goesBy(tracking...) })
}

// own returns the state of the connection of a half's own device.
func own(h *half) fsmpb.ConnectionState {
	switch h.state {
	case xsi.CallAlerting:
		switch {
		case h.answered: // its call was redirected to a party that has not answered yet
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
