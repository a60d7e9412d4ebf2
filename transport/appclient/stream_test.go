package appclient

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func frame(n int) string {
	return fmt.Sprintf("id: %d\nevent: call.ringing\ndata: {\"type\": \"call.ringing\", \"sequence\": %[1]d}\n\n", n)
}

// streams sends the events after the request's cursor up to last, then some text, and then behaves as another node.
func streams(last int, text string, then node) node {
	return func(w http.ResponseWriter, r *http.Request, earlier int) {
		w.Header().Set("Content-Type", "text/event-stream")
		_, _ = io.WriteString(w, "retry: 500\n\n")
		after, _ := strconv.Atoi(r.Header.Get("Last-Event-ID"))
		for n := after + 1; n <= last; n++ {
			_, _ = io.WriteString(w, frame(n))
		}
		_, _ = io.WriteString(w, text)
		_ = http.NewResponseController(w).Flush()
		then(w, r, earlier)
	}
}

func heartbeats(w http.ResponseWriter, r *http.Request, _ int) {
	for r.Context().Err() == nil {
		_, _ = io.WriteString(w, ": heartbeat\n\n")
		_ = http.NewResponseController(w).Flush()
		sleepUntil(r.Context(), time.Now().Add(time.Second))
	}
}

// wantEvents reads for a minute, and compares the events' cursors and the errors' codes.
func (c *cluster) wantEvents(s Subscription, work time.Duration, want string) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), time.Minute)
	defer cancel()
	var got []string
	for e, err := range c.Events(ctx, s) {
		switch p, rejected := errors.AsType[*Problem](err); {
		case rejected:
			got = append(got, p.Code)
		case err != nil:
			got = append(got, "error")
		default:
			got = append(got, e.Cursor)
		}
		time.Sleep(work)
	}
	if strings.Join(got, " ") != want {
		c.t.Errorf("events %q, want %q", got, want)
	}
}

func TestEachEventComesOnceThroughFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, map[string]node{
			"a": streams(3, strings.TrimSuffix(frame(4), "\n"), crashes),
			"b": streams(5, "id: 6\ndata: {", frozen),
			"c": frozen,
			"d": streams(7, "", heartbeats),
		}, "a", refusing, "b", absent, "c", "d")
		var failures int
		c.config.OnError = func(error) { failures++ }
		c.wantEvents(Subscription{After: "1"}, 0, "2 3 4 5 6 7")
		c.wantRequests("0s a", "0s b", "3.5s c", "6s d")
		if failures != 5 {
			t.Errorf("%d failures were reported", failures)
		}
	})
}

func TestSlowLoopIsNoSilentNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, map[string]node{"a": streams(3, "", heartbeats)}, "a")
		c.wantEvents(Subscription{}, 10*time.Second, "1 2 3")
		c.wantRequests("0s a")
	})
}

func TestUnavailableClusterIsRetriedEverySecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		down := problem(503, "unavailable")
		c := newCluster(t, map[string]node{"a": problem(401, "unauthorized"), "b": inTurn(down, streams(1, "", crashes), streams(2, "", heartbeats))}, "a", "b")
		c.wantEvents(Subscription{}, 0, "1 2")
		c.wantRequests("0s a", "0s b", "1s a", "1s b", "2s a", "2s b")
	})
}

func TestLoopMayContinueAfterAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, map[string]node{"a": inTurn(
			problem(401, "unauthorized"), problem(400, "invalid_request"), streams(1, "id: 2\ndata: [\n\n", crashes), streams(3, "", heartbeats),
		)}, refusing, "a")
		c.wantEvents(Subscription{}, 0, "unauthorized invalid_request 1 error 3")
	})
}

func TestResetHasTheStateAndTheStreamsCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		calls := strings.Repeat(`{"id": "7"},`, 20_000) // longer than a scanner's default limit
		reset := "id: east-1.west-9\ndata: " + `{"id": "west-9", "type": "reset", "reason": "outage", "state": {"calls": [` + calls + `{}]}}` + "\n\n"
		var query string
		closed := make(chan struct{})
		c := newCluster(t, map[string]node{"a": streams(0, reset, func(w http.ResponseWriter, r *http.Request, _ int) {
			query = r.URL.RawQuery
			heartbeats(w, r, 0)
			close(closed)
		})}, "a")
		for e, err := range c.Events(t.Context(), Subscription{DNs: []string{"1001", "+49"}, Agents: []string{"ada"}}) {
			if err != nil || !slices.Equal([]string{e.Cursor, string(e.Type), e.Reason}, []string{"east-1.west-9", "reset", "outage"}) {
				t.Fatalf("event %s of type %s, error %v", e.Cursor, e.Type, err)
			}
			if len(e.State.Calls) != 20_001 {
				t.Errorf("%d calls", len(e.State.Calls))
			}
			break
		}
		<-closed // leaving the loop ends the stream
		if query != "agent=ada&dn=1001&dn=%2B49" {
			t.Errorf("query %q", query)
		}
	})
}
