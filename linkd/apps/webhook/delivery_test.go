package webhook

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/testkit/support/short"
)

// receive sets the receiver's response to each event: a status, or 0 to accept it.
func (r *rig) receive(status func(w http.ResponseWriter, call int, e *appevent.Event) int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.respond = func(w http.ResponseWriter, body string) bool {
		e, call := new(appevent.Event), 0
		if _ = json.Unmarshal([]byte(body), e); e.Call != nil {
			call, _ = strconv.Atoi(e.Call.ID)
		}
		s := status(w, call, e)
		if s != 0 {
			w.WriteHeader(s)
		}
		return s != 0
	}
}

func (r *rig) slow(delay time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.delay = delay
}

func (r *rig) failOver() {
	r.stop()
	r.lead()
}

// expect checks the sequence numbers that the calls from 1 to last have delivered after d.
func (r *rig) expect(when string, d time.Duration, last int, want func(call int) string) {
	r.T.Helper()
	got := r.after(d)
	for call := 1; call <= last; call++ {
		if got[fmt.Sprint(call)] != want(call) {
			r.T.Fatalf("%s: call %d has delivered %q, want %q", when, call, got[fmt.Sprint(call)], want(call))
		}
	}
}

func complete(int) string { return "1234" }

func TestRejectedCallsNeverBlockOthers(t *testing.T) {
	const calls = 600 // their rejected events exceed the window
	for name, c := range short.FirstNamed(map[string]struct {
		status   int
		rejected func(call int) bool
	}{
		"three in four":        {http.StatusUnprocessableEntity, func(call int) bool { return call%4 != 0 }},
		"all old ones":         {http.StatusInternalServerError, func(call int) bool { return call < calls }},
		"with a gateway error": {http.StatusBadGateway, func(call int) bool { return call%2 != 0 }},
	}) {
		t.Run(name, func(t *testing.T) {
			inBubble(t, defaults, func(r *rig) {
				r.receive(func(_ http.ResponseWriter, call int, _ *appevent.Event) int {
					if c.rejected(call) && call <= calls {
						return c.status
					}
					return 0
				})
				others := func(call int) string {
					if c.rejected(call) && call <= calls {
						return ""
					}
					return "1234"
				}
				for i := range calls {
					r.call(fmt.Sprint(i))
					synctest.Wait()
				}
				r.expect("at once", 0, calls, others)
				r.after(time.Second)
				r.failOver()
				r.call("later")
				r.expect("after a failover", 10*time.Second, calls+1, others)
				if n := backlog(r.View(), "crm"); int(n)+len(r.bodies) != 4*(calls+1) {
					t.Errorf("backlog %d beside %d delivered events", n, len(r.bodies))
				}
				r.fail(0, "")
				r.expect("once they are accepted", time.Minute, calls+1, complete)
				if w, _ := r.View().Webhook("crm"); len(w.Held) > 0 || fsm.Delivered(w) != w.Position || backlog(r.View(), "crm") != 0 {
					t.Errorf("left in the queue: %v", w)
				}
			})
		})
	}
}

func TestRejectedCallAndAgentAreNamedAndRetriedEveryFiveMinutes(t *testing.T) {
	inBubble(t, defaults, func(r *rig) {
		var attempts []time.Time
		r.receive(func(_ http.ResponseWriter, call int, e *appevent.Event) int {
			if call == 1 {
				attempts = append(attempts, time.Now())
			} else if e.Agent == nil {
				return 0
			}
			return http.StatusBadRequest
		})
		r.call("x")
		r.after(time.Second)
		states := []fsmpb.EventType{fsmpb.EventType_AGENT_READY_EVENT, fsmpb.EventType_AGENT_NOT_READY_EVENT}
		for i := range fsm.MaxPending + 1 {
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Device: "1001", AgentId: "7", Type: states[i%2]}}})
		}
		r.call("y")
		if got := r.after(0); got["2"] != "1234" || backlog(r.View(), "crm") <= fsm.MaxPending {
			t.Errorf("delivered %v, backlog %d", got, backlog(r.View(), "crm"))
		}
		r.after(2 * time.Hour)
		if got := r.hooks.Troubles(true); len(got) != 1 || !strings.HasSuffix(got[0].Condition, "(HTTP status 400): the receiver fails events of call 1, the agent at 1001") {
			t.Errorf("troubles: %v", got)
		}
		var pauses []time.Duration
		for i := len(attempts) - 10; i < len(attempts); i++ {
			pauses = append(pauses, attempts[i].Sub(attempts[i-1]))
		}
		if least, most := slices.Min(pauses), slices.Max(pauses); least < 4*time.Minute || most > 5*time.Minute || least == most {
			t.Errorf("pauses %v, want different ones of 4 to 5 minutes", pauses)
		}
	})
}

