package callgraph

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestMembershipsAreReportedOnce(t *testing.T) {
	want := []string{
		"AGENT_LOGGED_ON 7001:", "AGENT_READY_EVENT", "EVENT_UNKNOWN 7000: 7001:", "EVENT_UNKNOWN 7000: 7001:lunch",
		"AGENT_NOT_READY_EVENT 7001:lunch",
	}
	g := New(Directory{Wanted: func(string) bool { return true }, DN: func(string) string { return "" }})
	var got []string
	g.Emit = func(f *fsmpb.Fact) {
		text := f.GetAgent().Type.String()
		for _, m := range f.GetAgent().Queues.GetItems() {
			text += fmt.Sprintf(" %s:%s", m.Queue, m.Reason)
		}
		got = append(got, text)
	}
	first, second := MemberKey{"7001", "PJSIP/1001"}, MemberKey{"7000", "PJSIP/1001"}
	g.PutMember("1001", Member{MemberKey: first})
	g.PutMember("1001", Member{MemberKey: second})
	g.PutMember("1001", Member{MemberKey: second, Reason: "stale"})
	g.PutMember("1001", Member{MemberKey: first, Paused: true, Reason: "lunch"})
	g.RemoveMember("1001", second)
	if !slices.Equal(got, want) {
		t.Errorf("facts %q, want %q", got, want)
	}
}

func TestLogOffCancelsTheWrapUpTimer(t *testing.T) {
	g, _ := memberGraph()
	member := Member{MemberKey: MemberKey{"7000", "PJSIP/1001"}, WrapUp: 10 * time.Second}
	logOnAndComplete := func() {
		g.PutMember("1001", member)
		g.CompleteAgent("1001", member.MemberKey, nil)
	}
	g.Apply(time.Unix(100, 0), logOnAndComplete)
	g.Apply(time.Unix(101, 0), func() { g.RemoveMember("1001", member.MemberKey) })
	g.Apply(time.Unix(105, 0), logOnAndComplete)
	stateAt := func(second int64) (state fsmpb.AgentState) {
		g.Apply(time.Unix(second, 0), func() { state, _ = g.Agents["1001"].State() })
		return state
	}
	if got := stateAt(111); got != fsmpb.AgentState_AGENT_WORKING_AFTER_CALL {
		t.Errorf("6 s into the second wrap-up time the state is %v", got)
	}
	if got := stateAt(115); got != fsmpb.AgentState_AGENT_READY {
		t.Errorf("after the second wrap-up time the state is %v", got)
	}
}
