package sim

import (
	"context"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
)

// Faults of a switch that stays connected and accepts work.
const (
	// LinkStopsEvents has the server of one of two links send no events, until it is restarted at the end.
	// Even variants strike the first link.
	LinkStopsEvents Kind = "link-stops-events"
	// SlowResponse delays the response to one of the client's requests, in half of the variants beyond request_timeout.
	SlowResponse Kind = "slow-response"
)

// stoppedEventsGap covers the 15 s after which a hot standby reports missing events, and the calls that show them.
const stoppedEventsGap = 25 * time.Second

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
	inject(switchsim.Fault{Kind: "drop"}) // no client could notice a hole in the events of an open connection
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
