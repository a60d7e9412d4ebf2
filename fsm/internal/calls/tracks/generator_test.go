package tracks_test

import (
	"math/rand/v2"
	"slices"

	"github.com/holdline/holdline/fsm/internal/state"
)

// Histories are enumerated or drawn from the same possible moves.

// cast bounds the switch of a history.
type cast struct {
	last  party // the highest party that takes part
	calls int   // at a time
	verbs []verb
	often []verb // half of the drawn moves
}

var (
	towardsMergers = []verb{answers, holds, consults, transfers, conferences}

	// smallCast has two stations, a queue and two external parties.
	smallCast = cast{externalY, 2, []verb{consults, dials, ends, answers, holds, retrieves, passes, transfers, conferences}, towardsMergers}
	// plainCast adds busy destinations and more calls, which soon end.
	plainCast = cast{externalY, 4, []verb{dials, dialsBusy, ends, leaves, answers, holds, retrieves, passes}, []verb{dials, passes, ends}}
	fullCast  = cast{externalZ, 5, moveVerbs, towardsMergers}
)

// moves lists the possible moves with a verb. next is the label for a new call.
func (c cast) moves(w *world, v verb, next label) (all []step) {
	var calls []label
	for _, live := range w.liveCalls() {
		calls = append(calls, live.label)
	}
	if v.startsCall() {
		if len(calls) == c.calls || next > maxLabel {
			return nil
		}
		calls = []label{next}
	}
	for _, l := range calls {
		for _, who := range c.partiesIf(v != ends) {
			for _, whom := range c.partiesIf(v == passes || v.startsCall()) {
				all = append(all, step{verb: v, who: who, whom: whom, call: l})
			}
		}
	}
	return slices.DeleteFunc(all, func(s step) bool { return !w.allows(s) })
}

// partiesIf returns the values of a step's party, which is 0 unless its verb uses it.
func (c cast) partiesIf(used bool) (all []party) {
	if !used {
		return []party{0}
	}
	for p := stationA; p <= c.last; p++ {
		all = append(all, p)
	}
	return all
}

// path is a sequence of moves and its result.
type path struct {
	moves history
	world world
	last  label // the highest so far
}

func (p path) then(moves ...step) path {
	for _, s := range moves {
		_, possible := p.world.apply(s)
		if !possible {
			panic("impossible move: " + s.String())
		}
		p.last = max(p.last, s.call)
	}
	p.moves = slices.Concat(p.moves, moves)
	return p
}

// end returns the empty path that starts where p ends.
func (p path) end() path { return path{world: p.world, last: p.last} }

// shape is the part of a world in which enumerated paths must differ. Only labels up to old count.
func (w *world) shape(old label) (shape [slots]call) {
	for i, c := range w.calls {
		shape[i] = call{legs: c.legs, calling: c.calling, called: c.called, contains: c.contains & ((old + 1).set() - 1)}
		if c.label <= old {
			shape[i].label = c.label
		}
	}
	return shape
}

// reach returns a shortest path to each shape within so many moves. All their calls are monitored.
func reach(from path, depth int, old label) []path {
	all := []path{from.end()}
	seen := map[[slots]call]bool{from.world.shape(old): true}
	for i := 0; i < len(all) && len(all[i].moves) < depth; i++ {
		for _, v := range smallCast.verbs {
			for _, s := range smallCast.moves(&all[i].world, v, all[i].last+1) {
				p := all[i].then(s)
				shape, c := p.world.shape(old), p.world.find(s.call)
				if !seen[shape] && (c == nil || c.isMonitored()) {
					seen[shape] = true
					all = append(all, p)
				}
			}
		}
	}
	return all
}

// beginnings lists the worlds with calls within so many moves, except those that only swap names. It adds
// two calls at one station, a held call and its consultation, which lie deeper.
func beginnings(depth int) (all []path) {
	paths := reach(path{}, depth, 0)
	for _, text := range []string{
		"100 calls 200 in #1, +1 calls 100 in #2",
		"+1 calls 100 in #1, 100 answers #1, 100 holds #1",
		"+1 calls 100 in #1, 100 answers #1, 100 holds #1, 100 consults 200 in #2",
		"100 calls +1 in #1, +1 answers #1, 100 holds #1, 100 calls +2 in #2",
	} {
		paths = append(paths, path{}.then(parse(text)...))
	}
	seen := map[[slots]call]bool{{}: true}
	for _, p := range paths {
		if seen[p.world.shape(0)] {
			continue
		}
		all = append(all, p)
		for _, names := range [][]party{{0, 1, 2, 3, 4, 5}, {0, 2, 1, 3, 4, 5}, {0, 1, 2, 3, 5, 4}, {0, 2, 1, 3, 5, 4}} {
			var swapped [slots]call
			for i, c := range p.world.calls {
				swapped[i].calling, swapped[i].called = names[c.calling], names[c.called]
				for _, q := range c.parties() {
					swapped[i].legs[names[q]] = c.legs[q]
				}
			}
			seen[swapped] = true
		}
	}
	return all
}

// plot is the moves before one gap, in it, and between it and the snapshots.
type plot struct{ before, gap, after history }

func plotOf(before, gap, after string) plot { return plot{parse(before), parse(gap), parse(after)} }

