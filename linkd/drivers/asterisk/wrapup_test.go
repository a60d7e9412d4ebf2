package asterisk

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/ami"
)

func TestEachQueueHasItsOwnWrapUpTime(t *testing.T) {
	times := map[string]time.Duration{"7100": 2 * time.Second, "7101": time.Minute}
	for queue, want := range map[string]string{
		"7100": "READY BUSY WORKING_AFTER_CALL READY",
		"7101": "READY BUSY WORKING_AFTER_CALL", // the recording ends 5 s after the call
		"7102": "READY BUSY READY",
	} {
		text := strings.NewReplacer("Wrapuptime: 2", "Wrapuptime: 0", "7100", queue).Replace(unzip(t, "testdata/agents/wrap-up.txt.gz"))
		p := followingScene(t, scope{}).p
		p.QueueWrapUp = func(queue string) time.Duration { return times[queue] }
		var states []string
		p.Emit = func(f *fsmpb.Fact) {
			if state, isState := strings.CutSuffix(f.GetAgent().GetType().String(), "_EVENT"); isState {
				states = append(states, strings.TrimPrefix(state, "AGENT_"))
			}
		}
		for _, m := range parseBlocks(t, strings.Split(text, "\r\n\r\n")) {
			p.Take(m)
		}
		if got := strings.Join(slices.Compact(states), " "); got != want {
			t.Errorf("queue %s: %q, want %q", queue, got, want)
		}
	}
}

func TestStatusNamesAQueueThatWaitsUnseen(t *testing.T) {
	inShop(t, false, func(s *shop) {
		var readings int
		s.locked(func() {
			s.respond = func(m *ami.Message) string {
				if arguments, isCount := strings.CutPrefix(m.Get("Variable"), "QUEUE_MEMBER("); isCount {
					readings++
					return fmt.Sprint("Value: ", map[string]int{"7001,free)": 1, "7002,free)": 1, "7002,ready)": 1}[arguments])
				}
				return s.response(m)
			}
		})
		for _, queue := range []string{"7001", "7002"} {
			s.play(eventWith("QueueMemberStatus", "Queue", queue, "Interface", "PJSIP/1001", "Status", "1", "LastCall", "1797494300"))
		}
		time.Sleep(time.Minute)
		var named []string
		for _, x := range s.conn.Advice() {
			if x.Name == "wrap_up_missing" {
				named = append(named, x.Text)
			}
		}
		s.locked(func() {
			if len(named) != 1 || !strings.Contains(named[0], "queue 7001") || readings != 6 {
				t.Errorf("advice %q after %d readings, want that of 7001 after 6", named, readings)
			}
		})
	})
}

// heldState is the state of a cluster whose upgrade is held at level 18.
type heldState struct{ driver.State }

func (heldState) Level() uint32 { return 18 }

func TestStatusOffersNoWrapUpSettingAtLevel18(t *testing.T) {
	inShopWith(t, false, func(l *driver.Link) { l.State = heldState{l.State} }, func(s *shop) {
		s.locked(func() {
			s.respond = func(m *ami.Message) string {
				if m.Get("Variable") == "QUEUE_MEMBER(7001,free)" {
					return "Value: 1"
				}
				return s.response(m)
			}
		})
		s.play(eventWith("QueueMemberStatus", "Queue", "7001", "Interface", "PJSIP/1001", "Status", "1", "LastCall", "1797494300"))
		time.Sleep(time.Minute)
		for _, x := range s.conn.Advice() {
			if x.Name == "wrap_up_missing" {
				t.Errorf("status advises %q, which level 18 rejects", x.Remedy)
			}
		}
	})
}
