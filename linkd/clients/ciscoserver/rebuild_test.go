package ciscoserver

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

const customer = "+15550188"

// outgoing reports an event of a call from 1001 to a customer, on the monitor of 1001.
func (cl *cluster) outgoing(t fsmpb.EventType, device string) {
	cl.T.Helper()
	cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: t, Via: "1001", Subject: &fsmpb.SwitchConn{Call: "out", Device: device}, Device: party(device),
		Cause: "normal", Calling: party("1001"), Called: party(customer),
	}}})
}

// After a failover, an outgoing call comes back as answered exactly if it was, whatever happened in
// the gap.
func TestOutgoingCallAfterFailover(t *testing.T) {
	type event struct {
		typ    fsmpb.EventType
		device string
	}
	var (
		reached  = event{fsmpb.EventType_NETWORK_REACHED, customer}
		rings    = event{fsmpb.EventType_DELIVERED, customer}
		answers  = event{fsmpb.EventType_ESTABLISHED, customer}
		holds    = event{fsmpb.EventType_HELD, "1001"}
		hangsUp  = event{fsmpb.EventType_CONNECTION_CLEARED, customer}
		followed = event{fsmpb.EventType_CONNECTION_CLEARED, "1001"}
	)
	const originated, established = "ORIGINATED 1 1001 snapshot", "ESTABLISHED 1 1001 snapshot"
	ends := []string{"CONNECTION_CLEARED 1 1001", "CONNECTION_CLEARED 1 1001", "CLEARED 1 1001", "END_CALL 1 1001"}
	for name, x := range map[string]struct {
		before, gap []event
		want        []string
	}{
		"answered":        {[]event{reached, rings, answers}, nil, []string{originated, established}},
		"ringing":         {[]event{reached, rings}, nil, []string{originated, "DELIVERED 1 1001 snapshot"}},
		"in the network":  {[]event{reached}, nil, []string{originated, "REACHED_NETWORK 1 1001 snapshot"}},
		"held":            {[]event{rings, answers, holds}, nil, []string{established, "HELD 1 1001 snapshot"}},
		"held in the gap": {[]event{rings, answers}, []event{holds}, []string{established, "HELD 1 1001"}},
		"retrieved in the gap": {
			[]event{rings, answers, {fsmpb.EventType_HELD, customer}}, []event{{fsmpb.EventType_RETRIEVED, customer}},
			[]string{originated, established, "HELD 1 1001 snapshot", "RETRIEVED 1 1001"},
		},
		"answered in the gap":      {[]event{reached}, []event{answers}, []string{originated, "ESTABLISHED 1 1001"}},
		"answered, ended in gap":   {[]event{rings, answers}, []event{hangsUp, followed}, append([]string{originated, established}, ends...)},
		"unanswered, ended in gap": {[]event{rings}, []event{hangsUp, followed}, append([]string{originated}, ends...)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1001")
				n, m := follower(t, cl, clients.Options{}), follower(t, cl, clients.Options{})
				a := n.dial(20)
				a.open(control)
				cl.outgoing(fsmpb.EventType_ORIGINATED, "1001")
				for _, e := range x.before {
					cl.outgoing(e.typ, e.device)
				}
				a.hear()
				time.Sleep(time.Second)
				n.stop()
				for _, e := range x.gap {
					cl.outgoing(e.typ, e.device)
				}
				b := m.dial(20)
				b.open(control)
				b.expect(append([]string{"BEGIN_CALL 1 1001"}, x.want...)...)
			})
		})
	}
}

// With per-party IDs, an ALL_EVENTS client can send a request for the connection of any event.
func TestPerPartyConnectionIDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		cl.ring("a")
		a := listen(t, cl, clients.Options{}, func(o Options, d clients.Deps) (*clients.Listener, error) {
			o.ConnectionDeviceID = PerParty
			return New(o, d)
		}).dial(14)
		a.openReq(all, nil)
		a.next()
		a.expect("SYSTEM 3 5000 peripheral online", "BEGIN_CALL 1 1000", "ORIGINATED 1 1000 snapshot", "DELIVERED 1 1001 snapshot")
		cl.talk("a")
		m := a.next()
		e := m.Fixed.(*ged188.CallEstablished)
		if e.MonitorID != 0 || e.ConnectionDeviceIDType != ged188.ConnectionStatic {
			t.Errorf("%+v", e.Call)
		}
		a.send(ged188.TypeHoldCallReq, &ged188.Hold{InvokeID: 7, ConnectionCallID: e.ConnectionCallID}, connection(m.Text(ged188.TagConnectionDevice)))
		if asked := cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}); asked.First.Device != "1001" || asked.First.Call != 1 {
			t.Errorf("the switch received %v", asked)
		}
		if got := line(a.next()); got != "HOLD_CALL_CONF 7" {
			t.Error(got)
		}
		cl.consult()
		a.hear()
		cl.join(fsmpb.EventType_TRANSFERRED, "a", "1000")
		a.expect("TRANSFERRED 1 1001 and 2 1001: 1 1000, 1 1002", "END_CALL 2 1001")
		cl.call("a", fsmpb.EventType_CONNECTION_CLEARED, "1002", fsmpb.ConnectionState_NULL)
		cl.call("a", fsmpb.EventType_CONNECTION_CLEARED, "1000", fsmpb.ConnectionState_NULL)
		a.expect("CONNECTION_CLEARED 1 1002", "CONNECTION_CLEARED 1 1000", "CLEARED 1 1000", "END_CALL 1 1000")
	})
}

// An event counts as delivered only after the replay margin, unless the client closes in order.
func TestReplayMargin(t *testing.T) {
	const margin = 2 * time.Second
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := listen(t, cl, clients.Options{}, func(o Options, d clients.Deps) (*clients.Listener, error) {
			o.ReplayMargin = margin
			return New(o, d)
		})
		a := n.dial(20)
		a.open(control)
		recorded := func() bool { // the log has the last call event as delivered
			synctest.Wait()
			v := cl.View()
			s, _ := v.Session(1)
			covered := true
			_ = v.Feed().After(fsm.PositionOf(s.Delivered), func(r *fsm.Record) bool {
				covered = covered && r.GetCall() == nil
				return true
			})
			return covered
		}
		cl.ring("a")
		a.hear()
		if time.Sleep(margin - clients.ProgressEvery); recorded() {
			t.Error("an event that a reset could still discard would not be replayed")
		}
		if time.Sleep(4 * clients.ProgressEvery); !recorded() {
			t.Error("an event is still replayed after the margin")
		}
		cl.talk("a")
		a.hear()
		if _ = a.nc.Close(); !recorded() {
			t.Error("an orderly close left events to replay")
		}
		b := n.dial(20)
		b.open(control)
		cl.ring("b")
		b.hear()
		if n.stop(); recorded() {
			t.Error("a stopping node counts events as read that its client may discard")
		}
	})
}
