package clients

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
)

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
		if g.Session == s.ID && !g.Pending && s.c.forbids(auth.MayRoute, auth.Object{Device: g.Device}) {
			s.c.dialect.Notice(&fsm.Record{Kind: &fsmpb.Record_RouteOver{RouteOver: &fsmpb.RouteOver{Registration: g.Id, Session: s.ID}}})
			s.submit(Command{Mute: true, Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_CancelRouter{CancelRouter: &fsmpb.CancelRouter{Registration: g.Id}}}})
		}
	}
}

// enforceMonitorRights reports whether the client may keep a monitor, and ends the monitor otherwise.
func (s *Session) enforceMonitorRights(m *Monitor) bool {
	if !s.c.forbids(auth.MayMonitor, auth.Object{Call: m.Call, Device: m.Device}) {
		return true
	}
	s.monitors.drop(m.Xref)
	s.c.dialect.Notice(&fsm.Record{Kind: &fsmpb.Record_MonitorEnded{MonitorEnded: &fsmpb.MonitorEnded{Xref: m.Xref, Session: s.ID}}})
	s.submit(Command{Mute: true, Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_StopMonitor{StopMonitor: &fsmpb.StopMonitor{Xref: m.Xref}}}})
	return false
}

// forbids reports whether the client lacks a right for an object that exists.
func (c *Conn) forbids(r auth.Right, o auth.Object) bool {
	refusal := c.allowed(r, o)
	return refusal != nil && refusal.Text != ""
}
