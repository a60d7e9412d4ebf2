package xsiviews

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// State is the part of the replicated state that the mapping reads. driver.State documents it.
type State interface {
	Level() uint32
	Wanted(device string) bool
	LastEvent(device string) driver.EventPosition
	Calls(device string) []driver.Call
	CallByID(tracking string) (driver.Call, bool)
}

// Options describe a switch. All must be set, unless they say otherwise.
type Options struct {
	Users *xsiusers.Directory
	State State
	// Subscribed reports whether the server sends a device's own events.
	Subscribed func(device string) bool
	// GenesysConnector is the setting genesys_connector.
	GenesysConnector bool
	// Keep stores collected digits outside the Raft log; nil: they are dropped.
	Keep func(secret []byte) *fsmpb.SecretRef
	// CountAnomaly counts what the mapping does not understand.
	CountAnomaly func(what string)
}

// Views has the views of a switch's devices. It is not safe for concurrent use.
type Views struct {
	o        Options
	users    *xsiusers.Directory
	byDevice map[string]*view
	// services has the settings that an event or a query has reported since their device's last gap.
	services map[service]bool
	// barged has the calls that await their supervisor's own event, by their new tracking IDs.
	barged  map[string]barge
	parties newParties
	pickups pickups
	history histories

	// positions has that of each stream's last mapped event.
	positions map[Stream]Position
	// written has each device's notes, and changed the devices whose views may differ from those.
	written map[string]*deviceNotes
	changed map[string]bool

	// drifting has the devices that differed from the state at their last CheckDrift.
	drifting map[string]bool
	moves    moves
	// merging has the devices to check after a transfer or conference. An entry is true once its device has differed.
	merging map[string]bool
}

// New returns Views that know no device.
func New(o Options) *Views {
	return &Views{
		o:         o,
		users:     o.Users,
		byDevice:  make(map[string]*view),
		services:  make(map[service]bool),
		barged:    make(map[string]barge),
		parties:   makeNewParties(),
		pickups:   newPickups(),
		history:   makeHistories(),
		positions: make(map[Stream]Position),
		written:   make(map[string]*deviceNotes),
		changed:   make(map[string]bool),
		drifting:  make(map[string]bool),
		merging:   make(map[string]bool),
	}
}

// Map updates a device's view with an event, and returns the event's facts in their order. The fact of a
// snapshot comes first, and the caller must set its Began.
func (vs *Views) Map(device string, data xsi.EventData) []*fsmpb.Fact {
	vs.noteHistory(device, data)
	facts := vs.facts(device, data)
	for _, f := range facts {
		vs.parties.note(f.GetCall())
	}
	return facts
}

// MapAgain is Map for an event that later ones have overtaken, and of which the state may have only the first
// facts. The view stays as it is.
func (vs *Views) MapAgain(device string, data xsi.EventData) []*fsmpb.Fact {
	if data.EventType().IsSnapshot() {
		return nil
	}
	present, known := vs.byDevice[device]
	vs.byDevice[device] = present.copy()
	facts := vs.Map(device, data)
	delete(vs.byDevice, device)
	if known {
		vs.byDevice[device] = present
	}
	return facts
}

func (vs *Views) facts(device string, data xsi.EventData) []*fsmpb.Fact {
	switch d := data.(type) {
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
		return featureFacts(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_OUT_OF_SERVICE})
	case *xsi.RoutePointRecoveredEvent:
		return featureFacts(device, &fsmpb.FeatureEvent{Type: fsmpb.EventType_BACK_IN_SERVICE})
	case *xsi.AgentStateEvent:
		return vs.agentFacts(device, &d.Info)
	case *xsi.AgentSubscriptionEvent:
		return vs.agentSnapshotFacts(device, d)
	case *xsi.AgentJoinEvent:
		return vs.joinFacts(device, d.Info)
	case *xsi.ServiceEvent:
		vs.services[service{device, d.Type}] = true
		return vs.serviceFacts(device, d)
	case *xsi.HookStatusEvent:
		return vs.hookFacts(device, d)
	case *xsi.DispositionCodeEvent, *xsi.SubscriptionTerminatedEvent: // CSTA has no event for them
	default:
		vs.o.CountAnomaly("unknown event")
	}
	return nil
}

// of returns a device's view for a change, and makes one if there is none.
func (vs *Views) of(device string) *view {
	vs.changed[device] = true
	v := vs.byDevice[device]
	if v == nil {
		v = new(view)
		vs.byDevice[device] = v
	}
	return v
}

// Forget deletes the view of a device that is no longer subscribed.
func (vs *Views) Forget(device string) {
	delete(vs.byDevice, device)
	vs.ForgetServices(device)
}

// NoteGap takes the loss of a device's events. The end of an announcement may be among them, or a
// change of a service, which no snapshot shows.
func (vs *Views) NoteGap(device string) {
	vs.of(device).whole = false
	for _, h := range vs.of(device).halves {
		h.treated = false
	}
	vs.ForgetServices(device)
}

// MarkOld marks all known calls as from before an Application Server's failover.
func (vs *Views) MarkOld() {
	for device, v := range vs.byDevice {
		for _, h := range v.halves {
			h.old = true
			vs.changed[device] = true
		}
	}
}

// hasPart reports whether a device is in a call, under any of some tracking IDs. A device without a subscription
// counts as in it. known is true if an absence is certain.
func (vs *Views) hasPart(device string, tracking ...string) (there, known bool) {
	if !vs.o.Subscribed(device) {
		return true, false
	}
	v := vs.byDevice[device]
	if v == nil {
		return false, false
	}
	there = slices.ContainsFunc(v.live(), func(h *half) bool { return h.goesBy(tracking...) })
	return there, v.whole || v.hasLeft(tracking...)
}

// liveCall returns the state's call with a tracking ID. It has no parties if there is none.
func (vs *Views) liveCall(tracking string) driver.Call {
	call, _ := vs.o.State.CallByID(tracking)
	return call
}

// IsResync reports whether an event is a snapshot by which the server reports that it has lost updates.
func IsResync(t xsi.EventType) bool {
	return t == xsi.CallSubscriptionResync || t == xsi.ACDSubscriptionResync || t == xsi.RoutePointSubscriptionResync
}
