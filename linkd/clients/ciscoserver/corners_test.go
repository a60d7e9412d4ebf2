package ciscoserver

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

func hears(t *testing.T, a *application, want ...string) {
	t.Helper()
	if got := a.hear(); !slices.Equal(got, want) {
		t.Errorf("heard\n\t%s\nshould have heard\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

func instrumentOf(d string) ged188.Field { return ged188.Text(ged188.TagAgentInstrument, d) }

func (a *application) makeCall() {
	a.send(ged188.TypeMakeCallReq, &ged188.MakeCall{InvokeID: 7}, instrumentOf("1001"), ged188.Text(ged188.TagDialedNumber, "5"))
}

// join has 1001, which talks to 1000 in "a" and to 1002 in "b", join both under a name.
func (cl *cluster) join(typ fsmpb.EventType, name, caller string, stays ...string) {
	list := func(call, device string) *fsmpb.ListItem {
		return &fsmpb.ListItem{NewConnection: &fsmpb.SwitchConn{Call: name, Device: device}, OldConnection: &fsmpb.SwitchConn{Call: call, Device: device}}
	}
	all := []*fsmpb.ListItem{list("a", caller), list("b", "1002")}
	for _, d := range stays {
		all = append(all, list("a", d))
	}
	cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: typ, Via: "1001", Subject: &fsmpb.SwitchConn{Call: "a", Device: "1001"}, SecondaryOld: &fsmpb.SwitchConn{Call: "b", Device: "1001"},
		Device: party("1001"), Other: party("1002"), Connections: all, HasLocal: true,
	}}})
}

func (cl *cluster) consult() {
	cl.call("a", fsmpb.EventType_HELD, "1001", fsmpb.ConnectionState_HOLD)
	cl.callOf("b", fsmpb.EventType_ORIGINATED, "1001", fsmpb.ConnectionState_CONNECTED, "1001", "1002")
	cl.callOf("b", fsmpb.EventType_ESTABLISHED, "1002", fsmpb.ConnectionState_CONNECTED, "1001", "1002")
}

// Applications that open both sides while no link is there: one is active, and the other one takes over.
func TestBothSidesWithoutALink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		cl.Lose()
		time.Sleep(5 * time.Second)
		a, b := n.dial(24), m.dial(24)
		for i, x := range []*application{a, b} {
			if conf := x.open(control | ged188.ServiceActiveStandby); conf.PeripheralOnline != 0 || int(conf.SessionType) != i+1 {
				t.Errorf("side %d: %+v", i, conf)
			}
		}
		a.send(ged188.TypeCloseReq, &ged188.FailureConf{InvokeID: 9})
		a.ended()
		time.Sleep(3 * time.Second)
		b.expect("STANDBY_ACTIVE 0")
		cl.connect("1000", "1001")
		time.Sleep(time.Second)
		cl.ring("a")
		b.expect("SYSTEM 3 5000 peripheral online", "BEGIN_CALL 1 1001", "DELIVERED 1 1001")
	})
}

// What became of the switch while a session stood by is told when it is active.
func TestStandbyKnowsTheSwitch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		n.dial(24).open(all | ged188.ServiceActiveStandby)
		cl.Lose()
		time.Sleep(5 * time.Second)
		b := m.dial(24)
		b.open(all | ged188.ServiceActiveStandby)
		cl.connect("1000", "1001")
		time.Sleep(time.Minute)
		n.stop()
		time.Sleep(time.Minute)
		b.expect("STANDBY_ACTIVE 0", "SYSTEM 3 5000 peripheral online")
	})
}

// A conference whose call has a new name begins.
func TestConferenceWithANewName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		a := follower(t, cl, clients.Options{}).dial(20)
		a.open(control)
		cl.ring("a")
		cl.talk("a")
		cl.consult()
		a.hear()
		cl.join(fsmpb.EventType_CONFERENCED, "c", "1000", "1001")
		time.Sleep(10 * time.Minute)
		got := a.hear()
		if _, alive := cl.View().Call(3); alive && !slices.Contains(got, "BEGIN_CALL 3 1001") {
			t.Errorf("10 min after the conference call 3 of 1001 is alive, and it heard\n\t%s", strings.Join(got, "\n\t"))
		}
	})
}

