package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

const standbyProgress = "waiting for the standby of"

// withStartingStandbys restarts both followers, whose standbys then need 50 s for their monitors.
func withStartingStandbys(t *testing.T, bed *testbed.Bed) *rig {
	r := start(t, bed, drill.SceneOptions{Sites: true, Agents: 400, Settings: "monitor_all = true\n"})
	time.Sleep(10 * time.Second)
	r.leader = r.findLeader(t)
	r.breaks(t, switchsim.Fault{Kind: "slow", Services: []string{"MonitorStart"}, DelayMS: 3000})
	for _, n := range r.followers() {
		restart(t, n)
	}
	time.Sleep(5 * time.Second)
	return r
}

func TestSwitchoverWaitsForAStartingStandby(t *testing.T) {
	short.Skip(t)
	for _, command := range []string{"leader transfer", "members drain"} {
		inTurn(t, func(t *testing.T, bed *testbed.Bed) {
			r := withStartingStandbys(t, bed)
			args := strings.Fields(command)
			if command == "members drain" {
				args = append(args, r.leader.ID)
			}
			r.operate(t, 6, "is still starting", append([]string{"--timeout", "10s"}, args...)...)
			r.operate(t, 0, standbyProgress, args...)
			time.Sleep(2 * time.Second)
			last, err := r.Cluster.Operators()[r.findLeader(t).ID].Failover(t.Context(), connect.NewRequest(new(apipb.FailoverRequest)))
			if err != nil {
				t.Fatal(err)
			}
			if f := last.Msg.Failover; f.GetKind() != "planned" || len(f.Gaps) != 1 || f.Gaps[0].Devices != 0 {
				t.Errorf("%s: the failover was %v, want a planned one without a gap", command, f)
			}
		})
	}
}

// The standbys lack their last monitors. A new connection to the better link would lack them all.
func TestNewLeaderKeepsItsPartialCover(t *testing.T) {
	short.Skip(t)
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r := withStartingStandbys(t, bed)
		time.Sleep(40 * time.Second)
		status, err := r.Cluster.Operators()[r.leader.ID].Status(t.Context(), connect.NewRequest(new(apipb.StatusRequest)))
		if err != nil {
			t.Fatal(err)
		}
		i := slices.IndexFunc(status.Msg.Links, func(l *apipb.LinkInfo) bool {
			return l.Node != r.leader.ID && l.Name == "b" && l.Covered > 0 && !l.CoversAll
		})
		if i < 0 {
			t.Fatalf("no follower has partial cover on the lesser link: %v", status.Msg.Links)
		}
		r.operate(t, 0, "is now the leader", "leader", "transfer", "--force", status.Msg.Links[i].Node)
		time.Sleep(30 * time.Second)
		r.operate(t, 0, "no gap", "gaps")
	})
}

func TestForcedTransferDoesNotWaitForAStandby(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r := withStartingStandbys(t, bed)
		if out := r.operate(t, 0, "is now the leader", "leader", "transfer", "--force"); strings.Contains(out, standbyProgress) {
			t.Errorf("the transfer waited:\n%s", out)
		}
	})
}
