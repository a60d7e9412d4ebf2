package registrar

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/emiago/sipgo/sip"
	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/registrar/sipnet"
	"github.com/holdline/holdline/linkd/clients/signon"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/holdline/holdline/transport/lib/loopback"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	nodeHost  = "127.0.0.1"
	phoneHost = "127.0.0.2"
	pbxHost   = "127.0.0.9"
)

// rig is a cluster whose log is one of this process, with nodes that hear of registrations.
type rig struct {
	t   *testing.T
	log *grouptest.Log
	*grouptest.Member
	live atomic.Bool
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, log: grouptest.New(clock.Monotonic())}
	r.live.Store(true)
	r.Member = r.log.Join(func(err error) { t.Error(err) })
	r.run(r.Member.Run)
	from := fsmpb.ServiceFrom_FROM_REGISTER
	for _, c := range []*fsmpb.Command{
		{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c"}}},
		{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n1", Site: "east", Level: fsm.MaxLevel}}}},
		{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "n2", Site: "west", Level: fsm.MaxLevel}}}},
		{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}},
		{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}},
		{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{
			{Id: "1000", ServiceFrom: from, Aliases: []string{"+49301000", "sip:anna@example.com"}}, {Id: "1001", ServiceFrom: from}, {Id: "2000"},
		}}}},
	} {
		if result := r.log.Put(c)[0]; result.Err != nil {
			t.Fatal(result.Err)
		}
	}
	return r
}

// run runs something until the test ends.
func (r *rig) run(f func(context.Context)) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		f(ctx)
	}()
	r.t.Cleanup(func() {
		cancel()
		<-done
	})
}

// node starts a listener on a node of a site, and gives its address.
func (r *rig) node(site, registrar string, tls *TLS) (l *Listener, address string) {
	r.t.Helper()
	o := Options{Name: "phones", Switch: "pbx", PBXs: []string{pbxHost}, Registrar: registrar, TLS: tls}
	// A port that the system assigns for TCP may be in use for UDP.
	sockets, err := sipnet.Listen(loopback.Address(r.t), o.Secure())
	if err != nil {
		r.t.Fatal(err)
	}
	desk := signon.New(r, site, hclog.NewNullLogger())
	r.run(desk.Run)
	l, err = New(o, sockets, Deps{
		Node: map[string]string{"east": "n1", "west": "n2"}[site], Host: nodeHost, Desk: desk, State: r.View, Live: r.live.Load, Notices: connlimit.NewNotices(10),
		Metrics: prometheus.NewRegistry(), Logger: hclog.NewNullLogger(),
	})
	if err != nil {
		r.t.Fatal(err)
	}
	r.run(func(ctx context.Context) {
		if err := l.Serve(ctx); err != nil {
			r.t.Error(err)
		}
	})
	return l, sockets.TCP.Addr().String()
}

// wait returns once a DN is at a site, or out of service if that is empty.
func (r *rig) wait(dn, site string) {
	r.t.Helper()
	ctx, cancel := context.WithTimeout(r.t.Context(), 30*time.Second)
	defer cancel()
	if _, err := r.WaitFor(ctx, func(v *fsm.State) bool {
		d, _ := v.Device("pbx", dn)
		return d.SignedOnAt == site && (d.Service == fsmpb.ServiceState_IN_SERVICE) == (site != "")
	}); err != nil {
		d, _ := r.View().Device("pbx", dn)
		r.t.Fatalf("%s is %v at %q, want it at %q", dn, d.Service, d.SignedOnAt, site)
	}
}

// end is one end of SIP in a test: a phone or a PBX.
type end struct {
	t    *testing.T
	nc   net.Conn       // to the node, for phones
	pc   net.PacketConn // for PBXs that hear datagrams
	ln   net.Listener   // for others
	from net.Addr       // of the last message
	read *sip.ParserStream
	got  []sip.Message
	seq  int
}

// dial is a phone's way to a node.
func dial(t *testing.T, network, host, node string) *end {
	t.Helper()
	var local net.Addr = &net.UDPAddr{IP: net.ParseIP(host)}
	if network == "tcp" {
		local = &net.TCPAddr{IP: net.ParseIP(host)}
	}
	nc, err := (&net.Dialer{LocalAddr: local}).DialContext(t.Context(), network, node)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { nc.Close() })
	return &end{t: t, nc: nc, read: sip.NewParser().NewSIPStream()}
}

