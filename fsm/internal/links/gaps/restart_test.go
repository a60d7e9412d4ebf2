package gaps_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const (
	restarted = " monitor restarted for a client's private data"
	callAtA   = "x:connected calling=55 called=A"
)

var privateData = []byte("version 5")

// newRelayedSite has been idle for 100 s.
func newRelayedSite(t *testing.T, level uint32, setUp ...*fsmpb.Command) site {
	r := newSite(t, level, setUp...)
	r.SetRelay(true).Pass(100_000)
	r.Seen()
	return r
}

// requestRestart has a client monitor a device with private data.
func (r site) requestRestart(device string) {
	r.startMonitor(&fsmpb.StartMonitor{Device: device, Data: privateData, DataAdds: true})
}

// finishRestart starts a device's new monitor after 1 s.
func (r site) finishRestart(device string) {
	r.Pass(1000)
	r.monitor(&fsmpb.UpstreamMonitor{Device: device, Up: true, Data: privateData})
}

func (r site) restartIdle(device string) {
	r.requestRestart(device)
	r.finishRestart(device)
	r.Snapshot(device, r.Ordinal)
}

func (r site) addMonitoredDevices(n int) (ids []string) {
	for i := range n {
		id := fmt.Sprint("D", i)
		r.addDevice(id)
		r.monitor(&fsmpb.UpstreamMonitor{Device: id, Up: true})
		r.Snapshot(id, r.Ordinal)
		ids = append(ids, id)
	}
	return ids
}

func (r site) wantPendingMonitors(want int) {
	r.Helper()
	if got := fsmtest.Data(r.M).PendingMonitors("pbx"); len(got) != want {
		r.Errorf("the monitors %v are pending, want %d", got, want)
	}
}

func TestRestartIsLocalIfTheSnapshotAgrees(t *testing.T) {
	for _, setUp := range [][]*fsmpb.Command{nil, withJournal()} {
		r := newRelayedSite(t, fsm.MaxLevel, setUp...)
		r.restartIdle("B")
		r.requestRestart("A")
		r.finishRestart("A")
		r.Snapshot("A", r.Ordinal, callAtA).Pass(60_000)
		r.want("100..102" + restarted)
		r.wantReports(0)
		r.wantPendingMonitors(0)
		s := fsmtest.Data(r.M)
		if j := s.Journals.At("pbx"); j.GetLastGap() != 0 || len(j.GetOutages()) > 0 || s.CallRecords.At(1).GetGap() {
			t.Errorf("the journal has a reset, an outage or a marked call: %v", j)
		}
		r.Copies("A: ConnectionCleared x/A").WantCalls("")
	}
}

func TestRestartIsAGapIfEventsMayBeLost(t *testing.T) {
	snapshot := func(calls ...string) func(site) { return func(r site) { r.Snapshot("A", r.Ordinal, calls...) } }
	for name, c := range map[string]struct{ before, after func(site) }{
		"call has ended":   {after: snapshot()},
		"call has changed": {after: snapshot("x:hold calling=55 called=A")},
		"call has begun":   {after: snapshot(callAtA, "y:alerting calling=66 called=A")},
		"feature has changed": {after: func(r site) {
			s := r.ParseSnapshot("A", r.Ordinal, callAtA)
			s.DndKnown, s.Dnd = true, true
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: s}})
		}},
		"event shows a lost one": {after: func(r site) {
			r.Copies("A: Established y/A calling=66 called=A")
			r.Snapshot("A", r.Ordinal, callAtA, "y:connected calling=66 called=A")
		}},
		"snapshots fail": {after: func(r site) {
			for range r.M.View().Settings().SnapshotTries {
				r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: "A", Began: r.Ordinal, Error: "generic"}}})
			}
		}},
		"CSTA client":  {func(r site) { r.startMonitor(&fsmpb.StartMonitor{Device: "A"}) }, snapshot(callAtA)},
		"Cisco client": {func(r site) { r.startMonitor(&fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING}) }, snapshot(callAtA)},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRelayedSite(t, fsm.MaxLevel, withJournal()...)
			if c.before != nil {
				c.before(r)
			}
			r.requestRestart("A")
			r.finishRestart("A")
			r.Pass(1000)
			c.after(r)
			r.want("100..102 monitor_lost 1")
			r.wantReports(1)
		})
	}
}

func TestClientWaitsForASlowRestart(t *testing.T) {
	r := newRelayedSite(t, fsm.MaxLevel, withJournal()...)
	r.requestRestart("B")
	r.Pass(1000)
	r.monitor(&fsmpb.UpstreamMonitor{Device: "B", Unanswered: true})
	r.wantPendingMonitors(1)
	r.finishRestart("B")
	r.Snapshot("B", r.Ordinal)
	r.want("100..102" + restarted)
	r.wantReports(0)
	r.wantPendingMonitors(0)
}

func TestFailedRestartIsAGap(t *testing.T) {
	for responses, want := range map[string]string{
		"silent silent": "100..120 monitor_lost 1",
		"silent limit":  "100..120 monitor_lost 1",
	} {
		t.Run(responses, func(t *testing.T) {
			r := newRelayedSite(t, fsm.MaxLevel, withJournal()...)
			r.requestRestart("B")
			r.respond("B", responses)
			r.want(want)
			r.wantReports(1)
			r.wantPendingMonitors(0)
		})
	}
}

func TestRestartDoesNotHideAFailoversGap(t *testing.T) {
	r := newRelayedSite(t, fsm.MaxLevel, withJournal()...)
	r.requestRestart("B")
	r.Stood("A")
	r.Change("B", func(d *fsmpb.Device) { d.MonitoredEpoch = 0 })
	r.finishRestart("B")
	r.ready()
	r.Snapshot("A", r.Ordinal, callAtA).Snapshot("B", r.Ordinal)
	r.want("40..101 link_change 1")
	r.wantReports(1)
}

func TestRestartsOfABurstShareALocalGap(t *testing.T) {
	r := newRelayedSite(t, fsm.MaxLevel, withJournal()...)
	ids := r.addMonitoredDevices(70)
	for i, id := range ids {
		r.restartIdle(id)
		if i == 10 {
			r.findStuck("A")
		}
	}
	r.Pass(11_000)
	r.restartIdle("B")
	r.want("0..116 stuck call at device A, 100..175" + restarted + ", 186..187" + restarted)
	if all := r.M.View().LocalGaps("pbx"); len(all) < 2 || all[1].Devices != 70 || all[1].Cause != "monitor_lost" {
		t.Errorf("want 70 lost monitors in the second of %v", all)
	}
}

func TestRestartsOfABurstShareAnOrdinaryGap(t *testing.T) {
	r := newRelayedSite(t, fsm.MaxLevel, withJournal()...)
	ids := r.addMonitoredDevices(5)
	r.startMonitor(&fsmpb.StartMonitor{Type: fsmpb.MonitorType_EVERYTHING})
	for _, id := range ids {
		r.restartIdle(id)
		r.Pass(1000)
	}
	r.want("100..109 monitor_lost 5")
}

func TestRestartIsAGapOfAMinuteAtTheLevelBefore(t *testing.T) {
	r := newRelayedSite(t, state.LevelMonitorRestarts-1, withJournal()...)
	r.restartIdle("B")
	r.want("41..101 monitor_lost 1")
	r.wantReports(1)
}
