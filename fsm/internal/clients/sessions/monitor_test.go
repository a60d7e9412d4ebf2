package sessions_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/sessions"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/machine"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestMonitorWaitsForTheSwitch(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	r.Take()
	x := c.Start(&fsmpb.StartMonitor{Device: "2000"}) // not provisioned
	if got := r.Take(); len(got) != 0 {
		t.Errorf("answered before the switch: %v", got)
	}
	d, ok := r.M.View().Device("pbx", "2000")
	if !ok || d.Provisioned || d.Monitors != 1 {
		t.Fatalf("device: %v", d)
	}
	if got := fsmtest.UnwatchedOf(r); !slices.Equal(got, []string{"2000"}) {
		t.Errorf("to be monitored: %v", got)
	}
	r.Monitored("2000")
	m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x)
	fsmtest.Diff(t, "answer", r.Take(), []*fsmpb.Record{{Switch: "pbx", Kind: &fsmpb.Record_Reply{Reply: &fsmpb.Reply{
		Session: c.Session, Attachment: c.Attachment, Ordinal: 1, Invoke: 101,
		Body: &fsmpb.Reply_Monitor{Monitor: &fsmpb.MonitorStarted{Xref: x, Monitor: m}}, // existing calls aren't known yet
	}}}})
	// From here on the upstream monitor is shared, and once verified it knows the calls.
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	if got := r.Replies(); got[0].GetMonitor().Existing {
		t.Error("monitorExistingCalls is told of a device that no snapshot settled")
	}
	r.Verify("2000")
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	if got := r.Replies(); !got[0].GetMonitor().Existing {
		t.Error("monitorExistingCalls isn't told of a verified device")
	}
	if got := fsmtest.UnwatchedOf(r); len(got) != 0 {
		t.Errorf("still to be monitored: %v", got)
	}
}

func TestMonitorRefusedBySwitch(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Take()
	refusal := &fsmpb.UpstreamMonitor{Device: "2000", Category: "operation", Value: "invalidDeviceID"}
	r.In(func(t *machine.Layers) { t.Links.MonitorChanged(r.Source(t), refusal) })
	got := r.Replies()
	if len(got) != 2 || got[0].Value != "invalidDeviceID" || got[1].Category != "operation" || got[1].Ordinal != 2 {
		t.Errorf("answers: %v", got)
	}
	if _, ok := r.M.View().Device("pbx", "2000"); ok {
		t.Error("a device that the switch doesn't know stays")
	}
	// A provisioned device stays, is not tried again by itself, but for the next client.
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	refusal.Device = "1000"
	r.In(func(t *machine.Layers) { t.Links.MonitorChanged(r.Source(t), refusal) })
	if got := fsmtest.UnwatchedOf(r); len(got) != 0 {
		t.Errorf("to be monitored: %v", got)
	}
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	if got := fsmtest.UnwatchedOf(r); len(got) != 1 {
		t.Errorf("to be monitored: %v", got)
	}
}

func TestMonitorErrors(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{MonitorsPerSession: 1}}}})
	c, other := r.Connect("ts1", "n"), r.Connect("ts2", "n")
	x := other.Start(&fsmpb.StartMonitor{Device: "1000"})
	r.Monitored("1000")
	r.Take()
	value := func(want string) {
		t.Helper()
		if got := r.Replies(); len(got) != 1 || got[0].Value != want || got[0].Body != nil {
			t.Errorf("answers %v, want one %s", got, want)
		}
	}
	c.Start(&fsmpb.StartMonitor{})
	value("invalidMonitorObject")
	c.Start(&fsmpb.StartMonitor{Device: "a\x00b"})
	value("invalidDeviceID")
	c.Start(&fsmpb.StartMonitor{Call: 77})
	value("invalidCallID")
	c.Stop(x)
	value("invalidMonitorCrossRefID")
	cmd := c.Command()
	cmd.Body = &fsmpb.ClientCommand_ChangeFilter{ChangeFilter: &fsmpb.ChangeFilter{Xref: x}}
	c.Do(cmd)
	value("invalidMonitorCrossRefID")
	c.Do(c.Command())
	value("serviceNotSupported")
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	r.Take()
	c.Start(&fsmpb.StartMonitor{Device: "1001"})
	value("overallMonitorLimitExceeded")
	r.In(func(t *machine.Layers) {
		t.Store.Writers().Switches.Put(&fsmpb.Switch{Name: "pbx", Epoch: r.Link().Epoch, Link: "l1"})
	})
	r.Connect("ts3", "n").Start(&fsmpb.StartMonitor{Device: "1001"})
	value("networkOutOfService")
}

