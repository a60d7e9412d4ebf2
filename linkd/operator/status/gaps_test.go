package status

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestEachConfirmedGapIsAFindingUntilItHasHadItsAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, new(fsmpb.Settings))
		loseEvents := func() {
			time.Sleep(15 * time.Second)
			p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: fsm.StatusMessagesLost}}})
			time.Sleep(time.Second)
			p.Snapshot("1001")
		}
		want := func(when string, later, uptime time.Duration, gaps ...*fsmpb.Outage) {
			t.Helper()
			found := lostEvents(&snapshot{state: p.View(), nowMS: p.View().TimeMS() + later.Milliseconds(), observer: Observer{Uptime: uptime}})
			if !slices.EqualFunc(found, gaps, func(f *apipb.Finding, g *fsmpb.Outage) bool { return f.Text == gapFinding("pbx", g).Text }) {
				t.Errorf("%s: got %v, want %v", when, found, gaps)
			}
		}
		replaceAlarm := func(gaps ...*fsmpb.Outage) {
			c := &fsmpb.ChangeAlarms{Term: 1, Clear: []uint64{p.View().Counters().Alarm}}
			for _, g := range gaps {
				f := gapFinding("pbx", g)
				c.Raise = append(c.Raise, &fsm.Alarm{Name: f.Name, Object: f.Object, Text: f.Text})
			}
			p.Must(&fsmpb.Command{Kind: &fsmpb.Command_ChangeAlarms{ChangeAlarms: c}})
		}
		loseEvents()
		loseEvents()
		gaps := p.View().Gaps("pbx")
		if len(gaps) != 2 {
			t.Fatalf("gaps: %v", gaps)
		}
		want("without alarms", time.Minute, time.Hour, gaps[0])
		want("on a node that started later", time.Minute, time.Second)
		want("much later", gapIsNew, time.Hour)
		replaceAlarm(gaps[0])
		want("after the first alarm", 0, time.Hour, gaps[1])
		replaceAlarm(gaps[1])
		want("during the second alarm", 0, time.Hour, gaps[1])
		want("at its end", gapShown, time.Hour)
		replaceAlarm()
		want("after its end", 0, time.Hour)
		p.Lose()
		time.Sleep(2 * time.Second)
		want("in a provisional gap", 0, time.Hour)

		for later, n := range map[time.Duration]uint32{time.Hour: 2, gapCounted: 0} {
			r := well()
			Judge(r, p.View(), p.View().TimeMS()+later.Milliseconds(), Observer{})
			if r.Verdict.RecentGaps != n {
				t.Errorf("after %s, %d gaps are recent, want %d", later, r.Verdict.RecentGaps, n)
			}
		}
	})
}

func TestOpenGapStaysRecent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := recordingPBX(t, new(fsmpb.Settings))
		p.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Status{Status: &fsmpb.LinkStatus{Status: fsm.StatusMessagesLost}}})
		if n := RecentGaps(p.View(), "pbx", p.View().TimeMS()+2*gapCounted.Milliseconds()); n != 1 {
			t.Errorf("%d of the gaps %v are recent, want 1", n, p.View().Gaps("pbx"))
		}
	})
}
