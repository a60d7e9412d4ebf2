package factsink

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestOnlyTheFirstRefusalsForALimitAreRetried(t *testing.T) {
	var l limitRefusals
	var retried []bool
	for _, value := range []string{objectLimit, overallLimit, resourceLimit, objectLimit, "", objectLimit, "invalidDeviceID"} {
		retried = append(retried, l.note(&fsmpb.UpstreamMonitor{Device: "1000", Up: value == "", Value: value}, false))
	}
	if want := []bool{true, true, true, false, false, true, false}; !slices.Equal(retried, want) {
		t.Errorf("retried %v, want %v", retried, want)
	}
}
