package ciscoserver

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

func TestSession(t *testing.T) {
	for _, v := range []ged188.Version{14, 18, 19, 20, 24, 25} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000", "1001")
			a := follower(t, cl, clients.Options{}).dial(v)
			conf := a.open(ged188.ServiceClientEvents | ged188.ServiceClientControl | 0x80) // the last is for supervisors
			if conf.ServiceGranted != ged188.ServiceClientEvents|ged188.ServiceClientControl || conf.PeripheralOnline != 1 || conf.PGStatus != 0 || conf.MonitorID == 0 {
				t.Errorf("version %d: %+v", v, conf)
			}
			a.openReq(ged188.ServiceClientEvents, nil)
			a.expect("FAILURE_CONF 1 5") // it is open
			cl.ring("a")
			cl.talk("a")
			a.expect("BEGIN_CALL 1 1001", "DELIVERED 1 1001", "ESTABLISHED 1 1001")
			cl.hang("a")
			a.expect("CONNECTION_CLEARED 1 1001", "CONNECTION_CLEARED 1 1001", "CLEARED 1 1001", "END_CALL 1 1001")
			a.send(ged188.TypeCloseReq, &ged188.FailureConf{InvokeID: 9})
			if got := a.ended(); !slices.Equal(got, []string{"CLOSE_CONF 9"}) {
				t.Error(got)
			}
		})
	}
}

// Whoever asks wrongly hears why, by the guide's status codes.
func TestRefusedOpening(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*ged188.OpenReq)
		status string
	}{
		"version 12":        {func(r *ged188.OpenReq) { r.VersionNumber = 12 }, "1"},
		"no device":         {func(r *ged188.OpenReq) { r.ServiceRequested = ged188.ServiceClientEvents }, "6"},
		"peripheral":        {func(r *ged188.OpenReq) { r.PeripheralID = 7 }, "7"},
		"idle time":         {func(r *ged188.OpenReq) { r.IdleTimeout = 19 }, "18"},
		"services":          {func(r *ged188.OpenReq) { r.ServiceRequested = 0x4000 }, "19"},
		"call messages":     {func(r *ged188.OpenReq) { r.CallMsgMask = 0x4000000 }, "20"},
		"agent states":      {func(r *ged188.OpenReq) { r.AgentStateMask = 0x4000 }, "21"},
		"a reserved field":  {func(r *ged188.OpenReq) { r.Reserved2 = 1 }, "22"},
		"nothing is strict": {func(r *ged188.OpenReq) { r.PeripheralID, r.CallMsgMask, r.AgentStateMask = 0, ged188.None, ged188.None }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := follower(t, newCluster(t, "1001"), clients.Options{}).dial(20)
				a.openReq(ged188.ServiceClientControl, c.change)
				if c.status == "" {
					if got := line(a.next()); got != "OPEN_CONF 1" {
						t.Error(got)
					}
				} else if got := a.ended(); !slices.Equal(got, []string{"FAILURE_CONF 1 " + c.status}) {
					t.Error(got)
				}
			})
		})
	}
}

func TestBeforeASession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := follower(t, newCluster(t, "1001"), clients.Options{}).dial(20)
		a.send(ged188.TypeHeartbeatReq, &ged188.Invoke{InvokeID: 3})
		if got := line(a.next()); got != "FAILURE_CONF 3 4" {
			t.Error(got)
		}
		if _, err := a.nc.Write([]byte{0x08, 0, 0, 0, 5, 0, 0, 0}); err != nil { // its octets are the wrong way round
			t.Fatal(err)
		}
		if got := a.ended(); got != nil {
			t.Error(got)
		}
	})
}

// A client that is silent for longer than it said is gone.
func TestIdleClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := follower(t, newCluster(t, "1001"), clients.Options{}).dial(20)
		a.openReq(ged188.ServiceClientControl, func(r *ged188.OpenReq) { r.IdleTimeout = 20 })
		a.next()
		time.Sleep(19 * time.Second)
		a.expect()
		begin := time.Now()
		if got := a.ended(); !slices.Equal(got, []string{"FAILURE 16"}) || time.Since(begin) != 20*time.Second {
			t.Errorf("%v after %v", got, time.Since(begin))
		}
	})
}

