package ciscoserver

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

// GED-188 speaks of a client's part in a call: BEGIN_CALL comes when it gets one, before all else, and
// END_CALL when it no longer has one. All that comes between names the call by the same device, that of
// BEGIN_CALL: the client's own. If it hears of all, that is a name made for the call: whoever is in it may
// leave while the client is away. Who did something stands in a field of its own. With PerParty such
// a client gets the caller's device in BEGIN_CALL, END_CALL and the other events of the whole call, and
// in a party's events that party's device.

// part is the part in a call that a monitor's client has.
type part struct{ monitor, call uint64 }

// begun is what BEGIN_CALL has said of a call.
type begun struct {
	call    uint64
	device  string // by which the client knows the call
	context *fsm.Call
}

// peripheralType is what applications take a switch for: most were made for Cisco's own agents.
const peripheralType = 17

// Tell implements clients.Dialect.
func (c *conn) Tell(r *fsm.Record, to []clients.Hearer) (n int) {
	before := len(c.Out)
	for _, h := range to {
		wants, ok := c.monitors[h.Monitor.Xref]
		if !ok { // it was just stopped
			continue
		}
		s := &scene{c: c, monitor: h.Monitor, wants: wants, at: fsm.PositionOf(r.Position)}
		switch k := r.Kind.(type) {
		case *fsmpb.Record_Call:
			s.call(k.Call, h.State)
		case *fsmpb.Record_Agent:
			s.agent(k.Agent)
		case *fsmpb.Record_Feature:
			s.service(k.Feature, fsm.RecordWallMS(r))
		}
		if len(c.Out) > before {
			n, before = n+1, len(c.Out)
		}
	}
	return n
}

// scene is what one monitor's client sees of an event.
type scene struct {
	c       *conn
	monitor *clients.Monitor
	wants   *monitor
	at      fsm.Position // of the event
}

// monitorID is the MonitorID of events: 0 for the ALL_EVENTS service, which has no monitor.
func (s *scene) monitorID() uint32 {
	if s.monitor.Everything() {
		return 0
	}
	return number(s.monitor.Xref)
}

// perParty reports whether events name the connection of their own party.
func (s *scene) perParty() bool {
	return s.monitor.Device == "" && s.c.o.ConnectionDeviceID == PerParty
}

// name is the device by which the client is to know a call. k is the event that brings it, or nil.
func (s *scene) name(call uint64, k *fsmpb.CallChange) string {
	if !s.perParty() {
		return cmp.Or(s.monitor.Device, madeName(call))
	}
	now := s.met(call, k)
	if caller := now.Calling.GetId(); caller != "" && (there(k, caller) || slices.ContainsFunc(now.Connections, func(x *fsm.Connection) bool { return x.Device == caller })) {
		return caller
	}
	if k.GetDevice() == "" && len(now.Connections) > 0 {
		return now.Connections[0].Device
	}
	return cmp.Or(k.GetDevice(), madeName(call))
}

func madeName(call uint64) string { return "call" + strconv.FormatUint(uint64(number(call)), 10) }

// part gives the device by which the client knows a call; false: it has no part in it.
func (s *scene) part(call uint64) (device string, known bool) {
	b, known := s.c.calls[part{s.monitor.Xref, call}]
	return b.device, known
}

// call tells a call's event.
func (s *scene) call(k *fsmpb.CallChange, local fsmpb.ConnectionState) {
	switch {
	case k.Type == fsmpb.EventType_CALL_CLEARED: // which was told when its last party left
		return
	case k.ResultCall != 0:
		s.joined(k, local)
		return
	}
	if s.monitor.Everything() {
		local = k.State
	}
	met := s.meet(k)
	s.event(k, local)
	if !met {
		s.data(k, k.Call)
	}
	s.leave(k.Call, k)
}

// meet tells the client of a call that it hears of for the first time. While it catches up that may be an
// old one: then it hears who else is in it, too.
func (s *scene) meet(k *fsmpb.CallChange) bool {
	if _, known := s.part(k.Call); known {
		return false
	}
	s.begin(k.Call, k)
	if k.Named == nil && (k.Device != s.monitor.Device || !joins(k.Type)) {
		s.others(k.Call, k)
	}
	return true
}

