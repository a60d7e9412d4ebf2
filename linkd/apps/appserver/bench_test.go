package appserver

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// BenchmarkThousandStreams measures 1,000 streams of one agent each at 110 calls per second: the time
// from applying a call's Delivered to its reader, and the memory of a full journal and both ends of
// the streams. Run it with -benchtime 2200x; an iteration is a call.
func BenchmarkThousandStreams(b *testing.B) {
	const agents, rate, fullJournal = 1000, 110, 12_500 // calls of four events
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	r := newRig(b, l)
	r.base, r.http = "http://"+l.Addr().String(), &http.Client{Transport: new(http.Transport)}
	dn := func(i int) string { return fmt.Sprint(20_000 + i%agents) }
	for i := range agents {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: dn(i)}}}}})
		r.Watch(dn(i))
	}
	before := memory()
	for i := range fullJournal {
		r.call(fmt.Sprint("old", i), dn(i))
	}

	var rang [agents]atomic.Pointer[time.Time]
	var mu sync.Mutex
	var latencies []time.Duration
	var arrived sync.WaitGroup
	for i := range agents {
		body := r.send("GET /v1/events?dn=" + dn(i)).Body
		go func() {
			for lines := bufio.NewScanner(body); lines.Scan(); {
				if strings.HasPrefix(lines.Text(), "event: call.ringing") {
					latency := time.Since(*rang[i].Load())
					mu.Lock()
					latencies = append(latencies, latency)
					mu.Unlock()
					arrived.Done()
				}
			}
		}()
	}
	for i, began := 0, time.Now(); b.Loop(); i++ {
		time.Sleep(time.Until(began.Add(time.Duration(i) * time.Second / rate)))
		arrived.Add(1)
		rang[i%agents].Store(new(time.Now()))
		r.call(fmt.Sprint(i), dn(i))
	}
	arrived.Wait()
	reportPercentiles(b, latencies)
	b.ReportMetric((memory()-before)/1e6, "live-MB")
}

func memory() float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc + m.StackInuse)
}
