package asterisk

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami"
)

// setAgent requests a state for 1001 in queue 7003, on an Asterisk with some entries in AstDB. It returns the
// changes, and the refusal.
func (s *shop) setAgent(state string, database map[string]string) string {
	var changes []string
	respond := func(m *ami.Message) string {
		switch m.Get("Action") {
		case "DBGet":
			return fmt.Sprintf("ActionID: %s\r\nEventList: start\r\n\r\nEvent: DBGetResponse\r\nActionID: %[1]s\r\nVal: %s\r\n\r\nEvent: DBGetComplete\r\nEventList: Complete",
				m.Get("ActionID"), database[m.Get("Key")])
		case "QueueAdd", "QueueRemove":
			changes = append(changes, m.Get("Action"), m.Get("MemberName"), m.Get("Penalty"))
		case "Setvar":
			changes = append(changes, strings.TrimPrefix(m.Get("Variable"), "DEVICE_STATE"), m.Get("Value"))
		}
		return "Message: done"
	}
	s.locked(func() { s.respond = respond })
	order := &driver.Request{Params: &fsmpb.Request{Service: fsmpb.Service_SET_AGENT_STATE, Device: "1001", Option: state, Group: "7003"}}
	s.conn.Execute(1, func() (*driver.Request, error) { return order, nil }, func(error) {})
	synctest.Wait()
	changes = append(changes, s.facts[len(s.facts)-1].GetOutcome().GetValue())
	return strings.Join(strings.Fields(strings.Join(changes, " ")), " ")
}

func TestLogonDoesWhatTheLoginKeyDoes(t *testing.T) {
	const local = "Local/{dn}@from-queue/n"
	listed := map[string]string{"7003/agents/1001": "5", "7003/dynmemberonly": "yes", "1001/cidname": "Ada", "1001/device": "11&12"}
	for _, x := range []struct {
		member   string
		agentIDs bool
		database map[string]string
		want     string
	}{
		{"", false, nil, "QueueAdd 1001"},
		{"", true, listed, "QueueAdd 1001 5"},
		{local, false, listed, "QueueAdd Ada 5 (Custom:QUEUE11*7003) INUSE (Custom:QUEUE12*7003) INUSE"},
		{local, false, map[string]string{"7003/dynmemberonly": "yes"}, "invalidAgentGroup"},
	} {
		inShop(t, false, func(s *shop) {
			s.conn.WithEventLock(func() { s.conn.own.MemberInterface, s.conn.own.AgentIDs = x.member, x.agentIDs })
			if got := s.setAgent("loggedOn", x.database); got != x.want {
				t.Errorf("got %q, want %q", got, x.want)
			}
		})
	}
}

func TestOnlyALogoffRemovesAMemberAndItsLamp(t *testing.T) {
	for state, want := range map[string]string{"loggedOn": "invalidAgentState", "loggedOff": "QueueRemove (Custom:QUEUE1001*7003) NOT_INUSE"} {
		inShop(t, false, func(s *shop) {
			s.play(eventWith("QueueMemberAdded", "Queue", "7003", "Interface", "Local/1001@from-queue/n", "StateInterface", "PJSIP/1001", "Membership", "dynamic"))
			if got := s.setAgent(state, nil); got != want {
				t.Errorf("%s: %q, want %q", state, got, want)
			}
		})
	}
}

func TestPauseDoesNotOvertakeALogon(t *testing.T) {
	for range 10 {
		inShop(t, false, func(s *shop) {
			s.play(eventWith("QueueMemberAdded", "Queue", "7002", "Interface", "PJSIP/1001", "StateInterface", "PJSIP/1001", "Membership", "dynamic"))
			var sent []string
			s.locked(func() {
				s.respond = func(m *ami.Message) string {
					sent = append(sent, m.Get("Action"))
					return "Message: done"
				}
			})
			for n, q := range []*fsmpb.Request{{Option: "loggedOn", Group: "7003"}, {Option: "notReady"}} {
				q.Service, q.Device = fsmpb.Service_SET_AGENT_STATE, "1001"
				s.conn.Execute(uint64(n+1), func() (*driver.Request, error) { return &driver.Request{Params: q}, nil }, func(error) {})
			}
			synctest.Wait()
			if got := strings.Join(sent, " "); !strings.HasPrefix(got, "DBGet DBGet DBGet QueueAdd QueuePause") {
				t.Errorf("the actions are %s, want the pause after the logon", got)
			}
		})
	}
}

func TestRefusedLogoffNamesItsCause(t *testing.T) {
	inShop(t, false, func(s *shop) {
		for _, want := range []string{"not logged on", "static member"} {
			s.setAgent("loggedOff", nil)
			if reason := s.facts[len(s.facts)-1].GetOutcome().GetReason(); !strings.Contains(reason, want) {
				t.Errorf("the reason is %q, want %q", reason, want)
			}
			s.play(eventWith("QueueMemberAdded", "Queue", "7003", "Interface", "PJSIP/1001", "Membership", "static"))
		}
	})
}