// joins tells whether a device's part in a call begins with an event.
func joins(t fsmpb.EventType) bool {
	switch t {
	case fsmpb.EventType_SERVICE_INITIATED, fsmpb.EventType_ORIGINATED, fsmpb.EventType_OFFERED, fsmpb.EventType_DELIVERED, fsmpb.EventType_QUEUED:
		return true
	}
	return false
}

// leave tells the client that it has no part in a call any more: its device left, or everybody.
func (s *scene) leave(call uint64, k *fsmpb.CallChange) {
	device, known := s.part(call)
	switch {
	case !known:
	case !there(k, ""):
		s.send(ged188.MaskCleared, ged188.TypeCallClearedEvent, &ged188.CallCleared{Call: s.head(call), Ending: ending(fsmpb.ConnectionState_NULL, k.Cause)}, connection(device))
		s.end(call)
	case s.monitor.Device != "" && !there(k, device):
		s.end(call)
	}
}

// there tells whether a device is in the call after an event; without one, whether any is.
func there(k *fsmpb.CallChange, device string) bool {
	return slices.ContainsFunc(k.GetHeard(), func(h *fsmpb.Hearer) bool {
		return (device == "" || h.Device == device) && h.State != fsmpb.ConnectionState_NULL
	})
}

// joined tells that two calls became one, which is one of them or has a new name. Who joined them was in both;
// of the others the client knows what it was in.
func (s *scene) joined(k *fsmpb.CallChange, local fsmpb.ConnectionState) {
	meet := func(call uint64) {
		if _, known := s.part(call); call != 0 && !known {
			s.begin(call, k)
		}
	}
	_, known := s.part(k.ResultCall)
	if s.monitor.Everything() || s.monitor.Device == k.Device {
		meet(k.Call)
		meet(k.SecondaryCall)
	}
	for _, x := range k.Connections { // a resumed client may still have the call that its device came from
		if !s.wants.current && x.Device == s.monitor.Device && x.OldCall != k.ResultCall {
			meet(x.OldCall)
		}
	}
	stays := s.monitor.Device == "" || there(k, s.monitor.Device)
	if stays || s.monitor.Device != k.Device { // the event names the result to a party that has already left it, too
		meet(k.ResultCall)
	}
	s.join(k, local)
	if known {
		s.data(k, k.ResultCall)
	} else if stays {
		s.others(k.ResultCall, k)
	}
	for _, call := range []uint64{k.Call, k.SecondaryCall} {
		if call != k.ResultCall {
			s.end(call)
		}
	}
	s.leave(k.ResultCall, k)
}

// begin tells the client that it has a part in a call. k is the event that brings it; nil: it is alive.
func (s *scene) begin(call uint64, k *fsmpb.CallChange) {
	device := s.name(call, k)
	v := s.c.View()
	now := s.met(call, k)
	s.c.calls[part{s.monitor.Xref, call}] = begun{call, device, now}
	fields, named := contextFields(now)
	s.send(ged188.MaskBeginCall, ged188.TypeBeginCallEvent, &ged188.BeginCall{
		MonitorID: s.monitorID(), PeripheralID: s.c.peripheral, PeripheralType: peripheralType, Named: named, CallType: s.c.callType(v, now),
		ConnectionDeviceIDType: s.idType(), ConnectionCallID: number(call), CalledPartyDisposition: ged188.None16,
	}, append([]ged188.Field{connection(device)}, fields...)...)
}

// met returns a call as it was at k, the event in which the client meets it. The state is ahead of
// that event after a failover, and may no longer have the call.
func (s *scene) met(call uint64, k *fsmpb.CallChange) *fsm.Call {
	retired := k != nil && call != cmp.Or(k.ResultCall, k.Call)
	if retired && s.wants.ended.call == call { // a phone can leave a call just before it is conferenced
		return s.wants.ended.context
	}
	now, then := s.now(call, k), k.GetContext()
	if then == nil || retired {
		return now
	}
	at := &fsm.Call{Calling: then.Calling, Called: then.Called, Data: fsm.MergeData(k.Data, &fsmpb.CallData{UserData: then.UserData})}
	if then.Calling.GetKind() == fsmpb.Party_RESTRICTED && now.Withheld { // the state has the name of the caller's connection
		at.Calling, at.Withheld, at.Connections = now.Calling, true, now.Connections
	}
	if then.Consultation {
		at.ConsultedFrom = call // only its presence is used
	}
	return at
}