// Each monitor on a device is looked at when another one comes: there is an end to them.
func TestMonitorsOfOneDevice(t *testing.T) {
	r := newSharedStand(t)
	c := r.Connect("ts1", "n")
	var all []*fsmpb.Command
	for range sessions.MonitorsPerDevice {
		cmd := c.Command()
		cmd.Body = &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: "1000"}}
		all = append(all, &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: cmd}})
	}
	r.Apply(all...)
	r.Take()
	c.Start(&fsmpb.StartMonitor{Device: "1000"})
	if got := r.Replies(); len(got) != 1 || got[0].Value != "overallMonitorLimitExceeded" {
		t.Errorf("the last one is answered with %v", got)
	}
}

// A client with many sessions has no more monitors than four full ones.
func TestMonitorsOfOneClient(t *testing.T) {
	r := newSharedStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{MonitorsPerSession: 2}}}})
	refused := func(who string) bool {
		c := r.Connect(who, "n")
		r.Take()
		c.Start(&fsmpb.StartMonitor{Device: "1000"})
		c.Start(&fsmpb.StartMonitor{Device: "1001"})
		return slices.ContainsFunc(r.Replies(), func(k *fsmpb.Reply) bool { return k.Value == "overallMonitorLimitExceeded" })
	}
	for seat := range 5 {
		if got, want := refused(fmt.Sprint("app", fsm.Seat, seat)), seat == 4; got != want {
			t.Errorf("session %d: refused %v, want %v", seat+1, got, want)
		}
	}
	if refused("another") {
		t.Error("another client is refused")
	}
}

func TestChangeFilter(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Monitored("1000")
	c := r.Connect("ts1", "n")
	x := c.Start(&fsmpb.StartMonitor{Device: "1000", Filter: 1, RawFilter: 2})
	r.Take()
	cmd := c.Command()
	cmd.Body = &fsmpb.ClientCommand_ChangeFilter{ChangeFilter: &fsmpb.ChangeFilter{Xref: x, Filter: 3, RawFilter: 4}}
	c.Do(cmd)
	fsmtest.Diff(t, "answer", r.Replies(), []*fsmpb.Reply{{Session: c.Session, Attachment: c.Attachment, Ordinal: 2, Invoke: 102,
		Body: &fsmpb.Reply_Filter{Filter: &fsmpb.FilterChanged{Xref: x, Filter: 3, RawFilter: 4}}}})
	if m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(x); m.Filter != 3 || m.RawFilter != 4 {
		t.Errorf("monitor: %v", m)
	}
}

// The upstream monitor is shared and outlives its last client for a while.
func TestUpstreamMonitorIsReleasedLater(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{MonitorReleaseMs: 5000}}}})
	c := r.Connect("ts1", "n")
	x := c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Monitored("2000")
	r.Take()
	c.Stop(x)
	fsmtest.Diff(t, "records", r.Take(), []*fsmpb.Record{
		{Switch: "pbx", Kind: &fsmpb.Record_MonitorEnded{MonitorEnded: &fsmpb.MonitorEnded{Xref: x, Session: c.Session, Reason: "stopped by its client", ByClient: true}}},
		{Switch: "pbx", Kind: &fsmpb.Record_Reply{Reply: &fsmpb.Reply{Session: c.Session, Attachment: c.Attachment, Ordinal: 2, Invoke: 102}}},
	})
	r.Wait(4999)
	if got := fsmtest.UnwatchedOf(r); len(got) != 0 {
		t.Errorf("released too early: %v", got)
	}
	// Somebody comes back in time.
	y := c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Wait(60_000 - 5000)
	if got := fsmtest.UnwatchedOf(r); len(got) != 0 {
		t.Errorf("released under a client: %v", got)
	}
	c.Stop(y)
	r.Wait(5000)
	if got := fsmtest.UnwatchedOf(r); !slices.Equal(got, []string{"2000"}) {
		t.Errorf("to be released: %v", got)
	}
	r.In(func(t *machine.Layers) { t.Links.MonitorChanged(r.Source(t), &fsmpb.UpstreamMonitor{Device: "2000"}) })
	if _, ok := r.M.View().Device("pbx", "2000"); ok {
		t.Error("the device that came with the monitor stays without it")
	}
}

