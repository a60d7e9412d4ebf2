package clients

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/setting"
)

// Right is what a client may do, in the words of Known.May.
type Right string

// The rights.
const (
	MayMonitor Right = "monitor" // hear and ask about calls, agents and devices
	MayControl Right = "control" // have the switch do something
	MayRoute   Right = "route"   // be asked where calls go
	// The following rights must be granted by name.
	MayRecord   Right = "record"   // have a call recorded
	MayListen   Right = "listen"   // join a call silently, intrude on it, or attach a media service to it
	MayDelegate Right = "delegate" // create short-lived tokens
	MayArchive  Right = "archive"  // copy all call records, and have the cluster keep a backlog
)

// Object is what a request is about: a device, a device's part in a call, or a call. The
// zero value is all that the switch has.
type Object struct {
	Call   uint64
	Device string
	denied string // value of the error if it is none of the client's; empty: privilegeViolationSpecifiedDevice
}

// HowNamed says how a stranger becomes a client: best by what it alone can show.
func (p Peer) HowNamed() string {
	if len(p.Certificates) > 0 {
		return fmt.Sprintf(`to admit it, run linkctl export FILE, add client "NAME" { certificates = [%q] }, and run linkctl apply FILE`, p.Certificates[0])
	}
	if p.Address.IsLoopback() {
		return fmt.Sprintf("have it connect to this host's own address, because %s would name the same client on every host; "+
			"if all nodes share this host, run linkctl client add --addresses %[1]s NAME", p.Address)
	}
	return fmt.Sprintf("to admit it, run linkctl client add --addresses %s NAME", p.Address)
}

func (p Peer) String() string {
	if len(p.Certificates) > 0 {
		return fmt.Sprintf("%s with a certificate for %s", p.Address, p.Certificates[0])
	}
	return p.Address.String()
}

// strange is how long a listener speaks of a stranger, and of how many.
const (
	strange   = 5 * time.Minute
	strangers = 8
)

func (l *Listener) noteStranger(p Peer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, ok := l.refused[p.String()]; ok || len(l.refused) < strangers {
		l.refused[p.String()] = refusal{p, time.Now()}
	}
}

type refusal struct {
	peer Peer
	at   time.Time
}

// Refused are strangers that were turned away lately, a few of them, and would be still.
func (l *Listener) Refused() (peers []Peer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.d.Replica.View()
	maps.DeleteFunc(l.refused, func(_ string, r refusal) bool {
		return time.Since(r.at) > strange || l.o.ServesStrangers(v) || !Recognise(v, l.known, r.peer).Stranger
	})
	for _, name := range slices.Sorted(maps.Keys(l.refused)) {
		peers = append(peers, l.refused[name].peer)
	}
	return peers
}

// Name is the listener's in the node's file.
func (l *Listener) Name() string { return l.place.Name }

// allow says why the client may not do something with all of some objects; nil: it may.
func (c *Conn) allow(r Right, objects ...Object) error {
	refusal := c.allowed(r, objects...)
	return c.deny(reasonOf(r, refusal), refusal)
}

// allowed is allow for what the client didn't ask for now. A refusal for want of a right has a
// text; else there is no such object.
func (c *Conn) allowed(r Right, objects ...Object) *fsm.Refusal {
	if refusal := c.outOfScope(r, objects); refusal != nil {
		return refusal
	}
	return c.client.May(c.View(), c.l.place.Switch, r, objects...)
}

// May says why a client may not do something with all of some objects of a switch; nil: it may.
func (c Client) May(v *fsm.State, sw string, r Right, objects ...Object) *fsm.Refusal {
	may := c.Setup
	if refusal := c.MayUse(sw); refusal != nil {
		return refusal
	}
	if slices.Contains([]Right{MayRecord, MayListen, MayDelegate, MayArchive}, r) && !slices.Contains(may.GetMay(), string(r)) {
		return &fsm.Refusal{Category: "operation", Value: "securityViolation", Text: fmt.Sprintf("%s may not %s: add that right to its client block", c.Name, r)}
	}
	if may == nil {
		return nil // a stranger that is served
	}
	if len(may.May) > 0 && !slices.Contains(may.May, string(r)) {
		return &fsm.Refusal{Category: "operation", Value: "securityViolation", Text: fmt.Sprintf("%s may not %s", may.Name, r)}
	}
	if len(may.Dns) == 0 {
		return nil
	}
	for _, o := range objects {
		if refusal := c.reaches(v, sw, o); refusal != nil {
			return refusal
		}
	}
	return nil
}

