package cstaface

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

func monitorOf(device string) string {
	return "<monitorObject><deviceObject>" + device + "</deviceObject></monitorObject>"
}

func TestCallThatNoMonitorHasSeenKeepsItsLowestNumber(t *testing.T) {
	withRig(t, setup{CSTA: Options{Numbering: NumberingLowest}}, func(r *rig) {
		c := r.connect(1)
		c.monitor("1900")
		r.do(model.Move{Action: "inbound", To: "1901"})
		c.take()
		r.do(model.Move{Action: "inbound", To: "1900"})
		if sent := c.take(); !strings.Contains(sent[0], "<callID>2<") {
			t.Errorf("the second call was sent as %q, want the number 2", sent)
		}
	})
}

func TestMonitorLimitsCountAllAssociations(t *testing.T) {
	withRig(t, setup{CSTA: Options{MaxDeviceMonitors: 1, MaxTotalMonitors: 2}}, func(r *rig) {
		a, b := r.connect(1), r.connect(2)
		a.monitor("1900")
		b.wantError("MonitorStart", monitorOf("1900"), "subscribedResourceAvailability", "objectMonitorLimitExceeded")
		b.monitor("1901")
		b.wantError("MonitorStart", monitorOf("1902"), "systemResourceAvailibility", "overallMonitorLimitExceeded")
		r.fault(host.Fault{Kind: "drop", Link: 1})
		b.monitor("1900")
	})
}

func TestNumberingAndRestart(t *testing.T) {
	for numbering, want := range map[Numbering][]string{NumberingCounted: {"1", "2", "3", "1"}, NumberingLowest: {"1", "2", "1", "1"}} {
		withRig(t, setup{CSTA: Options{Numbering: numbering}}, func(r *rig) {
			c := r.connect(1)
			c.monitor("1900")
			var got []string
			ring := func() {
				c.take()
				r.do(model.Move{Action: "inbound", To: "1900"})
				_, rest, _ := strings.Cut(c.take()[0], "<callID>")
				id, _, _ := strings.Cut(rest, "<")
				got = append(got, id)
			}
			ring()
			ring()
			c.ask("ClearConnection", connID("connectionToBeCleared", "1", "1900"))
			ring()

			r.fault(host.Fault{Kind: "restart", Seconds: 1})
			time.Sleep(2 * time.Second)
			r.do(model.Move{Action: "dnd", Device: "1900"})
			if sent := c.take(); len(sent) != 2 || !strings.Contains(sent[0], ">enabled<") || !strings.Contains(sent[1], ">normal<") {
				t.Errorf("after a restart the switch sent %q, want only the statuses enabled and normal", sent)
			}
			if truth := r.s.Truth(); len(truth.Calls) > 0 || truth.Agents[0].Device != "" {
				t.Errorf("after a restart there are the calls %v and the agent %v", truth.Calls, truth.Agents[0])
			}
			c.monitor("1900")
			if ring(); !slices.Equal(got, want) {
				t.Errorf("%s: call IDs %v, want %v", numbering, got, want)
			}
		})
	}
}

func TestResponseOvertakesALateMonitor(t *testing.T) {
	withRig(t, setup{CSTA: Options{Variety: Variety{LateMonitors: time.Second}}}, func(r *rig) {
		c := r.connect(1)
		c.monitor("1901") // with association 1, a multiple of 3
		r.do(model.Move{Action: "inbound", To: "1901"})
		if snapshot := c.ask("SnapshotDevice", "<snapshotObject>1901</snapshotObject>"); !strings.Contains(snapshot, "alerting") || len(c.take()) > 0 {
			t.Errorf("the snapshot %s did not overtake the event", snapshot)
		}
		time.Sleep(time.Second)
		if got := names(c.take()); !slices.Equal(got, []string{"DeliveredEvent"}) {
			t.Errorf("after the delay the monitor received %v", got)
		}
	})
}

func TestPauseHoldsTheTraffic(t *testing.T) {
	withRig(t, setup{Rate: 5}, func(r *rig) {
		changes := func(first func()) uint64 {
			r.s.Locked(first)
			before := r.s.Truth().Seq
			time.Sleep(10 * time.Second)
			return r.s.Truth().Seq - before
		}
		time.Sleep(5 * time.Second)
		if paused, resumed := changes(r.s.Model.Pause), changes(r.s.Model.Resume); paused > 0 || resumed == 0 {
			t.Errorf("%d changes while paused, and %d after it", paused, resumed)
		}
	})
}
