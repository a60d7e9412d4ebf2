package requests_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// The switch's link is lost while a monitor and a routing registration are being started
// there: their clients are answered as those that ask a moment later, and once.
func TestWhoWaitsWhenTheLinkIsLost(t *testing.T) {
	r := fsmtest.NewStand(t)
	fsmtest.Data(r.M).Level = fsm.MaxLevel
	c := r.Connect("ts1", "n")
	ask := func() {
		c.Start(&fsmpb.StartMonitor{Device: "1000"})
		c.Register("6000")
	}
	refused := func(when string) {
		t.Helper()
		got := r.Replies()
		if len(got) != 2 || got[0].Value != "networkOutOfService" || got[1].Value != "networkOutOfService" || got[0].Invoke == got[1].Invoke {
			t.Errorf("%s: answers %v, want networkOutOfService for both", when, got)
		}
	}
	ask()
	if got := r.Replies(); len(got) != 0 {
		t.Fatalf("answered before the switch did: %v", got)
	}
	loseLink(r)
	r.Wait(1000)
	refused("when no link has replaced the lost one")
	ask()
	refused("a moment later")
	r.Takeover("1000")
	if got := r.Replies(); len(got) != 0 {
		t.Errorf("answered twice: %v", got)
	}
}