func TestUpstreamMonitorEndedBySwitch(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	x := c.Start(&fsmpb.StartMonitor{Device: "1000"})
	r.Monitored("1000")
	r.Verify("1000")
	r.In(func(t *machine.Layers) {
		t.Links.MonitorChanged(r.Source(t), &fsmpb.UpstreamMonitor{Device: "1000", Ended: true, Category: "operation", Value: "generic"})
	})
	if got := fsmtest.UnwatchedOf(r); !slices.Equal(got, []string{"1000"}) {
		t.Errorf("to be monitored again: %v", got)
	}
	if _, ok := fsmtest.DataOf(r.M.View()).Monitors.Get(x); !ok {
		t.Error("the client's monitor ended with the switch's")
	}
	r.Monitored("1000")
	if n := r.M.View().UnverifiedCount(); n != 1 {
		t.Errorf("%d devices wait for a snapshot, want 1", n)
	}
}

// The upstream monitor may come up after its clients went: it must be released.
func TestUpstreamMonitorThatNobodyWantsAnyMore(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n")
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: c.Session}}})
	if _, ok := r.M.View().Device("pbx", "2000"); ok {
		t.Fatal("the device stays without clients")
	}
	r.Monitored("2000")
	if got := fsmtest.UnwatchedOf(r); !slices.Equal(got, []string{"2000"}) {
		t.Errorf("to be released: %v", got)
	}
}

func TestPendingMonitorOfALostConnection(t *testing.T) {
	r := fsmtest.NewStand(t)
	c := r.Connect("ts1", "n-1")
	c.Start(&fsmpb.StartMonitor{Device: "2000"})
	c = r.Attach(c.Session, "n-2")
	x := c.Start(&fsmpb.StartMonitor{Device: "2000"})
	r.Take()
	r.Monitored("2000")
	got := r.Replies()
	if len(got) != 1 || got[0].Attachment != c.Attachment || got[0].GetMonitor().Xref != x {
		t.Errorf("answers: %v", got)
	}
	if n := len(slices.Collect(r.M.View().Monitors())); n != 1 {
		t.Errorf("%d monitors, want 1", n)
	}
}

// A call-type monitor follows the calls of its device to their end; a monitor on
// a call moves with it.
func TestCallTypeMonitorsFollow(t *testing.T) {
	r := fsmtest.NewStand(t)
	r.Monitored("1000")
	r.Monitored("1001")
	a := r.Call("A", fsmtest.Part("1000", fsmpb.ConnectionState_CONNECTED), fsmtest.Part("1001", fsmpb.ConnectionState_HOLD))
	b := r.Call("B", fsmtest.Part("1001", fsmpb.ConnectionState_CONNECTED), fsmtest.Part("1002", fsmpb.ConnectionState_CONNECTED))
	c := r.Connect("ts1", "n")
	dev := c.Start(&fsmpb.StartMonitor{Device: "1000", Type: fsmpb.MonitorType_CALL_TYPE})
	only := c.Start(&fsmpb.StartMonitor{Device: "1001"})
	obj := c.Start(&fsmpb.StartMonitor{Call: b, Type: fsmpb.MonitorType_CALL_TYPE})
	followers := func(id uint64) []uint64 {
		x, _ := r.M.View().Call(id)
		return x.GetFollowers()
	}
	fsmtest.Diff(t, "followers of A", followers(a), []uint64{dev})
	fsmtest.Diff(t, "followers of B", followers(b), []uint64{obj})
	if got := r.Replies(); len(got) != 3 || !got[2].GetMonitor().Existing {
		t.Errorf("answers: %v", got)
	}

	r.In(func(x *machine.Layers) {
		call, _ := x.Txn.Calls.Get(a)
		fsmtest.Diff(t, "with 1000 again, and others", x.Txn.Followers(call, []string{"1001", "1000"}), []uint64{dev})
	})
	// B becomes A: its monitor follows A.
	r.End(b, a)
	r.Change(a, func(call *fsmpb.Call) { call.Followers = state.MergeFollowers(call.Followers, []uint64{obj}) })
	if m, _ := fsmtest.DataOf(r.M.View()).Monitors.Get(obj); m.Call != a {
		t.Errorf("the monitor is on call %d, want %d", m.Call, a)
	}
	r.Take()
	r.End(a, 0)
	fsmtest.Diff(t, "records", r.Take(), []*fsmpb.Record{{Switch: "pbx", Kind: &fsmpb.Record_MonitorEnded{
		MonitorEnded: &fsmpb.MonitorEnded{Xref: obj, Session: c.Session, Reason: "call ended"}}}})
	for _, x := range []uint64{dev, only} {
		if _, ok := fsmtest.DataOf(r.M.View()).Monitors.Get(x); !ok {
			t.Errorf("monitor %d on a device ended with a call", x)
		}
	}
	// What ended follows nothing.
	d := r.Call("D", fsmtest.Part("1000", fsmpb.ConnectionState_CONNECTED))
	c.Stop(dev)
	r.In(func(x *machine.Layers) {
		call, _ := x.Txn.Calls.Get(d)
		fsmtest.Diff(t, "followers after the monitor's end", x.Txn.Followers(call, []string{"1000"}), []uint64{})
	})
}

