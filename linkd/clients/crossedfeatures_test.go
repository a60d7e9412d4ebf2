package clients

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestCorrectionsTurnOffWhatIsGoneAndReportWhatIsThere(t *testing.T) {
	before := &fsm.Device{Dnd: true, Agents: []*fsmpb.Agent{{AgentId: "ann"}, {AgentId: "bob"}}, Forwarding: []*fsmpb.Forward{{Type: "forwardBusy", On: true}}}
	now := &fsm.Device{Agents: []*fsmpb.Agent{{AgentId: "bob", State: fsmpb.AgentState_AGENT_NOT_READY}}, Forwarding: []*fsmpb.Forward{{Type: "forwardNoAns", On: true}}}
	var got []string
	for _, r := range (featureSet{}).with(before).with(before).corrections(now, "") {
		if a, f := r.GetAgent(), r.GetFeature(); a != nil {
			got = append(got, fmt.Sprint(a.Type, " ", a.AgentId))
		} else {
			got = append(got, fmt.Sprint(f.Type, " ", f.On, " ", f.Forward.GetType()))
		}
	}
	want := []string{
		"AGENT_LOGGED_OFF ann", "AGENT_LOGGED_ON bob", "AGENT_NOT_READY_EVENT bob",
		"DO_NOT_DISTURB false ", "FORWARDING false forwardBusy", "FORWARDING true forwardNoAns",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if plain := (featureSet{}).corrections(&fsm.Device{}, ""); len(plain) > 0 {
		t.Errorf("a device without features got %v", plain)
	}
}