// now is a call as it is, or was, if it is over by now: then k, or what the feed remembers of it, tells.
func (s *scene) now(call uint64, k *fsmpb.CallChange) *fsm.Call {
	c := s.c
	if now, ok := c.View().Call(call); ok {
		return c.Shown(now, s.monitor)
	}
	if over := c.over[call]; over != nil {
		return over
	}
	c.over = make(map[uint64]*fsm.Call)
	for r := range c.Missed(s.monitor) {
		if k := r.GetCall(); k != nil && k.ResultCall == 0 {
			if _, lives := c.View().Call(k.Call); !lives {
				c.over[k.Call] = learn(c.over[k.Call], k)
			}
		}
	}
	if c.over[call] == nil {
		c.over[call] = learn(nil, k)
	}
	return c.over[call]
}

// learn adds what an event tells of a call.
func learn(of *fsm.Call, k *fsmpb.CallChange) *fsm.Call {
	if of == nil {
		of = new(fsm.Call)
	}
	if of.Calling.GetId() == "" {
		of.Calling = k.GetCalling()
	}
	of.Withheld = of.Withheld || k.GetCalling().GetKind() == fsmpb.Party_RESTRICTED
	if of.Called.GetId() == "" {
		of.Called = k.GetCalled()
	}
	of.Data = fsm.MergeData(of.Data, k.GetData())
	return of
}

// end tells the client that it has none any more.
func (s *scene) end(call uint64) {
	if device, known := s.part(call); known {
		head := s.head(call)
		s.send(ged188.MaskEndCall, ged188.TypeEndCallEvent, &head, connection(device))
		s.wants.ended = s.c.calls[part{s.monitor.Xref, call}]
		delete(s.c.calls, part{s.monitor.Xref, call})
	}
}

// callType says where a call comes from and goes to.
func (c *conn) callType(v *fsm.State, call *fsm.Call) uint16 {
	ours := func(p *fsmpb.Party) bool {
		_, ok := v.Device(c.o.Switch, p.GetId())
		return ok
	}
	switch {
	case call.ConsultedFrom != 0:
		return ged188.CallConsult
	case !ours(call.Calling):
		return ged188.CallIn
	case !ours(call.Called):
		return ged188.CallOut
	}
	return ged188.CallInside
}

// contextFields give who calls whom, and what rides on the call.
func contextFields(call *fsm.Call) ([]ged188.Field, ged188.Named) {
	data, named := dataFields(call.Data)
	return slices.Concat(text(ged188.TagANI, fsm.CallingOf(call).GetId()), text(ged188.TagDNIS, call.Called.GetId()), text(ged188.TagDialedNumber, call.Called.GetId()), data), named
}

// catchUp tells what is alive and was not told by the events that the client missed. After it there is
// nothing that the client doesn't know of.
func (c *conn) catchUp(v *fsm.State, xref uint64, wants *monitor) {
	for _, m := range c.Session.Monitors() {
		if m.Xref != xref {
			continue
		}
		s := &scene{c: c, monitor: m, wants: wants}
		if m.Device != "" {
			d, _ := v.Device(c.o.Switch, m.Device)
			for _, id := range d.GetCalls() {
				if call, ok := v.Call(id); ok {
					s.alive(v, call)
				}
			}
			return
		}
		for call := range v.Calls() {
			if call.Switch == c.o.Switch && (m.Everything() || slices.Contains(call.Followers, xref)) {
				s.alive(v, call)
			}
		}
		for d := range v.Devices(c.o.Switch) {
			if m.Everything() && d.Service == fsmpb.ServiceState_SERVICE_OUT {
				s.service(&fsmpb.FeatureChange{Type: fsmpb.EventType_OUT_OF_SERVICE, Device: d.Id}, c.WallMS())
			}
			if m.Everything() && !wants.replayed[d.Id] && c.HearsDevice(v, d) {
				s.agentsAt(d)
			}
		}
	}
}
