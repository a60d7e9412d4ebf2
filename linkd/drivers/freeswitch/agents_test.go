package freeswitch

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// agentFlows has the reports about the one agent of each recording in testdata/agents, from FreeSWITCH 1.11.3.
var agentFlows = map[string]string{
	"rest":            "not_ready missed-call, ready, not_ready missed-call, ready",
	"wrap-up-time":    "busy, working_after_call, ready",
	"wrap-up-request": "busy, working_after_call, ready",
	"mobile":          "5559002 busy, credit 5559002, 5559002 ready",
}

// shift plays such a recording at its recorded times, to which its agent lists refer.
type shift struct{ desk }

func onShift(t *testing.T, r recording, test func(s *shift)) {
	synctest.Test(t, func(t *testing.T) {
		s := &shift{pbx: newPBX(t, r), k: newCluster(), rest: r}
		s.advanceTo("start")
		s.c = s.join(s.k)
		s.k.lead(s.c)
		test(s)
	})
}

func (s *shift) join(k *cluster) *Conn { return s.open(s.link(k, "t1.test")) }

// step plays one item, and returns its mark if it is one. From an event on, the lists are those of the next mark.
func (s *shift) step() (mark string) {
	item := s.rest.Stream[0]
	at, _ := strconv.ParseInt(header(item, "Event-Date-Timestamp"), 10, 64)
	synctest.Sleep(time.Until(time.UnixMicro(at)))
	next := slices.IndexFunc(s.rest.Stream, func(item string) bool { return header(item, "Mark") != "" })
	s.mu.Lock()
	maps.DeleteFunc(s.answers, func(command, _ string) bool { return strings.HasPrefix(command, "uuid_dump") })
	maps.Copy(s.answers, s.rest.Answers[header(s.rest.Stream[next], "Mark")])
	if next > 0 {
		number, _ := strconv.Atoi(header(item, "Event-Sequence"))
		s.fire(s.stamp(item, number))
	}
	s.mu.Unlock()
	synctest.Wait()
	s.rest.Stream = s.rest.Stream[1:]
	return header(item, "Mark")
}

func (s *shift) advanceTo(mark string) {
	for reached := ""; reached != mark && len(s.rest.Stream) > 0; {
		reached = s.step()
	}
}

func (s *shift) reports() string {
	synctest.Wait()
	var lines []string
	for _, f := range locked(s.k, func() []*fsmpb.Fact { return s.k.facts }) {
		switch e := f.GetAgent(); {
		case e.GetMember() != nil:
			lines = append(lines, e.Member.Name+" "+e.Member.State.String())
		case e.GetType() != fsmpb.EventType_EVENT_UNKNOWN:
			lines = append(lines, strings.TrimSpace(e.Type.String()+" "+e.Reason))
		case f.GetCall().GetCourse().GetAgent() != "":
			lines = append(lines, "credit "+f.GetCall().Course.Agent)
		}
	}
	return strings.ToLower(strings.NewReplacer("AGENT_", "", "_EVENT", "").Replace(strings.Join(lines, ", ")))
}

// snapshotOfAgent returns what a resync would report.
func snapshotOfAgent(c *Conn) (text string) {
	c.WithEventLock(func() {
		for _, a := range c.Model.Snapshot("101").Agents {
			text += a.String()
		}
		for _, m := range c.Model.Snapshot("600").Members {
			text += m.String()
		}
	})
	return text
}

// A node without a checkpoint must find each state in the lists.
func TestAgentsFollowTheirQueues(t *testing.T) {
	for name, want := range agentFlows {
		onShift(t, load(t, "agents/"+name), func(s *shift) {
			for len(s.rest.Stream) > 0 {
				mark := s.step()
				if mark == "" {
					continue
				}
				other := s.join(newCluster())
				if got, want := snapshotOfAgent(other), snapshotOfAgent(s.c); got != want || got == "" {
					t.Errorf("%s: at mark %s the lists give %q, and the events %q", name, mark, got, want)
				}
				other.Close()
			}
			if got := s.reports(); got != want {
				t.Errorf("%s: got %q, want %q", name, got, want)
			}
		})
	}
}

func TestFailoverChangesNoAgentEvent(t *testing.T) {
	for name, want := range agentFlows {
		r := load(t, "agents/"+name)
		for mark := range r.Answers {
			onShift(t, r, func(s *shift) {
				if mark != "start" {
					s.advanceTo(mark)
				}
				standby := s.join(s.k)
				synctest.Wait()
				s.c.Close()
				s.k.lead(standby)
				s.advanceTo("end")
				if got := s.reports(); got != want {
					t.Errorf("%s, with a failover at mark %s: got %q, want %q", name, mark, got, want)
				}
			})
		}
	}
}

