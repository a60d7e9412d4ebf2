package drill

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// A BroadWorks under traffic. The leader is killed; then an Application Server fails
// and forgets calls, some of them noticed by nobody because a new call comes first;
// then the other one fails, and the leader is killed while everything is compared.
// After each the truths are equal, and agents who were busy only through calls that
// don't exist any more take the next one.
//
// Planted by hand, each seen to fail: a failover is never recognised (xsiintake/signs.go);
// a snapshot's absent parties stay; an event is answered before it is committed.
func TestBroadWorks(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Protocol: BroadWorks, Rate: 30, Agents: 200, Seed: 31, ResyncRate: 150}, func(t *testing.T, s *stage) {
		s.compared(nil)
		var dead *Process
		s.breakLeader("leader killed", func(p *Process) { p.Kill(); dead = p }, 20)
		s.restart(dead)

		s.failAndCompare("Application Server 1 failed", 1, s.compared)

		s.failAndCompare("Application Server 2 failed, leader killed meanwhile", 2, func(fault func()) {
			leader := s.leader()
			fault()
			s.until("half of the devices are compared", func(ctx context.Context) bool {
				n, err := leader.unverified(ctx)
				return err == nil && n > len(s.Devices)/4 && n < len(s.Devices)*3/4
			})
			leader.Kill()
			dead = leader
			s.recovered()
		})
		s.restart(dead)
		s.judge("all nodes again")
	})
}

// No answer to an event is taken for 3 s; then the channel set is forgotten, and its
// heartbeats are answered as before. After each the truths are equal.
func TestBroadWorksChannelFaults(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Protocol: BroadWorks, Rate: times(30.0, 10), Seed: 32}, func(t *testing.T, s *stage) {
		cause := func(f switchsim.Fault) {
			t.Helper()
			if err := s.Sides().inject(s.ctx, f); err != nil {
				t.Fatal(err)
			}
		}
		s.compared(nil)
		cause(switchsim.Fault{Kind: "answer", Services: []string{"eventresponse"}, HTTPStatus: 503, Seconds: 3})
		answered := s.Switch.Xsi().Counters.Delivered
		s.until("answers are taken again", func(context.Context) bool { return s.Switch.Xsi().Counters.Delivered > answered+500 })
		s.judge("answers were refused for 3 s")

		before := s.epoch()
		cause(switchsim.Fault{Kind: "forgetset", Alive: true})
		s.until("the link is driven anew", func(context.Context) bool { return s.epoch() > before })
		s.recovered()
		s.judge("the channel set was forgotten")
	})
}

// epoch counts the claims of the switch, as the leader knows them.
func (s *stage) epoch() (epoch uint64) {
	for _, sw := range s.status(s.leader()).Switches {
		epoch += sw.Epoch
	}
	return epoch
}

func (s *stage) leader() *Process {
	s.t.Helper()
	limit, cancel := context.WithTimeout(s.ctx, startLimit)
	defer cancel()
	leader, err := s.Cluster.Leader(limit)
	if err != nil {
		s.t.Fatal(err)
	}
	return leader
}

// until waits for a condition.
func (s *stage) until(what string, ok func(ctx context.Context) bool) {
	s.t.Helper()
	limit, cancel := context.WithTimeout(s.ctx, startLimit)
	defer cancel()
	for !ok(limit) {
		if err := sleep(limit, 25*time.Millisecond); err != nil {
			s.t.Fatalf("waiting until %s: %v", what, err)
		}
	}
}

// compared waits until the leader has compared everything with the switch; if there is
// a fault, because of that.
func (s *stage) compared(fault func()) {
	s.t.Helper()
	leader := s.leader()
	left := func(ok func(n int) bool) func(context.Context) bool {
		return func(ctx context.Context) bool {
			n, err := leader.unverified(ctx)
			return err == nil && ok(n)
		}
	}
	if fault != nil {
		fault()
		s.until("most devices are in doubt", left(func(n int) bool { return n > len(s.Devices)/2 }))
	}
	s.until("all devices are compared", left(func(n int) bool { return n == 0 }))
}

