package state

import (
	"cmp"
	"iter"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func (s *Data) sessionChanged(old, o *fsmpb.Session) {
	if o == nil {
		s.identities.delete(identityKey(old.Switch, old.Identity) + IDKey(old.Id))
		return
	}
	if o.Identity != "" && o.Identity != old.GetIdentity() {
		s.identities.put(identityKey(o.Switch, o.Identity)+IDKey(o.Id), o.Id)
	}
	s.LastProbe = max(s.LastProbe, o.Asked)
}

// Seat separates a client's name from the part of its identity that distinguishes its instances.
// Limits apply to all instances together.
const Seat = "#"

// ClientOf is an identity without its seat.
func (s *Data) ClientOf(identity string) string {
	if s.Level >= LevelCisco {
		identity, _, _ = strings.Cut(identity, Seat)
	}
	return identity
}

// identityKey is the key prefix of an identity's sessions.
func identityKey(sw, identity string) string { return sw + Sep + identity + Sep }

// SessionsOf lists an identity's sessions by ID.
func (s *Data) SessionsOf(sw, identity string) (list []*fsmpb.Session) {
	for _, id := range Under(&s.identities, identityKey(sw, identity)) {
		if o, ok := s.Sessions.Get(id); ok && o.Identity == identity {
			list = append(list, o)
		}
	}
	return list
}

// monitorChanged maintains the indexes of monitors.
func (s *Data) monitorChanged(old, m *fsmpb.Monitor) {
	if m.GetPending() {
		s.pendingMonitors.put(m.Switch+Sep+IDKey(m.Xref), m.Xref)
	} else if old.GetPending() {
		s.pendingMonitors.delete(old.Switch + Sep + IDKey(old.Xref))
	}
	if old != nil && m != nil && old.Session == m.Session {
		return
	}
	if old != nil {
		s.deviceMonitors.remove(deviceTerm(old.Switch, old.Device), old.Xref)
		s.callFollowers.remove(deviceTerm(old.Switch, old.Device), old.Xref)
		s.sessionMonitors.delete(IDKey(old.Session) + IDKey(old.Xref))
		if n := s.MonitorCounts.At(old.Session); n > 1 {
			s.MonitorCounts.put(old.Session, n-1)
		} else {
			s.MonitorCounts.delete(old.Session)
		}
	}
	if m != nil {
		s.MonitorCounts.put(m.Session, s.MonitorCounts.At(m.Session)+1)
		s.sessionMonitors.put(IDKey(m.Session)+IDKey(m.Xref), m.Xref)
		if m.Call == 0 {
			s.deviceMonitors.add(deviceTerm(m.Switch, m.Device), m.Xref)
		}
		if m.Call == 0 && m.Type == fsmpb.MonitorType_CALL_TYPE {
			s.callFollowers.add(deviceTerm(m.Switch, m.Device), m.Xref)
		}
	}
}

// MonitorsOf collects a session's monitors by cross-reference ID, up to most if that is not 0.
func (s *Data) MonitorsOf(session uint64, most int) (list []*fsmpb.Monitor) {
	for _, xref := range Under(&s.sessionMonitors, IDKey(session)) {
		if m, ok := s.Monitors.Get(xref); ok {
			list = append(list, m)
		}
		if len(list) == most {
			break
		}
	}
	return list
}

// PendingMonitors lists a switch's monitors that wait for their response, by cross reference ID.
func (s *Data) PendingMonitors(sw string) (list []*fsmpb.Monitor) {
	for _, xref := range Under(&s.pendingMonitors, sw+Sep) {
		list = append(list, s.Monitors.At(xref))
	}
	return list
}

// MonitorsOn yields the monitors on a device by cross-reference ID, or those on the whole switch if
// device is empty.
func (s *Data) MonitorsOn(sw, device string) iter.Seq[*fsmpb.Monitor] {
	return func(yield func(*fsmpb.Monitor) bool) {
		for _, xref := range s.deviceMonitors.of(deviceTerm(sw, device)) {
			if m, ok := s.Monitors.Get(xref); ok && !yield(m) {
				return
			}
		}
	}
}

// ExpiredKey is the key of the expired monitors of one client name on one object.
func ExpiredKey(e *fsmpb.ExpiredMonitor) string {
	return identityKey(e.Switch, e.Identity) + e.Device + Sep + IDKey(e.Call)
}

func (s *Data) expiredChanged(old, e *fsmpb.ExpiredMonitor) {
	key := ExpiredKey(cmp.Or(e, old))
	if old != nil {
		s.expiredOrder.delete(IDKey(old.Index) + key)
	}
	if e != nil {
		s.expiredOrder.put(IDKey(e.Index)+key, key)
	}
}

// OldestExpired is the record of the monitors that expired first, or nil.
func (s *Data) OldestExpired() *fsmpb.ExpiredMonitor {
	for _, key := range s.expiredOrder.All() {
		return s.ExpiredMonitors.At(key)
	}
	return nil
}