// agentChanges shortens the commands that change an agent.
func agentChanges(commands string) string {
	return strings.NewReplacer("callcenter_config agent set ", "", " NEW", "").Replace(uuids.ReplaceAllString(commands, "NEW"))
}

func TestAgentRequestTakesEffectOrIsRefused(t *testing.T) {
	for _, test := range []struct{ name, mark, option, want string }{
		{"rest", "ringing", "workingAfterCall", "invalidDeviceState"},
		{"rest", "resting", "ready", "ready_time 0; status 'Available'"},
		{"wrap-up-time", "wrapping", "ready", "invalidObjectState"},
		{"wrap-up-time", "wrapping", "workingAfterCall", "state Idle"},
		{"wrap-up-request", "talking", "workingAfterCall", "ready_time 2147483647; status 'Available'"},
		{"wrap-up-request", "talking", "loggedOff", "status 'Logged Out'; ready_time 0; status 'Logged Out'"},
		{"wrap-up-request", "pending", "ready", "ready_time 0; status 'Available'"},
		{"wrap-up-request", "pending", "notReady", "status 'On Break'; ready_time 0; status 'On Break'"},
		{"wrap-up-request", "wrapping", "ready", "state Waiting"},
	} {
		onShift(t, load(t, "agents/"+test.name), func(s *shift) {
			s.advanceTo(test.mark)
			commands := s.start(&driver.Request{Params: &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "101", Option: test.option}})
			if got := agentChanges(commands) + s.outcome().GetValue(); got != test.want {
				t.Errorf("%s at mark %s of %s: got %q, want %q", test.option, test.mark, test.name, got, test.want)
			}
		})
	}
}

func TestOnlyALeaderStartsAPendingWrapUp(t *testing.T) {
	onShift(t, load(t, "agents/wrap-up-request"), func(s *shift) {
		s.advanceTo("pending")
		s.c.Close()
		const list = "callcenter_config agent list"
		s.mu.Lock()
		s.answers[list] = strings.Replace(s.answers[list], stateInCall, stateWaiting, 1)
		s.mu.Unlock()
		successor := s.join(s.k)
		time.Sleep(1500 * time.Millisecond)
		if commands := s.sent(); len(commands) > 0 {
			t.Errorf("a standby has sent %q", commands)
		}
		s.k.lead(successor)
		time.Sleep(time.Second)
		if got, want := agentChanges(strings.Join(s.sent(), "; ")), "state Idle; ready_time 0; state Idle"; got != want {
			t.Errorf("the new leader has sent %q, want %q", got, want)
		}
	})
}

const agentList, tierList = "callcenter_config agent list", "callcenter_config tier list"

// credits plays a recording while some lists stay empty, and returns the agents that its calls' facts name.
func credits(t *testing.T, r recording, k *cluster, domain string, emptyLists ...string) (agents []string) {
	for _, answers := range r.Answers {
		for _, list := range emptyLists {
			answers[list] = "+OK\n"
		}
	}
	synctest.Test(t, func(t *testing.T) {
		p := newPBX(t, r)
		k.lead(p.open(p.link(k, domain)))
		p.playUntil(r, "end")
	})
	for _, f := range k.facts {
		if agent := f.GetCall().GetCourse().GetAgent(); agent != "" {
			agents = append(agents, agent)
		}
	}
	return agents
}

func TestMemberIsCreditedBeforeTheListsShowIt(t *testing.T) {
	for _, c := range []struct{ recording, domain, member string }{
		{"queue-answer", "acme.test", "101"},
		{"agents/mobile", "t1.test", "5559002"},
	} {
		for _, emptyLists := range [][]string{nil, {tierList}, {agentList, tierList}} {
			k := newCluster()
			k.unmonitored = c.member
			if got := credits(t, load(t, c.recording), k, c.domain, emptyLists...); !slices.Equal(got, []string{c.member}) {
				t.Errorf("without %q, the call is credited to %q, want %s", emptyLists, got, c.member)
			}
		}
	}
}

func TestUnlistedMemberIsNotCreditedAtLevel18(t *testing.T) {
	k := newCluster()
	k.unmonitored, k.level = "101", 18
	if got := credits(t, load(t, "queue-answer"), k, "acme.test", tierList); len(got) > 0 {
		t.Errorf("the call is credited to %q", got)
	}
}

func TestAnotherTenantsPhoneIsNotCredited(t *testing.T) {
	r := load(t, "queue-answer")
	for i, event := range r.Stream {
		if header(event, "Call-Direction") == "outbound" {
			r.Stream[i] = strings.NewReplacer("600%40acme", "600%40acme", "acme.test", "beta.test").Replace(event)
		}
	}
	if got := credits(t, r, newCluster(), "acme.test", agentList, tierList); len(got) > 0 {
		t.Errorf("the call is credited to %q", got)
	}
}
