package sim

import (
	"context"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
)

// Faults of a switch that stays connected and accepts work.
const (
	// LinkStopsEvents has the server of one of two links send no events, until it is restarted at the end.
	// Even variants strike the first link.
	LinkStopsEvents Kind = "link-stops-events"
	// LinkHole has a CSTA server omit its events in the same way, but stay connected and resume. Its time counts
	// from when two devices have had an event.
	LinkHole Kind = "link-hole"
	// SlowResponse delays the response to one of the client's requests, in half of the variants beyond request_timeout.
	SlowResponse Kind = "slow-response"
)

const (
	// leftSoon covers the 1.5 s after which a covering standby has a link without events left, and the change.
	leftSoon = 2500 * time.Millisecond
	// leftLate replaces it in other cases.
	leftLate = 16 * time.Second
	// nextCalls bounds the time until two devices have events.
	nextCalls = 9 * time.Second
	// holeMargin keeps the events that count in a hole apart from those around it.
	holeMargin = 250 * time.Millisecond
	// reportedAfter covers the time from a link's next event to the report of a hole before it.
	reportedAfter = 7 * time.Second
	// lateNote is the note of package links while it assumes that a link was only late.
	lateNote = "standby/late"
)

// omitEvents returns only when the hole must have been reported, if it has lost events.
func omitEvents(ctx context.Context, m *machine, variant int) {
	w, link := m.w, 1+variant%2
	lose := func(percent float64) {
		if err := w.pbx.Break(switchsim.Fault{Kind: "lose", Percent: percent, Link: link}); err != nil {
			w.fail("omit a link's events: %v", err)
		}
	}
	end, _ := ctx.Deadline()
	lasts := time.Until(end)
	lose(100)
	time.Sleep(holeMargin + w.lag)
	w.awaitCallEvents(2)
	time.Sleep(max(lasts, holeMargin+w.lag))
	lose(0)
	w.awaitCallEvents(1)
	if w.assumesLateLink() {
		time.Sleep(leftLate - reportedAfter)
	}
	time.Sleep(reportedAfter + w.lag)
}

// awaitCallEvents waits until so many monitored devices have had a change of a call.
func (d *domain) awaitCallEvents(devices int) {
	since, heard := d.pbx.Truth().Seq, make(map[string]bool)
	for began := time.Now(); len(heard) < devices && time.Since(began) < time.Minute; time.Sleep(step) {
		for _, change := range d.pbx.History(since) {
			for _, party := range change.Heard {
				if change.Call != "" && change.Event != "callInformation" && slices.Contains(d.monitored, party.Device) {
					heard[party.Device] = true
				}
			}
		}
	}
}

func (d *domain) assumesLateLink() bool {
	v := d.w.leadersView()
	return v == nil || v.Note(d.name, lateNote) != nil
}

// leftAfter bounds the time from two devices' events that the active link lacks to the change of link.
func (p plan) leftAfter() time.Duration {
	isCovered := p.isSingle() && p.keepers() > 0 && p.o.hot()
	if !isCovered || p.assumesLateLink || !p.o.speaksCSTA() {
		return leftLate
	}
	return leftSoon + p.lag
}

// mayResumeAfterHole reports whether the Raft log may go on without some events, before any gap is known.
func (s *situation) mayResumeAfterHole() bool {
	losesBothLinks := s.e.has(LinkStopsEvents) && s.strikes(0) && s.strikes(1)
	return s.o.speaksCSTA() && (s.e.has(LinkHole) || losesBothLinks)
}

// holeReportedAfter bounds the time from then to messagesLost.
func (s *situation) holeReportedAfter() time.Duration {
	if s.assumesLateLink || !s.isSingle() {
		return leftLate + reportedAfter + s.lag
	}
	return reportedAfter + s.lag
}

func stopEvents(ctx context.Context, m *machine, variant int) {
	link, servers := variant%2, len(m.w.servers)
	inject := func(f switchsim.Fault) {
		f.Link = 1 + link/servers
		if err := m.w.servers[link%servers].Break(f); err != nil {
			m.w.fail("stop a link's events: %v", err)
		}
	}
	inject(switchsim.Fault{Kind: "lose", Percent: 100})
	<-ctx.Done()
	inject(switchsim.Fault{Kind: "drop"}) // the restart
	inject(switchsim.Fault{Kind: "lose"})
	if !m.w.protocol.csta && m.w.o.hot() {
		m.w.awaitReconnect(link)
	}
}

func responseDelay(variant int) time.Duration {
	return []time.Duration{1500 * time.Millisecond, 4 * time.Second, 5500 * time.Millisecond, 8 * time.Second}[variant%4]
}

// slowResponses adds up the delays of an episode's slow responses.
func (e Episode) slowResponses() (d time.Duration) {
	for _, f := range e {
		if f.Kind == SlowResponse {
			d += responseDelay(f.Variant)
		}
	}
	return d
}

func slowResponse(_ context.Context, m *machine, variant int) {
	delay := responseDelay(variant)
	const window = 2 * requestEvery
	err := m.w.pbx.Break(switchsim.Fault{
		Kind: "slow", Services: []string{m.w.protocol.requestService}, Count: 1, Seconds: window.Seconds(),
		DelayMS: int(delay.Milliseconds()), AnswerOnly: true,
	})
	if err != nil {
		m.w.fail("delay a response: %v", err)
	}
	time.Sleep(window + delay)
}
