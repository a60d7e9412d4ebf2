package pairing

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// message is an element of a subscription's stream in the model: an event, or a barrier if it has a round.
type message struct {
	event Event[int] // its Value identifies it, which no real event does
	round int
	// afterHole is true if the stream has lost messages before this one.
	afterHole bool
}

// stream delivers a user's messages to one node, with any delay. Events with different checksums can change places.
type stream struct {
	queue []message
	holed bool
}

func (s *stream) send(m message) {
	m.afterHole = s.holed
	s.holed = false
	s.queue = append(s.queue, m)
}

func (s *stream) receive(rng *rand.Rand) message {
	if len(s.queue) > 1 && rng.IntN(4) == 0 && mayChangePlaces(s.queue[0], s.queue[1]) {
		s.queue[0], s.queue[1] = s.queue[1], s.queue[0]
	}
	m := s.queue[0]
	s.queue = s.queue[1:]
	return m
}

func mayChangePlaces(a, b message) bool {
	return a.round+b.round == 0 && a.event.Sum != b.event.Sum && !a.afterHole && !b.afterHole
}

func (s *stream) hidesHole() bool {
	return s.holed || slices.ContainsFunc(s.queue, func(m message) bool { return m.afterHole })
}

// model is a server, a leader and a standby that subscribes late.
type model struct {
	*testing.T
	rng             *rand.Rand
	device          Device[int]
	leader, standby stream
	events, round   int
	// pending has the events that are not committed, except those that a reported gap accounts for.
	pending map[int]bool
	// lost has the events that the leader's stream has dropped.
	lost []int
}

// emit makes an event. Half of all events have one of two checksums.
func (m *model) emit(to ...*stream) {
	m.events++
	e := Event[int]{Sum: uint32(m.events + 2), Value: m.events}
	if m.rng.IntN(2) == 0 {
		e.Sum = 1 + m.rng.Uint32N(2)
	}
	m.pending[e.Value] = true
	for _, s := range to {
		s.send(message{event: e})
	}
}

func (m *model) commit() {
	next := m.leader.receive(m.rng)
	if next.afterHole {
		m.device.Break()
		for _, event := range m.lost {
			delete(m.pending, event)
		}
		m.lost = nil
	}
	switch next.round {
	case 0:
		delete(m.pending, next.event.Value)
		m.device.Committed(next.event)
	case m.round:
		m.device.Logged()
		m.standby.send(message{round: m.round})
	}
}

func (m *model) receive() {
	next := m.standby.receive(m.rng)
	if next.afterHole {
		m.device.Break()
	}
	switch next.round {
	case 0:
		m.device.Received(next.event)
	case m.round:
		if missing, surplus := m.device.Finish(); len(missing)+len(surplus) > 0 {
			m.Fatalf("equal subscriptions differ: %v are missing, and %v surplus", missing, surplus)
		}
	}
}

// step takes a random one. The leader gets leaderShare of 60 deliveries.
func (m *model) step(leaderShare int) {
	switch n := m.rng.IntN(80); {
	case n < leaderShare && len(m.leader.queue) > 0:
		m.commit()
	case n >= leaderShare && n < 60 && len(m.standby.queue) > 0:
		m.receive()
	case n < 60:
	case n < 72:
		m.emit(&m.leader, &m.standby)
	case n < 79 && m.device.phase == noRound:
		m.round++
		m.device.Begin()
		m.leader.send(message{round: m.round})
	case n == 79:
		m.fail()
	}
}

func (m *model) fail() {
	switch n := m.rng.IntN(4); {
	case n == 0 && !m.leader.hidesHole():
		m.emit(&m.standby)
		m.leader.holed = true
		m.lost = append(m.lost, m.events)
	case n == 1:
		m.emit(&m.leader)
		m.standby.holed = true
	case n == 2:
		m.device.Abandon()
	}
}

// checkClaim requires that a claim would commit each pending event once, and no other.
func (m *model) checkClaim() {
	var got, want []int
	for _, e := range m.device.Backlog() {
		got = append(got, e.Value)
	}
	debt := m.device.Debt()
	for _, later := range m.standby.queue {
		if later.round == 0 && !debt.Skips(later.event) {
			got = append(got, later.event.Value)
		}
	}
	for event := range m.pending {
		want = append(want, event)
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) || debt.IsOpen() {
		m.Fatalf("a claim commits the events %v and is still owed %v, want %v", got, debt.owed, want)
	}
}

