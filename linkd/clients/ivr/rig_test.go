package ivr

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/clients/signon"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group/deadlines"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
)

// Who asks, by address.
const (
	ivr      = "10.0.0.1:5000"
	balancer = "10.0.0.2:5000" // may monitor
	stranger = "10.9.9.9:5000"
)

// rig is one node of three, n1, in virtual time, and what stands around it.
type rig struct {
	*testing.T
	log    *grouptest.Log
	member *grouptest.Member
	server *Server
	leader string // as n1 knows it
	cutOff atomic.Bool
	trace  failover.Trace
	dial   chan net.Conn
	stop   context.CancelFunc // ends n1
	ended  chan error
	epoch  uint64
	term   uint64
}

func (r *rig) Leading() bool            { return r.leader == "n1" }
func (r *rig) LeaderKnown() bool        { return r.leader != "" }
func (r *rig) Live() bool               { return !r.cutOff.Load() }
func (r *rig) Leader() string           { return r.leader }
func (r *rig) Changed() <-chan struct{} { return nil }

// inCluster runs a test in a bubble, with n1 leading and the switch served.
func inCluster(t *testing.T, test func(*rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		r := &rig{T: t, leader: "n1", term: 1, dial: make(chan net.Conn), ended: make(chan error, 1)}
		r.log = grouptest.New(clock.Monotonic())
		r.member = r.log.Join(func(err error) { t.Error(err) })
		ctx, cancel := context.WithCancel(t.Context())
		defer func() { cancel(); synctest.Wait() }()
		go r.member.Run(ctx)
		go deadlines.Run(ctx, r.member, r.member, r.log.Clock.NowMS, hclog.NewNullLogger())
		r.put(
			&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel}}},
			&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsm.Switch{Name: "pbx", Protocol: "csta"}}}},
			&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsm.Link{Name: "a", Switch: "pbx", Address: "pbx:1"}}}},
			&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{
				{Id: "1000", Aliases: []string{"sip:alice@phone"}}, {Id: "2000", ServiceFrom: fsmpb.ServiceFrom_FROM_CLIENT}, {Id: "2001", ServiceFrom: fsmpb.ServiceFrom_FROM_CLIENT, OwnerClients: []string{"desktop"}},
				{Id: "3000", ServiceFrom: fsmpb.ServiceFrom_FROM_REGISTER},
			}}}},
		)
		for _, n := range []string{"n1", "n2"} {
			r.put(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: n, Site: "east", Level: fsm.MaxLevel, Listeners: []string{"tservers pbx :1040", "ivr pbx http://" + n + ":7700"}}}}})
		}
		desk := signon.New(r.member, "east", hclog.NewNullLogger())
		go desk.Run(ctx)
		var err error
		r.server, err = New(Options{Name: "ivr", Switch: "pbx", MaxConnections: 100}, Deps{
			Node: "n1", Replica: r.member, Role: r, Log: r.member, Desk: desk, Phones: r,
			Known: []auth.Known{
				{Name: "ivr", Addresses: []string{"10.0.0.1"}, DNs: []string{"1000-3000"}}, {Name: "balancer", Addresses: []string{"10.0.0.2"}, May: []string{"monitor"}},
			},
			Failover: func() (failover.Trace, bool) { return r.trace, r.trace.Term != 0 },
			Notices:  connlimit.NewNotices(10), Metrics: prometheus.NewRegistry(), Logger: hclog.NewNullLogger(),
		})
		if err != nil {
			t.Fatal(err)
		}
		serving, stop := context.WithCancel(ctx)
		r.stop = stop
		go func() { r.ended <- r.server.Serve(serving, r) }()
		r.claim("n1")
		r.ready()
		test(r)
		stop()
		if err := <-r.ended; err != nil {
			t.Error(err)
		}
	})
}

// Answers is what phones do: those whose host is "dead" don't.
func (r *rig) Answers(_ context.Context, _, uri string) (bool, string) {
	return !strings.HasSuffix(uri, "@dead"), "no answer within 2s"
}

func (r *rig) put(cs ...*fsmpb.Command) {
	r.Helper()
	for i, res := range r.log.Put(cs...) {
		if res.Err != nil {
			r.Fatalf("%v: %v", cs[i], res.Err)
		}
		r.epoch = max(r.epoch, res.ID)
	}
}

// claim has a node take over the link.
func (r *rig) claim(node string) {
	r.epoch = 0
	r.put(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: node, Term: r.term}}})
}

func (r *rig) ready() {
	r.put(&fsmpb.Command{Kind: &fsmpb.Command_SwitchReady{SwitchReady: &fsmpb.SwitchReady{Switch: "pbx", Epoch: r.epoch}}})
}

// Accept, Close and Addr make the rig a listener without a network.
func (r *rig) Accept() (net.Conn, error) {
	if c, ok := <-r.dial; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}
func (r *rig) Close() error   { close(r.dial); return nil }
func (r *rig) Addr() net.Addr { return &net.TCPAddr{} }

// from is a connection from an address.
type from struct {
	net.Conn
	address string
}

func (c from) RemoteAddr() net.Addr {
	a, _ := net.ResolveTCPAddr("tcp", c.address)
	return a
}

// open sends a request, whose answer may be long; hangUp ends its connection.
func (r *rig) open(who, method, path, body string) (answer *http.Response, hangUp func()) {
	r.Helper()
	near, far := net.Pipe()
	r.dial <- from{far, who}
	q, err := http.NewRequestWithContext(r.Context(), method, "http://n1"+path, strings.NewReader(body))
	if err != nil {
		r.Fatal(err)
	}
	go q.Write(near)
	answer, err = http.ReadResponse(bufio.NewReader(near), q)
	if err != nil {
		r.Fatalf("%s %s: %v", method, path, err)
	}
	return answer, func() { near.Close(); synctest.Wait() }
}

// want compares an answer.
func (r *rig) want(who, method, path, body string, status int, want string) {
	r.Helper()
	answer, hangUp := r.open(who, method, path, body)
	defer hangUp()
	got, err := io.ReadAll(answer.Body)
	if text := strings.TrimSpace(string(got)); err != nil || answer.StatusCode != status || !strings.Contains(text, want) {
		r.Errorf("%s %s %s: %d %s, %v; want %d %s", method, path, body, answer.StatusCode, text, err, status, want)
	}
}

// after lets time pass, and everything settle.
func (r *rig) after(d time.Duration) {
	synctest.Sleep(d)
}
