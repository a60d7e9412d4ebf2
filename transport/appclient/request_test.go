package appclient

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestInvalidConfigurationIsRejected(t *testing.T) {
	for _, config := range []Config{
		{}, {URLs: []string{""}}, {URLs: []string{"10.0.0.1:8480"}}, {URLs: []string{"http://a", "ftp://b"}}, {URLs: []string{"http://a?switch=east"}},
		{URLs: []string{"http://a"}, Token: "two\nlines"}, {URLs: []string{"http://a"}, Timeout: -1},
	} {
		if _, err := New(config); err == nil {
			t.Errorf("%+v is accepted", config)
		}
	}
}

func TestRequestKeepsItsKeyOnEveryNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, map[string]node{
			"a": frozen, "b": crashes, "c": problem(504, "outcome_pending"), "d": responds(200, `{"call": "7"}`),
		}, absent, "a", "b", "c", "d")
		var made struct{ Call string }
		for _, key := range []string{"", "", "own"} {
			if err := c.Do(t.Context(), Request{Path: "/v1/calls", Body: map[string]string{"dn": "1001"}, Key: key}, &made); err != nil || made.Call != "7" {
				t.Fatalf("call %q, error %v", made.Call, err)
			}
		}
		c.wantRequests("1s a", "3.5s b", "3.5s c", "3.5s d", "3.5s d", "3.5s d")
		if keys := slices.Compact(c.sent("Idempotency-Key")); len(keys) != 3 || keys[0] == "" || keys[2] != "own" {
			t.Errorf("keys %q, want one for each request", keys)
		}
		if token := c.sent("Authorization")[0]; token != "Bearer secret" {
			t.Errorf("token %q", token)
		}
	})
}

func TestOutcomeIsUnknownOnlyIfTheRequestMayHaveBeenExecuted(t *testing.T) {
	nodes := map[string]node{
		"frozen": frozen, "crashes": crashes, "proxy": responds(502, "Bad Gateway"), "other": responds(404, "<html>"),
		"unknown": problem(504, "outcome_unknown"), "pending": problem(504, "outcome_pending"), "unavailable": problem(503, "unavailable"),
		"gone": problem(404, "call_not_found"), "unauthorized": problem(401, "unauthorized"),
		"rejected": responds(409, `{"code": "rejected", "csta_error": "operation/generic"}`),
	}
	for _, test := range []struct {
		order   []string
		unknown bool
		code    string
		took    time.Duration
	}{
		{[]string{refusing, absent}, false, "", defaultTimeout},
		{[]string{"unavailable"}, false, "unavailable", defaultTimeout},
		{[]string{"unauthorized", "unavailable"}, false, "unauthorized", defaultTimeout},
		{[]string{"unauthorized", refusing}, false, "unauthorized", 0},
		{[]string{refusing, "other", "unauthorized", "gone", "frozen"}, false, "call_not_found", 0},
		{[]string{"crashes", "rejected"}, false, "rejected", 0},
		{[]string{"crashes", "gone"}, true, "call_not_found", 0},
		{[]string{"proxy", "gone"}, true, "call_not_found", 0},
		{[]string{"unknown", "frozen"}, true, "outcome_unknown", 0},
		{[]string{"pending"}, true, "outcome_pending", defaultTimeout},
		{[]string{"frozen", refusing}, true, "", defaultTimeout},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, nodes, test.order...)
			err := c.Do(t.Context(), Request{Path: "/v1/calls/7/end"}, nil)
			p := new(Problem)
			errors.As(err, &p)
			if err == nil || errors.Is(err, ErrOutcomeUnknown) != test.unknown {
				t.Errorf("%q: %v", test.order, err)
			}
			if took := time.Since(c.began); p.Code != test.code || took != test.took {
				t.Errorf("%q: code %q after %v, want %q after %v", test.order, p.Code, took, test.code, test.took)
			}
		})
	}
}

// The transport repeats a request by itself if a kept connection fails, and reports only the last error.
func TestCrashOnAKeptConnectionIsAnUnknownOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, map[string]node{"a": inTurn(responds(200, "{}"), crashes, problem(404, "call_not_found"))}, "a")
		_ = c.Get(t.Context(), "/v1/calls", nil)
		synctest.Wait()
		if err := c.Do(t.Context(), Request{Path: "/v1/calls/7/end"}, nil); !errors.Is(err, ErrOutcomeUnknown) {
			t.Error(err)
		}
	})
}

func TestUndecodableResponseIsNoFailedRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, map[string]node{"a": responds(200, `{"call": "7"}`)}, "a")
		if err := c.Do(t.Context(), Request{Path: "/v1/calls"}, new(int)); !errors.Is(err, ErrOutcomeUnknown) {
			t.Error(err)
		}
	})
}

func TestCancelledRequestIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, map[string]node{"a": frozen}, "a")
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if err := c.Do(ctx, Request{Path: "/v1/calls"}, nil); err != context.Canceled {
			t.Error(err)
		}
		c.wantRequests()
	})
}

func TestGetObeysRetryAfterAndWaitsLongerEachRound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limited := func(w http.ResponseWriter, r *http.Request, _ int) {
			w.Header().Set("Retry-After", "3")
			problem(429, "too_many_requests")(w, r, 0)
		}
		slow := func(w http.ResponseWriter, r *http.Request, _ int) {
			time.Sleep(6 * time.Second)
			responds(200, "{}")(w, r, 0)
		}
		c := newCluster(t, map[string]node{"a": inTurn(limited, slow)}, "a")
		if err := c.Get(t.Context(), "/v1/queues", nil); err != nil {
			t.Error(err)
		}
		c.wantRequests("0s a", "3s a", "8s a")
	})
}

func TestGetSendsItsSwitchAndTheLastCursor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		echo := func(w http.ResponseWriter, r *http.Request, _ int) {
			w.Header().Set(cursorHeader, "x-5")
			responds(200, `"`+r.RequestURI+`"`)(w, r, 0)
		}
		c := newCluster(t, map[string]node{"portal": responds(200, "<html>"), "a": echo}, "portal", "a")
		c.config.Switch = "east"
		for path, want := range map[string]string{"/v1/calls?dn=%2B1": "/v1/calls?dn=%2B1&switch=east", "/v1/calls?switch=west": "/v1/calls?switch=west"} {
			var got string
			if err := c.Get(t.Context(), path, &got); err != nil || got != want {
				t.Errorf("requested %q, want %q; error %v", got, want, err)
			}
		}
		if got := c.sent(cursorHeader); !slices.Equal(got, []string{"", "", "x-5"}) {
			t.Errorf("cursors %q", got)
		}
		if err := c.Get(t.Context(), "v1/calls", nil); err == nil {
			t.Error("a relative path is accepted")
		}
	})
}