// Who monitors one call hears of that one only.
func TestMonitorOfOneCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002", "1003")
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutClient{PutClient: &fsmpb.PutClient{Client: &fsm.Client{Name: "desk", Addresses: []string{"192.0.2.1"}, Dns: []string{"1001"}}}}})
		a := follower(t, cl, clients.Options{}).dial(20)
		a.openReq(ged188.ServiceConnectionMonitor, nil)
		a.next()
		cl.ring("a")
		for i := range 20 {
			cl.callOf(fmt.Sprint("b", i), fsmpb.EventType_DELIVERED, "1003", fsmpb.ConnectionState_ALERTING, fmt.Sprint(2000+i), "1003")
		}
		a.send(ged188.TypeMonitorStartReq, &ged188.MonitorStart{InvokeID: 7, ConnectionCallID: 1, CallMsgMask: ged188.CallMsgs}, connection("1001"))
		time.Sleep(time.Second)
		hears(t, a, "MONITOR_START_CONF 7", "BEGIN_CALL 1 call1", "ORIGINATED 1 call1 snapshot", "DELIVERED 1 call1 snapshot")
	})
}

func TestNothingIsKeptOfCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002", "1003")
		n, c := watched(t, cl)
		a := n.dial(20)
		a.openReq(ged188.ServiceConnectionMonitor, nil)
		a.next()
		for i := range 20 {
			cl.callOf(fmt.Sprint("b", i), fsmpb.EventType_DELIVERED, "1003", fsmpb.ConnectionState_ALERTING, fmt.Sprint(2000+i), "1003")
		}
		for i := range 100 {
			name := fmt.Sprint("a", i)
			cl.ring(name)
			call := uint32(21 + i)
			a.send(ged188.TypeMonitorStartReq, &ged188.MonitorStart{InvokeID: 7, ConnectionCallID: call, CallMsgMask: ged188.CallMsgs}, connection("1001"))
			synctest.Wait()
			a.hear()
			cl.hang(name)
			a.hear()
		}
		synctest.Wait()
		if n := len((*c).calls); n > 0 {
			t.Errorf("no monitor is left, and the connection keeps %d calls; monitors: %d", n, len((*c).monitors))
		}
	})
}

// The switch answers while the application opens again: it hears that once, after OPEN_CONF.
func TestAnsweredWhileItOpens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		a := n.dial(20)
		a.open(control)
		a.makeCall()
		a.hear()
		synctest.Wait() // for its commit
		time.Sleep(time.Second)
		n.stop()
		a.ended()
		cl.Lag(20 * time.Millisecond) // an entry takes so long
		b := m.dial(20)
		b.openReq(control, nil, instrumentOf("1001"))
		time.Sleep(30 * time.Millisecond) // OpenSession is applied after 20 ms, StartMonitor after 40
		cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE})
		time.Sleep(time.Second)
		cl.Lag(0)
		hears(t, b, "OPEN_CONF 1", "MAKE_CALL_CONF 7")
	})
}

// Each request in flight is answered after a failover, or before the connection ends.
func TestEachRequestIsAnswered(t *testing.T) {
	for name, c := range map[string]struct {
		services uint32
		ask      func(*application, *cluster, *node) (heard []string)
		done     bool
	}{
		"client control alone": {ged188.ServiceClientControl, func(a *application, _ *cluster, n *node) []string {
			a.makeCall()
			time.Sleep(time.Second)
			n.stop()
			return a.ended()
		}, true},
		"refused by the state": {control, func(a *application, cl *cluster, _ *node) []string {
			cl.Lag(20 * time.Millisecond)
			a.send(ged188.TypeAnswerCallReq, &ged188.Connection{InvokeID: 7, ConnectionCallID: 77})
			time.Sleep(10 * time.Millisecond) // it is on its way into the log
			a.close()
			return nil
		}, false},
		"call data": {control, func(a *application, cl *cluster, _ *node) []string {
			cl.Lag(20 * time.Millisecond)
			a.send(ged188.TypeSetCallDataReq, &ged188.SetCallData{InvokeID: 7, ConnectionCallID: 1}, connection("1001"), ged188.Text(ged188.TagCallVariable1, "gold"))
			time.Sleep(10 * time.Millisecond)
			a.close()
			return nil
		}, false},
		"asked while no leader was known": {control, func(a *application, cl *cluster, n *node) []string {
			cl.Mute(true)
			a.makeCall()
			time.Sleep(100 * time.Millisecond)
			n.set(false, false) // the node finds out that it is cut off
			defer cl.Mute(false)
			return a.ended()
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000", "1001")
				n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
				a := n.dial(20)
				a.open(c.services)
				cl.ring("a")
				a.hear()
				time.Sleep(time.Second)
				heard := c.ask(a, cl, n)
				time.Sleep(time.Second)
				cl.Lag(0)
				b := m.dial(20)
				b.open(c.services)
				if c.done {
					cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE})
				}
				time.Sleep(time.Hour)
				if got := append(heard, b.hear()...); !slices.ContainsFunc(got, func(l string) bool { return strings.Contains(l, "CONF 7") }) {
					t.Errorf("an hour later request 7 has no answer; heard %v", got)
				}
			})
		})
	}
}

