package sim

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// Service is what a client has received of a run's events.
type Service struct {
	Events, Lost int
	LongestDelay time.Duration
}

// arrivals has the times at which events occurred, and those at which a client received them, by kind.
type arrivals struct {
	mu                 sync.Mutex
	occurred, received map[string][]time.Time
}

func newArrivals() *arrivals {
	return &arrivals{occurred: map[string][]time.Time{}, received: map[string][]time.Time{}}
}

func (a *arrivals) occur(kind string)   { a.note(a.occurred, kind) }
func (a *arrivals) receive(kind string) { a.note(a.received, kind) }

func (a *arrivals) note(times map[string][]time.Time, kind string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	times[kind] = append(times[kind], time.Now())
}

// service pairs each event before a time with the next receipt of its kind. A loss inflates the delay.
func (a *arrivals) service(until time.Time) (s Service) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for kind, times := range a.occurred {
		left := a.received[kind]
		for _, at := range times {
			if at.After(until) {
				break
			}
			s.Events++
			i := slices.IndexFunc(left, func(receipt time.Time) bool { return !receipt.Before(at) })
			if i < 0 {
				s.Lost++
				continue
			}
			s.LongestDelay = max(s.LongestDelay, left[i].Sub(at))
			left = left[i+1:]
		}
	}
	return s
}

// meter compares the edge's client with the switch's moves, as moveJudge does. It compares a plain client
// of the last link with a second one, which no fault reaches. A nil meter measures nothing.
type meter struct {
	w           *world
	edge, plain *arrivals
}

func startMeter(ctx context.Context, w *world, running *sync.WaitGroup) *meter {
	if !w.o.Measured {
		return nil
	}
	m := &meter{w: w, edge: newArrivals(), plain: newArrivals()}
	w.pbx.Add(m)
	w.net.slow(w.o.Delay, both(plainIP, switchIP)...)
	for _, voter := range w.machines {
		if voter.site() != siteName(1) {
			w.net.slow(w.o.Delay, both(edgeIP, voter.ip)...)
		}
	}
	if run := w.protocol.plain; run != nil {
		running.Go(func() { run(ctx, plainClient{w.domain, controlIP, m.plain.occur}) })
		running.Go(func() { run(ctx, plainClient{w.domain, plainIP, m.plain.receive}) })
	}
	return m
}

func (m *meter) Open()                          {}
func (m *meter) Close()                         {}
func (m *meter) Cause(host.Fault) (bool, error) { return false, nil }

// Hear makes the meter a face of the switch.
func (m *meter) Hear(events []*model.Event) {
	for _, e := range events {
		if moveSubjects[string(e.Kind)] != "" && slices.Contains(m.w.devices, e.Device) {
			m.edge.occur(e.Device + string(e.Kind))
		}
	}
}

func (m *meter) edgeReceived(device string, event []byte) {
	if m != nil {
		m.edge.receive(device + moveOf(device, event))
	}
}

func (m *meter) read(r *Result) {
	if m != nil {
		until := time.Now().Add(-inFlight)
		r.Edge, r.Plain = m.edge.service(until), m.plain.service(until)
	}
}

// placeLeader has the first node lead on the first link, so that each run measures the same layout.
func (m *meter) placeLeader() {
	if m == nil {
		return
	}
	if first := m.w.machines[0]; m.w.leader() != first {
		time.Sleep(2 * restTime)
		first.takeOver(context.Background(), true)
		time.Sleep(restTime)
	}
	for began := time.Now(); !m.usesFirstLink() && time.Since(began) < settleLimit; { // a failback may be due
		time.Sleep(time.Second)
	}
	time.Sleep(2 * restTime)
}

func (m *meter) usesFirstLink() bool {
	v := m.w.leadersView()
	if v == nil {
		return false
	}
	sw, _ := v.Switch(firstSwitch)
	return sw.Link == m.w.linkName(0)
}
