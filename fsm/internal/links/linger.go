package links

import (
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Linger: while no link of a switch is up its calls go on, for all that anybody
// knows. They are kept for a time, unverified. If a link returns within it, they
// are compared with the switch; if not, each call ends with its own events. A call
// that the switch turns out to have after that is a new one, linked to the old.

// DefaultLinger is how long a switch's calls are kept without a link if its option
// "linger" doesn't say otherwise, in ms.
const DefaultLinger int64 = 30 * state.Second

// LingerForever keeps the calls until a link returns.
const LingerForever int64 = -1

// Linger is how long a switch's calls are kept without a link: its option
// "linger", a length of time in whole units like 90s or 1m30s, 0, or forever. In ms.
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

// maxLinger bounds the time in which calls linger.
const maxLinger int64 = 7 * 24 * state.Hour

// ParseLinger reads the option, into ms. It knows whole numbers of h, m, s and ms only:
// the state machine must read it to the same length everywhere.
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

// StartLinger starts the time of a switch that lost its link.
func (t *Links) StartLinger(s *fsmpb.Switch) {
	switch d := Linger(s); {
	case d == LingerForever:
	case d == 0:
		t.LingerExpired(s.Name)
	default:
		t.SetDeadline(fsmpb.DeadlineKind_LINGER, s.Name, t.TimeMS+d)
	}
}

// LingerExpired ends the calls of a switch that no link came back to: a part of them,
// if there are many.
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
