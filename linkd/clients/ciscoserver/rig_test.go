package ciscoserver

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/ged188"
	"github.com/holdline/holdline/transport/lib/connlimit"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const pbx = grouptest.Switch

// cluster is a switch that says events.
type cluster struct{ *grouptest.PBX }

func newCluster(t testing.TB, devices ...string) *cluster {
	cl := &cluster{grouptest.NewPBX(t, 0, fsm.MaxLevel, devices...)}
	cl.Watch(devices...)
	return cl
}

// connect brings the link up again, and watches devices.
func (cl *cluster) connect(devices ...string) {
	cl.T.Helper()
	cl.Claim()
	cl.Watch(devices...)
	cl.Ready()
}

func party(id string) *fsmpb.Party { return &fsmpb.Party{Kind: fsmpb.Party_DEVICE, Id: id} }

// call has the switch tell an event about a device of a call from 1000 to 1001.
func (cl *cluster) call(name string, t fsmpb.EventType, device string, local fsmpb.ConnectionState) {
	cl.T.Helper()
	cl.callOf(name, t, device, local, "1000", "1001")
}

func (cl *cluster) callOf(name string, t fsmpb.EventType, device string, local fsmpb.ConnectionState, calling, called string) {
	cl.T.Helper()
	cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: t, Via: device, Subject: &fsmpb.SwitchConn{Call: name, Device: device}, Device: party(device), Local: local, HasLocal: true,
		Cause: "normal", Calling: party(calling), Called: party(called),
	}}})
}

// ring has 1000 call 1001, talk has 1001 answer, and hang both hang up.
func (cl *cluster) ring(name string) {
	cl.T.Helper()
	cl.call(name, fsmpb.EventType_ORIGINATED, "1000", fsmpb.ConnectionState_CONNECTED)
	cl.call(name, fsmpb.EventType_DELIVERED, "1001", fsmpb.ConnectionState_ALERTING)
}

func (cl *cluster) talk(name string) {
	cl.T.Helper()
	cl.call(name, fsmpb.EventType_ESTABLISHED, "1001", fsmpb.ConnectionState_CONNECTED)
}

func (cl *cluster) hang(name string) {
	cl.T.Helper()
	cl.call(name, fsmpb.EventType_CONNECTION_CLEARED, "1000", fsmpb.ConnectionState_NULL)
	cl.call(name, fsmpb.EventType_CONNECTION_CLEARED, "1001", fsmpb.ConnectionState_NULL)
}

// node is one node's listener, and what it knows of leadership and of the others.
type node struct {
	t      testing.TB
	cl     *cluster
	ln     *grouptest.Pipes
	mu     sync.Mutex
	leads  bool
	live   bool
	change chan struct{}
	trace  *trace.Ring
	stop   func()
}

func (n *node) set(leads, live bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.leads, n.live = leads, live
	close(n.change)
	n.change = make(chan struct{})
}

func (n *node) get(b *bool) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return *b
}

// The others' processes live.
func (n *node) Ended(string) bool                         { return false }
func (n *node) Vital(context.Context, string) crash.Vital { return crash.Alive }

func (n *node) Leading() bool     { return n.get(&n.leads) }
func (n *node) LeaderKnown() bool { return n.get(&n.live) }
func (n *node) Live() bool        { return n.get(&n.live) }
func (n *node) Changed() <-chan struct{} {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.change
}

// follower starts a listener on a node that doesn't lead.
func follower(t testing.TB, cl *cluster, o clients.Options) *node {
	t.Helper()
	return listen(t, cl, o, New)
}

