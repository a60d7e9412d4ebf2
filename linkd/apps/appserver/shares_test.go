package appserver

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
)

func TestLeakedConnectionsShutNobodyOut(t *testing.T) {
	for name, c := range map[string]struct {
		leakers  []string // empty: a client without a valid token
		reported string
	}{
		"one client":    {[]string{"a"}, "client a,"},
		"three clients": {[]string{"a", "b", "c"}, "client b,"},
		"no token":      {[]string{""}, "client 10.0.0.9,"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				pipes := grouptest.NewPipes()
				r := newRig(t, pipes, func(o *Options) { o.MaxStreams, o.RequestsPerSecond = 10, 10_000 })
				get := func(header string) int {
					conn := pipes.Dial("10.0.0.9")
					t.Cleanup(func() { conn.Close() })
					go fmt.Fprintf(conn, "GET /v1/agents HTTP/1.1\r\nHost: 10.0.0.1\r\n%s\r\n\r\n", header)
					res, err := http.ReadResponse(bufio.NewReader(conn), nil)
					if err != nil {
						t.Fatalf("no response: %v", err)
					}
					_, _ = io.Copy(io.Discard, res.Body)
					synctest.Wait()
					return res.StatusCode
				}
				for _, name := range c.leakers {
					header, want := "Authorization: Bearer wrong", http.StatusUnauthorized
					if name != "" {
						header, want = r.client(&fsm.Client{Name: name}), http.StatusOK
					}
					for range 1050 / len(c.leakers) {
						if status := get(header); status != want {
							t.Fatalf("client %q got status %d", name, status)
						}
					}
				}
				if status := get(r.client(&fsm.Client{Name: "other"})); status != http.StatusOK {
					t.Errorf("another client got status %d", status)
				}
				r.want(fmt.Sprint(r.s.d.Shares.Reached()), c.reported, "connections", "!other")
				pass(reportFor + time.Second)
				r.want(fmt.Sprint(r.s.d.Shares.Reached()), "[]")
			})
		})
	}
}

func TestLeakedStreamsShutNobodyOut(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.s.o.MaxStreams = 4
		leaky, other := r.client(&fsm.Client{Name: "leaky"}), r.client(&fsm.Client{Name: "other"})
		var all []*reader
		for _, token := range []string{leaky, leaky, leaky, leaky, other, other} {
			all = append(all, r.stream("", token))
		}
		r.want(r.do("GET /v1/events", leaky), "429")
		r.want(fmt.Sprint(r.s.d.Shares.Reached()), "client leaky,", "event streams", "!other")
		r.want(r.do("GET /v1/events", other), "429")
		for i, rd := range all {
			if rd.brief() != "reset:start" || rd.closed != (i < 2) {
				t.Errorf("stream %d: closed %v after %s", i, rd.closed, rd.brief())
			}
		}
	})
}

func TestLargeUpdatesExpireNoCursor(t *testing.T) {
	inBubble(t, func(r *rig) {
		r.s.o.RequestsPerSecond = 10_000
		desk, other := r.client(&fsm.Client{Name: "desk"}), r.client(&fsm.Client{Name: "other"})
		r.event(fsmpb.EventType_DELIVERED, "x", "1001")
		r.want(r.do(`PATCH /v1/calls/1/data {"notes":"`+strings.Repeat("x", 15_000)+`"}`, desk), "200")
		var res *http.Response
		for i := 0; res == nil || res.StatusCode == http.StatusOK; i++ { // a small change stores the notes again
			if res = r.send(fmt.Sprintf(`PATCH /v1/calls/1/data {"n":"%d"}`, i), desk, "Origin: https://crm.example"); i > 200 {
				t.Fatal("the desk is not limited")
			}
			_, _ = io.Copy(io.Discard, res.Body)
		}
		if j, _ := r.View().Journal("pbx"); res.StatusCode != http.StatusTooManyRequests || j.Events.Bytes > 2*dataBurst {
			t.Errorf("status %d with a journal of %d bytes", res.StatusCode, j.Events.Bytes)
		}
		r.want(res.Header.Get("Access-Control-Expose-Headers"), "Retry-After")
		r.want(fmt.Sprint(r.s.d.Shares.Reached()), "client desk,", "data_per_second", "!other")
		r.want(r.do(`POST /v1/calls {"dn":"1002","to":"55","data":{"notes":"`+strings.Repeat("x", 15_000)+`"}}`, desk), "429")
		r.want(r.sent("POST /v1/calls/1/hold", desk), "HOLD_CALL 1001, 200")
		r.want(r.sent("POST /v1/calls/1/answer", desk), "200")
		r.want(r.do(`PATCH /v1/calls/1/data {"n":"other"}`, other), "200")

		seconds, _ := strconv.Atoi(res.Header.Get("Retry-After"))
		pass(time.Duration(seconds) * time.Second)
		r.want(r.do(`PATCH /v1/calls/1/data {"n":"later"}`, desk), "200")
		r.want(r.do(`PATCH /v1/calls/1/data {"notes":null}`, desk), "200")
	})
}

func TestRepeatedCallControlExpiresNoCursor(t *testing.T) {
	for _, request := range []string{"hold", `consult {"to":"1002"}`, `transfer {"to":"1002"}`} {
		inBubble(t, func(r *rig) {
			r.s.o.RequestsPerSecond = 10_000
			desk, other := r.client(&fsm.Client{Name: "desk"}), r.client(&fsm.Client{Name: "other"})
			r.event(fsmpb.EventType_DELIVERED, "x", "1001")
			r.want(r.do(`PATCH /v1/calls/1/data {"notes":"`+strings.Repeat("x", 15_000)+`"}`, desk), "200")
			accepted := 0
			for ; accepted < 200 && strings.Contains(r.sent("POST /v1/calls/1/"+request, desk), ", 200"); accepted++ {
			}
			if accepted < 100 || accepted == 200 {
				t.Fatalf("%s: %d requests were accepted", request, accepted)
			}
			r.want(r.do("POST /v1/calls/1/"+request, desk), "429", "data_per_second")
			r.want(r.sent("POST /v1/calls/1/"+request, other), ", 200")
			for _, always := range []string{"answer", "retrieve", "end"} {
				r.want(r.sent("POST /v1/calls/1/"+always, desk), ", 200")
			}
		})
	}
}
