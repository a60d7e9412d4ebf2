package anchor_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// An agent's events repeat, so none of them makes the offset final.
func TestWrongOffsetIsReportedWhicheverAgreementLastsLonger(t *testing.T) {
	const event = "1000 AGENT_READY_EVENT"
	for name, c := range map[string]struct {
		before, lag, after time.Duration // the rounds before the event, between its two copies, and after them
		want               time.Duration
	}{
		"the right offset lasts longer":  {0, time.Second, 2 * time.Second, time.Second},
		"the right offset becomes final": {0, time.Second, 2 * anchor.MaxLag, time.Second},
		"the wrong offset lasts longer":  {0, 2 * time.Second, time.Second, time.Second},
		"and is then refuted for good":   {0, 2 * time.Second, 2 * anchor.MaxLag, 2 * time.Second},
		"the offset was right before":    {2 * time.Second, time.Second, 0, time.Second},
		"only one round meets the lag":   {time.Second, 0, 2 * anchor.MaxLag, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newStandby(t, "a")
				if c.before > 0 {
					s.rounds(c.before)
				}
				s.log(event)
				s.rounds(c.lag)
				s.own(event)
				s.rounds(c.after)
				if got := s.Overtaken(); got.Lag != c.want || got.At.IsZero() != (c.want == 0) {
					t.Errorf("Overtaken() = %+v, want a lag of %v", got, c.want)
				}
			})
		})
	}
}
