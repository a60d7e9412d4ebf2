package callgraph

import (
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// memberGraph returns a graph, and the agent events that it has emitted.
func memberGraph() (*Graph, *[]string) {
	g := New(Directory{
		Wanted: func(string) bool { return true }, DN: func(name string) string { return name },
		Aliases: func(string) []string { return nil },
	})
	events := new([]string)
	g.Emit = func(f *fsmpb.Fact) {
		if e := f.GetAgent(); e.Type != fsmpb.EventType_EVENT_UNKNOWN && e.Type != fsmpb.EventType_AGENT_LOGGED_ON {
			*events = append(*events, e.Type.String())
		}
	}
	return g, events
}

func TestCallLimitIsNoDoNotDisturb(t *testing.T) {
	for afterCall, want := range map[Activity][]string{Free: {"AGENT_READY_EVENT"}, Declines: {"AGENT_READY_EVENT", "AGENT_NOT_READY_EVENT"}} {
		g, events := memberGraph()
		put := func(a Activity) { g.PutMember("101", Member{Activity: a}) }
		g.Apply(time.Unix(100, 0), func() {
			put(Free)
			g.SetCallLimit("101", true)
			put(Declines)
			g.SetCallLimit("101", false)
			put(Declines)
			put(afterCall)
		})
		g.Apply(time.Unix(101, 0), func() {})
		if !slices.Equal(*events, want) {
			t.Errorf("with activity %d after the call: events %q, want %q", afterCall, *events, want)
		}
	}
}

func TestAgentIsReadyWhileOneMemberTakesCalls(t *testing.T) {
	g, events := memberGraph()
	plain := Member{MemberKey: MemberKey{"7000", "PJSIP/101"}}
	g.PutMember("101", plain)
	g.PutMember("101", Member{MemberKey: MemberKey{"7001", "Local/101@from-queue/n"}, Activity: Declines})
	if queues := g.memberships("101").Items; len(*events) != 1 || queues[0].Paused || queues[1].Reason != doNotDisturbReason {
		t.Errorf("with do not disturb in one queue: events %q, queues %v", *events, queues)
	}
	plain.Paused = true
	g.PutMember("101", plain)
	if state, reason := g.Agents["101"].State(); state != fsmpb.AgentState_AGENT_NOT_READY || reason != doNotDisturbReason {
		t.Errorf("with a pause in the other queue: %v, %q", state, reason)
	}
}

func TestWrapUpOutlastsALogOffThatTheQueueIgnores(t *testing.T) {
	g, events := memberGraph()
	member := Member{WrapUp: 10 * time.Second, LastCall: time.Unix(100, 0)}
	g.Apply(time.Unix(101, 0), func() {
		g.PutMember("101", member)
		g.RemoveMember("101", member.MemberKey)
		g.PutMember("101", member)
	})
	g.Apply(time.Unix(110, 0), func() {})
	const wrapUp = "AGENT_WORKING_AFTER_CALL_EVENT"
	if want := []string{wrapUp, "AGENT_LOGGED_OFF", wrapUp, "AGENT_READY_EVENT"}; !slices.Equal(*events, want) {
		t.Errorf("events %q, want %q", *events, want)
	}
}

func TestUnmonitoredMemberIsReportedInTheOrderOfItsQueues(t *testing.T) {
	g, _ := memberGraph()
	g.Wanted = func(device string) bool { return device != "555" }
	member := Member{Queue: "7001"}
	g.PutMember("555", member)
	g.PutMember("555", Member{Queue: "7000"})
	var got []string
	g.Emit = func(f *fsmpb.Fact) { got = append(got, f.GetAgent().Device+" "+f.GetAgent().Member.State.String()) }
	member.Activity = InUse
	g.PutMember("555", member)
	if want := []string{"7000 AGENT_BUSY", "7001 AGENT_BUSY"}; !slices.Equal(got, want) {
		t.Errorf("reports %q, want %q", got, want)
	}
}

func TestPhoneThatRegistersWaitsOutItsDelay(t *testing.T) {
	g, _ := memberGraph()
	g.Emit, g.Dialect.IsEndpoint = func(*fsmpb.Fact) {}, func(string) bool { return true }
	g.Apply(time.Unix(100, 0), func() {
		g.SetEndpoint("101", "101", false)
		g.PutMember("101", Member{RestUntil: time.Unix(105, 0)})
		g.SetEndpoint("101", "101", true)
	})
	if _, reason := g.Agents["101"].State(); reason != missedCallReason {
		t.Errorf("the reason is %q, want %q", reason, missedCallReason)
	}
}

func TestUnreachableMemberCanOnlyEndItsPause(t *testing.T) {
	g, _ := memberGraph()
	for _, paused := range []bool{true, false} {
		g.PutMember("101", Member{Paused: paused, Reach: fsmpb.Membership_UNREACHABLE})
		if blocked := g.MembersAt("101")[0].IsBlocked(); blocked == paused {
			t.Errorf("paused %t: blocked %t", paused, blocked)
		}
	}
}

func TestCallLimitExplainsAnEarlierMemberEvent(t *testing.T) {
	g, _ := memberGraph()
	g.PutMember("101", Member{Activity: Declines})
	g.SetCallLimit("101", true)
	if _, reason := g.Agents["101"].State(); reason != "" {
		t.Errorf("the reason is %q, want none", reason)
	}
}

func TestMemberCanBeReleasedInTheSecondOfTheAnswer(t *testing.T) {
	g, _ := memberGraph()
	g.Now = time.UnixMilli(130_500)
	for lastCall, want := range map[int64]bool{99: false, 100: true} {
		member := &Member{LastCall: time.Unix(lastCall, 0)}
		if got := g.WasReleased(member, 30*time.Second); got != want {
			t.Errorf("answered at 100, last call ended at %d: released %t, want %t", lastCall, got, want)
		}
	}
}