func listen(t testing.TB, cl *cluster, o clients.Options, made func(Options, clients.Deps) (*clients.Listener, error)) *node {
	t.Helper()
	set := func(v *time.Duration, d time.Duration) { *v = cmp.Or(*v, d) }
	set(&o.SessionLife, 10*time.Minute)
	set(&o.WriteTimeout, 10*time.Second)
	o.Resume, o.MaxClients, o.MaxPerAddress, o.QueueRecords, o.QueueBytes = clients.Replay, 2000, 2000, 1<<16, 4<<20
	n := &node{t: t, cl: cl, ln: grouptest.NewPipes(), live: true, change: make(chan struct{}), trace: trace.New(1 << 20)}
	takeovers, err := failover.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	logger := hclog.NewNullLogger()
	progress := clients.NewProgress(cl, logger)
	pressure := clients.NewPressure(func() time.Duration { return 0 }, func() bool { return true })
	l, err := made(Options{Name: "apps", Switch: pbx, Options: o}, clients.Deps{
		Node: "n1", Log: cl, Replica: cl, Role: n, Nodes: n, Progress: progress, Gaps: new(clients.Gaps), Backlog: clients.NewBacklog(),
		Notices: connlimit.NewNotices(16), Metrics: prometheus.NewRegistry(), Failover: takeovers, Pressure: pressure, Trace: n.trace, Logger: logger,
		Forgets: func(string) bool { return false },
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var run sync.WaitGroup
	run.Go(func() { progress.Run(ctx) })
	run.Go(func() { pressure.Run(ctx) })
	run.Go(func() {
		if err := l.Serve(ctx, n.ln); err != nil {
			t.Error(err)
		}
	})
	n.stop = sync.OnceFunc(func() { cancel(); run.Wait() })
	t.Cleanup(n.stop)
	return n
}

// application is a client. It reads all the time.
type application struct {
	t       testing.TB
	nc      net.Conn
	version ged188.Version
	heard   chan *ged188.Message
	read    sync.WaitGroup
	invoke  uint32
}

func (n *node) dial(v ged188.Version) *application {
	n.t.Helper()
	return n.applicationOn(n.ln.Dial("192.0.2.1"), v)
}

func (n *node) applicationOn(near net.Conn, v ged188.Version) *application {
	a := &application{t: n.t, nc: near, version: v, heard: make(chan *ged188.Message, 1024)}
	a.read.Go(func() {
		defer close(a.heard)
		for r := bufio.NewReader(near); ; {
			t, body, err := ged188.ReadFrame(r, nil)
			if err != nil {
				return
			}
			m, err := ged188.Decode(t, body, v)
			if err != nil {
				n.t.Errorf("version %d: %v", v, err)
				return
			}
			a.heard <- m
		}
	})
	n.t.Cleanup(a.close)
	return a
}

func (a *application) close() { _ = a.nc.Close(); a.read.Wait() }

func (a *application) send(t ged188.Type, fixed any, fields ...ged188.Field) {
	a.t.Helper()
	b, err := ged188.Append(nil, a.version, t, fixed, fields...)
	if err == nil {
		_, err = a.nc.Write(b)
	}
	if err != nil {
		a.t.Fatal(err)
	}
}

// openReq asks for services, as application "app".
func (a *application) openReq(services uint32, change func(*ged188.OpenReq), fields ...ged188.Field) {
	a.t.Helper()
	r := &ged188.OpenReq{InvokeID: 1, VersionNumber: a.version, IdleTimeout: ged188.None, PeripheralID: ged188.None, ServiceRequested: services, CallMsgMask: ged188.CallMsgs, AgentStateMask: ged188.AgentStates}
	if change != nil {
		change(r)
	}
	a.send(ged188.TypeOpenReq, r, append([]ged188.Field{ged188.Text(ged188.TagClientID, "app"), {Tag: ged188.TagClientPassword}}, fields...)...)
}

// open opens a session on device 1001, or on everything if that is asked for.
func (a *application) open(services uint32) *ged188.OpenConf {
	a.t.Helper()
	a.openReq(services, nil, ged188.Text(ged188.TagAgentInstrument, "1001"))
	m := a.next()
	conf, ok := m.Fixed.(*ged188.OpenConf)
	if !ok {
		a.t.Fatalf("OPEN_REQ: %s", line(m))
	}
	return conf
}

// next waits for a message.
func (a *application) next() *ged188.Message {
	a.t.Helper()
	select {
	case m, ok := <-a.heard:
		if !ok {
			a.t.Fatal("the connection was closed")
		}
		return m
	case <-time.After(10 * time.Minute):
		a.t.Fatal("nothing came")
	}
	return nil
}

// hear gives what comes until a heartbeat is answered.
func (a *application) hear() (lines []string) {
	a.t.Helper()
	a.invoke += 1000
	a.send(ged188.TypeHeartbeatReq, &ged188.Invoke{InvokeID: a.invoke})
	for {
		m := a.next()
		if m.Type == ged188.TypeHeartbeatConf && m.InvokeID == a.invoke {
			return lines
		}
		lines = append(lines, line(m))
	}
}

// expect compares what comes with lines.
func (a *application) expect(want ...string) {
	a.t.Helper()
	if got := a.hear(); !slices.Equal(got, want) {
		a.t.Fatalf("heard\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// ended gives what comes until the connection ends.
func (a *application) ended() (lines []string) {
	a.t.Helper()
	limit := time.After(10 * time.Minute)
	for {
		select {
		case m, ok := <-a.heard:
			if !ok {
				return lines
			}
			lines = append(lines, line(m))
		case <-limit:
			a.t.Fatal("the connection was not closed")
		}
	}
}

// line is a message in one line: type, call, device, and the cause if it is a snapshot.
func line(m *ged188.Message) string {
	name := strings.TrimSuffix(strings.TrimPrefix(m.Type.String(), "CALL_"), "_EVENT")
	part := func(call uint32, e ged188.Ending) string {
		s := fmt.Sprintf("%s %d %s", name, call, m.Text(ged188.TagConnectionDevice))
		if e.EventCause == ged188.CauseSnapshot {
			s += " snapshot"
		}
		return s
	}
	switch f := m.Fixed.(type) {
	case *ged188.BeginCall:
		return part(f.ConnectionCallID, ged188.Ending{})
	case *ged188.Call:
		return part(f.ConnectionCallID, ged188.Ending{})
	case *ged188.CallDataUpdate:
		return part(f.ConnectionCallID, ged188.Ending{})
	case *ged188.CallOriginated:
		return part(f.ConnectionCallID, f.Ending)
	case *ged188.CallDelivered:
		return part(f.ConnectionCallID, f.Ending)
	case *ged188.CallEstablished:
		return part(f.ConnectionCallID, f.Ending)
	case *ged188.CallReachedNetwork:
		return part(f.ConnectionCallID, f.Ending)
	case *ged188.CallOfDevice:
		return part(f.ConnectionCallID, f.Ending)
	case *ged188.CallCleared:
		return part(f.ConnectionCallID, f.Ending)
	case *ged188.CallJoined:
		s := fmt.Sprintf("%s %d %s and %d %s:", name, f.PrimaryCallID, m.Text(ged188.TagPrimaryDevice), f.SecondaryCallID, m.Text(ged188.TagSecondaryDevice))
		for _, x := range m.Fields {
			switch x.Tag {
			case ged188.TagPartyCall:
				s += fmt.Sprintf(" %d", x.Data[3])
			case ged188.TagPartyDevice:
				s += " " + strings.TrimSuffix(string(x.Data), "\x00") + ","
			}
		}
		return strings.TrimSuffix(s, ",")
	case *ged188.SystemEvent:
		return fmt.Sprintf("%s %d %d %s", name, f.SystemEventID, f.SystemEventArg1, m.Text(ged188.TagText))
	case *ged188.FailureConf:
		return fmt.Sprintf("%s %d %d", name, f.InvokeID, f.Status)
	case *ged188.FailureEvent:
		return fmt.Sprintf("%s %d", name, f.Status)
	case *ged188.ControlFailure:
		return fmt.Sprintf("%s %d %d", name, f.InvokeID, f.FailureCode)
	case *ged188.AgentStateEvent:
		return fmt.Sprintf("%s %d %s", name, f.AgentState, m.Text(ged188.TagAgentID))
	}
	return fmt.Sprintf("%s %d", name, m.InvokeID)
}
