package links

import (
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// While a switch has no working link, its calls are kept unverified for the linger time. If a link
// returns in that time, they are resynced; otherwise each is cleared. A call that the switch still
// has after that gets a new ID, linked to the old one.

// DefaultLinger is the default of a switch's option "linger", in ms.
const DefaultLinger int64 = 30 * state.Second

// LingerForever keeps the calls until a link returns.
const LingerForever int64 = -1

// Linger is how long a switch's calls are kept without a link, in ms.
func Linger(s *fsmpb.Switch) int64 {
	for _, o := range s.GetSettings() {
		if o.Name == "linger" {
			if d, ok := ParseLinger(o.Value); ok {
				return d
			}
		}
	}
	return DefaultLinger
}

// maxLinger bounds the linger time.
const maxLinger int64 = 7 * 24 * state.Hour

// ParseLinger reads the option "linger" into ms: 0, forever, or whole numbers of h, m, s and ms. It
// avoids time.ParseDuration, so that every release reads the same value.
func ParseLinger(text string) (ms int64, ok bool) {
	switch text {
	case "":
		return 0, false
	case "forever":
		return LingerForever, true
	case "0":
		return 0, true
	}
	for text != "" {
		n := 0
		for n < len(text) && text[n] >= '0' && text[n] <= '9' {
			n++
		}
		u := n
		for u < len(text) && (text[u] < '0' || text[u] > '9') {
			u++
		}
		v, err := strconv.ParseInt(text[:n], 10, 32)
		unit := map[string]int64{"h": state.Hour, "m": state.Minute, "s": state.Second, "ms": 1}[text[n:u]]
		if err != nil || unit == 0 || v > maxLinger/unit {
			return 0, false
		}
		if ms += v * unit; ms > maxLinger {
			return 0, false
		}
		text = text[u:]
	}
	return ms, true
}

// StartLinger starts the linger time of a switch that lost its link.
func (t *Links) StartLinger(s *fsmpb.Switch) {
	switch d := Linger(s); {
	case d == LingerForever:
	case d == 0:
		t.LingerExpired(s.Name)
	default:
		t.SetDeadline(fsmpb.DeadlineKind_LINGER, s.Name, t.TimeMS+d)
	}
}

// PostponeEnd renews the deadline of a call without a watched party while its switch lingers, and reports whether
// it did. The next link's backlog may still bring that call to a device.
func (t *Links) PostponeEnd(id uint64) bool {
	c, live := t.Calls.Get(id)
	if !live || t.Level < state.LevelEndsAwaitLink || t.calls.HasWatchedParty(c) || !t.lingers(c.Switch) {
		return false
	}
	t.calls.ExpireIn(id, max(t.Settings.TombstoneMs, state.Second))
	return true
}

// lingers reports whether a switch has no link, and keeps its calls for the next one.
func (t *Links) lingers(sw string) bool {
	s, ok := t.Switches.Get(sw)
	return ok && !s.LinkUp && (t.HasDeadline(fsmpb.DeadlineKind_LINGER, sw) || Linger(s) == LingerForever)
}

// LingerExpired clears a batch of the calls of a switch whose link has not returned.
func (t *Links) LingerExpired(sw string) {
	s, ok := t.Switches.Get(sw)
	if !ok || s.LinkUp {
		return
	}
	over := state.OfSwitch(t.Calls.Values(), sw)
	if len(over) > state.BatchLimit {
		over = over[:state.BatchLimit]
		t.SetDeadline(fsmpb.DeadlineKind_LINGER, sw, t.TimeMS)
	}
	if len(over) > 0 && !s.Lingered {
		t.switchTable.Edit(s, func(s *fsmpb.Switch) { s.Lingered = true })
	}
	for _, c := range over {
		t.calls.EndLingering(c)
		t.relay.Abandon(t.RelayedCalls.At(c.Id))
	}
	if !t.HasDeadline(fsmpb.DeadlineKind_LINGER, sw) {
		for _, c := range state.OfSwitch(t.RelayedCalls.Values(), sw) {
			t.relay.Abandon(c)
		}
	}
}
