package tracks_test

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// The reference switch has two stations, a queue, two external parties and at most two calls at a time.
// A call takes the lowest free ID, and never changes its caller, callee or linkage ID.

type party uint8

const (
	stationA party = iota + 1
	stationB
	queue
	externalX
	externalY
)

var monitored = []party{stationA, stationB, queue}

func (p party) String() string { return [...]string{"", "100", "200", "300", "+1", "+2"}[p] }
func (p party) isDN() bool     { return p != 0 && p <= queue }

type legState = fsmpb.ConnectionState

const (
	null      = fsmpb.ConnectionState_NULL
	initiated = fsmpb.ConnectionState_INITIATED
	alerting  = fsmpb.ConnectionState_ALERTING
	connected = fsmpb.ConnectionState_CONNECTED
	held      = fsmpb.ConnectionState_HOLD
	queued    = fsmpb.ConnectionState_QUEUED_STATE
)

type call struct {
	legs            [externalY + 1]legState
	calling, called party
	// From the gap on: the slot + 1 in which it was before, and a bit for each slot whose call it contains.
	was, origins uint8
}

func (c call) live() bool { return c.calling != 0 }

func (c call) parties() (all []party) {
	for p, s := range c.legs {
		if s != null {
			all = append(all, party(p))
		}
	}
	return all
}

const slots = 2

type world [slots]call

func (w world) has(p party, states ...legState) bool {
	return slices.ContainsFunc(w[:], func(c call) bool { return slices.Contains(states, c.legs[p]) })
}

// event is one monitor's copy. call is the call after the event.
type event struct {
	typ                 fsmpb.EventType
	via, subject, other party // other: the new destination, or the last redirection
	slot                int
	call                call
}

// move is one step of the switch. One without events occurs only in a gap.
type move struct {
	name   string
	after  world
	events []event
}

func (m *move) change(slot int, p party, typ fsmpb.EventType, to legState, other party) *move {
	c := &m.after[slot]
	c.legs[p] = to
	for _, via := range monitored {
		if via == p || c.legs[via] != null {
			m.events = append(m.events, event{typ, via, p, other, slot, *c})
		}
	}
	return m
}

func (w world) moves() (all []*move) {
	begin := func(format string, args ...any) *move {
		all = append(all, &move{name: fmt.Sprintf(format, args...), after: w})
		return all[len(all)-1]
	}
	w.addStarts(begin)
	for slot, c := range w {
		if !c.live() {
			continue
		}
		m := begin("call %d ends", slot+1)
		for _, p := range c.parties() {
			m.change(slot, p, fsmpb.EventType_CONNECTION_CLEARED, null, 0)
		}
		m.after[slot] = call{}
		for _, p := range c.parties() {
			w.addChanges(begin, slot, p)
			w.addMergers(begin, slot, p)
		}
	}
	return all
}

type beginner func(format string, args ...any) *move

func (w world) addStarts(begin beginner) {
	free := slices.IndexFunc(w[:], func(c call) bool { return !c.live() })
	idle := func(p party) bool { return p.isDN() || !w.has(p, alerting, connected) }
	for from := stationA; from <= externalY && free >= 0; from++ {
		for to := stationA; to <= externalY; to++ {
			if from == to || from == queue || !from.isDN() && !to.isDN() || !idle(from) || !idle(to) || w.has(from, connected) {
				continue
			}
			m := begin("%v calls %v", from, to)
			m.after[free] = call{calling: from, called: to}
			m.change(free, from, fsmpb.EventType_SERVICE_INITIATED, initiated, 0).change(free, from, fsmpb.EventType_ORIGINATED, connected, 0)
			if to == queue {
				m.change(free, to, fsmpb.EventType_QUEUED, queued, 0)
			} else {
				m.change(free, to, fsmpb.EventType_DELIVERED, alerting, 0)
			}
		}
	}
}

func (w world) addChanges(begin beginner, slot int, p party) {
	c := w[slot]
	answered := !slices.Contains(c.legs[:], alerting) && !slices.Contains(c.legs[:], queued)
	switch s := c.legs[p]; {
	case s == alerting && !w.has(p, connected):
		begin("%v answers call %d", p, slot+1).change(slot, p, fsmpb.EventType_ESTABLISHED, connected, 0)
	case s == connected && p.isDN() && answered:
		begin("%v holds call %d", p, slot+1).change(slot, p, fsmpb.EventType_HELD, held, 0)
	case s == held && !w.has(p, connected):
		begin("%v retrieves call %d", p, slot+1).change(slot, p, fsmpb.EventType_RETRIEVED, connected, 0)
	}
	for _, to := range []party{stationA, stationB} {
		waits := c.legs[p] == alerting || c.legs[p] == queued
		if p.isDN() && c.legs[to] == null && to != c.calling && (waits || c.legs[p] == connected && answered) {
			m := begin("%v passes call %d to %v", p, slot+1, to)
			m.change(slot, p, fsmpb.EventType_DIVERTED, null, to).change(slot, to, fsmpb.EventType_DELIVERED, alerting, p)
			if !waits {
				m.events = nil
			}
		}
	}
}