// The answer to an earlier connection's request isn't taken for that of a new one with its number.
func TestNumberGivenAwayAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		cl.Lose()
		cl.connect("1000", "1001") // 1002 is still to be compared
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		a := n.dial(20)
		a.open(control)
		a.makeCall()
		a.hear()
		synctest.Wait() // for its commit
		time.Sleep(time.Second)
		n.stop()
		b := m.dial(20)
		b.open(control)
		b.send(ged188.TypeSnapshotDeviceReq, &ged188.SnapshotDevice{InvokeID: 7}, instrumentOf("1001"))
		synctest.Wait()
		cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_OUTCOME_UNKNOWN})
		time.Sleep(5 * time.Second)
		hears(t, b, "SNAPSHOT_DEVICE_CONF 7")
	})
}

// A number that the client gave away again has one answer, though the log has no room for the new request yet.
func TestNumberGivenAwayInTheQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		a := n.dial(20)
		a.open(control | ged188.ServiceCallDataUpdate)
		cl.ring("a")
		dial := func(a *application) {
			a.send(ged188.TypeMakeCallReq, &ged188.MakeCall{InvokeID: 7}, ged188.Text(ged188.TagDialedNumber, "5"))
		}
		dial(a)
		a.hear()
		time.Sleep(time.Second)
		n.stop()
		a.ended()
		b := m.dial(20)
		b.open(control | ged188.ServiceCallDataUpdate)
		b.hear()
		cl.Mute(true) // what clients ask isn't in the log yet
		for i := range uint32(1030) {
			b.send(ged188.TypeSetCallDataReq, &ged188.SetCallData{InvokeID: 100 + i, ConnectionCallID: 1}, connection("1001"), ged188.Text(ged188.TagCallVariable1, "x"))
		}
		dial(b)
		b.hear()
		cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}) // of the first one
		b.expect()
	})
}

// An event that only tells of a variable says nothing of who is in the call.
func TestVariableInTheGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		a, other := n.dial(20), m.dial(20)
		a.open(control)
		other.openReq(all, nil, ged188.Text(ged188.TagClientSignature, "other"))
		cl.ring("a")
		a.hear()
		time.Sleep(time.Second)
		n.stop()
		other.send(ged188.TypeSetCallDataReq, &ged188.SetCallData{InvokeID: 7, ConnectionCallID: 1}, connection("1001"), ged188.Text(ged188.TagCallVariable1, "gold"))
		other.hear()
		time.Sleep(time.Second)
		b := m.dial(20)
		b.open(control)
		hears(t, b, "BEGIN_CALL 1 1001", "ORIGINATED 1 1001 snapshot", "DELIVERED 1 1001 snapshot")
	})
}

// Some clients leave out a variable's last NUL, where it has no room. Who hears of the call then hears no such variable.
func TestVariableThatFills(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{})
		cl.ring("a")
		a := n.dial(24)
		a.open(control)
		a.hear()
		full := ged188.Field{Tag: ged188.TagNamedVariable, Data: []byte("user.x\x00" + strings.Repeat("x", 244))}
		a.send(ged188.TypeSetCallDataReq, &ged188.SetCallData{InvokeID: 7, ConnectionCallID: 1, NumNamedVariables: 1}, connection("1001"), full)
		a.hear()
		b := n.dial(24)
		b.openReq(all, nil, ged188.Text(ged188.TagClientSignature, "b"))
		b.next()
		b.expect("SYSTEM 3 5000 peripheral online", "BEGIN_CALL 1 call1", "ORIGINATED 1 call1 snapshot", "DELIVERED 1 call1 snapshot")
	})
}

