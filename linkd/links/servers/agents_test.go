package servers

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// viewOf reads queues such as "a b-", where a dash is a pause.
func viewOf(server, queues string) *fsmpb.ServerView {
	v := &fsmpb.ServerView{Server: server}
	for word := range strings.FieldsSeq(queues) {
		queue, paused := strings.CutSuffix(word, "-")
		v.Agent, v.Queues = new(fsmpb.Agent), append(v.Queues, &fsmpb.Membership{Queue: queue, Paused: paused})
	}
	return v
}

func TestRepetitions(t *testing.T) {
	for name, c := range map[string]struct{ requests, own, other, want string }{
		"missed pause":        {"notReady:", "a b", "a- b-", "notReady:"},
		"nothing missed":      {"loggedOn:a notReady:", "a-", "a-", ""},
		"forgotten member":    {"loggedOn:a notReady:", "", "a-", "loggedOn:a notReady:"},
		"missed log-off":      {"loggedOff: loggedOn:b", "a b", "b", "loggedOff: loggedOn:b"},
		"one queue excepted":  {"notReady: ready:b", "a b", "a- b", "notReady: ready:b"},
		"undone on the phone": {"loggedOn:a notReady:", "", "a", "loggedOn:a"},
	} {
		d := &fsm.Device{Views: []*fsmpb.ServerView{viewOf("east", c.own), viewOf("west", c.other)}}
		for word := range strings.FieldsSeq(c.requests) {
			option, group, _ := strings.Cut(word, ":")
			d.AgentRequests = append(d.AgentRequests, &fsmpb.Request{Option: option, Group: group})
		}
		var got []string
		for _, r := range repetitions(&fsm.Switch{Servers: []*fsmpb.Server{{Link: "west", Reachable: true}}}, d, "east") {
			got = append(got, r.Option+":"+r.Group)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: repeats %q, want %q", name, got, c.want)
		}
	}
}

func TestPauseAtThePhonesServerIsEndedOnlyByAMissedRequest(t *testing.T) {
	d := &fsm.Device{Views: []*fsmpb.ServerView{viewOf("east", "a-"), viewOf("west", "a")}, AgentRequests: []*fsmpb.Request{{Option: "ready"}}}
	d.Views[1].Service = fsmpb.ServiceState_SERVICE_OUT
	for behind, want := range map[bool]int{false: 0, true: 1} {
		sw := &fsm.Switch{Servers: []*fsmpb.Server{{Link: "east", Gap: true, Behind: behind}, {Link: "west", Reachable: true}}}
		if got := repetitions(sw, d, "east"); len(got) != want {
			t.Errorf("behind %t: repeats %v, want %d requests", behind, got, want)
		}
	}
}