// addMergers lists the transfers and conferences of a call that p holds. Switches keep either call's ID.
func (w world) addMergers(begin beginner, slot int, p party) {
	primary, consultation := w[slot], w[1-slot]
	if primary.legs[p] != held || consultation.calling != p || consultation.legs[p] != connected {
		return
	}
	for kept := range slots {
		result := w[kept]
		result.origins = primary.origins | consultation.origins
		for _, q := range w[1-kept].parties() {
			if q != p && result.legs[q] != null {
				return
			}
			result.legs[q] = w[1-kept].legs[q]
		}
		for _, s := range []legState{null, connected} {
			if result.legs[p] = s; slices.ContainsFunc(result.parties(), party.isDN) {
				m := begin("%v merges into call %d and is %v", p, kept+1, s)
				m.after[kept], m.after[1-kept] = result, call{}
			}
		}
	}
}

// path is a sequence of moves and its result.
type path struct {
	moves []*move
	world world
}

// reach returns a shortest path to each world within so many moves.
func reach(from world, depth int, visible bool) []path {
	all, seen := []path{{world: from}}, map[world]bool{from: true}
	for i := 0; i < len(all) && len(all[i].moves) < depth; i++ {
		for _, m := range all[i].world.moves() {
			if !seen[m.after] && (!visible || m.events != nil) {
				seen[m.after] = true
				all = append(all, path{append(slices.Clip(all[i].moves), m), m.after})
			}
		}
	}
	return all
}

// beginnings lists the worlds with calls within so many moves, except those that only swap names. It adds
// two calls at one station, a held call and its consultation, which lie deeper.
func beginnings(depth int) (all []path) {
	seen := map[world]bool{{}: true}
	deeper := []path{
		play("100 calls 200", "+1 calls 100"),
		play("+1 calls 100", "100 answers call 1", "100 holds call 1"),
		play("+1 calls 100", "100 answers call 1", "100 holds call 1", "100 calls 200"),
		play("100 calls +1", "+1 answers call 1", "100 holds call 1", "100 calls +2"),
	}
	for _, p := range append(reach(world{}, depth, true), deeper...) {
		if seen[p.world] {
			continue
		}
		all = append(all, p)
		for _, names := range [][]party{{0, 1, 2, 3, 4, 5}, {0, 2, 1, 3, 4, 5}, {0, 1, 2, 3, 5, 4}, {0, 2, 1, 3, 5, 4}} {
			var w world
			for i, c := range p.world {
				w[i].calling, w[i].called = names[c.calling], names[c.called]
				for q, s := range c.legs {
					w[i].legs[names[q]] = s
				}
			}
			seen[w] = true
		}
	}
	return all
}

func play(names ...string) path { return playFrom(world{}, names) }

func playFrom(start world, names []string) path {
	p := path{world: start}
	for _, name := range names {
		moves := p.world.moves()
		m := moves[slices.IndexFunc(moves, func(m *move) bool { return m.name == name })]
		p = path{append(p.moves, m), m.after}
	}
	return p
}

// history is what happens before, in and after one gap. Snapshots follow it.
type history struct{ before, gap, after path }

func (h history) String() string {
	names := func(p path) (all []string) {
		for _, m := range p.moves {
			all = append(all, m.name)
		}
		return all
	}
	return fmt.Sprintf("%q, in the gap %q, then %q", names(h.before), names(h.gap), names(h.after))
}

// historyOf plays three lists of moves, which commas separate.
func historyOf(before, gap, after string) (h history) {
	moves := func(list string) []string {
		return slices.DeleteFunc(strings.Split(list, ", "), func(name string) bool { return name == "" })
	}
	h.before = play(moves(before)...)
	h.gap = playFrom(h.before.world.marked(), moves(gap))
	h.after = playFrom(h.gap.world, moves(after))
	return h
}

// marked returns a world in which each live call is its own origin, as at the start of a gap.
func (w world) marked() world {
	for i := range w {
		if w[i].live() {
			w[i].was, w[i].origins = uint8(i+1), 1<<i
		}
	}
	return w
}

// scope bounds the moves of each part of a history.
type scope struct{ before, gap, after int }

func (s scope) histories() (all []history) {
	for _, before := range beginnings(s.before) {
		for _, gap := range reach(before.world.marked(), s.gap, false) {
			for _, after := range reach(gap.world, s.after, true) {
				all = append(all, history{before, gap, after})
			}
		}
	}
	return all
}
