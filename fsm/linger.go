package fsm

import (
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// Linger: while no link of a switch is up its calls go on, for all that anybody
// knows. They are kept for a time, unverified. If a link returns within it, they
// are compared with the switch; if not, each call ends with its own events. A call
// that the switch turns out to have after that is a new one, linked to the old.

// DefaultLinger is how long a switch's calls are kept without a link if its option
// "linger" doesn't say otherwise, in ms.
const DefaultLinger int64 = 30 * second

// LingerForever keeps the calls until a link returns.
const LingerForever int64 = -1

// Linger is how long a switch's calls are kept without a link: its option
// "linger", a length of time in whole units like 90s or 1m30s, 0, or forever. In ms.
func Linger(s *Switch) int64 {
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
const maxLinger int64 = 7 * 24 * hour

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
		unit := map[string]int64{"h": hour, "m": minute, "s": second, "ms": 1}[text[n:u]]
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

// lingerMemory is how long a call that ended by lingering is remembered if its
// switch never returns, in ms.
const lingerMemory = 24 * hour

// linger starts the time of a switch that lost its link.
func (t links) linger(s *Switch) {
	switch d := Linger(s); {
	case d == LingerForever:
	case d == 0:
		t.lingerOver(s.Name)
	default:
		t.setDeadline(fsmpb.DeadlineKind_LINGER, s.Name, t.timeMS+d)
	}
}

// lingerOver ends the calls of a switch that no link came back to: a part of them,
// if there are many.
func (t links) lingerOver(sw string) {
	s, ok := t.switches.get(sw)
	if !ok || s.LinkUp {
		return
	}
	over := ofSwitch(t.Calls(), sw)
	if len(over) > atOnce {
		over = over[:atOnce]
		t.setDeadline(fsmpb.DeadlineKind_LINGER, sw, t.timeMS)
	}
	if len(over) > 0 && !s.Lingered {
		t.switches.edit(s, func(s *Switch) { s.Lingered = true })
	}
	for _, c := range over {
		d := t.nowhere(sw).change(c)
		d.lingered = true
		d.end(causeTerminated)
		t.counters.Lingered++
		t.relay.abandon(t.relay.at(c.Id))
	}
	if !t.hasDeadline(fsmpb.DeadlineKind_LINGER, sw) {
		for _, c := range ofSwitch(values(t.relay.all()), sw) {
			t.relay.abandon(c)
		}
	}
}

// lingeredOn finds the newest call that ended by lingering and is, by its name or
// its linkage ID, one that the switch still has at a device; 0 if there is none.
func (src *source) lingeredOn(name, linkage, device string) uint64 {
	if b, ok := src.tombstones.get(src.named(src.link.Name, name)); ok && b.Lingered && b.Switch == src.sw &&
		agree(b.Linkage, linkage) >= 0 && partOf(b.Gone, device) != nil {
		return b.Call
	}
	return 0
}

// forgetLingered gives the calls that ended by lingering their usual time to be
// remembered, once everything was compared with the switch again.
func (t links) forgetLingered(sw string) {
	s, ok := t.switches.get(sw)
	if !ok || !s.Lingered {
		return
	}
	t.switches.edit(s, func(s *Switch) { s.Lingered = false })
	for _, b := range ofSwitch(values(t.tombstones.all()), sw) {
		if b.Lingered {
			b = proto.CloneOf(b)
			b.Lingered, b.DueMs = false, t.timeMS+t.settings.TombstoneMs
			t.calls.entomb(b)
		}
	}
}