// A client that loses its node hears at another one of what is alive, and what it missed, then what is new:
// nothing is missing, nothing comes twice, and no call ends by it.
func TestFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		a := n.dial(24)
		first := a.open(ged188.ServiceClientEvents)
		cl.ring("old")
		cl.talk("old")
		cl.ring("gone")
		a.expect("BEGIN_CALL 1 1001", "DELIVERED 1 1001", "ESTABLISHED 1 1001", "BEGIN_CALL 2 1001", "DELIVERED 2 1001")
		time.Sleep(time.Second) // how far it was told is in the log
		n.stop()
		if got := a.ended(); !slices.Equal(got, []string{"FAILURE 15"}) {
			t.Error(got)
		}
		cl.hang("gone")
		cl.ring("short")
		cl.hang("short")
		cl.ring("new")

		b := m.dial(24)
		if again := b.open(ged188.ServiceClientEvents); again.MonitorID != first.MonitorID {
			t.Errorf("its monitor was %d, and is %d", first.MonitorID, again.MonitorID)
		}
		b.expect(
			"BEGIN_CALL 2 1001", "DELIVERED 2 1001 snapshot", "CONNECTION_CLEARED 2 1001", "CONNECTION_CLEARED 2 1001", "CLEARED 2 1001", "END_CALL 2 1001",
			"BEGIN_CALL 3 1001", "DELIVERED 3 1001", "CONNECTION_CLEARED 3 1001", "CONNECTION_CLEARED 3 1001", "CLEARED 3 1001", "END_CALL 3 1001",
			"BEGIN_CALL 4 1001", "DELIVERED 4 1001",
			"BEGIN_CALL 1 1001", "ORIGINATED 1 1001 snapshot", "ESTABLISHED 1 1001 snapshot",
		)
		cl.hang("old")
		b.expect("CONNECTION_CLEARED 1 1001", "CONNECTION_CLEARED 1 1001", "CLEARED 1 1001", "END_CALL 1 1001")
	})
}

// A switch that can't be reached is a peripheral that is offline; its calls live on.
func TestLinkLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		a := follower(t, cl, clients.Options{}).dial(20)
		a.open(ged188.ServiceClientEvents)
		cl.ring("a")
		a.expect("BEGIN_CALL 1 1001", "DELIVERED 1 1001")
		cl.Lose()
		time.Sleep(900 * time.Millisecond)
		a.expect() // it may come back at once
		time.Sleep(200 * time.Millisecond)
		a.expect("SYSTEM 4 5000 peripheral offline")
		b := follower(t, cl, clients.Options{}).dial(20)
		b.openReq(ged188.ServiceClientEvents, nil, ged188.Text(ged188.TagAgentInstrument, "1002"))
		if conf, ok := b.next().Fixed.(*ged188.OpenConf); !ok || conf.PeripheralOnline != 0 {
			t.Errorf("%+v", conf)
		}
		time.Sleep(10 * time.Second)
		cl.connect("1002")
		synctest.Wait()
		a.expect("SYSTEM 3 5000 peripheral online")
		b.expect("SYSTEM 3 5000 peripheral online")
		time.Sleep(time.Second)
		cl.callOf("b", fsmpb.EventType_DELIVERED, "1002", fsmpb.ConnectionState_ALERTING, "5550100", "1002") // 1000 is not resynced
		b.expect("BEGIN_CALL 2 1002", "DELIVERED 2 1002")
	})
}

// A node that goes on alone says so, and serves.
func TestIsland(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: pbx, Protocol: "csta", Island: "n1"}}}})
		cl.Log.Leap(fsm.IslandIndex(cl.View(), "n1", 0))
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_BeginIsland{BeginIsland: &fsmpb.BeginIsland{Node: "n1"}}})
		cl.connect("1000", "1001")
		a := follower(t, cl, clients.Options{}).dial(20)
		if conf := a.open(control); conf.PGStatus&ged188.PGControllerDown == 0 {
			t.Errorf("%+v", conf)
		}
		if got := a.hear(); len(got) != 1 || !strings.HasPrefix(got[0], "SYSTEM 2 0 ") {
			t.Error(got)
		}
		cl.ring("a") // its ID is longer than the protocol's
		begin, ok := a.next().Fixed.(*ged188.BeginCall)
		if !ok || begin.ConnectionCallID < 1<<31 {
			t.Fatalf("%+v", begin)
		}
		a.send(ged188.TypeAnswerCallReq, &ged188.Connection{InvokeID: 7, ConnectionCallID: begin.ConnectionCallID})
		asked := cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE})
		if _, ok := cl.View().Call(asked.First.Call); !ok {
			t.Errorf("call %d was to be answered", asked.First.Call)
		}
	})
}

// Without a quorum a node sends its clients away, and refuses those that come.
func TestQuorumLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := follower(t, newCluster(t, "1001"), clients.Options{})
		a := n.dial(20)
		a.open(ged188.ServiceClientEvents)
		n.set(false, false)
		if got := a.ended(); !slices.Equal(got, []string{"FAILURE 15"}) {
			t.Error(got)
		}
		b := n.dial(20)
		b.openReq(ged188.ServiceClientControl, nil)
		if got := b.ended(); !slices.Equal(got, []string{"FAILURE_CONF 1 15"}) {
			t.Error(got)
		}
	})
}