func TestCallMonitorIsClaimed(t *testing.T) {
	r := fsmtest.NewStand(t)
	a := r.Call("A", fsmtest.Part("1000", fsmpb.ConnectionState_CONNECTED))
	c := r.Connect("ts1", "n-1")
	x := c.Start(&fsmpb.StartMonitor{Call: a, Type: fsmpb.MonitorType_CALL_TYPE})
	c = r.Attach(c.Session, "n-2")
	if got := c.Start(&fsmpb.StartMonitor{Call: a, Type: fsmpb.MonitorType_CALL_TYPE}); got != x {
		t.Errorf("claimed %d, want %d", got, x)
	}
}

// A MonitorStart is answered once its device was compared with the switch, so that all
// that happens to the calls there from then on can be told. A switch that doesn't tell
// of them in time holds nobody up.
func TestMonitorWaitsForTheCallsThatAreUp(t *testing.T) {
	for _, answers := range []bool{true, false} {
		r := fsmtest.NewStand(t)
		fsmtest.Data(r.M).Level = state.LevelMonitorAwaitsSnapshot
		said := r.Fact
		c := r.Connect("ts1", "n")
		r.Take()
		c.Start(&fsmpb.StartMonitor{Device: "1000"})
		r.Monitored("1000")
		said(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: fsmpb.EventType_HELD, Via: "1000", Subject: &fsmpb.SwitchConn{Call: "x", Device: "1000"}, Device: state.DeviceParty("1000")}}})
		if got := r.Replies(); len(got) != 0 {
			t.Fatalf("answered before the device was compared: %v", got)
		}
		if answers {
			said(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{
				Device: "1000", Began: r.Link().LastOrdinal, CallsKnown: true, Calls: []*fsmpb.SnapshotCall{{Call: "x", State: fsmpb.ConnectionState_HOLD}}}}})
		} else {
			r.Wait(sessions.SnapshotWaitMS)
		}
		got := r.Take()
		last := got[len(got)-1].GetReply().GetMonitor()
		if last == nil || last.Existing != answers {
			t.Errorf("the switch answers: %v; the last record is %v", answers, got[len(got)-1])
		}
		if _, left := fsmtest.Data(r.M).Deadlines.Get(state.DeadlineKey(fsmpb.DeadlineKind_COMPARISON, state.DeviceKey("pbx", "1000"))); left {
			t.Error("a deadline is left")
		}
	}
}

func TestPlainClientSharesAMonitorWhoseDataOnlyAddsEvents(t *testing.T) {
	for _, adds := range []bool{false, true} {
		r := fsmtest.NewStand(t)
		fsmtest.Data(r.M).Level = state.MaxLevel
		r.Ok(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
			Name: "pbx", Settings: []*fsmpb.Option{{Name: "relay", Value: "true"}},
		}}}})
		r.Connect("inverting", "a").Start(&fsmpb.StartMonitor{Device: "2000", Data: []byte("events"), DataAdds: adds})
		shared := r.Connect("plain", "b").Start(&fsmpb.StartMonitor{Device: "2000"}) != 0
		if d, _ := r.M.View().Device("pbx", "2000"); shared != adds || string(d.MonitorData) != "events" {
			t.Errorf("data adds: %t, shared: %t, device %v", adds, shared, d)
		}
	}
}