func TestRejectedEventsExpireWithTheBacklog(t *testing.T) {
	inBubble(t, func(o *Options) { o.Backlog, o.Events = 100, []string{appevent.Ended} }, func(r *rig) {
		r.fail(http.StatusBadRequest, `"id":"1",`)
		r.call("x")
		r.after(time.Hour)
		for i := range 420 {
			r.call(fmt.Sprint(i), make([]byte, 16_000)...)
			synctest.Wait()
		}
		r.after(time.Second)
		r.failOver()
		if got := r.after(time.Hour); got["reset"] != "overflow" || got["1"] != "" || len(got) != 421 || r.hooks.Troubles(true) != nil {
			t.Errorf("reset %q, rejected call %q, %d others, troubles %v", got["reset"], got["1"], len(got)-1, r.hooks.Troubles(true))
		}
	})
}

func TestMessageInFlightIsSentAgainAfterAFailover(t *testing.T) {
	for name, retry := range map[string]bool{"first attempt": false, "retry": true} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, defaults, func(r *rig) {
				if retry {
					r.fail(http.StatusBadRequest, "")
					r.call("x")
					r.after(0)
					r.fail(0, "")
				}
				r.slow(10 * time.Second)
				if !retry {
					r.call("x")
				}
				r.after(time.Second)
				r.call("y") // progress is committed while call 1's request waits
				r.after(time.Second)
				r.slow(0)
				r.failOver()
				r.expect("after a failover", time.Minute, 2, complete)
			})
		})
	}
}

func TestRetriesAndNewEventsShareTheRequests(t *testing.T) {
	inBubble(t, func(o *Options) { o.Concurrency = 1 }, func(r *rig) {
		var order []int
		r.receive(func(_ http.ResponseWriter, call int, _ *appevent.Event) int {
			if order = append(order, call); call <= 20 {
				return http.StatusBadRequest
			}
			return 0
		})
		for i := range 20 {
			r.call(fmt.Sprint(i))
		}
		r.after(0)
		r.slow(time.Second)
		r.after(2 * time.Second) // all retries are overdue
		r.call("new")
		r.after(9 * time.Second)
		first := slices.Index(order, 21)
		if first < 0 || len(order) < first+7 {
			t.Fatalf("requests by call: %v", order)
		}
		for i, call := range order[first : first+7] {
			if (call == 21) != (i%2 == 0) {
				t.Fatalf("requests do not alternate: %v", order[first:])
			}
		}
	})
}

func TestOutageThatLooksLikeRejectionsEndsAtOnce(t *testing.T) {
	inBubble(t, defaults, func(r *rig) {
		r.fail(http.StatusInternalServerError, "")
		for i := range 20 {
			r.call(fmt.Sprint(i))
		}
		r.after(time.Hour)
		r.fail(0, "")
		r.call("new")
		r.expect("after the first accepted event", 0, 21, complete)
	})
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	date := func(d time.Duration) string { return now.Add(d).Format(http.TimeFormat) }
	for _, c := range []struct {
		value, date string
		want        time.Duration
	}{
		{"20", "", 20 * time.Second},
		{"99999999999999999999", "", longestRetryAfter},
		{date(20 * time.Second), "", 20 * time.Second},
		{date(-time.Hour + 20*time.Second), date(-time.Hour), 20 * time.Second},
		{date(time.Hour), "", longestRetryAfter},
		{date(-time.Second), "", 0},
		{"-1", "", 0},
		{"soon", "", 0},
	} {
		if got := retryAfter(http.Header{"Retry-After": {c.value}, "Date": {c.date}}, now); got != c.want {
			t.Errorf("%q with Date %q: %s, want %s", c.value, c.date, got, c.want)
		}
	}
	inBubble(t, defaults, func(r *rig) {
		r.receive(func(w http.ResponseWriter, _ int, _ *appevent.Event) int {
			w.Header().Set("Retry-After", time.Now().Add(20*time.Second).UTC().Format(http.TimeFormat))
			return http.StatusTooManyRequests
		})
		r.call("x")
		r.after(0)
		r.fail(0, "")
		r.call("y")
		r.expect("before the date", 19*time.Second, 2, func(int) string { return "" })
		r.expect("after it", 6*time.Second, 2, complete)
	})
}
