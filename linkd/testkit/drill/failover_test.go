package drill

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/model"
)

func (s *stage) do(m switchsim.Move) string {
	s.t.Helper()
	done, err := s.Switch.Do(m)
	if err != nil {
		s.t.Fatalf("move %+v: %v", m, err)
	}
	return done.Call
}

// wholeCall is a call from its beginning to its end, at stations that nobody else
// uses.
func (s *stage) wholeCall() {
	s.t.Helper()
	call := s.do(switchsim.Move{Action: "dial", Device: "1910", To: "1911"})
	s.do(switchsim.Move{Action: "answer", Device: "1911", Call: call})
	s.do(switchsim.Move{Action: "clearcall", Call: call})
}

// place puts one call into each state that a failover must not disturb, at
// stations that nobody else uses, and returns them by state.
func (s *stage) place() map[string]string {
	s.t.Helper()
	calls := map[string]string{}
	calls["ringing"] = s.do(switchsim.Move{Action: "inbound", To: "1900"})
	calls["held"] = s.do(switchsim.Move{Action: "inbound", To: "1901"})
	s.do(switchsim.Move{Action: "answer", Device: "1901", Call: calls["held"]})
	s.do(switchsim.Move{Action: "hold", Device: "1901", Call: calls["held"]})
	calls["consulting"] = s.do(switchsim.Move{Action: "inbound", To: "1902"})
	s.do(switchsim.Move{Action: "answer", Device: "1902", Call: calls["consulting"]})
	calls["consultation"] = s.do(switchsim.Move{Action: "consult", Device: "1902", Call: calls["consulting"], To: "1903"})
	first := s.do(switchsim.Move{Action: "inbound", To: "1904"})
	s.do(switchsim.Move{Action: "answer", Device: "1904", Call: first})
	second := s.do(switchsim.Move{Action: "consult", Device: "1904", Call: first, To: "1905"})
	s.do(switchsim.Move{Action: "answer", Device: "1905", Call: second})
	calls["conference"] = s.do(switchsim.Move{Action: "conference", Device: "1904", Call: first, Other: second})
	first = s.do(switchsim.Move{Action: "dial", Device: "1906", To: "1907"})
	s.do(switchsim.Move{Action: "answer", Device: "1907", Call: first})
	second = s.do(switchsim.Move{Action: "consult", Device: "1906", Call: first, To: "1908"})
	s.do(switchsim.Move{Action: "answer", Device: "1908", Call: second})
	calls["transferred"] = s.do(switchsim.Move{Action: "transfer", Device: "1906", Call: first, Other: second})
	return calls
}

// clear ends the placed calls at the switch.
func (s *stage) clear(calls map[string]string) {
	for _, call := range calls {
		_, _ = s.Switch.Do(switchsim.Move{Action: "clearcall", Call: call})
	}
}

