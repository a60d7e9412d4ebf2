package anchor_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

func TestConfirmedSnapshotSupersedesItsDevicesBacklog(t *testing.T) {
	all := []string{"1000 HELD 1", "1001 HELD 2", "1000 RETRIEVED 1"}
	for name, c := range map[string]struct {
		pauses                []time.Duration // before each snapshot of 1000
		between               []string        // the active link's events after the first snapshot
		late                  []string        // the active link's events after them
		wantBacklog, wantGaps []string
	}{
		"one snapshot":        {pauses: []time.Duration{anchor.MaxLag}, wantBacklog: all},
		"two quick snapshots": {pauses: []time.Duration{anchor.MaxLag, time.Second}, wantBacklog: all},
		"confirmed":           {pauses: []time.Duration{0, anchor.MaxLag}, wantBacklog: all[1:], wantGaps: []string{"1000"}},
		"this node lags":      {pauses: []time.Duration{0, anchor.MaxLag}, between: all[1:2], wantBacklog: []string{all[0], all[2]}},
		"only late":           {pauses: []time.Duration{0, anchor.MaxLag}, late: all[:1], wantBacklog: all[1:]},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "b")
			calls := &fsmpb.DeviceSnapshot{Device: "1000", CallsKnown: true}
			s.snapshot(calls) // it predates the events, and so does not count
			s.rounds(2 * anchor.MaxLag)
			s.own(all[:2]...)
			for i, pause := range c.pauses {
				time.Sleep(pause)
				if i == 1 {
					s.log(c.between...)
				}
				s.snapshot(calls)
			}
			s.own(all[2])
			s.log(c.late...)
			backlog, gaps := s.claim()
			if !slices.Equal(backlog, c.wantBacklog) || !slices.Equal(gaps, c.wantGaps) {
				t.Errorf("%s: backlog %q with gaps %q, want %q with %q", name, backlog, gaps, c.wantBacklog, c.wantGaps)
			}
		})
	}
}

func (s *standby) snapshot(of *fsmpb.DeviceSnapshot) { s.Commit(committed(driver.SnapshotFact(of))) }

// The first snapshot shows an event's effect before the standby's late monitor delivers that event.
func TestConfirmedSnapshotSupersedesALateMonitorsBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const lag, late = 3 * time.Second, 2 * time.Second
		s := newStandby(t, "b")
		s.Buffer = anchor.New(s.sw, "b", 100, lag)
		s.Add(monitorUp("1000"))
		s.Add(monitorUp("1001"))
		s.rounds(2 * anchor.MaxLag)
		s.snapshot(&fsmpb.DeviceSnapshot{Device: "1000", CallsKnown: true})
		time.Sleep(late)
		s.own("1000 HELD 1")
		time.Sleep(anchor.MaxLag - late)
		s.snapshot(&fsmpb.DeviceSnapshot{Device: "1000", CallsKnown: true})
		if backlog, gaps := s.claim(); len(backlog) > 0 || !slices.Equal(gaps, []string{"1000"}) {
			t.Errorf("backlog %q with gaps %q, want only a gap of 1000", backlog, gaps)
		}
	})
}

// A snapshot without calls neither raises nor confirms a doubt about them.
func TestFailedSnapshotsKeepTheBacklog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newStandby(t, "b")
		s.rounds(2 * anchor.MaxLag)
		s.own("1000 HELD 1")
		for range 2 {
			s.snapshot(&fsmpb.DeviceSnapshot{Device: "1000", Error: "resourceBusy"})
			time.Sleep(anchor.MaxLag)
		}
		if backlog, gaps := s.claim(); len(backlog) != 1 || len(gaps) > 0 {
			t.Errorf("backlog %q with gaps %q, want the event and no gap", backlog, gaps)
		}
	})
}

// An audit's snapshot comes just before the active link stops its events, and the next audit's long after.
func TestOnlyASnapshotThatLeftADoubtCanBeConfirmed(t *testing.T) {
	command := func(epoch, ordinal uint64, f *fsmpb.Fact) *fsmpb.Command {
		f.Link, f.Epoch, f.Ordinal = "a", epoch, ordinal
		return &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}}
	}
	listing := func(calls ...*fsmpb.SnapshotCall) *fsmpb.Fact {
		return driver.SnapshotFact(&fsmpb.DeviceSnapshot{Device: "1000", CallsKnown: true, Calls: calls})
	}
	for name, c := range map[string]struct {
		listed   []*fsmpb.SnapshotCall
		wantGaps []string
	}{
		"it agreed":   {},
		"it differed": {listed: []*fsmpb.SnapshotCall{{Call: "1", State: fsmpb.ConnectionState_HOLD}}, wantGaps: []string{"1000"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			audited, _ := stateAfter(t, []string{"1000"}, []*fsmpb.Command{
				command(1, 2, listing()),
				{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "sw", Link: "a", Node: "n2", Term: 1}}},
				command(2, 1, &fsmpb.Fact{Body: &fsmpb.Fact_Inheritance{Inheritance: &fsmpb.Inheritance{MonitorEpoch: 1, NameEpoch: 1}}}),
				command(2, 2, listing(c.listed...)),
			})
			s := newStandby(t, "b")
			s.rounds(2 * anchor.MaxLag)
			s.snapshot(listing(c.listed...).GetDeviceSnapshot())
			s.own("1000 HELD 1")
			s.ReviewSnapshots(audited)
			time.Sleep(anchor.MaxLag)
			s.snapshot(listing().GetDeviceSnapshot())
			if _, gaps := s.claim(); !slices.Equal(gaps, c.wantGaps) {
				t.Errorf("%s: the devices %v have a gap, want %v", name, gaps, c.wantGaps)
			}
		})
	}
}
