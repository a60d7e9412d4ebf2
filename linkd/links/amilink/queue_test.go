package amilink

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/ami"
)

func TestQueueStatusDecidesTheVisitOfACallerWhoHasHungUp(t *testing.T) {
	for status, want := range map[string]string{"TIMEOUT": "timed_out", "LEAVEEMPTY": "diverted", "CONTINUE": "abandoned", "": "abandoned"} {
		events := recordFlow(t, "hangup-overtakes-timeout")
		events = events[:len(events)-1] // an h extension can delay the Hangup
		i := slices.IndexFunc(events, decides)
		headers := events[i].Headers
		headers[slices.IndexFunc(headers, func(h ami.Header) bool { return h.Key == "Value" })].Value = status
		events[i] = &ami.Message{Headers: headers}
		if status == "" {
			events = slices.Delete(events, i, i+1)
		}
		records := slices.Collect(followingScene(t, scope{}).play(events).state.View().CallRecords())
		if got := strings.ToLower(records[0].Visits[0].Result.String()); got != want {
			t.Errorf("status %q: got %s, want %s", status, got, want)
		}
	}
}