// A caller's name may be longer than GED-188 can say.
func TestLongName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const caller = "sip:+4989123456789;phone-context=ims.mnc001.mcc262.3gppnetwork.org@sbc1.example.com"
		cl := newCluster(t, "1000", "1001", "1002")
		n := follower(t, cl, clients.Options{})
		desk := n.dial(20)
		desk.open(control)
		cl.callOf("a", fsmpb.EventType_DELIVERED, "1001", fsmpb.ConnectionState_ALERTING, caller, "1001")
		b := n.dial(20) // it was away when the call came
		b.openReq(all, nil, ged188.Text(ged188.TagClientSignature, "b"))
		b.next()
		cl.callOf("a", fsmpb.EventType_ESTABLISHED, "1001", fsmpb.ConnectionState_CONNECTED, caller, "1001")
		b.send(ged188.TypeSnapshotCallReq, &ged188.Connection{InvokeID: 7, ConnectionCallID: 1})
		time.Sleep(time.Minute)
		if got := b.hear(); len(got) < 5 {
			t.Errorf("call 1 lives, and a client of all events that asked for a snapshot of it heard %v", got)
		}
		cl.consult()
		desk.hear()
		cl.join(fsmpb.EventType_CONFERENCED, "a", caller, "1001")
		if got := desk.hear(); len(got) < 2 {
			t.Errorf("of the conference 1001 heard %v", got)
		}
	})
}

// An OPEN_REQ that is in work when its node loses the quorum is refused.
func TestNoQuorumWhileItOpens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{})
		a := n.dial(20)
		cl.Lag(20 * time.Millisecond)
		a.openReq(control, nil, instrumentOf("1001"))
		time.Sleep(30 * time.Millisecond) // the session is attached, StartMonitor on its way
		cl.Mute(true)
		n.set(false, false)
		select {
		case <-a.heard:
		case <-time.After(time.Hour):
			t.Error("within an hour neither an answer nor a closed connection")
		}
		cl.Mute(false)
	})
}

// Who is transferred hears nothing of the consultation, in which it never was.
func TestWhoIsTransferred(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		a := follower(t, cl, clients.Options{}).dial(20)
		a.openReq(control, nil, instrumentOf("1000"))
		a.next()
		cl.ring("a")
		cl.talk("a")
		cl.consult()
		a.hear()
		cl.join(fsmpb.EventType_TRANSFERRED, "a", "1000")
		if got := a.hear(); slices.Contains(got, "BEGIN_CALL 2 1000") {
			t.Errorf("1000 never was in call 2, and heard\n\t%s", strings.Join(got, "\n\t"))
		}
	})
}

// Of two sessions without events one is active, too.
func TestOneIsActive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		const services = ged188.ServiceClientControl | ged188.ServiceActiveStandby
		if x, y := n.dial(24).open(services).SessionType, m.dial(24).open(services).SessionType; x == y {
			t.Errorf("session types %d and %d", x, y)
		}
	})
}

// watched is follower with a look at the last connection.
func watched(t *testing.T, cl *cluster) (*node, **conn) {
	last := new(*conn)
	n := listen(t, cl, clients.Options{}, func(o Options, d clients.Deps) (*clients.Listener, error) {
		return clients.New("cisco", o.Place, clients.ServeAny, o.Options, d, said, func(k *clients.Conn) clients.Dialect { *last = newConn(k, &o); return *last })
	})
	return n, last
}

// Nor is it told once the new request with its number has its answer.
func TestNumberAnsweredAlready(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
		a := n.dial(20)
		a.open(control)
		a.makeCall()
		a.hear()
		synctest.Wait() // for its commit
		n.stop()
		b := m.dial(20)
		b.open(control)
		b.send(ged188.TypeSnapshotDeviceReq, &ged188.SnapshotDevice{InvokeID: 7}, instrumentOf("1001"))
		hears(t, b, "SNAPSHOT_DEVICE_CONF 7")
		cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_OUTCOME_UNKNOWN})
		hears(t, b)
	})
}

// A client may close its connection right behind a request: it is carried out, and answered on the next one.
func TestRequestRightBeforeTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{})
		a := n.dial(20)
		a.open(control)
		a.hear()      // a write to the closed connection would end it first
		cl.Mute(true) // the log takes a moment
		a.makeCall()
		a.close()
		time.Sleep(100 * time.Millisecond)
		cl.Mute(false)
		time.Sleep(time.Second)
		cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_REFUSED, Category: "operation", Value: "invalidDestination"})
		b := n.dial(20)
		b.open(control)
		time.Sleep(time.Second)
		if got := b.hear(); !slices.Contains(got, "CONTROL_FAILURE_CONF 7 14") {
			t.Errorf("heard %q", got)
		}
	})
}

