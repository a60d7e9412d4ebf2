package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// Half is a copy of a device's part in a call.
type Half struct {
	// ID is the callId, and Tracking the extTrackingId.
	ID, Tracking string
	// Local is the state of the device's own connection.
	Local fsmpb.ConnectionState
	// Rings is true for an incoming call in the state Alerting.
	Rings bool
	// Recording is the recordingState.
	Recording string
	// Supervises is a tracking ID of the call that the device has joined as a supervisor, or "".
	Supervises string

	reported half
}

func (h *half) copy() Half {
	return Half{
		ID: h.id, Tracking: h.tracking, Local: own(h), Rings: h.state == xsi.CallAlerting && h.personality == xsi.Terminator,
		Recording: h.recording, Supervises: h.supervises, reported: *h,
	}
}

func copies(halves []*half) (all []Half) {
	for _, h := range halves {
		all = append(all, h.copy())
	}
	return all
}

// HalfOf returns a call that a query has brought as a Half.
func HalfOf(call *xsi.Call) Half {
	h := half{id: call.CallID, tracking: call.ExtTrackingID, personality: call.Personality, state: call.State, allowTalk: call.AllowRetrieve}
	return h.copy()
}

// CanRetrieve reports whether the half is on hold, and the server offers Talk to retrieve it.
func (h Half) CanRetrieve() bool {
	return h.Local == fsmpb.ConnectionState_HOLD && h.reported.allowTalk
}

// GoesBy reports whether the half has or had one of some tracking IDs.
func (h Half) GoesBy(tracking ...string) bool { return h.reported.goesBy(tracking...) }

// Matches reports whether a queried call is as the half's last event reported it.
func (h Half) Matches(call *xsi.Call) bool {
	sameControls := call.AllowAnswer == h.reported.allowAnswer && call.AllowRetrieve == h.reported.allowTalk
	return sameControls && call.State == h.reported.state && call.ExtTrackingID == h.Tracking && call.RecordingState == h.Recording
}

// peek returns a device's view for reading. That of an unknown device is empty.
func (vs *Views) peek(device string) *view {
	if v := vs.byDevice[device]; v != nil {
		return v
	}
	return new(view)
}

// IsWhole reports whether a device has had a snapshot since its last gap.
func (vs *Views) IsWhole(device string) bool { return vs.peek(device).whole }

// Live returns a device's halves that have neither ended nor been redirected, oldest first.
func (vs *Views) Live(device string) []Half { return copies(vs.peek(device).live()) }

// BusyDevices lists the devices that have a live half.
func (vs *Views) BusyDevices() (busy []string) {
	for device, v := range vs.byDevice {
		if slices.ContainsFunc(v.halves, (*half).isLive) {
			busy = append(busy, device)
		}
	}
	return busy
}

// Agent reports whether a device's agent is signed in. known is false until an event has reported that.
func (vs *Views) Agent(device string) (signedIn, known bool) {
	v := vs.peek(device)
	return v.agent != nil, v.agentKnown
}

// TrackingIDs returns a tracking ID, and the others that the state's call with that ID has or had.
func (vs *Views) TrackingIDs(tracking string) []string {
	return append([]string{tracking}, vs.liveCall(tracking).Tracking...)
}

// Find returns the half of a connection. After a transfer, in a conference and at a supervisor, that may have another
// of the call's tracking IDs. It never returns the half of another call.
func (vs *Views) Find(x *fsmpb.SwitchConn) (Half, bool) {
	v, ids := vs.peek(x.Device), vs.TrackingIDs(x.Call)
	for _, matches := range []func(*half) bool{
		func(h *half) bool { return h.tracking == x.Call },
		func(h *half) bool { return v.conference.has(h.id) && h.isIn(ids) },
		func(h *half) bool { return h.isIn(ids) },
	} {
		live := v.live()
		if i := slices.IndexFunc(live, matches); i >= 0 {
			return live[i].copy(), true
		}
	}
	return Half{}, false
}

// isIn reports whether a half belongs to the call with some tracking IDs, as a party or as its supervisor.
func (h *half) isIn(ids []string) bool {
	return h.goesBy(ids...) || h.supervises != "" && slices.Contains(ids, h.supervises)
}

// InConference reports whether a half is in a conference that its device controls.
func (vs *Views) InConference(device string, h Half) bool {
	return vs.peek(device).conference.has(h.ID)
}

// SupervisedConference returns the callIds in the conference of a supervisor, or nil if the device has none.
func (vs *Views) SupervisedConference(device string) []string {
	if c := vs.peek(device).conference; c != nil && c.supervised {
		return slices.Clone(c.members)
	}
	return nil
}

// Legs returns the callIds of the live halves by which a device supervises a call.
func (vs *Views) Legs(device, tracking string) (ids []string) {
	for _, h := range vs.peek(device).legs(tracking) {
		ids = append(ids, h.id)
	}
	return ids
}

// Owner returns the user through whom a whole call can be ended: a conference's controller, or else any user in
// it. It returns "" if the call has no known user.
func (vs *Views) Owner(tracking string) (owner string) {
	for device, v := range vs.byDevice {
		for _, h := range v.live() {
			switch {
			case !h.goesBy(tracking) || !vs.users.IsPerson(device):
			case v.conference.has(h.id):
				return device
			case owner == "" || device < owner:
				owner = device
			}
		}
	}
	return owner
}

// ConferenceLeg returns the controller's half for a connection in a conference, if that connection's party has no
// live half of its own. The same number can be a party of several conferences.
func (vs *Views) ConferenceLeg(x *fsmpb.SwitchConn) (controller string, leg Half, found bool) {
	if len(vs.peek(x.Device).live()) > 0 {
		return "", Half{}, false
	}
	ids := vs.TrackingIDs(x.Call)
	for device, v := range vs.byDevice {
		for _, h := range v.live() {
			if h.far == x.Device && v.conference.has(h.id) && h.isIn(ids) {
				return device, h.copy(), true
			}
		}
	}
	return "", Half{}, false
}
