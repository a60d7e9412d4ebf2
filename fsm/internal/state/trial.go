package state

import (
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// RefusedOnTrial is the operation error for a request that a trial does not permit.
const RefusedOnTrial = "securityViolation"

// OnTrial reports whether the cluster must change nothing at a switch.
func (s *Data) OnTrial(sw string) bool { return s.Switches.At(sw).GetTrial() != nil }

// ConfiguredTrial returns Switch.Trial after a change of the switch's settings. A new budget discards the refusals.
func ConfiguredTrial(sw *fsmpb.Switch) *fsmpb.Trial {
	switch {
	case ValueOf(sw.GetSettings(), "trial") != "true":
		return nil
	case !SpeaksCSTA(sw):
		return new(fsmpb.Trial)
	}
	stated := min(trialLimit(sw, "trial_associations"), trialLimit(sw, "trial_monitors"))
	if stated == sw.Trial.GetStated() {
		return sw.Trial
	}
	return RestartedTrial(sw.Trial, stated)
}

// RestartedTrial returns a trial without refusals. was may be nil.
func RestartedTrial(was *fsmpb.Trial, stated uint32) *fsmpb.Trial {
	return &fsmpb.Trial{Stated: stated, Budget: stated, Allowed: was.GetAllowed(), Held: was.GetHeld()}
}

// trialLimit takes a missing or invalid setting for the lowest one.
func trialLimit(sw *fsmpb.Switch, name string) uint32 {
	n, err := strconv.ParseUint(ValueOf(sw.GetSettings(), name), 10, 16)
	if err != nil {
		return 1
	}
	return max(uint32(n), 1)
}
