package appserver

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

func TestStreamResumesAfterEveryEvent(t *testing.T) {
	inBubble(t, func(r *rig) {
		for _, query := range []string{"", "?dn=1002"} {
			live := r.stream(query)
			name := "x" + query
			r.event(fsmpb.EventType_DELIVERED, name, "1001")
			r.event(fsmpb.EventType_DIVERTED, name, "1001")
			r.call(name, "1002")
			all := strings.Fields(live.brief())
			for i, e := range live.events {
				r.wantEvents(r.stream(query, "Last-Event-ID: "+e.ID), strings.Join(all[i+1:], " "))
			}
			if query != "" {
				r.wantEvents(live, "reset:start started:2 ringing:2 answered:2 ended:2")
			}
		}
	})
}

func TestRestrictedStreamEndsACallThatHasLeftIt(t *testing.T) {
	inBubble(t, func(r *rig) {
		own, other := r.stream("", r.client(&fsm.Client{Name: "desk", Dns: []string{"1001"}})), r.stream("", r.client(&fsm.Client{Name: "other", Dns: []string{"1003-1009"}}))
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		r.event(fsmpb.EventType_DIVERTED, "x", "1001")
		r.call("x", "1002")
		r.wantEvents(own, "reset:start started:1 ringing:1 diverted:1 ended:1")
		r.want(own.raw(), `"outcome":"answered"`, `!"1002"`)
		r.wantEvents(other, "reset:start")

		pass(2 * cursorEvery)
		r.wantEvents(other, "reset:start cursor:")
	})
}

func TestIdleStreamHasAHeartbeatEverySecond(t *testing.T) {
	inBubble(t, func(r *rig) {
		idle := r.stream("?dn=1001")
		r.call("x", "1002")
		for seconds := 1; seconds <= 5; seconds++ {
			pass(time.Second)
			r.wantEvents(idle, "reset:start")
			if got := strings.Count(idle.raw(), ": heartbeat"); got != seconds {
				t.Errorf("%d heartbeats after %d s", got, seconds)
			}
		}
	})
}

func TestResetsAreExplicit(t *testing.T) {
	inBubble(t, func(r *rig) {
		first := r.stream("")
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		for _, id := range []string{"nonsense", "abc-1"} {
			r.wantEvents(r.stream("", "Last-Event-ID: "+id), "reset:unknown_cursor")
		}
		r.want(r.do("GET /v1/events?after=nonsense"), "400")

		r.gap()
		r.wantEvents(first, "reset:start started:1 ringing:1 reset:outage")
		if s := first.events[len(first.events)-1].State; s == nil || len(s.Calls) != 1 || s.Calls[0].State != "ringing" {
			t.Errorf("state: %+v", s)
		}
	})
}

func TestOldCursorGivesAReset(t *testing.T) {
	inBubble(t, func(r *rig) {
		first := r.stream("?dn=1003")
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		for i := 0; ; i++ { // large events reach the limit in bytes soon
			data := &fsmpb.CallData{UserData: []byte(strings.Repeat(fmt.Sprint(i%10), 16_000))}
			r.event(fsmpb.EventType_DELIVERED, fmt.Sprint(i), "1002", func(e *fsmpb.CallEvent) { e.Data, e.DataPresent = data, true })
			r.event(fsmpb.EventType_CONNECTION_CLEARED, fmt.Sprint(i), "1002")
			if j, _ := r.View().Journal("pbx"); j.Events.Floor > 0 {
				break
			}
		}
		late := r.stream("?after=" + first.events[0].ID)
		r.wantEvents(late, "reset:cursor_too_old")
		r.want(late.raw(), `"id":"1"`)
	})
}

func TestStalledReaderIsDroppedAndResumes(t *testing.T) {
	inBubble(t, func(r *rig) {
		stalled, other := r.send("GET /v1/events"), r.stream("")
		const calls = tapSize / 3 // of four events each
		for i := range calls {
			r.call(fmt.Sprint(i), "1001")
		}
		pass(r.s.o.WriteTimeout + time.Second)
		if _, err := io.ReadAll(stalled.Body); err == nil || r.s.open != 1 {
			t.Errorf("the stalled stream ended with %v; %d are open", err, r.s.open)
		}
		all := other.brief()
		if n := strings.Count(all, "ended"); n != calls {
			t.Errorf("the other reader has %d calls", n)
		}
		r.wantEvents(r.stream("?after="+other.events[0].ID), strings.TrimPrefix(all, "reset:start "))
	})
}

