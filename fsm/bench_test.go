package fsm_test

import (
	"fmt"
	"io"
	"runtime"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// BenchmarkCall is a plain call between two watched devices with the copies of
// its events: 13 facts, one an entry.
func BenchmarkCall(b *testing.B) {
	t := new(testing.T)
	var devices []string
	for i := range 100 {
		devices = append(devices, fmt.Sprint(1000+i))
	}
	r := fsmtest.NewRig(t, devices...)
	var entries [][]byte
	for n := range b.N {
		a, c, x := devices[n%50], devices[50+n%50], fmt.Sprintf("call-%d", n)
		for _, l := range []string{
			"%[1]s: ServiceInitiated %[3]s/%[1]s", "%[1]s: Originated %[3]s/%[1]s calling=%[1]s called=%[2]s",
			"%[1]s: Delivered %[3]s/%[2]s calling=%[1]s called=%[2]s", "%[2]s: Delivered %[3]s/%[2]s calling=%[1]s called=%[2]s",
			"%[1]s: Established %[3]s/%[2]s calling=%[1]s", "%[2]s: Established %[3]s/%[2]s calling=%[1]s",
			"%[1]s: Held %[3]s/%[1]s", "%[2]s: Held %[3]s/%[1]s", "%[1]s: Retrieved %[3]s/%[1]s", "%[2]s: Retrieved %[3]s/%[1]s",
			"%[1]s: ConnectionCleared %[3]s/%[1]s", "%[2]s: ConnectionCleared %[3]s/%[1]s", "%[2]s: ConnectionCleared %[3]s/%[2]s",
		} {
			entries = append(entries, r.Entry(b, r.Parse(fmt.Sprintf(l, a, c, x))))
		}
	}
	b.ReportAllocs()
	b.ResetTimer()
	for _, data := range entries {
		r.Index++
		if _, err := r.M.Apply(r.Index, 1, data); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(len(entries))/b.Elapsed().Seconds(), "facts/s")
	if fsmtest.Data(r.M).Counters.Call != uint64(b.N) {
		b.Fatalf("%d calls of %d", fsmtest.Data(r.M).Counters.Call, b.N)
	}
}

func newLoad(calls int) *fsmtest.Load {
	l := new(fsmtest.Load)
	for i := range calls {
		l.Devices = append(l.Devices, fmt.Sprint(4000+i))
	}
	return l
}

// BenchmarkEvents is a node under load: entries are read and applied, tombstones
// end, and after each entry a reader takes a view and the new records. Everything
// is per event.
func BenchmarkEvents(b *testing.B) {
	l := newLoad(fsmtest.LoadCalls)
	r := fsmtest.NewRig(new(testing.T), l.Devices...)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{TombstoneMs: 5000}}}})
	apply := func(data []byte) {
		r.Index++
		if _, err := r.M.Apply(r.Index, 1, data); err != nil {
			b.Fatal(err)
		}
		f := r.M.View().Feed()
		if err := f.After(r.Told, func(rec *fsmpb.Record) bool { return rec.Position != nil }); err != nil {
			b.Fatal(err)
		}
		r.Told = f.Last()
	}
	run := func(events int) {
		for events > 0 {
			b.StopTimer()
			entries := [][]byte{r.Due(b)}
			for ; events > 0 && len(entries) < 32; events -= fsmtest.LoadBatch {
				entries = append(entries, r.Events(b, l, min(events, fsmtest.LoadBatch)))
			}
			b.StartTimer()
			for _, data := range entries {
				apply(data)
			}
		}
	}
	run(20 * fsmtest.LoadCalls * fsmtest.LoadSteps) // tombstones come and go from here on
	b.ReportAllocs()
	b.ResetTimer()
	run(b.N)
	if c := fsmtest.Data(r.M).Counters; c.Call < uint64(l.N/fsmtest.LoadSteps) || c.Illegal+c.Twins+c.LateFacts+c.StaleFacts+c.GapFacts > 0 {
		b.Fatalf("%d events: %v", l.N, c)
	}
}

// BenchmarkMillionCalls tells what a live call takes of the memory, and how much longer entries
// take than usual, at the 99th percentile, while a snapshot of all calls is written.
func BenchmarkMillionCalls(b *testing.B) {
	const calls, batch = 1_000_000, 50
	l := newLoad(calls)
	r := fsmtest.NewRig(new(testing.T), l.Devices...)
	apply := func() time.Duration {
		data := r.Events(b, l, batch)
		r.Index++
		began := time.Now()
		if _, err := r.M.Apply(r.Index, 1, data); err != nil {
			b.Fatal(err)
		}
		r.M.View()
		return time.Since(began)
	}
	before := liveHeap()
	for l.N < 2*calls { // all are answered
		apply()
	}
	b.ReportMetric(float64(liveHeap()-before)/float64(fsmtest.Live(r.M).CallCount()), "B/call")
	p99 := func(goesOn func(entries int) bool) float64 {
		var took []time.Duration
		next := time.NewTicker(4 * time.Millisecond) // as the proposer paces them
		defer next.Stop()
		for goesOn(len(took)) {
			<-next.C
			took = append(took, apply())
		}
		slices.Sort(took)
		b.Logf("%d entries: p50 %v, p99 %v, at most %v", len(took), took[len(took)/2], took[len(took)*99/100], took[len(took)-1])
		return took[len(took)*99/100].Seconds() * 1e6
	}
	usual := p99(func(entries int) bool { return entries < 2000 })
	written, snapshot := make(chan error), r.M.Snapshot()
	go func() { written <- snapshot.WriteSnapshot(io.Discard) }()
	meanwhile := p99(func(int) bool {
		select {
		case err := <-written:
			if err != nil {
				b.Error(err)
			}
			return false
		default:
			return true
		}
	})
	b.ReportMetric(usual, "usual-p99-µs")
	b.ReportMetric(meanwhile, "snapshot-p99-µs")
	if fsmtest.Live(r.M).CallCount() != calls {
		b.Errorf("%d calls live", fsmtest.Live(r.M).CallCount())
	}
}

// liveHeap is what is in use, in octets.
func liveHeap() uint64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