// reaches says why an object is none of the client's, which has only some DNs; nil: it is. A
// call is if one of the DNs has a part in it.
func (c Client) reaches(v *fsm.State, sw string, o Object) *fsm.Refusal {
	own := func(device string) bool { return Covers(v, sw, c.Setup.Dns, device) }
	device := v.DeviceID(sw, o.Device)
	if o.Call != 0 && !own(device) { // a relayed connection has the switch's spelling
		device = v.PartyID(sw, device)
	}
	if device != "" && !own(device) || device == "" && o.Call == 0 {
		what := "a requested number"
		if d, ok := v.Device(sw, device); ok && d.Provisioned { // else it may be a caller's, and this is logged
			what = device
		}
		denied := &fsm.Refusal{Category: "operation", Value: o.denied, Text: fmt.Sprintf("%s is not among the DNs of %s", what, c.Name)}
		if denied.Value == "" {
			denied.Value = "privilegeViolationSpecifiedDevice"
		}
		if device == "" {
			denied.Text = fmt.Sprintf("%s is limited to some DNs, but requested all", c.Name)
		}
		return denied
	}
	if o.Call == 0 {
		return nil
	}
	if relayed, ok := v.RelayedCall(o.Call); ok && relayed.Switch == sw {
		if slices.ContainsFunc(relayed.Parts, func(p *fsmpb.RelayedPart) bool {
			return p.State != fsmpb.ConnectionState_NULL && (p.Device == device || device == "" && own(p.Device))
		}) {
			return nil
		}
		o.Call = relayed.Model
	}
	call, ok := v.Call(o.Call)
	if !ok || call.Switch != sw {
		return &fsm.Refusal{Category: "operation", Value: "invalidCallID"}
	}
	for _, p := range call.Connections {
		if p.Device == device || device == "" && own(p.Device) {
			return nil
		}
	}
	if device != "" {
		return &fsm.Refusal{Category: "operation", Value: "invalidConnectionID"}
	}
	return &fsm.Refusal{Category: "operation", Value: "privilegeViolationSpecifiedDevice", Text: fmt.Sprintf("no DN of %s is a party to call %d", c.Name, o.Call)}
}

// Covers reports whether a device is among some DNs, which are written as in a client block.
func Covers(v *fsm.State, sw string, dns []string, device string) bool {
	return slices.ContainsFunc(dns, func(numbers string) bool {
		return setting.HasNumber(numbers, device) || v.DeviceID(sw, numbers) == device
	})
}

// authoriseCommand returns the reason why the client may not send a command, or nil.
func (c *Conn) authoriseCommand(ask *fsmpb.ClientCommand) error {
	switch b := ask.Body.(type) {
	case *fsmpb.ClientCommand_StartMonitor:
		return c.allow(MayMonitor, Object{Call: b.StartMonitor.Call, Device: b.StartMonitor.Device})
	case *fsmpb.ClientCommand_StopMonitor, *fsmpb.ClientCommand_ChangeFilter:
		return c.allow(MayMonitor)
	case *fsmpb.ClientCommand_Request:
		n := c.client.needOf(c.View(), c.l.place.Switch, b.Request)
		return c.AllowRequest(b.Request, n.right, n.objects...)
	case *fsmpb.ClientCommand_SetCallData:
		x := b.SetCallData.GetConnection()
		return c.allow(MayControl, Object{Call: x.GetCall(), Device: x.GetDevice()})
	case *fsmpb.ClientCommand_RegisterRouter:
		return c.allow(MayRoute, Object{Device: b.RegisterRouter.Device})
	case *fsmpb.ClientCommand_CancelRouter, *fsmpb.ClientCommand_RouteAnswer:
		if err := c.allow(MayRoute); err != nil { // for what it could register for
			return err
		}
		return c.deny("destinations", c.client.MayCall(c.View(), c.l.place.Switch, ask.GetRouteAnswer().GetDestination()))
	}
	return &fsm.Refusal{Category: "operation", Value: "serviceNotSupported"}
}