func TestCoveredClaimNeitherLosesNorRepeatsAnEvent(t *testing.T) {
	var withBacklog, withDebt int
	for seed := range uint64(2000) {
		m := &model{T: t, rng: rand.New(rand.NewPCG(seed, 0)), pending: make(map[int]bool)}
		for range m.rng.IntN(6) {
			m.emit(&m.leader)
		}
		leaderShare := 10 + m.rng.IntN(40)
		for range 400 {
			m.step(leaderShare)
			if !m.device.Covers() || m.standby.hidesHole() { // the new leader reports that hole as a gap
				continue
			}
			m.checkClaim()
			withBacklog += min(1, len(m.device.Backlog()))
			withDebt += min(1, len(m.device.Owed()))
		}
	}
	if min(withBacklog, withDebt) < 10000 {
		t.Errorf("only %d claims had a backlog, and %d a debt", withBacklog, withDebt)
	}
}

// round runs one, in which both sides have some events.
func round(d *Device[int], sums ...uint32) (missing, surplus []Event[int]) {
	d.Begin()
	for _, sum := range sums {
		d.Received(Event[int]{Sum: sum})
		d.Committed(Event[int]{Sum: sum})
	}
	d.Logged()
	return d.Finish()
}

func TestDeviceThatIsNeverIdleIsCoveredByTwoRounds(t *testing.T) {
	var d Device[int]
	round(&d, 1, 2)
	if d.Covers() {
		t.Error("events during the first round were not put in doubt")
	}
	round(&d, 3, 4)
	if !d.Covers() {
		t.Error("the second round gave no cover")
	}
}

func TestRoundFindsADifference(t *testing.T) {
	var d Device[int]
	round(&d)
	d.Received(Event[int]{Sum: 1})
	d.Committed(Event[int]{Sum: 2})
	missing, surplus := round(&d)
	if indexOf(missing, 2) != 0 || indexOf(surplus, 1) != 0 || d.Covers() {
		t.Errorf("missing %v, surplus %v, cover %t", missing, surplus, d.Covers())
	}
}

func TestRefreshesOfASettingAreNotCounted(t *testing.T) {
	off, on := Event[int]{Sum: 1, Setting: "dnd"}, Event[int]{Sum: 2, Setting: "dnd"}
	var d Device[int]
	d.Received(off)
	round(&d)
	got := []Outcome{d.Committed(off), d.Received(on), d.Received(on), d.Received(off), d.Committed(on), d.Committed(on)}
	want := []Outcome{Repeated, Unpaired, Repeated, Unpaired, Paired, Repeated}
	if !slices.Equal(got, want) || !slices.Equal(d.Backlog(), []Event[int]{off}) {
		t.Errorf("outcomes %v and backlog %v, want %v and the last change", got, d.Backlog(), want)
	}
}

func TestOwedValueOfASettingDoesNotHideALaterChange(t *testing.T) {
	off, on := Event[int]{Sum: 1, Setting: "dnd"}, Event[int]{Sum: 2, Setting: "dnd"}
	var d Device[int]
	round(&d)
	d.Committed(off) // a refresh of the leader's, of which no copy comes
	debt := d.Debt()
	if debt.IsOpen() || debt.Skips(on) || debt.Skips(off) {
		t.Error("the claim waits for the repeated value, or skips a change")
	}
}

func TestPairedChangeOfASettingDropsItsOlderValues(t *testing.T) {
	off, on := Event[int]{Sum: 1, Setting: "dnd"}, Event[int]{Sum: 2, Setting: "dnd"}
	for _, refresh := range []func(*Device[int], Event[int]) Outcome{(*Device[int]).Received, (*Device[int]).Committed} {
		var d Device[int]
		round(&d)
		refresh(&d, off)
		d.Received(on)
		d.Committed(on)
		if len(d.Backlog())+len(d.Owed()) > 0 {
			t.Errorf("a claim would commit %v, and skip %v", d.Backlog(), d.Owed())
		}
	}
}
