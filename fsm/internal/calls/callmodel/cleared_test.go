package callmodel_test

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// However a call ends: its call-type monitors hear CallCleared once, after
// ConnectionCleared for each party and before the monitor on the call ends.
func TestCallClearedForCallTypeMonitors(t *testing.T) {
	for name, ends := range map[string]func(*fsmtest.Rig){
		"the last party leaves": func(r *fsmtest.Rig) {
			r.Say(`A: ConnectionCleared x/B cause=normalClearing
				B: ConnectionCleared x/B cause=normalClearing
				A: ConnectionCleared x/A cause=normalClearing`)
		},
		"the switch says so, too": func(r *fsmtest.Rig) {
			r.Say(`A: ConnectionCleared x/B
				A: CallCleared x cause=normalClearing
				B: CallCleared x cause=normalClearing`)
		},
		"snapshots know nothing of it": func(r *fsmtest.Rig) {
			r.Snapshot("A", r.Ordinal).Snapshot("B", r.Ordinal)
		},
		"its name means another one": func(r *fsmtest.Rig) {
			r.Now += fsmtest.Data(r.M).Settings.TwinMs + 1
			r.Say(`A: ServiceInitiated x/A`)
		},
		"it goes to where nobody watches": func(r *fsmtest.Rig) {
			r.Say(`A: Transferred x/A second=y/A list=x/B,x/O<y/O`)
			r.Change("B", func(d *fsmpb.Device) { d.Monitors, d.MonitoredEpoch = 0, 0 })
			r.Txn().Devices.EndUnwatchedCalls("pbx", "B")
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.Connected(t)
			r.Say(`A: CallInformation x/A data=vip`)
			r.Followed()
			r.Seen()
			ends(r)
			parties, over, monitor := map[string]bool{"A": true, "B": true}, 0, 0
			for _, rec := range r.Seen() {
				switch k := rec.Kind.(type) {
				case *fsmpb.Record_Call:
					switch c := k.Call; c.Type {
					case fsmpb.EventType_CONNECTION_CLEARED:
						delete(parties, c.Device)
					case fsmpb.EventType_TRANSFERRED:
						delete(parties, "A")
					case fsmpb.EventType_CALL_CLEARED:
						if over++; len(parties) > 0 || monitor > 0 {
							t.Errorf("too early (%v) or too late (%d): %v", parties, monitor, c)
						}
						if c.Call != 1 || c.Device != "" || c.Cause == "" || len(c.Heard) > 0 || !slices.Equal(c.Followers, []uint64{1, 2}) {
							t.Errorf("told: %v", c)
						}
						if name != "the switch says so, too" && string(c.Data.GetCorrelator()) != "vip" {
							t.Errorf("its data are gone: %v", c)
						}
					}
				case *fsmpb.Record_MonitorEnded:
					if monitor++; k.MonitorEnded.Xref != 2 {
						t.Errorf("ended: %v", k.MonitorEnded)
					}
				}
			}
			if over != 1 || monitor != 1 {
				t.Errorf("CallCleared %d times, %d monitors ended; want 1 and 1", over, monitor)
			}
		})
	}
}

// A call that became another one isn't cleared.
func TestMergedCallIsNotCleared(t *testing.T) {
	r := fsmtest.Connected(t, "C")
	r.Followed()
	r.Say(`A: Held x/A
		A: Originated y/A calling=A called=C
		A: Delivered y/C calling=A called=C
		A: Established y/C calling=A called=C
		A: Transferred x/A second=y/A list=y/B<x/B,y/C`)
	for _, rec := range r.Seen() {
		if rec.GetCall().GetType() == fsmpb.EventType_CALL_CLEARED || rec.GetMonitorEnded() != nil {
			t.Errorf("told: %v", rec)
		}
	}
	r.Say(`B: ConnectionCleared y/B
		C: ConnectionCleared y/C`)
	if recs := r.Seen(); !slices.ContainsFunc(recs, func(rec *fsmpb.Record) bool {
		c := rec.GetCall()
		return c.GetType() == fsmpb.EventType_CALL_CLEARED && slices.Equal(c.Followers, []uint64{1, 2})
	}) {
		t.Errorf("the end of the call that both became isn't told: %v", recs)
	}
}
