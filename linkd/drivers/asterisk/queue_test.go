package asterisk

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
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

// withLateStatus delays the caller's events from its QUEUESTATUS on, until all other channels have hung up.
func withLateStatus(events []*ami.Message) []*ami.Message {
	status := slices.IndexFunc(events, decides)
	var callers, others []*ami.Message
	for _, m := range events[status:] {
		if m.Get("Uniqueid") == events[status].Get("Uniqueid") {
			callers = append(callers, m)
		} else {
			others = append(others, m)
		}
	}
	return slices.Concat(events[:status], others, callers)
}

// The queue is then the call's last monitored party, and leaves before the reason for that is known.
func TestVisitKeepsItsResultIfOnlyOutsidersRing(t *testing.T) {
	members := []string{"1201", "1202", "1203"}
	for name, side := range map[string]callgraph.Side{"external phones": callgraph.NoSide, "another tenant's phones": callgraph.ForeignSide} {
		s := followingScene(t, scope{})
		s.put(&fsmpb.Command{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: &fsmpb.DeleteDevices{Switch: "pbx", Devices: members}}})
		s.p.Owner = func(device string) callgraph.Side {
			switch {
			case slices.Contains(members, device):
				return side
			case device == "7201":
				return callgraph.OwnSide
			}
			return callgraph.NoSide
		}
		view := s.play(withLateStatus(recordFlow(t, "hangup-overtakes-ringing-timeout"))).state.View()
		if got := s.ended(); len(got) != 1 || !strings.Contains(got[0], "(7201 timed_out)") {
			t.Errorf("%s: the records are %q", name, got)
		}
		if view.CallCount() > 0 || view.Counters().Illegal > 0 {
			t.Errorf("%s: %d calls are left, after %d illegal events among %q", name, view.CallCount(), view.Counters().Illegal, s.told)
		}
	}
}