// listen is a PBX.
func listen(t *testing.T, network string) *end {
	t.Helper()
	e := &end{t: t, read: sip.NewParser().NewSIPStream()}
	var err error
	if network == "udp" {
		e.pc, err = net.ListenPacket("udp", pbxHost+":0")
	} else {
		e.ln, err = net.Listen("tcp", pbxHost+":0")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, c := range []io.Closer{e.pc, e.ln, e.nc} {
			if c != nil {
				c.Close()
			}
		}
	})
	return e
}

// accept waits for a node's connection, if it needs one.
func (e *end) accept() {
	e.t.Helper()
	if e.ln != nil {
		var err error
		if e.nc, err = e.ln.Accept(); err != nil {
			e.t.Fatal(err)
		}
	}
}

func (e *end) address() string {
	switch {
	case e.pc != nil:
		return e.pc.LocalAddr().String()
	case e.ln != nil:
		return e.ln.Addr().String()
	}
	return e.nc.LocalAddr().String()
}

func (e *end) transport() string {
	if _, ok := e.nc.(*net.UDPConn); ok || e.pc != nil {
		return "UDP"
	}
	return "TCP"
}

// send sends a message of lines; an empty body is added.
func (e *end) send(lines ...string) {
	e.t.Helper()
	text := []byte(strings.Join(append(lines, "Content-Length: 0", "", ""), "\r\n"))
	var err error
	if e.pc != nil {
		_, err = e.pc.WriteTo(text, e.from)
	} else {
		_, err = e.nc.Write(text)
	}
	if err != nil {
		e.t.Fatal(err)
	}
}

// ask sends a request with what every one has. A further line may be any.
func (e *end) ask(method, uri, user string, more ...string) {
	e.t.Helper()
	e.seq++
	e.send(append([]string{
		method + " " + uri + " SIP/2.0",
		fmt.Sprintf("Via: SIP/2.0/%s %s;branch=z9hG4bK%d;rport", e.transport(), e.address(), e.seq),
		"Max-Forwards: 70", "From: <sip:" + user + "@example.com>;tag=1", "To: <sip:" + user + "@example.com>",
		"Call-ID: " + e.address() + user, fmt.Sprintf("CSeq: %d %s", e.seq, method),
	}, more...)...)
}

// next waits for a message.
func (e *end) next() sip.Message {
	e.t.Helper()
	late := time.Now().Add(30 * time.Second)
	for buf := make([]byte, 64<<10); len(e.got) == 0; {
		var n int
		var err error
		if e.pc != nil {
			_ = e.pc.SetReadDeadline(late)
			n, e.from, err = e.pc.ReadFrom(buf)
		} else {
			_ = e.nc.SetReadDeadline(late)
			n, err = e.nc.Read(buf)
		}
		if err != nil && err != io.EOF {
			e.t.Fatalf("no message: %v", err)
		}
		if err := e.read.ParseSIPStream(buf[:n], func(m sip.Message) { e.got = append(e.got, m) }); err != nil && (n == 0 || err != sip.ErrParseSipPartial) {
			e.t.Fatalf("%v in:\n%s", err, buf[:n])
		}
	}
	m := e.got[0]
	e.got = e.got[1:]
	return m
}

func (e *end) request(method string) *sip.Request {
	e.t.Helper()
	m := e.next()
	r, ok := m.(*sip.Request)
	if !ok || r.Method.String() != method {
		e.t.Fatalf("want %s, got:\n%s", method, m)
	}
	return r
}

func (e *end) response(code int) *sip.Response {
	e.t.Helper()
	m := e.next()
	r, ok := m.(*sip.Response)
	if !ok || r.StatusCode != code {
		e.t.Fatalf("want %d, got:\n%s", code, m)
	}
	return r
}

// reply answers a request; further lines may be any.
func (e *end) reply(r *sip.Request, code int, more ...string) {
	e.t.Helper()
	lines := []string{fmt.Sprintf("SIP/2.0 %d Whatever", code)}
	for _, h := range r.Headers() {
		switch h.Name() {
		case "Via", "From", "To", "Call-ID", "CSeq", "Record-Route", "Path":
			lines = append(lines, h.String())
		}
	}
	e.send(append(lines, more...)...)
}