// A client with a session on each side has one active; the other one takes its place when that is gone.
func TestActiveAndStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		a, b := n.dial(24), m.dial(24)
		const services = all | ged188.ServiceActiveStandby
		if conf := a.open(services); conf.SessionType != ged188.SessionActive || conf.ServiceGranted != services {
			t.Errorf("the first: %+v", conf)
		}
		if conf := b.open(services); conf.SessionType != ged188.SessionStandby {
			t.Errorf("the second: %+v", conf)
		}
		cl.ring("a")
		if got := a.hear(); len(got) < 4 || got[len(got)-1] != "DELIVERED 1 call1" {
			t.Error(got)
		}
		b.send(ged188.TypeMakeCallReq, &ged188.MakeCall{InvokeID: 7})
		b.expect("FAILURE_CONF 7 12")
		time.Sleep(time.Second)
		n.stop()
		time.Sleep(time.Second)
		cl.talk("a")
		b.expect("STANDBY_ACTIVE 0", "SYSTEM 3 5000 peripheral online", "BEGIN_CALL 1 call1", "ORIGINATED 1 call1 snapshot", "DELIVERED 1 call1 snapshot", "ESTABLISHED 1 call1")
		a = m.dial(24)
		if conf := a.open(services); conf.SessionType != ged188.SessionStandby {
			t.Errorf("the third: %+v", conf)
		}
	})
}

// The same client at the same device on another connection: the earlier one is over at once.
func TestReopened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{})
		a, b := n.dial(20), n.dial(20)
		a.open(ged188.ServiceClientEvents)
		begin := time.Now()
		b.open(ged188.ServiceClientEvents)
		if got := a.ended(); !slices.Equal(got, []string{"FAILURE 11"}) || time.Since(begin) > time.Second {
			t.Errorf("%v after %v", got, time.Since(begin))
		}
		cl.ring("a")
		b.expect("BEGIN_CALL 1 1001", "DELIVERED 1 1001")
	})
}

// lateAnswer is a log whose first answer about a session comes when the state has gone on.
type lateAnswer struct {
	*cluster
	once sync.Once
}

func (l *lateAnswer) Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error) {
	r, err := l.cluster.Propose(ctx, c)
	if c.GetOpenSession() != nil {
		l.once.Do(func() { time.Sleep(time.Second) })
	}
	return r, err
}

// A connection that hears late that it had the session leaves it to the one that has it now.
func TestReopenedBeforeTheAnswer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := listen(t, cl, clients.Options{}, func(o Options, d clients.Deps) (*clients.Listener, error) {
			d.Log = &lateAnswer{cluster: cl}
			return New(o, d)
		}), follower(t, cl, clients.Options{})
		a, b := n.dial(20), m.dial(20)
		a.open(ged188.ServiceClientEvents)
		b.open(ged188.ServiceClientEvents)
		time.Sleep(2 * time.Second)
		b.expect()
		if got := a.ended(); !slices.Equal(got, []string{"FAILURE 11"}) {
			t.Error(got)
		}
	})
}

func TestClientIDMayBeEmptyButNotMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := follower(t, newCluster(t, "1000", "1001"), clients.Options{})
		open := func(fields ...ged188.Field) ged188.Type {
			a := n.dial(16)
			a.send(ged188.TypeOpenReq, &ged188.OpenReq{InvokeID: 1, VersionNumber: 16, IdleTimeout: ged188.None, PeripheralID: ged188.None, ServiceRequested: control}, fields...)
			return a.next().Type
		}
		desk := ged188.Text(ged188.TagAgentExtension, "1001")
		if got := open(ged188.Text(ged188.TagClientID, ""), desk); got != ged188.TypeOpenConf {
			t.Errorf("empty: %v", got)
		}
		if got := open(desk); got != ged188.TypeFailureConf {
			t.Errorf("missing: %v", got)
		}
	})
}

func TestRivalCausesNoEventBeforeOpenConf(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		cl.Lose()
		time.Sleep(5 * time.Second)
		first, rival := n.dial(24), m.dial(24)
		for _, a := range []*application{first, rival} {
			a.openReq(control|ged188.ServiceActiveStandby, nil, ged188.Text(ged188.TagAgentInstrument, "1001"))
			time.Sleep(patience / 8)
		}
		got := first.next()
		if _, ok := got.Fixed.(*ged188.OpenConf); !ok {
			t.Errorf("the first message is %s, want OPEN_CONF", line(got))
		}
	})
}
