package cstalink

import (
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// detailLife is how long a SnapshotCall of a call serves for the other devices
// in it.
const detailLife = 10 * time.Second

// maxDetailed bounds the calls whose SnapshotCall is remembered.
const maxDetailed = 1 << 16

// stateWait is how long what is known of a device's calls waits for the answers about its
// agents and features. They follow if they come later.
const stateWait = time.Second

// snapshots are what is known from asking how devices are.
type snapshots struct {
	*wire
	segments map[string]func(csta.Message) // by serviceCrossRefID
	services map[string]*service
	detailed map[string]time.Time // calls of which a SnapshotCall was taken
}

func newSnapshots(w *wire) *snapshots {
	return &snapshots{
		wire: w, segments: make(map[string]func(csta.Message)), services: make(map[string]*service), detailed: make(map[string]time.Time),
	}
}

// doubt is for when events may be lost: what was told counts no more.
func (s *snapshots) doubt() {
	clear(s.detailed)
	for _, x := range s.services {
		x.left = 0
	}
}

// snapshot is one DeviceSnapshot in the making: SnapshotDevice, a SnapshotCall
// for each call that was not told in detail lately, and the device's states. It
// spans from its first request to its last answer.
type snapshot struct {
	*snapshots
	fact   *fsmpb.DeviceSnapshot
	class  driver.Priority
	began  bool
	again  bool // what was told of calls lately doesn't count
	open   int  // answers that are still to come
	failed bool // they can't be
	done   func(ok bool)

	// responded is true once the request for the device's calls has ended.
	responded bool
	// overdue names the requests for states that had timed out before then, and that open still counts.
	overdue []string
}

// Snapshot implements driver.Conn. Agents' and features' states that come late are facts of
// their own.
func (s *snapshots) Snapshot(device string, ask driver.SnapshotOptions, done func(ok bool)) {
	one := &snapshot{snapshots: s, fact: &fsmpb.DeviceSnapshot{Device: device}, class: driver.PrioritySnapshot, again: ask.Fresh, done: done}
	if ask.Early {
		one.class = driver.PriorityMonitor // it takes its turn among the monitors
	}
	target := csta.DeviceID{Value: device}
	asks := []func(){func() { one.askCalls(&csta.SnapshotDevice{SnapshotObject: target}, one.calls) }}
	if ask.Agents {
		asks = append(asks, func() { one.askState(&csta.GetAgentState{Device: target}, agentsOf) })
	}
	if ask.Features {
		asks = append(asks, func() { one.askState(&csta.GetDoNotDisturb{Device: target}, dndOf) },
			func() { one.askState(&csta.GetForwarding{Device: target}, forwardingOf) })
	}
	one.open = len(asks)
	for _, a := range asks {
		a()
	}
}

// askCalls queues one of the snapshot's requests about calls. Its answer counts s.open down
// unless take says that more is to come.
func (s *snapshot) askCalls(q csta.Message, take func(csta.Message) (more bool)) {
	name := q.Name()
	s.ask(&request{
		class: s.class,
		build: func() (csta.Message, error) { return s.build(q) },
		answered: func(m csta.Message, err error) {
			if !s.responded {
				s.responded = true
				defer s.awaitOverdueStates(err)
			}
			switch {
			case err == nil:
				s.takes(name, m)
				if take(m) {
					return
				}
			case err == errAlready && !s.fact.CallsKnown:
				s.fact.Error = string(csta.ErrorOperation) + "/" + string(csta.OpServiceNotSupported)
			case err == errAlready:
			case errors.Is(err, driver.ErrTimeout) && s.fact.CallsKnown && !s.service(name).answers:
				s.leaves(name) // the calls are known without their details
			default:
				s.failed = true
			}
			s.answered()
		},
		late: func(m csta.Message) { s.takes(name, m) },
	})
}

// askState queues a request about a state of the device's, for which its calls don't wait
// long.
func (s *snapshot) askState(q csta.Message, take func(*fsmpb.DeviceSnapshot, csta.Message)) {
	name := q.Name()
	s.ask(&request{
		class: s.class,
		limit: stateWait,
		build: func() (csta.Message, error) { return s.build(q) },
		answered: func(m csta.Message, err error) {
			switch timedOut := errors.Is(err, driver.ErrTimeout); {
			case err == nil:
				s.takes(name, m)
				take(s.fact, m)
			case timedOut && !s.responded:
				s.overdue = append(s.overdue, name)
				return
			case timedOut && s.fact.CallsKnown:
				s.leaves(name)
			}
			s.answered()
		},
		late: func(m csta.Message) {
			s.takes(name, m)
			if i := slices.Index(s.overdue, name); i >= 0 {
				s.overdue = slices.Delete(s.overdue, i, i+1)
				take(s.fact, m)
				s.answered()
				return
			}
			f := &fsmpb.DeviceSnapshot{Device: s.fact.Device, Began: s.fact.Began}
			if take(f, m); f.AgentsKnown || f.DndKnown || f.ForwardingKnown {
				s.Emit(driver.SnapshotFact(f))
			}
		},
	})
}

// awaitOverdueStates gives the overdue states another stateWait after the calls, unless those have failed. The
// whole switch was late, so the states are likely to follow at once. As facts of their own they would be applied
// without the recheck of a routine snapshot, although they may have overtaken events.
func (s *snapshot) awaitOverdueStates(callsErr error) {
	giveUp := func() {
		overdue := s.overdue
		s.overdue = nil
		for _, name := range overdue {
			if s.fact.CallsKnown {
				s.leaves(name)
			}
			s.answered()
		}
	}
	if callsErr != nil {
		giveUp()
	} else if len(s.overdue) > 0 {
		s.AwaitResponse(stateWait, func() { s.WithEventLock(giveUp) })
	}
}

// build notes when the first request is written, and holds back those that make no sense.
func (s *snapshot) build(q csta.Message) (m csta.Message, err error) {
	s.WithEventLock(func() {
		if !s.service(q.Name()).has() {
			err = errAlready
			return
		}
		if !s.began {
			s.began, s.fact.Began = true, s.LastOrdinal()
		}
		m = q
	})
	return m, err
}

// answered counts one answer; the last one completes the snapshot.
func (s *snapshot) answered() {
	if s.open--; s.open > 0 {
		return
	}
	if s.failed {
		s.done(false)
		return
	}
	s.Emit(driver.SnapshotFact(s.fact))
	s.done(s.fact.Error == "" || s.fact.UnknownDevice) // the sink resets UnknownDevice if it doubts the link
}

// calls takes the answer to SnapshotDevice.
func (s *snapshot) calls(m csta.Message) bool {
	switch m := m.(type) {
	case *csta.SnapshotDeviceResponse:
		d := m.CrossRefIDorSnapshotData
		return gather[*csta.SnapshotDeviceData](s, d.ServiceCrossRefID, d.SnapshotData, s.list)
	case *csta.CSTAErrorCode:
		s.fact.Error = string(m.Category) + "/" + string(m.Value)
		s.fact.UnknownDevice = unknownDevice(m)
	default:
		s.failed = true
	}
	return false
}

// unknownDevice tells the refusals by which a switch says that it has no such
// device.
func unknownDevice(e *csta.CSTAErrorCode) bool {
	if e.Category != csta.ErrorOperation {
		return false
	}
	return e.Value == csta.OpInvalidDeviceID || e.Value == csta.OpObjectNotKnown || e.Value == csta.OpInvalidMonitorObject
}

// gather takes the items of an answer: they came with it, or come in segments under a cross
// reference, and more says so. The time limit starts again with each one.
func gather[S interface {
	csta.Message
	AddTo(*csta.Segments[T]) (last bool, err error)
}, T any](s *snapshot, ref string, items []T, take func([]T)) (more bool) {
	if ref == "" {
		take(items)
		return false
	}
	ref = strings.Clone(ref)
	parts := &csta.Segments[T]{ServiceCrossRefID: ref}
	var limit driver.Timer
	end := func(err error) {
		limit.Stop()
		delete(s.segments, ref)
		s.failed = s.failed || err != nil
		s.answered()
	}
	start := func() {
		limit = s.AwaitResponse(s.o.RequestTimeout, func() {
			s.WithEventLock(func() {
				if s.segments[ref] != nil {
					end(driver.ErrTimeout)
				}
			})
		})
	}
	start()
	s.segments[ref] = func(m csta.Message) {
		last, err := false, ErrUnexpectedResponse
		if part, ok := m.(S); ok {
			last, err = part.AddTo(parts)
		}
		if last && err == nil {
			take(parts.Items())
		}
		if last || err != nil {
			end(err)
			return
		}
		limit.Stop()
		start()
	}
	return true
}

// dropSegments takes the segments of an answer that nobody wants to know.
func (s *snapshots) dropSegments(ref string) {
	ref = strings.Clone(ref)
	s.segments[ref] = func(m csta.Message) {
		if d, ok := m.(*csta.SnapshotDeviceData); !ok || d.LastSegment {
			delete(s.segments, ref)
		}
	}
}

// segment deals with one segment of an answer.
func (s *snapshots) segment(ref string, m csta.Message) {
	if take := s.segments[ref]; take != nil {
		take(m)
		return
	}
	s.strange(m.Name())
}

// list takes the calls at the device and asks for the details of those that
// nobody told lately.
func (s *snapshot) list(infos []csta.SnapshotDeviceResponseInfo) {
	s.fact.CallsKnown = true
	for i := range infos {
		in := &infos[i]
		call := callOf(in, s.fact.Device)
		s.fact.Calls = append(s.fact.Calls, call)
		if call.State != fsmpb.ConnectionState_STATE_UNKNOWN && !s.again && time.Since(s.detailed[call.Call]) < detailLife {
			continue
		}
		s.detail(call, in.ConnectionIdentifier)
	}
}

func callOf(in *csta.SnapshotDeviceResponseInfo, device string) *fsmpb.SnapshotCall {
	call := &fsmpb.SnapshotCall{
		Call: strings.Clone(in.ConnectionIdentifier.CallID), State: ownState(&in.LocalCallState),
		Far: cstamap.Party(in.EndpointDevice), Linkage: cstamap.ReadLinkage(in.CallLinkageData),
	}
	if name := cstamap.Number(in.ConnectionIdentifier.Device); name != device {
		call.Connection = name
	}
	return call
}

// ownState is the device's own state in a call: the first of a compound state
// (ECMA-269, compound call state).
func ownState(s *csta.LocalCallState) fsmpb.ConnectionState {
	if len(s.CompoundCallState) > 0 {
		return cstamap.State(s.CompoundCallState[0])
	}
	if v, ok := simpleStates[s.SimpleCallState]; ok {
		return v
	}
	return fsmpb.ConnectionState_STATE_UNKNOWN
}

// simpleStates are the simple call states (ECMA-269 table of simple call
// states) as the device's own connection state.
var simpleStates = map[string]fsmpb.ConnectionState{
	"callNull":              fsmpb.ConnectionState_NULL,
	"callPending":           fsmpb.ConnectionState_INITIATED,
	"callOriginated":        fsmpb.ConnectionState_CONNECTED,
	"callDelivered":         fsmpb.ConnectionState_CONNECTED,
	"callDeliveredHeld":     fsmpb.ConnectionState_HOLD,
	"callReceived":          fsmpb.ConnectionState_ALERTING,
	"callReceivedOnHold":    fsmpb.ConnectionState_ALERTING,
	"callEstablished":       fsmpb.ConnectionState_CONNECTED,
	"callEstablishedOnHold": fsmpb.ConnectionState_CONNECTED,
	"callQueued":            fsmpb.ConnectionState_CONNECTED,
	"callQueuedHeld":        fsmpb.ConnectionState_HOLD,
	"callFailed":            fsmpb.ConnectionState_CONNECTED,
	"callFailedHeld":        fsmpb.ConnectionState_HOLD,
}

// detail asks for the parties of a call. A call that the switch doesn't know any
// more ended meanwhile: it is left out.
func (s *snapshot) detail(call *fsmpb.SnapshotCall, id csta.ConnectionID) {
	id = csta.ConnectionID{CallID: call.Call, Device: csta.DeviceID{Value: strings.Clone(id.Device.Value), TypeOfNumber: id.Device.TypeOfNumber}}
	if id.Device.Value == "" {
		id.Device.Value = s.fact.Device
	}
	s.open++
	s.askCalls(&csta.SnapshotCall{SnapshotObject: id}, func(m csta.Message) bool {
		switch m := m.(type) {
		case *csta.SnapshotCallResponse:
			call.Calling, call.Called = cstamap.Party(m.CallingDevice), cstamap.Party(m.CalledDevice)
			call.Data = cstamap.ReadData(m.CorrelatorData, nil, nil)
			if l := cstamap.ReadLinkage(m.CallLinkageData); l != "" {
				call.Linkage = l
			}
			d := m.CrossRefIDorSnapshotData
			return gather[*csta.SnapshotCallData](s, d.ServiceCrossRefID, d.SnapshotData, func(in []csta.SnapshotCallResponseInfo) { s.parties(call, in) })
		case *csta.CSTAErrorCode:
			if gone(m) {
				s.fact.Calls = slices.DeleteFunc(s.fact.Calls, func(c *fsmpb.SnapshotCall) bool { return c == call })
			}
		}
		return false
	})
}

func (s *snapshot) parties(call *fsmpb.SnapshotCall, infos []csta.SnapshotCallResponseInfo) {
	call.Detailed = true
	for i := range infos {
		in := &infos[i]
		connection := cstamap.Number(in.CallIdentifier.Device)
		p := &fsmpb.SnapshotParty{State: cstamap.State(in.LocalConnectionInfo), Device: connection, Connection: connection}
		if in.DeviceOnCall.Kind == csta.DeviceIdentifier {
			p.Device = cstamap.Number(in.DeviceOnCall.Device)
		}
		call.Parties = append(call.Parties, p)
		if call.State == fsmpb.ConnectionState_STATE_UNKNOWN && p.Device == s.fact.Device {
			call.State = p.State
		}
	}
	if len(s.detailed) >= maxDetailed {
		clear(s.detailed)
	}
	s.detailed[call.Call] = time.Now()
}

// gone tells the refusals by which a switch says that a call is over.
func gone(e *csta.CSTAErrorCode) bool {
	switch e.Value {
	case csta.OpInvalidCallID, csta.OpInvalidConnectionID, csta.OpObjectNotKnown, "noActiveCall", "invalidConnectionState", "invalidObjectState":
		return true
	}
	return false
}

func agentsOf(f *fsmpb.DeviceSnapshot, m csta.Message) {
	r, ok := m.(*csta.GetAgentStateResponse)
	if !ok {
		return
	}
	f.AgentsKnown = true
	for _, e := range r.AgentStateList {
		if len(e.AgentInfo) == 0 {
			f.Agents = append(f.Agents, &fsmpb.Agent{AgentId: strings.Clone(e.AgentID), LoggedOn: e.LoggedOnState})
		}
		for _, in := range e.AgentInfo {
			f.Agents = append(f.Agents, &fsmpb.Agent{
				AgentId: strings.Clone(e.AgentID), LoggedOn: e.LoggedOnState, Group: cstamap.Number(in.AcdGroup),
				State: cstamap.ReadAgentState(in.AgentState), Pending: cstamap.ReadAgentState(in.PendingAgentState),
			})
		}
	}
}

func dndOf(f *fsmpb.DeviceSnapshot, m csta.Message) {
	if r, ok := m.(*csta.GetDoNotDisturbResponse); ok {
		f.DndKnown, f.Dnd = true, r.DoNotDisturbOn
	}
}

func forwardingOf(f *fsmpb.DeviceSnapshot, m csta.Message) {
	if r, ok := m.(*csta.GetForwardingResponse); ok {
		f.ForwardingKnown = true
		for _, x := range r.ForwardingList {
			f.Forwarding = append(f.Forwarding, cstamap.Forward(x.ForwardingType, x.ForwardStatus, x.ForwardDN))
		}
	}
}

// leftMost is for how many devices a switch may leave a service unanswered that it never
// answered, before it isn't asked for it any more.
const leftMost = 3

// service is what this connection knows of how the switch takes one that it may not have.
type service struct {
	answers bool
	refused bool // it says that it doesn't support it
	left    int  // devices for which it said nothing
}

// has tells whether it makes sense to ask for the service.
func (s *service) has() bool { return !s.refused && s.left < leftMost }

// service finds what is known of one.
func (s *snapshots) service(name string) *service {
	if s.services[name] == nil {
		s.services[name] = new(service)
	}
	return s.services[name]
}

// takes notes the switch's answer to a service.
func (s *snapshots) takes(name string, m csta.Message) {
	e, _ := m.(*csta.CSTAErrorCode)
	*s.service(name) = service{answers: true, refused: e != nil && e.Category == csta.ErrorOperation && e.Value == csta.OpServiceNotSupported}
}

// leaves notes that the switch leaves a service unanswered, and tells of the calls at the
// same device. One that it has answered before it knows.
func (s *snapshots) leaves(name string) {
	x := s.service(name)
	if x.answers || !x.has() {
		return
	}
	if x.left++; !x.has() {
		s.log.Warn("the switch never responds to a service: no longer requesting it", "service", name)
	}
}
