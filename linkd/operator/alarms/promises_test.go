package alarms

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestLostProtectionWaitsForItsGraceAndForProgress(t *testing.T) {
	for name, c := range map[string]struct {
		covered func(look uint64) uint64
		want    time.Duration // from the first look
	}{
		"stalled":           {func(uint64) uint64 { return 7 }, 90 * time.Second},
		"flapping":          {func(look uint64) uint64 { return look % 3 }, 90 * time.Second},
		"growing for 200 s": {func(look uint64) uint64 { return min(look, 40) }, 220 * time.Second},
	} {
		w, v := new(watch), fsm.New().View()
		verdict := &apipb.Verdict{Pending: []*apipb.Finding{finding.ProtectionLost.New(finding.Degraded, "", "", "")}}
		var look uint64
		for ; look < 100; look++ {
			s := &apipb.StatusResponse{Verdict: verdict, Links: []*apipb.LinkInfo{{Covered: c.covered(look)}}}
			if len(w.look(s, v).Raise) > 0 {
				break
			}
		}
		if got := time.Duration(look) * lookEvery; got != c.want {
			t.Errorf("%s: raised after %s, want %s", name, got, c.want)
		}
	}
}

func TestEachGapIsOneAlarmWhoeverLeads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		for _, gap := range []string{"first", "first", "second"} {
			r.lead()
			r.found(finding.EventsLost.New(finding.Degraded, "pbx", "", "%s", gap))
			time.Sleep(lookEvery)
		}
		r.want("two gaps", "events_lost pbx minor", "events_lost pbx cleared", "events_lost pbx minor")
	})
}

func TestUnservedSwitchWaitsOnlyWhileItIsPending(t *testing.T) {
	unserved := []*apipb.Finding{finding.ClientsUnserved.New(finding.Unhealthy, "pbx", "", "")}
	for want, s := range map[time.Duration]*apipb.StatusResponse{
		5 * time.Second:  {Findings: unserved},
		45 * time.Second: {Verdict: &apipb.Verdict{Pending: unserved}},
	} {
		w, v := new(watch), fsm.New().View()
		var look uint64
		for ; look < 100; look++ {
			s.Links = []*apipb.LinkInfo{{Covered: look}} // a standby's progress does not delay it
			if len(w.look(s, v).Raise) > 0 {
				break
			}
		}
		if got := time.Duration(look) * lookEvery; got != want {
			t.Errorf("raised after %s, want %s", got, want)
		}
	}
}
