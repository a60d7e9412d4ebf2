package links_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestRejectedLoginsAreCountedUntilAnyLinkIsClaimed(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelLoginRetries)
	for range 2 {
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_LinkReport{LinkReport: &fsmpb.LinkReport{Link: "one", Rejected: true}}})
	}
	if l, _ := r.M.View().Link("one"); l.Rejections != 2 || l.RejectedMs != r.M.View().TimeMS() {
		t.Errorf("after two rejections: %v", l)
	}
	r.Claim("two")
	if l, _ := r.M.View().Link("one"); l.Rejections != 0 || l.Up {
		t.Errorf("after a claim: %v", l)
	}
}
