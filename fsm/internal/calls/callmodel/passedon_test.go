package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
)

// No snapshot lists a caller who waits in an unmonitored queue.
func TestFailoverKeepsACallThatWasPassedOnToAnUnmonitoredDevice(t *testing.T) {
	for _, protocol := range []string{"csta", "asterisk", "broadworks"} {
		r := fsmtest.NewRig(t, "A", "B")
		r.Raise(fsm.MaxLevel)
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: protocol}}}})
		r.Say("A: Queued x/A calling=555 called=A\nA: Diverted x/A")
		r.Claim("one")
		r.Snapshot("A", 0).Snapshot("B", 0)
		if n := r.M.View().CallCount(); n != 1 {
			t.Errorf("%s: %d calls after the resync, want the caller's", protocol, n)
		}
	}
}
