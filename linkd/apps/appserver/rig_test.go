package appserver

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/linkd/apps/subscriber"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/activity"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
)

// rig is a listener that serves strangers, on a switch with the DNs 1001 to 1003.
type rig struct {
	*grouptest.PBX
	t      testing.TB
	s      *Server
	http   *http.Client
	base   string
	cutOff atomic.Bool
}

// inBubble runs a test on virtual time.
func inBubble(t *testing.T, test func(*rig)) { inBubbleWith(t, func(*Options) {}, test) }

func inBubbleWith(t *testing.T, change func(*Options), test func(*rig)) {
	inBubbleAt(t, fsm.MaxLevel, change, test)
}

func inBubbleAt(t *testing.T, level uint32, change func(*Options), test func(*rig)) {
	synctest.Test(t, func(t *testing.T) {
		pipes := grouptest.NewPipes()
		r := newRigAt(t, level, pipes, change)
		r.base, r.http = "http://10.0.0.1", &http.Client{Transport: &http.Transport{
			DisableKeepAlives: true,
			DialContext:       func(context.Context, string, string) (net.Conn, error) { return pipes.Dial("10.0.0.9"), nil },
		}}
		r.expire(0) // Lose finds its deadline only in the first batch
		test(r)
	})
}

func newRig(t testing.TB, l net.Listener, changes ...func(*Options)) *rig {
	return newRigAt(t, fsm.MaxLevel, l, changes...)
}

func newRigAt(t testing.TB, level uint32, l net.Listener, changes ...func(*Options)) *rig {
	r := &rig{PBX: grouptest.NewPBX(t, level, level, "1001", "1002", "1003"), t: t}
	o := setting.Of[Options](nil)
	o.Place, o.Strangers, o.HostNames = clients.Place{Name: "apps", Switch: grouptest.Switch}, clients.ServeStrangers, []string{"cti.example"}
	for _, change := range changes {
		change(&o)
	}
	needs := func(v *fsm.State) (all []*fsmpb.Subscription) {
		for _, sw := range auth.SwitchesIn(v, o.Served()) {
			all = append(all, &fsmpb.Subscription{Switch: sw})
		}
		return all
	}
	subscriptions := subscriber.New("n1", needs, r.Member, r.Member, hclog.NewNullLogger())
	var err error
	if r.s, err = New(o, Deps{
		Node: "n1", Replica: r.Member, Log: r.Member, Live: func() bool { return !r.cutOff.Load() }, Hold: subscriptions.Hold,
		Shares: new(Shares), Indexes: new(report.Indexes), Activity: new(activity.Register), Notices: connlimit.NewNotices(16), Metrics: prometheus.NewRegistry(), Logger: hclog.NewNullLogger(),
	}); err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { subscriptions.Run(t.Context()) })
	running.Go(func() { _ = r.s.Serve(t.Context(), l) })
	t.Cleanup(running.Wait)
	r.Wait("a journal", func(v *fsm.State) bool { return v.Subscriptions("n1") != nil })
	r.Watch("1001", "1002", "1003")
	return r
}

// client adds a client with a token of its name, and returns the header that presents it.
func (r *rig) client(c *fsm.Client) string {
	token := api.NewToken(nil)
	hash := sha256.Sum256(token.Secret)
	c.Tokens = []string{c.Name}
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: c}}})
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutToken{PutToken: &fsmpb.PutToken{Token: &fsm.Token{Name: c.Name, Application: true, Hash: hash[:], EndsMs: 1 << 60}}}})
	return "Authorization: Bearer " + token.String()
}

// event reports an event of a connection, in a call from 5550100 to 1001.
func (r *rig) event(typ fsmpb.EventType, call, device string, change ...func(*fsmpb.CallEvent)) {
	party := func(id string) *fsmpb.Party { return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id} }
	e := &fsmpb.CallEvent{Type: typ, Via: device, Subject: &fsmpb.SwitchConn{Call: call, Device: device}, Device: party(device), Calling: party("5550100"), Called: party("1001")}
	for _, f := range change {
		f(e)
	}
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
}

// call reports a call that a DN answers and ends.
func (r *rig) call(name, dn string) {
	for _, typ := range []fsmpb.EventType{fsmpb.EventType_DELIVERED, fsmpb.EventType_ESTABLISHED, fsmpb.EventType_CONNECTION_CLEARED} {
		r.event(typ, name, dn)
	}
}

// send sends a request such as `POST /v1/calls {"dn": …}`.
func (r *rig) send(request string, headers ...string) *http.Response {
	parts := append(strings.SplitN(request, " ", 3), "")
	req, err := http.NewRequest(parts[0], r.base+parts[1], strings.NewReader(parts[2]))
	if err != nil {
		r.t.Fatal(err)
	}
	for _, h := range headers {
		if name, value, _ := strings.Cut(h, ": "); name == "Host" {
			req.Host = value
		} else if name != "" {
			req.Header.Set(name, value)
		}
	}
	res, err := r.http.Do(req)
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { res.Body.Close() })
	return res
}

// do returns a response's status and body.
func (r *rig) do(request string, headers ...string) string {
	res := r.send(request, headers...)
	body, _ := io.ReadAll(res.Body)
	if isProblem := res.Header.Get("Content-Type") == "application/problem+json"; isProblem != (res.StatusCode >= 400) {
		r.t.Errorf("%s: status %d with %s", request, res.StatusCode, res.Header.Get("Content-Type"))
	}
	return fmt.Sprint(res.StatusCode, " ", strings.TrimSpace(string(body)))
}

// want checks that a text has some parts, and none of those that start with "!".
func (r *rig) want(got string, parts ...string) {
	r.t.Helper()
	for _, part := range parts {
		if text, absent := strings.CutPrefix(part, "!"); strings.Contains(got, text) == absent {
			r.t.Errorf("want %s in %.600s", part, got)
		}
	}
}

// reader collects the events of a stream.
type reader struct {
	mu     sync.Mutex
	events []appevent.Event
	text   string
	closed bool
}

func (r *rig) stream(query string, headers ...string) *reader {
	res, rd := r.send("GET /v1/events"+query, headers...), new(reader)
	go func() {
		for lines := bufio.NewScanner(res.Body); lines.Scan(); {
			var e appevent.Event
			rd.mu.Lock()
			if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok && json.Unmarshal([]byte(data), &e) == nil {
				rd.events = append(rd.events, e)
			}
			rd.text += lines.Text() + "\n"
			rd.mu.Unlock()
		}
		rd.mu.Lock()
		rd.closed = true
		rd.mu.Unlock()
	}()
	synctest.Wait()
	return rd
}

// raw returns the stream's text so far.
func (rd *reader) raw() string {
	rd.mu.Lock()
	defer rd.mu.Unlock()
	return rd.text
}

// brief lists the events so far, each with its call or reason.
func (rd *reader) brief() string {
	synctest.Wait()
	rd.mu.Lock()
	defer rd.mu.Unlock()
	var all []string
	for _, e := range rd.events {
		if all = append(all, strings.TrimPrefix(e.Type, "call.")+":"+e.Reason); e.Call != nil {
			all[len(all)-1] += e.Call.ID
		}
	}
	return strings.Join(all, " ")
}

func (r *rig) wantEvents(rd *reader, want string) {
	r.t.Helper()
	if got := rd.brief(); got != want {
		r.t.Errorf("events %q, want %q", got, want)
	}
}

// pass lets time pass, and everything settle.
func pass(d time.Duration) {
	synctest.Sleep(d)
}
