package gaps_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestOnlyAStandbysReportDatesAGapAtAnOldEvent(t *testing.T) {
	for reason, want := range map[string]string{
		"handing over: read until another leader claims it":       "940..1001 failover 2 in 2-2",
		"a hot standby hears events that this link doesn't bring": "0..1001 failover 2 in 2-2",
	} {
		r := newSite(t, fsm.MaxLevel)
		r.Pass(1000_000)
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: r.Link, Epoch: r.Epoch, Up: true, Reason: reason}}})
		r.stop(1000)
		r.reconnect()
		r.want(want)
	}
}

func TestOneBroadWorksUsersEventDoesNotDateAGap(t *testing.T) {
	r := newSite(t, fsm.MaxLevel)
	r.editSwitch(func(s *fsmpb.Switch) { s.Protocol = "broadworks" })
	r.Down().Pass(3000)
	r.want("-60.. no_link 0")
}

func TestGapStartsMonitorLagBeforeTheLastEvent(t *testing.T) {
	r := newSite(t, fsm.MaxLevel)
	r.editSwitch(func(s *fsmpb.Switch) { s.Settings = []*fsmpb.Option{{Name: "monitor_lag", Value: "4s"}} })
	r.Down().Pass(3000)
	r.want("-4.. no_link 0")
}

func TestGapAfterABacklogStartsWithItsSilence(t *testing.T) {
	for level, want := range map[uint32]string{16: "0.. no_link 0", fsm.MaxLevel: "-16.. no_link 0"} {
		r := newSite(t, level)
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: r.Link, Epoch: r.Epoch, BacklogAgeMs: 16_000}}})
		r.Pass(3000)
		r.want(want)
	}
}

func (r site) editSwitch(change func(*fsmpb.Switch)) {
	switches := fsmtest.LayersOf(r.M).Store.Writers().Switches
	switches.Edit(fsmtest.Data(r.M).Switches.At("pbx"), change)
}

// loseEvent has the link report a lost event of a device, and repairs that gap.
func (r site) loseEvent(device string) {
	r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: device, Reason: "unreadable event"}}})
	r.Snapshot(device, r.Ordinal)
}

// restartMonitor ends a device's monitor, and repairs that gap.
func (r site) restartMonitor(device string) {
	r.monitor(&fsmpb.UpstreamMonitor{Device: device, Ended: true})
	r.monitor(&fsmpb.UpstreamMonitor{Device: device, Up: true})
	r.Snapshot(device, r.Ordinal)
}

// The link stops its events at 0, and is lost at 100.
func TestGapOfAStoppedLinkIncludesTheGapsSinceItsLastEvent(t *testing.T) {
	oneGap := func(r site) {
		r.Pass(10_000)
		r.loseEvent("B")
		r.Pass(90_000)
	}
	twoGaps := func(r site) {
		r.Pass(70_000)
		r.loseEvent("B")
		r.Pass(20_000)
		r.restartMonitor("B")
		r.Pass(10_000)
	}
	for name, c := range map[string]struct {
		level    uint32
		earlier  func(site)
		noLinkMS int64
		want     string
	}{
		"a gap from before the last event": {
			level: state.LevelOverlappedGaps, want: "-50..100 no_link 2",
			earlier: oneGap,
		},
		"a provisional gap follows it": {
			level: state.LevelOverlappedGaps, noLinkMS: 3000, want: "-50..103 no_link 2",
			earlier: oneGap,
		},
		"two later gaps": {
			level: state.LevelOverlappedGaps, want: "0..10 no_link 2, 10..70 missed_events 2, 70..100 no_link 2",
			earlier: twoGaps,
		},
		"a closed level": {
			level: state.LevelOverlappedGaps - 1, want: "-50..10 missed_events 1, 10..100 no_link 2",
			earlier: oneGap,
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newSite(t, c.level)
			c.earlier(r)
			const reason = "a hot standby hears events that this link doesn't bring"
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: r.Link, Epoch: r.Epoch, Up: true, Reason: reason}}})
			r.Down().Pass(c.noLinkMS)
			r.reconnect()
			r.want(c.want)
		})
	}
}

func TestChangeWithoutALossLeavesAnOverlappedGapAlone(t *testing.T) {
	r := newSite(t, fsm.MaxLevel)
	r.Pass(10_000)
	r.loseEvent("B")
	r.Pass(20_000).Down().Pass(3000)
	r.Stood("A", "B")
	r.ready()
	r.Snapshot("A", r.Ordinal, "x:connected").Snapshot("B", r.Ordinal)
	r.want("-50..10 missed_events 1")
}
