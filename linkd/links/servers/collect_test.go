package servers

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// slowEvents is a server whose events follow its responses after a delay.
type slowEvents struct {
	registrar
	delay time.Duration
}

func (slowEvents) Done() <-chan struct{}         { return nil }
func (s slowEvents) RequestStatus(passed func()) { time.AfterFunc(s.delay, passed) }

func TestAcceptedAgentRequestWaitsForItsEvents(t *testing.T) {
	for delay, want := range map[time.Duration]time.Duration{40 * time.Millisecond: 40 * time.Millisecond, time.Minute: othersWait} {
		synctest.Test(t, func(t *testing.T) {
			limits := driver.Limits{MaxOutstanding: 1, RequestTimeout: time.Hour}
			c := &Conn{Base: driver.NewBase(limits), o: Options{Limits: limits}}
			a := newAttempt(&member{Connection: slowEvents{delay: delay}}, 1, nil)
			a.outcome.Store(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE})
			a.result <- nil
			began := time.Now()
			outcome, err := c.collect([]*attempt{a})
			if waited := time.Since(began); err != nil || outcome.Result != fsmpb.OutcomeResult_DONE || waited != want {
				t.Errorf("with events %v late: %v, %v after %v", delay, outcome, err, waited)
			}
			time.Sleep(time.Hour) // for the fence and the timer
		})
	}
}
