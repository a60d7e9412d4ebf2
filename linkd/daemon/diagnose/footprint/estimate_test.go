package footprint

import (
	"context"
	"runtime"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/daemon/process"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// Each case fills its limits, of which one dominates.
func TestEstimateIsNearTheHeap(t *testing.T) {
	type load struct {
		name          string
		feed, records uint32
		calls         int
		prepare       func(*site)
	}
	for _, c := range short.First([]load{
		{"all parts", 50_000, 8000, 8000, func(s *site) { s.subscribe(60_000) }},
		{"events", 1024, 1000, 20_000, func(*site) {}},
		{"records", 1024, 50_000, 7000, func(s *site) { s.restore(50_000) }},
		{"feed", 130_000, 1000, 15_000, func(*site) {}},
		{"webhook", 1024, 1000, 20_000, func(s *site) { s.subscribe(150_000) }},
		{"archive", 1024, 1000, 27_000, func(s *site) { s.addArchive(10_000) }},
		{"attached data", 1024, 20_000, 6000, func(s *site) { s.userData = 2000 }},
	}) {
		t.Run(c.name, func(t *testing.T) {
			before := liveHeap()
			s := newSite(t, 1, &fsmpb.Settings{FeedRecords: c.feed, CallRecords: c.records})
			c.prepare(s)
			s.run(c.calls)
			measured := liveHeap() - before
			estimated := s.estimate().Live() - nodeBytes
			runtime.KeepAlive(s)
			t.Logf("estimated %d kB, measured %d kB", estimated/1000, measured/1000)
			if ratio := float64(estimated) / float64(measured); ratio < 0.8 || ratio > 1.2 {
				t.Errorf("the estimate is %.2f times the heap: adjust the sizes in estimate.go, and in the manual", ratio)
			}
		})
	}
}

func TestDefaultSiteFitsTheRecommendedMemory(t *testing.T) {
	const physical, goMemLimit = 1850 << 20, 1600 << 20 // of 2 GiB
	s := newSite(t, 1, new(fsmpb.Settings))
	s.subscribe(1_000_000, 1_000_000)
	s.addArchive(250_000)
	if h := s.estimate(); h.Peak() > physical || h.Least() > goMemLimit {
		t.Errorf("%+v needs %d MiB, and %d MiB with GOMEMLIMIT", h, h.Peak()>>20, h.Least()>>20)
	}
}

func TestBacklogsAddUpOnceTheirReceiversAreBehind(t *testing.T) {
	s := newSite(t, 1, new(fsmpb.Settings))
	s.userData = 16_000 // fills the journal soon
	s.subscribe(100_000)
	s.addArchive(250_000)
	if h := s.estimate(); h.Webhooks != 0 || h.Archives == 0 {
		t.Errorf("%+v, want only the larger backlog", h)
	}
	s.run(500)
	if h := s.estimate(); h.Webhooks == 0 || h.Archives == 0 {
		t.Errorf("%+v, want both backlogs", h)
	}
}

// BenchmarkFullJournals fills the journals of 14 tenants on default limits, with a node's garbage
// collection. Run it with -benchtime 1x and without GOGC. No figure includes a node's fixed buffers.
func BenchmarkFullJournals(b *testing.B) {
	ctx, stop := context.WithCancel(b.Context())
	defer stop()
	go process.PaceMemory(ctx, func() uint64 { return 0 })
	for b.Loop() {
		s := newSite(b, 14, &fsmpb.Settings{FeedRecords: 100_000})
		s.restore(fsm.DefaultCallRecords)
		s.run(8000) // 64,000 events, so that some collections find the journals full
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		h := s.estimate()
		h.Node -= nodeBytes
		b.ReportMetric(float64(liveHeap()>>20), "live-MiB")
		b.ReportMetric(float64(m.Sys>>20), "peak-MiB")
		b.ReportMetric(float64(h.Live()>>20), "estimated-live-MiB")
		b.ReportMetric(float64(h.Peak()>>20), "estimated-peak-MiB")
		runtime.KeepAlive(s)
	}
}
