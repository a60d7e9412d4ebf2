package drill

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// alignTime is how long a hot standby may take until all that it hears is compared
// with what the leader brings.
const alignTime = 10 * time.Second

// Leaders are killed one after the other, each few under another switch. The standby
// heard what the switch said meanwhile: each client is told every event, whole calls
// inside the gap included, once and in order.
func TestLeadersKilledLoseNoEvent(t *testing.T) {
	onlyInSoak(t)
	for seed := range uint64(times(10, 2)) {
		t.Run(fmt.Sprintf("switch %d", seed), func(t *testing.T) {
			onVirtualTime(t, SceneOptions{Rate: times(50.0, 10), Seed: 21 + seed, Journal: true, Serve: "any", Tune: func(o *switchsim.Options) {
				if seed > 0 { // the first has linkage IDs and no habits
					giveHabits(o, rand.New(rand.NewPCG(seed, 0)))
				}
				t.Logf("linkage IDs: %t, names of calls: %s, status: %s, %+v", !o.CSTA.NoLinkage, cmp.Or(o.CSTA.Rename, "the same"), cmp.Or(o.CSTA.StatusRequest, "answered"), o.Habits)
			}}, func(t *testing.T, s *stage) {
				for i := range times(10, 1) {
					if err := sleep(s.ctx, alignTime); err != nil {
						t.Fatal(err)
					}
					since := s.mark()
					s.killLeader(i)
					s.everyEventTold(since)
				}
			})
		})
	}
}

// giveHabits makes a switch as others are, by chance: all of it the standard allows.
func giveHabits(o *switchsim.Options, rnd *rand.Rand) {
	yes := func() bool { return rnd.IntN(2) == 0 }
	o.CSTA.NoLinkage = yes()
	o.Habits = model.Habits{KeepCaller: yes(), CalleeFirst: yes(), CallersConnection: yes()}
	if !o.Habits.CallersConnection { // else nothing says whose connection it is
		o.Habits.TrunkConnections, o.Habits.HideCallers = yes(), yes()
	}
	o.CSTA.StatusRequest = []cstaface.StatusRequest{cstaface.StatusAnswered, cstaface.StatusRefused, cstaface.StatusIgnored}[rnd.IntN(3)]
}

// killLeader kills the leader, lets a whole call pass in the gap, and starts it again.
func (s *stage) killLeader(i int) {
	s.t.Helper()
	var dead *Process
	s.breakLeader(fmt.Sprintf("kill %d", i+1), func(p *Process) {
		p.Kill()
		dead = p
		s.wholeCall()
	}, 20)
	s.restart(dead)
}

// The leader loses the link that it drives, closed or reset, and goes on with the other
// one, whose monitors were up: no event is lost, none is told twice, as after its death.
func TestLinksLostLoseNoEvent(t *testing.T) {
	onlyInSoak(t)
	onVirtualTime(t, SceneOptions{Rate: times(50.0, 10), Seed: 23, Journal: true, Serve: "any", Rename: host.RenameDistinct, Settings: `failback = "manual"`}, func(t *testing.T, s *stage) {
		for i := range times(50, 2) {
			if err := sleep(s.ctx, alignTime+6*time.Second); err != nil { // the link that failed is back after 5 s
				t.Fatal(err)
			}
			since := s.mark()
			if err := s.Switch.Break(switchsim.Fault{Kind: "drop", Link: 1 + i%2, Orderly: i%4 < 2}); err != nil {
				t.Fatal(err)
			}
			s.wholeCall()
			s.recovered()
			s.judge(fmt.Sprintf("loss %d", i+1))
			s.everyEventTold(since)
		}
	})
}
