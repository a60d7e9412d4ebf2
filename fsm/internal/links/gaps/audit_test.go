package gaps_test

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

// takeOver has a new leader claim a hot standby on the same link. The switch is not ready yet.
func (r site) takeOver(change func(*fsmpb.Inheritance)) {
	sw, _ := r.M.View().Switch("pbx")
	h := &fsmpb.Inheritance{MonitorEpoch: fsm.MonitorEpoch(sw), NameEpoch: fsm.NameEpoch(sw)}
	if change != nil {
		change(h)
	}
	r.stop(1000)
	claim := &fsmpb.ClaimLink{Switch: "pbx", Link: r.Link, Node: "n2", Term: r.Term}
	r.Epoch = r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: claim}})[0].ID
	r.Ordinal = 0
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: h}})
}

// wantDue compares the devices that are due for a snapshot.
func (r site) wantDue(want string) {
	r.Helper()
	v := r.M.View()
	var got []string
	for d := range v.Devices("pbx") {
		if !v.Verified(d) {
			got = append(got, d.Id)
		}
	}
	fsmtest.Diff(r.T, "unverified devices", strings.Join(got, " "), want)
	fsmtest.CheckRestored(r.T, r.M)
}

func TestTakeoverResyncsOnlyTheDevicesThatNeedIt(t *testing.T) {
	for name, c := range map[string]struct {
		change  func(*fsmpb.Inheritance)
		backlog []fsmpb.EventType // of B
		due     string
	}{
		"proved":            {},
		"unknown call ID":   {change: func(h *fsmpb.Inheritance) { h.NameEpoch = 0 }, due: "A"},
		"one device's gap":  {change: func(h *fsmpb.Inheritance) { h.Except = []string{"B"} }, due: "A B"},
		"return to service": {backlog: []fsmpb.EventType{fsmpb.EventType_OUT_OF_SERVICE, fsmpb.EventType_BACK_IN_SERVICE}, due: "B"},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSite(t, fsm.MaxLevel, withJournal()...)
			r.takeOver(c.change)
			for _, event := range c.backlog {
				r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Feature{Feature: &fsmpb.FeatureEvent{Type: event, Device: "B", Via: "B"}}})
			}
			r.ready()
			r.wantDue(c.due)
		})
	}
}

func TestTakeoverAtLevel15ResyncsAllDevices(t *testing.T) {
	r := newSite(t, state.LevelTakeoverAudits-1)
	r.takeOver(nil)
	r.ready()
	r.wantDue("A B")
}

func TestAuditsFirstLastingDifferenceIsAGapSinceTheTakeover(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	for range 2 { // the second takeover interrupts the audit of the first
		r.takeOver(nil)
		r.ready()
		r.Pass(100_000)
	}
	r.Snapshot("A", r.Ordinal)
	r.wantDue("")
	r.want("")
	r.Pass(5000).Snapshot("A", r.Ordinal)
	r.wantDue("A B")
	r.resync()
	r.WantCalls("")
	r.want("0..207 missed_events 1")
}

func TestLossAfterTheAuditIsNotTheTakeovers(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	r.takeOver(nil)
	r.ready()
	r.Snapshot("A", r.Ordinal, "x:connected").Snapshot("B", r.Ordinal).Pass(99_000)
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_RequestResync{RequestResync: &fsmpb.RequestResync{Switch: "pbx", Device: "A", ForClient: true}}})
	r.Snapshot("A", r.Ordinal).Pass(5000).Snapshot("A", r.Ordinal)
	r.resync()
	r.want("45..105 missed_events 1")
}

func TestGapDuringAnAuditLastsWhileItsResyncProgresses(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	r.takeOver(nil)
	r.ready()
	r.Pass(99_000)
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A", Reason: "unreadable event"}}})
	r.Snapshot("B", r.Ordinal).Pass(31_000)
	r.want("40.. missed_events 1")
}

func TestTakeoverIsNotTrustedDuringTheResyncAfterADifference(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	r.takeOver(nil)
	r.ready()
	for range 2 {
		s := &fsmpb.DeviceSnapshot{Device: "B", Began: r.Ordinal, CallsKnown: true, DndKnown: true, Dnd: true}
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: s}})
		r.Pass(5000)
	}
	r.wantDue("A")
	r.takeOver(nil)
	r.ready()
	r.wantDue("A B")

	r.Snapshot("A", r.Ordinal, "x:connected").Snapshot("B", r.Ordinal)
	r.takeOver(nil)
	r.ready()
	r.wantDue("")
}

func TestLaterLossDoesNotReachBackToAnAuditedTakeover(t *testing.T) {
	for want, fault := range map[string]func(site){
		"40..102 no_link 2": func(r site) { r.Down().Pass(2000).Failover("A", "B") },
		"40..101 failover 2 in 3-3": func(r site) {
			r.stop(1000)
			r.Failover("A", "B")
		},
		"40..100 switch_fault 2": func(r site) {
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: fsm.StatusMessagesLost}}})
		},
		"40..100 missed_events 1": func(r site) {
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: "A", Reason: "unreadable event"}}})
		},
		"40..100 monitor_lost 1": func(r site) {
			r.monitor(&fsmpb.UpstreamMonitor{Device: "A", Ended: true})
			r.monitor(&fsmpb.UpstreamMonitor{Device: "A", Up: true})
		},
	} {
		r := newSite(t, fsm.MaxLevel, withJournal()...)
		r.takeOver(nil)
		r.ready()
		r.Pass(99_000)
		fault(r)
		r.resync()
		r.want(want)
	}
}

func TestAuditChargesNoTakeoverWhoseResyncIsUnfinished(t *testing.T) {
	r := newSite(t, fsm.MaxLevel, withJournal()...)
	r.suspect("B") // it stays due
	r.takeOver(nil)
	r.ready()
	r.Snapshot("A", r.Ordinal).Pass(5000).Snapshot("A", r.Ordinal)
	r.resync()
	r.want("-54..6 missed_events 1")
}

func TestStuckCallDuringAnAuditIsLocalOnceTheAuditHasSeenIt(t *testing.T) {
	for isSeen, want := range map[bool]string{false: "0..105 missed_events 1", true: "0..105 stuck call at device A"} {
		r := newSite(t, fsm.MaxLevel, withJournal()...)
		r.takeOver(nil)
		r.ready()
		if isSeen {
			r.Snapshot("A", r.Ordinal, "x:connected")
		}
		r.Pass(99_000)
		r.findStuck("A")
		r.resync()
		r.want(want)
	}
}
