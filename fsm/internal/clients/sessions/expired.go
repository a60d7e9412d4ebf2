package sessions

import (
	"cmp"
	"hash/fnv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A MonitorStart does not show whether its client had that monitor before. So the state records each
// monitor that ends without its client's request, until that client starts it again and receives
// messagesLost. It keeps as many of these records as the feed has. The oldest are evicted into a
// bitmap of identities, which can cause a needless messagesLost but never omits one.

// forgottenBits is the size of Switch.ForgottenClients.
const forgottenBits = 1 << 13

func expiredOf(m *fsmpb.Monitor, identity string) *fsmpb.ExpiredMonitor {
	return &fsmpb.ExpiredMonitor{Switch: m.Switch, Identity: identity, Device: m.Device, Call: m.Call}
}

// lastIdentity is the identity of a session's client, even if the session has expired.
func lastIdentity(s *fsmpb.Session) string { return cmp.Or(s.GetIdentity(), s.GetFormerIdentity()) }

// noteExpired records a monitor that is about to end. identity is its client's; empty if the client
// requested that. peer is the client's address, or empty if that is unknown.
func (t *Monitors) noteExpired(m *fsmpb.Monitor, identity, peer string) {
	if t.Level < state.LevelConfirmed || identity == "" || m.Pending {
		return
	}
	e := expiredOf(m, identity)
	earlier := t.ExpiredMonitors.At(state.ExpiredKey(e))
	e.Count = 1 + earlier.GetCount()
	if t.Level >= state.LevelExpiredNamesakes {
		e.ExpiredMs = t.TimeMS
		if earlier == nil || earlier.Host == hostOf(peer) {
			e.Host = hostOf(peer)
		}
	}
	t.putExpired(e)
}

// hostOf returns an address without its port.
func hostOf(peer string) string {
	host, _, _ := strings.CutLast(peer, ":")
	return host
}

// mayBeExpiredNamesake reports whether the client that has just attached to s may be another one of its name,
// whose own monitor like m has expired. The replay of m would then lack events that this client has missed.
// was is the session before the attachment.
//
// The record stays, because the other of the two clients will need a new monitor. After the longest life of a
// session, its client counts as retired, so that it causes no reports for ever.
func (t *Sessions) mayBeExpiredNamesake(s, was *fsmpb.Session, m *fsmpb.Monitor) bool {
	if t.Level < state.LevelExpiredNamesakes || s.Resuming {
		return false
	}
	e, ok := t.ExpiredMonitors.Get(state.ExpiredKey(expiredOf(m, s.Identity)))
	if !ok {
		return false
	}
	host := hostOf(s.Peer)
	if host != hostOf(was.Peer) {
		return true
	}
	return (e.Host == "" || e.Host == host) && t.TimeMS-e.ExpiredMs <= maxLife
}

func (t *Monitors) putExpired(e *fsmpb.ExpiredMonitor) {
	e.Index = t.Index
	t.expiredTable.Put(e)
	if t.ExpiredMonitors.Len() <= int(t.MaxFeedRecords()) {
		return
	}
	oldest := t.OldestExpired()
	t.expiredTable.Delete(state.ExpiredKey(oldest))
	sw, callIsOver := t.Switches.At(oldest.Switch), oldest.Call != 0 && t.Calls.At(oldest.Call) == nil
	if sw == nil || callIsOver || forgotten(sw, oldest.Identity) {
		return
	}
	t.switchTable.Edit(sw, func(sw *fsmpb.Switch) {
		if len(sw.ForgottenClients) == 0 {
			sw.ForgottenClients = make([]byte, forgottenBits/8)
		}
		i, bit := forgottenBit(oldest.Identity)
		sw.ForgottenClients[i] |= bit
	})
}

func forgottenBit(identity string) (index int, bit byte) {
	h := fnv.New32a()
	h.Write([]byte(identity))
	n := h.Sum32() % forgottenBits
	return int(n / 8), 1 << (n % 8)
}

func forgotten(sw *fsmpb.Switch, identity string) bool {
	i, bit := forgottenBit(identity)
	return i < len(sw.GetForgottenClients()) && sw.ForgottenClients[i]&bit != 0
}

// succeedsExpired reports whether a new monitor may take the place of one whose events its client
// has missed, and uses up the record of that one.
func (t *Monitors) succeedsExpired(m *fsmpb.Monitor) bool {
	identity := t.Sessions.At(m.Session).GetIdentity()
	if t.Level < state.LevelConfirmed || identity == "" {
		return false
	}
	if e, ok := t.ExpiredMonitors.Get(state.ExpiredKey(expiredOf(m, identity))); ok {
		if e.Count > 1 {
			t.expiredTable.Edit(e, func(e *fsmpb.ExpiredMonitor) { e.Count-- })
		} else {
			t.expiredTable.Delete(state.ExpiredKey(e))
		}
		return true
	}
	expiring := func(o *fsmpb.Monitor) bool {
		s := t.Sessions.At(o.Session)
		otherFilter := o.Session == m.Session && !o.Claimed
		// A client can return to another session of its name than the one that it has left.
		left := o.Session != m.Session && s.GetIdentity() == identity && (!o.Claimed || s.Attachment == 0 || s.Behind != nil || s.Ambiguous)
		return !o.Pending && (otherFilter || left || s.GetFormerIdentity() == identity)
	}
	return m.Call == 0 && state.Any(t.MonitorsOn(m.Switch, m.Device), expiring) || forgotten(t.Switches.At(m.Switch), identity)
}

// ExpireMonitors records all monitors as expired, before an island discards them.
func (t *Sessions) ExpireMonitors() {
	for m := range t.Monitors.Values() {
		t.monitors.noteExpired(m, lastIdentity(t.Sessions.At(m.Session)), "")
	}
}

// IslandMonitors lists the monitors that clients have or had on an island.
func IslandMonitors(s *state.Data) (list []*fsmpb.ExpiredMonitor) {
	if s.Level < state.LevelConfirmed {
		return nil
	}
	byKey := make(map[string]*fsmpb.ExpiredMonitor)
	add := func(e *fsmpb.ExpiredMonitor, count uint32) {
		key := state.ExpiredKey(e)
		if byKey[key] == nil {
			byKey[key], list = e, append(list, e)
		}
		byKey[key].Count += count
	}
	for e := range s.ExpiredMonitors.Values() {
		if state.OfIsland(e.Index) {
			add(&fsmpb.ExpiredMonitor{Switch: e.Switch, Identity: e.Identity, Device: e.Device, Call: e.Call}, e.Count)
		}
	}
	for m := range s.Monitors.Values() {
		if identity := lastIdentity(s.Sessions.At(m.Session)); identity != "" && !m.Pending {
			add(expiredOf(m, identity), 1)
		}
	}
	return list
}

// ImportIslandMonitor records one of IslandMonitors as expired. Its client may have left the same one
// in the cluster.
func (t *Sessions) ImportIslandMonitor(e *fsmpb.ExpiredMonitor) {
	if t.Level >= state.LevelConfirmed {
		count := max(1, e.Count, t.ExpiredMonitors.At(state.ExpiredKey(e)).GetCount())
		t.monitors.putExpired(&fsmpb.ExpiredMonitor{Switch: e.Switch, Identity: e.Identity, Device: e.Device, Call: e.Call, Count: count})
	}
}