// failAndCompare lets an Application Server fail and compares the truths once what is
// to follow has followed.
func (s *stage) failAndCompare(when string, server int, follow func(fault func())) {
	s.t.Helper()
	defer s.clear(s.place())
	ids, from := s.identities(), s.Switch.Truth()
	heldAt := s.callsAt()
	var lost, kept int
	var called map[string]string
	fault := func() {
		s.t.Helper()
		before := forgotten(s.Switch.Truth())
		if err := s.Sides().inject(s.ctx, switchsim.Fault{Kind: "failover", Server: server, Percent: 40}); err != nil {
			s.t.Fatal(err)
		}
		lost = forgotten(s.Switch.Truth()) - before
		idle := s.idleNow(heldAt)
		if len(idle) < 6 {
			s.t.Fatalf("%s: only %d agents are busy through lost calls alone", when, len(idle))
		}
		// The new call is why BroadWorks notices nothing for some of them.
		called = s.callAll(idle[:len(idle)/2])
		heldAt = only(heldAt, idle[len(idle)/2:])
	}
	follow(fault)
	after, now := s.identities(), s.Switch.Truth()
	taken := s.take(called)
	taken += s.take(s.callAll(s.idleNow(heldAt)))
	s.judge(when)
	for _, c := range from.Calls {
		id := ids[c.ID]
		if id == 0 || after[c.ID] == 0 || !s.stayed(from, now, c.ID) || joined(now, c.ID) {
			continue
		}
		if kept++; after[c.ID] != id {
			s.t.Errorf("%s: call %s was call %d and is call %d", when, c.ID, id, after[c.ID])
		}
	}
	s.t.Logf("%s: %d calls forgotten, %d kept, %d agents took the next call", when, lost, kept, taken)
	if lost < 5 || kept < 1 || taken < 4 {
		s.t.Errorf("%s: %d calls were lost and %d kept, and %d agents took the next one: too few for a proof", when, lost, kept, taken)
	}
}

// forgotten counts the calls that an Application Server's failure ended.
func forgotten(t switchsim.Truth) (calls int) {
	for _, e := range t.Ended {
		if e.Reason == "forgotten" {
			calls++
		}
	}
	return calls
}

// callsAt are the agents' stations that have calls, as the leader holds it.
func (s *stage) callsAt() map[string]bool {
	s.t.Helper()
	devices, err := AllDevices(s.ctx, s.leader().operator)
	if err != nil {
		s.t.Fatal(err)
	}
	at := map[string]bool{}
	for _, d := range devices {
		if len(d.Calls) > 0 && strings.HasPrefix(d.Id, "1") && !strings.HasPrefix(d.Id, "19") {
			at[d.Id] = true
		}
	}
	return at
}

// idleNow lists those of the devices that have no call at the switch.
func (s *stage) idleNow(devices map[string]bool) []string {
	idle := map[string]bool{}
	for d := range devices {
		idle[d] = true
	}
	for _, c := range s.Switch.Truth().Calls {
		for _, k := range c.Connections {
			delete(idle, k.Device)
		}
	}
	return slices.Sorted(maps.Keys(idle))
}

func only(set map[string]bool, list []string) map[string]bool {
	out := map[string]bool{}
	for _, d := range list {
		if set[d] {
			out[d] = true
		}
	}
	return out
}

// callAll lets somebody call each device, and tells the calls by device.
func (s *stage) callAll(devices []string) map[string]string {
	calls := map[string]string{}
	for _, d := range devices {
		if done, err := s.Switch.Do(switchsim.Move{Action: "inbound", Device: "+1900777" + d, To: d}); err == nil {
			calls[d] = done.Call
		}
	}
	return calls
}

// take answers calls at agents' stations, and waits until each T-Server was told that
// this call, and no other, is connected there. It tells how many agents took theirs; one
// that got another call first didn't.
func (s *stage) take(calls map[string]string) (taken int) {
	s.t.Helper()
	for device, call := range calls {
		_, _ = s.Switch.Do(switchsim.Move{Action: "answer", Device: device, Call: call}) // unless the agent has
	}
	s.until("agents have the next call and no other", func(ctx context.Context) bool {
		ids := s.identities()
		var told [][]tserver.Part
		for _, c := range s.TServers {
			told = append(told, c.Told())
		}
		at := map[string]model.State{} // at the switch
		for _, c := range s.Switch.Truth().Calls {
			for _, k := range c.Connections {
				at[c.ID+" "+k.Device] = k.State
			}
		}
		for device, call := range calls {
			want := []tserver.Part{{Device: device, Call: fmt.Sprint(ids[call]), State: "connected"}}
			if !slices.ContainsFunc(told, func(parts []tserver.Part) bool { return !slices.Equal(partsAt(parts, device), want) }) {
				taken++
				delete(calls, device)
			} else if at[call+" "+device] != model.Connected {
				delete(calls, device)
			}
		}
		return len(calls) == 0
	})
	return taken
}

func partsAt(parts []tserver.Part, device string) []tserver.Part {
	return slices.DeleteFunc(slices.Clone(parts), func(p tserver.Part) bool { return p.Device != device })
}