// scope bounds the moves of each part of a plot.
type scope struct{ before, gap, after int }

func (s scope) plots() (all []plot) {
	for _, before := range beginnings(s.before) {
		for _, gap := range reach(before, s.gap, before.last) {
			for _, after := range reach(gap, s.after, before.last) {
				all = append(all, plot{before.moves, gap.moves, after.moves})
			}
		}
	}
	return all
}

// consultations places a gap at every point of an agent's work with two customers. The
// first has hung up or is on hold when the agent passes the second on.
func consultations() (all []plot) {
	const first, second = "+1 calls 100 in #1, 100 answers #1, 100 holds #1, ", ", +2 calls 100 in #3, 100 answers #3, 100 holds #3, "
	for _, between := range []string{"", "#1 ends", "100 consults 200 in #2, #2 ends, #1 ends"} {
		for _, merger := range []string{"transfers into #3", "transfers into #4", "conferences into #3", "conferences into #4"} {
			for _, answer := range []string{"", "200 answers #4"} {
				h := parse(first + between + second + "100 consults 200 in #4, " + answer + ", 100 " + merger)
				for begin := 2; begin < len(h); begin++ {
					for end := max(begin, len(h)-5); end <= len(h); end++ {
						all = append(all, plot{h[:begin], h[begin:end], h[end:]})
					}
				}
			}
		}
	}
	return all
}

// history adds the steps of a kind's link to a plot. n selects one of the six orders of the snapshots.
func (p plot) history(k kind, n int) (h history) {
	devices := []party{stationA, stationB, queue}
	order := slices.Concat(devices[n%3:], devices[:n%3])
	if n%6 >= 3 {
		slices.Reverse(order)
	}
	back := history{{verb: waits, ms: 3 * state.Second}, {verb: reconnects}}
	for _, device := range order {
		back = append(back, step{verb: monitors, who: device})
	}
	back = append(back, step{verb: resyncs, who: stationC})
	for i, s := range p.before {
		h = append(h, step{verb: waits, ms: 2 * state.Second})
		if k.is("lagging") && i == len(p.before)-1 {
			h = append(h, step{verb: lags, who: stationB, ms: 1})
		}
		h = append(h, s)
	}
	h = slices.Concat(h, history{{verb: cut}, {verb: waits, ms: 2 * state.Second}}, p.gap, back, p.after)
	if k.is("late") {
		h = append(h, step{verb: waits, ms: 6 * state.Second})
	}
	for i, device := range order {
		h = append(h, step{verb: resyncs, who: device})
		if i == 0 && k.is("second-gap") {
			h = slices.Concat(h, history{{verb: cut}}, back)
		}
	}
	return h
}

// dice draws a history.
type dice struct {
	*rand.Rand
	cast cast
	path path
}

func newDice(seed uint64, c cast) *dice { return &dice{Rand: rand.New(rand.NewPCG(seed, 1)), cast: c} }

func pick[T any](d *dice, from ...T) T { return from[d.IntN(len(from))] }

// moves draws up to n moves.
func (d *dice) moves(n int) history {
	d.path = d.path.end()
	for tries := 0; len(d.path.moves) < n && tries < 20*n; tries++ {
		v := pick(d, pick(d, d.cast.verbs...), pick(d, d.cast.often...))
		possible := d.cast.moves(&d.path.world, v, d.path.last+1)
		if len(possible) > 0 {
			d.path = d.path.then(pick(d, possible...))
		}
	}
	return d.path.moves
}

// drawPlot draws a history around one gap that is too long to be enumerated.
func drawPlot(seed uint64, k kind) history {
	d := newDice(seed, cast{externalY, 2 + int(seed%2), smallCast.verbs, towardsMergers})
	return plot{d.moves(d.IntN(6)), d.moves(d.IntN(7)), d.moves(1 + d.IntN(4))}.history(k, d.IntN(6))
}

// drawGaps draws a history with several gaps, in which calls go on between the messages of a resync.
func drawGaps(seed uint64, _ kind) (h history) {
	d := newDice(seed, plainCast)
	for range 150 {
		switch n := d.IntN(100); {
		case n < 3:
			h = slices.Concat(h, history{{verb: cut}}, d.moves(d.IntN(8)), history{{verb: reconnects}})
		case n < 6:
			h = append(h, step{verb: waits, ms: 2 * state.Second})
		case n < 45:
			h = append(h, d.moves(1)...)
		default:
			h = append(h, step{verb: advances, who: pick(d, monitored...)})
		}
		h = append(h, step{verb: waits, ms: d.Int64N(20)})
	}
	return h
}

// drawLag draws a history without a gap, in which two monitors lag. Moves are at least pauseMS apart.
func drawLag(lagMS, pauseMS int64) func(uint64, kind) history {
	return func(seed uint64, _ kind) history {
		d := newDice(seed, fullCast)
		h := history{{verb: lags, who: stationB, ms: lagMS}, {verb: lags, who: stationC, ms: lagMS * d.Int64N(3) / 2}}
		for _, s := range d.moves(40) {
			h = append(h, step{verb: waits, ms: pauseMS + d.Int64N(pick[int64](d, 50, 300, 1500))}, s)
			if d.IntN(6) == 0 {
				h = append(h, step{verb: queries, who: pick(d, monitored...)})
			}
		}
		return h
	}
}
