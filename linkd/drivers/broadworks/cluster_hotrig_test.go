package broadworks_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// hotRig is the nodes a, b and c with hot_standby, on the least helpful server. Node a leads.
type hotRig struct {
	*linktest.Router
	// since is the start of the feed's records that count, and played has the events that they must contain.
	since  fsm.Position
	played map[string][]string
	steps  int
}

// hotSetup changes a hotRig before its nodes start.
type hotSetup struct {
	server   func(*switchsim.Options)
	settings map[string]string
}

func withHotStandby(t *testing.T, setup hotSetup, test func(*testing.T, *hotRig)) {
	synctest.Test(t, func(t *testing.T) {
		rig := linktest.NewUnstarted(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Xsi.LeastHelpful, o.Agents, o.Queues, o.Manual = true, 2, 1, 4
			if setup.server != nil {
				setup.server(o)
			}
		}, "a", "b", "c")
		defer rig.Close()
		rig.Configure("hot_standby", "true")
		for name, value := range setup.settings {
			rig.Configure(name, value)
		}
		rig.LeadWithTransfers(nil)
		r := &hotRig{Router: &linktest.Router{Rig: rig}, since: rig.End(), played: make(map[string][]string)}
		test(t, r)
	})
}

// callSteps are those of each played call.
var callSteps = []struct{ action, event string }{
	{"inbound", "delivered"}, {"answer", "established"}, {"hold", "held"}, {"retrieve", "retrieved"},
	{"hold", "held"}, {"retrieve", "retrieved"}, {"clear", "connectionCleared"},
}

// play has the phones 1900 to 1902 take turns with the steps of their calls, ten times a second.
func (r *hotRig) play(d time.Duration) {
	const phones = 3
	for end := time.Now().Add(d); time.Now().Before(end); r.steps++ {
		phone, step := fmt.Sprint(1900+r.steps%phones), callSteps[r.steps/phones%len(callSteps)]
		move := switchsim.Move{Action: step.action, Device: phone}
		if step.action == "inbound" {
			move.Device, move.To = fmt.Sprintf("+1900555%04d", r.steps), phone
		}
		r.Do(move)
		r.played[phone] = append(r.played[phone], step.event)
		time.Sleep(100 * time.Millisecond)
	}
}

// wantGaps requires gaps at exactly some devices, and each played event once at the others.
func (r *hotRig) wantGaps(devices ...string) {
	r.T.Helper()
	time.Sleep(3 * time.Second)
	if gaps := slices.Sorted(maps.Keys(r.ReportedGaps(r.since))); !slices.Equal(gaps, devices) {
		r.T.Errorf("gaps at %q, want them at %q", gaps, devices)
	}
	r.wantEveryLossReported()
}

func (r *hotRig) wantEveryLossReported() {
	r.T.Helper()
	gaps, told := r.ReportedGaps(r.since), r.Told(r.since)
	for phone, played := range r.played {
		if !gaps[phone] && !gaps[""] && !slices.Equal(told[phone], played) {
			r.T.Errorf("phone %s has no gap, and the events\n%v, want\n%v", phone, told[phone], played)
		}
	}
	r.CompareXsi()
}

func (r *hotRig) covers(node string) bool { return len(r.Nodes[node].Continuing()) > 0 }

func (r *hotRig) awaitCover(limit time.Duration, nodes ...string) {
	r.T.Helper()
	end := time.Now().Add(limit)
	for _, node := range nodes {
		for !r.covers(node) {
			if time.Now().After(end) {
				r.T.Fatalf("node %s has no cover after %v: %+v", node, limit, r.Nodes[node].Links.Status())
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
}

// wantSubscriptions checks the number of each application's subscriptions.
func (r *hotRig) wantSubscriptions(want map[string]int) {
	r.T.Helper()
	if got := r.subscriptions(); !maps.Equal(got, want) {
		r.T.Errorf("the server has the subscriptions %v, want %v", got, want)
	}
}

func (r *hotRig) subscriptions() map[string]int {
	counts := make(map[string]int)
	for _, s := range r.Sim.Xsi().Subscriptions {
		counts[s.Application]++
	}
	return counts
}

// findings lists the names of a node's notes for status.
func (r *hotRig) findings(node string) (names []string) {
	for _, link := range []string{"l1", "l2"} {
		for _, b := range r.Nodes[node].Links.BrokenAssumptions(link) {
			names = append(names, b.Name)
		}
	}
	return names
}

// crash kills a leader during calls, and has another node lead half a second later.
func (r *hotRig) crash(from, to string) {
	r.Nodes[from].Kill()
	r.play(500 * time.Millisecond)
	r.Nodes[to].Lead()
	r.play(2 * time.Second)
}