// A call that ended while the client was away is told with what it was.
func TestOverBeforeItWasTold(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{})
		for call, services := range map[string]uint32{"a": control, "b": all} {
			a := n.dial(20)
			a.open(services)
			cl.ring(call)
			set := &ged188.SetCallData{InvokeID: 7, ConnectionCallID: ged188.None}
			for c := range cl.View().Calls() {
				set.ConnectionCallID = uint32(c.Id)
			}
			a.send(ged188.TypeSetCallDataReq, set, ged188.Text(ged188.TagCallVariable1, "gold"))
			a.hear()
			time.Sleep(time.Second)
			a.close()
			time.Sleep(time.Second)
			cl.talk(call)
			cl.hang(call)
			b := n.dial(20)
			b.open(services)
			for m := b.next(); ; m = b.next() {
				f, ok := m.Fixed.(*ged188.BeginCall)
				if !ok {
					continue
				}
				if got := []string{m.Text(ged188.TagANI), m.Text(ged188.TagDNIS), m.Text(ged188.TagCallVariable1)}; !slices.Equal(got, []string{"1000", "1001", "gold"}) || f.CallType != ged188.CallInside {
					t.Errorf("BEGIN_CALL has %q, type %d", got, f.CallType)
				}
				break
			}
			b.send(ged188.TypeCloseReq, &ged188.FailureConf{InvokeID: 9})
			b.ended()
		}
	})
}

// A client hears a whole call, sends a request, closes and opens again 2 ms later. It must not hear
// the call a second time: its node lives.
func TestToldOnceThoughItComesBackAtOnce(t *testing.T) {
	for name, asks := range map[string]bool{"closes": false, "asks and closes": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000", "1001")
				n := follower(t, cl, clients.Options{})
				a := n.dial(20)
				a.open(control)
				a.hear()
				time.Sleep(time.Second)
				cl.Lag(20 * time.Millisecond) // of the log
				cl.ring("a")
				cl.talk("a")
				cl.hang("a")
				a.hear()
				time.Sleep(5 * time.Millisecond)
				if asks {
					a.send(ged188.TypeMakeCallReq, &ged188.MakeCall{InvokeID: 7}, ged188.Text(ged188.TagDialedNumber, "1000"))
				}
				a.close()
				time.Sleep(2 * time.Millisecond)
				b := n.dial(20)
				b.open(control)
				time.Sleep(time.Second)
				if got := b.hear(); len(got) > 0 {
					t.Errorf("told again: %s", strings.Join(got, "; "))
				}
			})
		})
	}
}

// The node loses the quorum with a MAKE_CALL that isn't in the log yet: the client is told that it failed,
// and is sent away. It dials again elsewhere. How many calls is the switch asked for?
func TestDialledOnceWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{})
		a := n.dial(20)
		a.open(control)
		a.hear()
		time.Sleep(time.Second)
		cl.Mute(true)
		a.makeCall()
		time.Sleep(100 * time.Millisecond)
		n.set(false, false)
		a.ended()
		time.Sleep(2 * time.Second)
		cl.Mute(false)
		n.set(false, true)
		time.Sleep(100 * time.Millisecond)
		b := n.dial(20)
		b.open(control)
		b.makeCall() // again
		time.Sleep(time.Second)
		asked := 0
		for i := range cl.View().Intents() {
			if i.Request.Service == fsmpb.Service_MAKE_CALL {
				asked++
			}
		}
		if asked != 1 {
			t.Errorf("the switch is asked for %d calls", asked)
		}
	})
}

// What a connection remembers of requests has an end.
func TestNumbersRememberedAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, last := watched(t, cl)
		a := n.dial(20)
		a.open(control)
		a.hear()
		a.read.Go(func() {
			for range a.heard {
			}
		})
		for i := range 20_000 {
			a.send(ged188.TypeSnapshotDeviceReq, &ged188.SnapshotDevice{InvokeID: uint32(i)}, instrumentOf("1999")) // refused each time
		}
		time.Sleep(time.Hour)
		if len((*last).used) > 10_000 {
			t.Errorf("an hour later it remembers %d refused requests", len((*last).used))
		}
	})
}
