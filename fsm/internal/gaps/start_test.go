package gaps_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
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
