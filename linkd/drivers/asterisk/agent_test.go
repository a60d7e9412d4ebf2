package asterisk

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/ami"
)

// agentRecording returns a flow of the queue 7100 on Asterisk 22.10, where the phone 1104 is unregistered.
func agentRecording(t *testing.T, name string) []*ami.Message {
	text := fmt.Sprintf(phones, 1104, "UNAVAILABLE") + "\r\n\r\n" + unzip(t, "testdata/agents/"+name+".txt.gz")
	return parseBlocks(t, strings.Split(text, "\r\n\r\n"))
}

func parseBlocks(t *testing.T, blocks []string) (events []*ami.Message) {
	for _, block := range blocks {
		m, err := ami.Parse(block)
		if err != nil {
			t.Fatal(err)
		}
		events = append(events, m)
	}
	return events
}

// memberState describes a member of the queue 7100 as applications see it, with the refusal of a request for ready.
func (s *scene) memberState(name string) string {
	var words []string
	queue, _ := s.state.View().Device("pbx", "7100")
	for _, m := range queue.Members {
		words = append(words, m.Name, m.State.String())
	}
	device, _ := s.state.View().Device("pbx", name)
	for _, a := range device.GetJournalAgents() {
		order := &driver.Request{Params: &fsmpb.Request{Device: name, Option: "ready"}}
		r := &request{Conn: &Conn{link: &link{Model: s.p}}, Task: &softswitch.Task{Request: order}}
		_, refusal := r.agent()
		words = append(words, a.State.String(), a.Reason, refusal.GetValue())
	}
	return strings.ReplaceAll(strings.Join(strings.Fields(strings.Join(words, " ")), " "), "AGENT_", "")
}

func TestAgentIsAQueueMember(t *testing.T) {
	for _, test := range []struct{ name, member, states, answeredBy string }{
		{"dnd", "1101", "READY, NOT_READY do-not-disturb invalidDeviceState, READY", ""},
		{"at-home", "1104", "READY, BUSY, READY", "95551200"},
		{"other-desk", "1101", "READY, BUSY, READY", "1102"},
		{"mobile", "95551200", "95551200 READY, 95551200 BUSY, 95551200 READY", "95551200"},
		{"transfer", "1101", "READY, BUSY, WORKING_AFTER_CALL invalidObjectState, READY", "1101"},
		{"transfer-unreported", "1101", "READY, BUSY, READY, WORKING_AFTER_CALL invalidObjectState", "1101"},
		{"follow-me", "1104", "NOT_READY invalidDeviceState, BUSY invalidDeviceState, NOT_READY invalidDeviceState", "95551200"},
		{"pickup-direct", "1101", "READY", "1103"},
		{"pickup-wrap-up", "1101", "READY, WORKING_AFTER_CALL invalidObjectState, READY", "1103"},
	} {
		s := followingScene(t, scope{})
		var states []string
		for _, m := range agentRecording(t, test.name) {
			s.play([]*ami.Message{m})
			states = append(states, s.memberState(test.member))
		}
		if got, want := strings.Join(slices.Compact(states), ", "), ", "+test.states+", "; got != want {
			t.Errorf("%s: the states are %q, want %q", test.name, got, want)
		}
		var record *fsmpb.CallRecord
		for x := range s.state.View().JournalAfter("pbx", 0) {
			if c := fsm.EventOf(x).Call; len(c.GetVisits()) > 0 {
				record = c
			}
		}
		if test.answeredBy == "" {
			continue
		}
		if record.GetAgent() != test.member || record.Visits[0].Agent != test.member || record.Visits[0].AnsweredBy != test.answeredBy {
			t.Errorf("%s: the record is %v, want agent %s at %s", test.name, record, test.member, test.answeredBy)
		}
	}
}
