package appserver

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// fullCentre returns a listener with 100 queues, 1,000 agents in five queues each, and 50,000 ended calls,
// of which a tenth were abandoned and mostly called back. since is the parameter for a period with all of them.
func fullCentre(b *testing.B) (r *rig, since string) {
	const queues, agents, calls = 100, 1000, 50_000
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		b.Fatal(err)
	}
	r = newRig(b, l, func(o *Options) { o.RequestsPerSecond = 10_000 })
	r.base, r.http = "http://"+l.Addr().String(), &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 200}}
	queue, dn := func(i int) string { return fmt.Sprint(7000 + i%queues) }, func(i int) string { return fmt.Sprint(20_000 + i%agents) }
	for i := range queues {
		r.addQueues(queue(i))
	}
	for i := range agents {
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{{Id: dn(i)}}}}})
		r.Watch(dn(i))
		e := &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Device: dn(i), AgentId: dn(i), Queues: new(fsmpb.Memberships)}
		for n := range 5 {
			e.Queues.Items = append(e.Queues.Items, &fsmpb.Membership{Queue: queue(i + n)})
		}
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: e}})
	}
	since = "from=" + r.now()
	for i := range calls {
		agent := dn(i)
		if i%10 == 3 {
			agent = ""
		}
		r.visit(fmt.Sprint("+4930", 1_000_000+i%997*1000+i/5000), queue(i), 0, agent)
	}
	return r, since
}

// fetch reads a response to its end.
func (r *rig) fetch(ctx context.Context, path string) {
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, r.base+path, nil)
	res, err := r.http.Do(req)
	if err == nil {
		_, _ = io.Copy(io.Discard, res.Body)
		res.Body.Close()
	}
	if ctx.Err() == nil && (err != nil || res.StatusCode != http.StatusOK) {
		r.t.Errorf("%s: %v, %v", path, res, err)
	}
}

// poll fetches a path after a first pause, and then at an interval, until ctx ends.
func (r *rig) poll(ctx context.Context, path string, pause, every time.Duration) {
	for ; ; pause = every {
		select {
		case <-time.After(pause):
			r.fetch(ctx, path)
		case <-ctx.Done():
			return
		}
	}
}

// BenchmarkReports measures requests over a full journal, and the time from applying a call's Delivered
// to its reader at 50 calls per second, with and without 100 wallboards. Run it with -benchtime 300x.
func BenchmarkReports(b *testing.B) {
	r, since := fullCentre(b)
	board := []string{"/v1/queues?" + since, "/v1/queues?interval=1m&" + since, "/v1/ended-calls?outcome=abandoned&called_back=false&" + since}
	for _, c := range []struct{ name, path string }{
		{"queues", board[0]}, {"series", board[1]}, {"not called back", board[2]},
		{"number", "/v1/ended-calls?number=0301017000"}, {"agent", "/v1/ended-calls?agent=20007"}, {"full page", "/v1/ended-calls?outcome=answered&limit=1000"},
	} {
		b.Run(c.name, func(b *testing.B) {
			var times []time.Duration
			for b.Loop() {
				began := time.Now()
				r.fetch(b.Context(), c.path)
				times = append(times, time.Since(began))
			}
			reportPercentiles(b, times)
		})
	}
	for _, boards := range []int{0, 100} {
		b.Run(fmt.Sprint("events with ", boards, " wallboards"), func(b *testing.B) {
			ctx, stop := context.WithCancel(b.Context())
			var running sync.WaitGroup
			defer running.Wait()
			defer stop()
			for i := range boards {
				running.Go(func() { r.fetch(ctx, "/v1/events") })
				for n, every := range []time.Duration{2 * time.Second, 15 * time.Second, 6 * time.Second} { // as the page polls
					running.Go(func() { r.poll(ctx, board[n], every*time.Duration(i)/time.Duration(boards), every) })
				}
			}
			body := r.send("GET /v1/events?dn=1001").Body
			defer body.Close()
			lines := bufio.NewScanner(body)
			var times []time.Duration
			for b.Loop() {
				time.Sleep(20 * time.Millisecond)
				name, began := fmt.Sprint("b", r.Ordinal), time.Now()
				r.event(fsmpb.EventType_DELIVERED, name, "1001")
				for lines.Scan() && !strings.HasPrefix(lines.Text(), "event: call.ringing") {
				}
				times = append(times, time.Since(began))
				r.event(fsmpb.EventType_CONNECTION_CLEARED, name, "1001")
			}
			reportPercentiles(b, times)
		})
	}
}

func reportPercentiles(b *testing.B, times []time.Duration) {
	slices.Sort(times)
	b.ReportMetric(times[len(times)/2].Seconds()*1000, "p50-ms")
	b.ReportMetric(times[len(times)*99/100].Seconds()*1000, "p99-ms")
}
