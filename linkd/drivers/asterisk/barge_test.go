package asterisk

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestBargeInToAConferenceIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, rest := answeredCall(t)
		k.send("Event: DeviceStateChange", "Device: PJSIP/1003", "State: NOT_INUSE")
		k.playUntil(rest, "AttendedTransfer", "")
		k.request(fsmpb.Service_SINGLE_STEP_CONFERENCE, customer, "1001", "1003")
		k.conn.WithEventLock(func() {
			if got := k.facts[len(k.facts)-1].GetOutcome(); got.GetValue() != "requestIncompatibleWithConnection" {
				t.Errorf("outcome %v", got)
			}
		})
	})
}