// objects are what a request to the switch is about. Its destination is none of them.
func objects(r *fsmpb.Request) (all []Object) {
	for i, x := range []*fsmpb.Conn{r.First, r.Second} {
		if x == nil {
			continue
		}
		o := Object{Call: x.Call, Device: x.Device}
		switch {
		case i == 1:
			o.denied = "privilegeViolationHeldDevice"
		case r.Second != nil:
			o.denied = "privilegeViolationActiveDevice"
		case r.Service == fsmpb.Service_DEFLECT_CALL:
			o.denied = "privilegeViolationOnDivertingDevice"
		}
		all = append(all, o)
	}
	if r.Device != "" {
		o := Object{Device: r.Device}
		if r.Service == fsmpb.Service_MAKE_CALL {
			o.denied = "privilegeViolationCallingDevice"
		}
		all = append(all, o)
	}
	if len(all) == 0 {
		all = append(all, Object{}) // Escape: only the switch knows what it is about
	}
	return all
}

// enforceRights ends the monitors and route registrations that the client may no longer have.
func (s *Session) enforceRights() {
	if !s.attachment.IsBound() {
		return
	}
	for _, m := range s.monitors.sorted() {
		s.enforceMonitorRights(m)
	}
	s.enforceRouteRights()
}

// enforceCallRights ends the client's monitors on a call that its last DN has left.
func (s *Session) enforceCallRights(k *fsmpb.CallChange) {
	if !s.attachment.IsBound() || s.c.client.Setup == nil || len(s.c.client.Setup.Dns) == 0 {
		return
	}
	switch k.Type {
	case fsmpb.EventType_CONNECTION_CLEARED, fsmpb.EventType_TRANSFERRED, fsmpb.EventType_DIVERTED:
		for _, m := range s.monitors.sorted() {
			if m.Call != 0 && (m.Call == k.Call || m.Call == k.ResultCall) {
				s.enforceMonitorRights(m)
			}
		}
	}
}

// enforceRouteRights ends registrations for route points that the client may not route.
func (s *Session) enforceRouteRights() {
	for g := range s.c.View().Registrations() {
		if g.Session == s.ID && !g.Pending && s.c.forbids(MayRoute, Object{Device: g.Device}) {
			s.c.dialect.Notice(&fsm.Record{Kind: &fsmpb.Record_RouteOver{RouteOver: &fsmpb.RouteOver{Registration: g.Id, Session: s.ID}}})
			s.submit(Command{Mute: true, Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_CancelRouter{CancelRouter: &fsmpb.CancelRouter{Registration: g.Id}}}})
		}
	}
}

// enforceMonitorRights reports whether the client may keep a monitor, and ends the monitor otherwise.
func (s *Session) enforceMonitorRights(m *Monitor) bool {
	if !s.c.forbids(MayMonitor, Object{Call: m.Call, Device: m.Device}) {
		return true
	}
	s.monitors.drop(m.Xref)
	s.c.dialect.Notice(&fsm.Record{Kind: &fsmpb.Record_MonitorEnded{MonitorEnded: &fsmpb.MonitorEnded{Xref: m.Xref, Session: s.ID}}})
	s.submit(Command{Mute: true, Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: m.Xref}}}})
	return false
}

// forbids tells whether the client lacks the right to something that it has.
func (c *Conn) forbids(r Right, o Object) bool {
	refusal := c.allowed(r, o)
	return refusal != nil && refusal.Text != ""
}
