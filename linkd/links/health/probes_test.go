package health

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/placement"
)

func TestLinkIsDoubtedWhileALostProbeIsOutstanding(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, events := working()
		h.Probes.Send()
		time.Sleep(eventLag)
		events.last = time.Now()
		if h.Status(Brief).Probe != Answered {
			t.Error("the link is doubted although an event has followed the probe")
		}
		time.Sleep(eventLag)
		h.Probes.Send()
		if h.Status(Brief).Probe == Answered {
			t.Error("the link cannot be doubted again until its first probe has timed out")
		}
	})
}

func TestOnlyAnOverdueProbeRemovesTheCover(t *testing.T) {
	for waited, want := range map[time.Duration]Probe{199: Pending, 200: Late, 499: Late, 500: Overdue} {
		synctest.Test(t, func(t *testing.T) {
			h, _ := working()
			h.Probes.Send()
			time.Sleep(waited * time.Millisecond)
			s := h.Status(WithCover | WithDevices)
			if covers := want != Overdue; s.Probe != want || s.Covers != covers || (s.Covered > 0) != covers {
				t.Errorf("after %d ms: %+v, want probe %d", waited, s, want)
			}
		})
	}
}

func TestPathIsDeadOnlyIfItIsReadAndAnotherResponds(t *testing.T) {
	for name, tc := range map[string]struct {
		others           placement.Activity
		backlogged, dead bool
	}{
		"another link responds": {dead: true},
		"no link responds":      {others: placement.Activity{Heard: time.Minute}},
		"it is not being read":  {backlogged: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			h, events := working()
			events.backlogged = tc.backlogged
			h.Probes.Send()
			for survey := 1; survey <= 6; survey++ {
				time.Sleep(placement.SurveyEvery)
				if dead := h.Probes.Compare(tc.others, 4); dead != (tc.dead && survey >= 4) {
					t.Errorf("%s: dead is %t after survey %d", name, dead, survey)
				}
			}
		})
	}
}
