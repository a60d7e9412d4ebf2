package operator

import (
	"context"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	rateEvery = 10 * time.Second
	ratesKept = 360 // an hour

	// Under load the feed holds records as they are for a few hundred milliseconds, and
	// then encoded: to read those took a node a tenth of its time.
	rateLook = 100 * time.Millisecond
	// More records than mostPerLook come from a Raft snapshot. They are no traffic, and decoding them
	// would take seconds from a node that is catching up.
	mostPerLook = 1 << 15
)

// rates are how busy each switch was: what a plot shows.
type rates struct {
	mu       sync.Mutex
	last     time.Time
	switches map[string]*apipb.SwitchRates
}

// counted is what the feed told of each switch up to a place, since the last rates.
type counted struct {
	at            fsm.Position
	calls, events map[string]float32
}

func countFrom(at fsm.Position) *counted {
	return &counted{at, make(map[string]float32), make(map[string]float32)}
}

// CountRates goes on counting until ctx ends.
func (s *Service) CountRates(ctx context.Context) {
	look := time.NewTicker(rateLook)
	defer look.Stop()
	var c *counted // nil: what a node that starts takes in at once says nothing of rates
	for due := time.Now().Add(rateEvery); ; {
		select {
		case now := <-look.C:
			v := s.o.Replica.View()
			if c != nil {
				c.count(v.Feed())
			}
			if now.Before(due) {
				continue
			}
			if c != nil {
				s.keepRates(now, v, c)
			}
			c, due = countFrom(v.Feed().Last()), due.Add(rateEvery)
		case <-ctx.Done():
			return
		}
	}
}

// count goes on to the end of the feed.
func (c *counted) count(feed *fsm.Feed) {
	if feed.Behind(c.at) > mostPerLook {
		c.at = feed.Last()
	}
	if c.at.Before(feed.Floor()) {
		c.at = feed.Floor()
	}
	_ = feed.After(c.at, func(r *fsm.Record) bool {
		c.events[r.Switch]++
		if r.GetCall().GetNamed() != nil {
			c.calls[r.Switch]++
		}
		return true
	})
	c.at = feed.Last()
}

// keepRates adds what was counted to the rates of each switch.
func (s *Service) keepRates(now time.Time, v *fsm.State, c *counted) {
	trips := make(map[string]float32)
	for _, l := range s.o.Links() {
		if ms := float32(l.RoundTripUs) / 1000; l.State == "active" || trips[l.Switch] == 0 {
			trips[l.Switch] = ms
		}
	}
	s.rates.mu.Lock()
	defer s.rates.mu.Unlock()
	s.rates.last = now
	seen := make(map[string]*apipb.SwitchRates)
	for sw := range v.Switches() {
		r := s.rates.switches[sw.Name]
		if r == nil {
			r = &apipb.SwitchRates{Switch: sw.Name}
		}
		add := func(to []float32, value float32) []float32 {
			to = append(to, value)
			return append([]float32(nil), to[max(0, len(to)-ratesKept):]...) // somebody may be reading the old one
		}
		seconds := float32(rateEvery.Seconds())
		seen[sw.Name] = &apipb.SwitchRates{
			Switch: sw.Name, Calls: add(r.Calls, c.calls[sw.Name]/seconds), Events: add(r.Events, c.events[sw.Name]/seconds), RoundTrip: add(r.RoundTrip, trips[sw.Name]),
		}
	}
	s.rates.switches = seen
}

// Rates implements the call of this name.
func (s *Service) Rates(context.Context, *connect.Request[apipb.RatesRequest]) (*connect.Response[apipb.RatesResponse], error) {
	v := s.o.Replica.View()
	s.rates.mu.Lock()
	defer s.rates.mu.Unlock()
	r := &apipb.RatesResponse{Applied: s.applied(v), EveryMs: rateEvery.Milliseconds()}
	if !s.rates.last.IsZero() {
		r.LastMs = s.rates.last.UnixMilli()
	}
	for sw := range v.Switches() {
		if known := s.rates.switches[sw.Name]; known != nil {
			r.Switches = append(r.Switches, known)
		}
	}
	return connect.NewResponse(r), nil
}