// identities are our call IDs by the switch's, as the leader has them: a node that has just begun again may
// be far behind.
func (s *stage) identities() map[string]uint64 {
	s.t.Helper()
	leader, err := s.Cluster.Leader(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	truth, err := s.Sides().Truth(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	calls, err := AllCalls(s.ctx, leader.operator)
	if err != nil {
		s.t.Fatal(err)
	}
	ids := map[string]uint64{}
	for _, c := range calls {
		for _, n := range c.Names {
			ids[truth.named(n.Call)] = c.Id
		}
	}
	return ids
}

// recovered waits until every client has its monitors back and hears new events,
// and the new leader has compared everything with the switch.
func (s *stage) recovered() {
	s.t.Helper()
	limit, cancel := context.WithTimeout(s.ctx, startLimit)
	defer cancel()
	if _, err := s.Cluster.Leader(limit); err != nil {
		s.t.Fatal(err)
	}
	led := time.Now()
	for _, c := range s.TServers {
		if err := c.WaitNewEvent(limit, led); err != nil {
			s.t.Fatal(err)
		}
	}
	for _, a := range s.Applications {
		if err := a.WaitNewEvent(limit, led); err != nil {
			s.t.Fatal(err)
		}
	}
	for {
		if leader, err := s.Cluster.Leader(limit); err == nil {
			st, err := leader.status(limit)
			if err == nil && st.Applied.IsLeader && !slices.ContainsFunc(st.Switches, func(sw *apipb.SwitchStatus) bool { return sw.Unverified > 0 }) {
				return
			}
		}
		if err := sleep(limit, 20*time.Millisecond); err != nil {
			s.t.Fatal("the new leader did not compare everything with the switch in time")
		}
	}
}

// judge compares the three truths and fails on any difference. One call rings meanwhile: on a slow
// machine no call of the traffic stays unchanged for a whole round of the comparison.
func (s *stage) judge(when string) {
	s.t.Helper()
	defer s.clear(map[string]string{"ringing": s.do(switchsim.Move{Action: "inbound", To: "1909"})})
	v, err := Compare(s.ctx, s.Sides())
	if err != nil {
		s.t.Fatalf("%s: %v", when, err)
	}
	for _, c := range s.TServers {
		r := c.Report()
		v.Desync = append(v.Desync, r.Faults...)
		s.t.Logf("%s: %s: %d events, %d repeated, the oldest %v before the last event of its lost link", when, c.Name(), r.Events, r.Repeats, r.Oldest)
		if r.Lost > 0 {
			s.t.Logf("%s: %s was told messagesLost %d times", when, c.Name(), r.Lost)
		}
	}
	for _, a := range s.Applications {
		r := a.Report()
		v.Desync = append(v.Desync, r.Faults...)
		s.t.Logf("%s: %s: %d events, at most %v without a session", when, a.Name(), r.Events, r.Away.Round(time.Millisecond))
	}
	s.t.Logf("%s: %s", when, v)
	if err := v.Err(); err != nil {
		s.story(v.Desync)
		s.t.Fatalf("%s: %v\n%s", when, err, v.Summary(20))
	}
	if violations := s.Switch.Violations(); len(violations) > 0 {
		s.t.Fatalf("%s: the switch was sent %d messages against the standard, first: %+v", when, len(violations), violations[0])
	}
}

// breakLeader breaks the leader between two looks at the identifiers, with
// calls in every state up and at least so many events of the switch in the gap.
func (s *stage) breakLeader(when string, how func(*Process), events int) {
	s.t.Helper()
	placed := s.place()
	defer s.clear(placed)
	if err := sleep(s.ctx, 300*time.Millisecond+time.Duration(s.rnd.IntN(700))*time.Millisecond); err != nil {
		s.t.Fatal(err)
	}
	leader, err := s.Cluster.Leader(s.ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	before := s.Switch.Truth() // ahead of the look at the identifiers: calls go on moving
	ids := s.identities()
	xrefs := s.xrefs()
	from := s.Switch.Truth()
	if !slices.ContainsFunc(from.Calls, func(c model.CallTruth) bool {
		return slices.ContainsFunc(c.Connections, func(x model.Party) bool { return x.State == "queued" })
	}) {
		s.t.Log("no call is queued at this moment")
	}
	how(leader)
	for s.Switch.Truth().Seq < from.Seq+uint64(events) {
		s.wholeCall()
	}
	s.recovered()
	s.judge(when)
	after := s.identities()
	same := 0
	for name, id := range ids {
		if now, ok := after[name]; ok {
			same++
			if now != id && s.stayed(before, s.Switch.Truth(), name) && !(s.o.Protocol != "" && joined(s.Switch.Truth(), name)) {
				s.story([]string{fmt.Sprintf("call %d, call %d", id, now)})
				s.t.Errorf("%s: call %s was call %d and is call %d", when, name, id, now)
			}
		}
	}
	for state, name := range placed {
		if after[name] == 0 {
			s.t.Errorf("%s: the %s call %s is gone", when, state, name)
		}
	}
	if same == 0 {
		s.t.Errorf("%s: no call lived through it", when)
	}
	for device, now := range s.xrefs() {
		if !slices.Equal(now, xrefs[device]) {
			s.t.Errorf("%s: the monitors of %s had the cross reference IDs %v and have %v", when, device, xrefs[device], now)
		}
	}
}

// xrefs are the cross reference IDs of each device's monitors, sorted: which of a pair has
// which may change.
func (s *stage) xrefs() map[string][]string {
	all := map[string][]string{}
	for _, c := range s.TServers {
		for device, xref := range c.Xrefs() {
			all[device] = append(all[device], xref)
			slices.Sort(all[device])
		}
	}
	return all
}

// stayed tells whether a monitored device has had a part in a call from one reading
// to another. A call that moved on to other devices altogether while nobody
// listened may come back as a new one, linked to the old.
func (s *stage) stayed(before, after switchsim.Truth, call string) bool {
	parts := func(t switchsim.Truth) (devices []string) {
		for _, c := range t.Calls {
			if c.ID == call {
				for _, x := range c.Connections {
					devices = append(devices, x.Device)
				}
			}
		}
		return devices
	}
	now := parts(after)
	return slices.ContainsFunc(parts(before), func(d string) bool { return slices.Contains(now, d) && slices.Contains(s.Devices, d) })
}

// joined tells whether another call went into a call. What a BroadWorks or an Asterisk calls them
// doesn't say which of our two lives on then: it is the one that was held.
func joined(t switchsim.Truth, call string) bool {
	return slices.ContainsFunc(t.Ended, func(e model.EndedCall) bool { return e.Into == call })
}

func (s *stage) restart(n *Process) {
	s.t.Helper()
	if err := n.Start(); err != nil {
		s.t.Fatal(err)
	}
	limit, cancel := context.WithTimeout(s.ctx, startLimit)
	defer cancel()
	if err := n.WaitReady(limit); err != nil {
		s.t.Fatal(err)
	}
}

// A leader that stands still and comes back reads what waited in its sockets
// and hands it on, if nobody has claimed its link by then.
func TestLeaderIsFrozen(t *testing.T) {
	s := newStage(t, SceneOptions{Rate: times(50.0, 10), Seed: 15})
	for i := range times(5, 2) {
		var frozen *Process
		s.breakLeader(fmt.Sprintf("frozen leader %d", i+1), func(p *Process) {
			if err := p.Signal(syscall.SIGSTOP); err != nil {
				t.Fatal(err)
			}
			frozen = p
			// The frozen node is no side of the comparison; its sockets stay open.
			limit, cancel := context.WithTimeout(s.ctx, startLimit)
			defer cancel()
			if err := s.otherLeader(limit, p); err != nil {
				t.Fatal(err)
			}
			if err := p.Signal(syscall.SIGCONT); err != nil {
				t.Fatal(err)
			}
		}, 20)
		if !frozen.Running() {
			t.Errorf("the node that was frozen ended")
		}
	}
}

// otherLeader waits until another node leads.
func (s *stage) otherLeader(ctx context.Context, not *Process) error {
	for {
		for _, n := range s.Cluster.Nodes {
			if n == not || !n.Running() {
				continue
			}
			if st, err := n.status(ctx); err == nil && st.Applied.IsLeader && len(st.NotReady) == 0 {
				return nil
			}
		}
		if err := sleep(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
}

// transfer moves leadership to a node. It repeats a request that meets an election, or that the
// leader aborts because the node did not catch up within an election timeout.
func (s *stage) transfer(to *Process) {
	s.t.Helper()
	s.until(to.ID+" has taken leadership", func(ctx context.Context) bool {
		leader := s.leader()
		if leader == to {
			return true
		}
		r, err := leader.operator.TransferLeader(ctx, connect.NewRequest(&apipb.TransferLeaderRequest{To: to.ID}))
		if err == nil {
			return r.Msg.To == to.ID
		}
		if !slices.Contains([]connect.Code{connect.CodeAborted, connect.CodeUnavailable, connect.CodeDeadlineExceeded}, connect.CodeOf(err)) {
			s.t.Fatalf("transfer leadership to %s: %v", to.ID, err)
		}
		s.t.Logf("transfer leadership to %s: %v", to.ID, err)
		_ = sleep(ctx, 200*time.Millisecond)
		return false
	})
}

// status is a node's status. A single request expires after 500 ms, which a busy machine can exceed.
func (s *stage) status(p *Process) (st *apipb.StatusResponse) {
	s.t.Helper()
	s.until(p.ID+" reports its status", func(ctx context.Context) bool {
		var err error
		st, err = p.status(ctx)
		return err == nil
	})
	return st
}

// votes waits until the cluster has so many voters.
func (s *stage) votes(want int) {
	s.t.Helper()
	limit, cancel := context.WithTimeout(s.ctx, startLimit)
	defer cancel()
	for {
		votes := 0
		if leader, err := s.Cluster.Leader(limit); err == nil {
			if st, err := leader.status(limit); err == nil {
				for _, m := range st.Members {
					if m.Voter {
						votes++
					}
				}
			}
		}
		if votes == want {
			return
		}
		if err := sleep(limit, 50*time.Millisecond); err != nil {
			s.t.Fatalf("the cluster has %d voters, not %d", votes, want)
		}
	}
}

// named is the call that the switch's interface calls so.
func (t *Truth) named(call string) string {
	if t.tracking != nil {
		return t.tracking[call]
	}
	return call
}