func TestStreamEndsWithItsRightsOrItsNode(t *testing.T) {
	inBubble(t, func(r *rig) {
		revoked, narrowed, stranger := r.stream("", r.client(&fsm.Client{Name: "a"})), r.stream("", r.client(&fsm.Client{Name: "b"})), r.stream("")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: "a"}}})
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "b", Tokens: []string{"b"}, Dns: []string{"1003"}}}}})
		r.call("x", "1001")
		if revoked.brief()+narrowed.brief() != "reset:startreset:start" || !revoked.closed || !narrowed.closed || stranger.closed {
			t.Errorf("revoked: %s; narrowed: %s", revoked.brief(), narrowed.brief())
		}
		r.cutOff.Store(true)
		if pass(checkEvery); !stranger.closed {
			t.Error("a partitioned node keeps its stream open")
		}
		r.want(r.do("GET /v1/events", "Accept: text/event-stream"), "200", "retry:", "partitioned")
		r.want(r.do("GET /v1/calls"), "503")
	})
}

func TestStreamHoldsAMonitorOnAnUnprovisionedDN(t *testing.T) {
	inBubble(t, func(r *rig) {
		res := r.send("GET /v1/events?dn=2000")
		pass(time.Second)
		if d, _ := r.View().Device("pbx", "2000"); !r.View().Wanted(d) {
			t.Errorf("while the stream is open: %v", d)
		}
		res.Body.Close()
		pass(6 * time.Minute)
		if d, _ := r.View().Device("pbx", "2000"); d.GetMonitors() != 0 {
			t.Errorf("after it: %v", d)
		}
	})
}

func TestStreamIsResetIfItsDNWasNotMonitoredMeanwhile(t *testing.T) {
	for name, test := range map[string]struct {
		away  time.Duration
		other bool // another stream has brought the monitor back
		want  string
	}{
		"held":         {time.Minute, false, ""},
		"released":     {10 * time.Minute, false, "reset:outage"},
		"brought back": {10 * time.Minute, true, "reset:outage"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(r *rig) {
				res := r.send("GET /v1/events?dn=2000")
				pass(time.Second)
				r.Watch("2000")
				r.call("x", "1001")
				cursor := r.stream("").events[0].ID
				res.Body.Close()
				pass(test.away)
				if d, _ := r.View().Device("pbx", "2000"); !r.View().Wanted(d) {
					r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: "2000"}}})
				}
				if r.call("y", "1001"); test.other {
					r.stream("?dn=2000")
					pass(time.Second)
				}
				r.wantEvents(r.stream("?dn=2000&after="+cursor), test.want)
			})
		})
	}
}

func TestNodeBehindTheCursorClosesTheStream(t *testing.T) {
	inBubble(t, func(r *rig) {
		at, _ := appevent.ParseCursor(r.stream("").events[0].ID)
		at.Number++
		ahead := r.stream("?after=" + at.String())
		pass(cursorWait)
		if r.wantEvents(ahead, ""); !ahead.closed {
			t.Error("the stream is open")
		}
	})
}

func TestOpeningsOfStreamsAreLimited(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.s.o.RequestsPerSecond, r.s.o.MaxStreamsPerClient = 1, 3
		var got []int
		for range 6 {
			res := r.send("GET /v1/events")
			got = append(got, res.StatusCode)
			res.Body.Close()
			pass(0)
		}
		r.want(fmt.Sprint(got), "[200 200 200 200 200 429]")
		r.want(r.do("GET /v1/calls"), "200")
	})
}

func TestScreenPopFollowsTheCluster(t *testing.T) {
	program := filepath.Join(t.TempDir(), "screenpop.exe")
	if out, err := exec.Command("go", "build", "-o", program, "../../../docs/example/screenpop.go").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := newRig(t, l)
	dying := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		w.Header().Set("Content-Type", eventStream)
		fmt.Fprint(w, "id: torn\ndata: {")
		_ = http.NewResponseController(w).Flush()
		<-q.Context().Done()
	}))
	t.Cleanup(dying.Close)
	cmd := exec.CommandContext(t.Context(), program, "1001", dying.URL, "http://"+l.Addr().String())
	complaints, _ := cmd.StderrPipe()
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	awaitTaps := func(n int) {
		for limit := time.Now().Add(time.Minute); ; time.Sleep(10 * time.Millisecond) {
			hub := r.s.sources.hub("pbx")
			hub.mu.Lock()
			have := len(hub.taps)
			hub.mu.Unlock()
			if have == n {
				return
			}
			if time.Now().After(limit) {
				t.Fatalf("%d streams are open, want %d", have, n)
			}
		}
	}
	lines := bufio.NewScanner(out)
	wantPop := func(call int) {
		if want := fmt.Sprintf("call %d: https://crm.example/search?phone=5550100", call); !lines.Scan() || lines.Text() != want {
			t.Fatalf("got %q, want %q", lines.Text(), want)
		}
	}
	awaitTaps(1)
	complaint, _ := bufio.NewReader(complaints).ReadString('\n')
	r.want(complaint, dying.URL+": stream lost: no heartbeat")
	r.call("x", "1001")
	wantPop(1)
	r.cutOff.Store(true)
	r.call("y", "1002")
	r.call("z", "1001")
	awaitTaps(0)
	r.cutOff.Store(false)
	wantPop(3)
}
