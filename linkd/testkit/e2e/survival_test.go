package e2e

import (
	"context"
	"fmt"
	"io"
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

// A script restarts both followers and then stops the leader. Their standbys need 50 s for their
// monitors, which is longer than the overlap of a planned switchover.
func TestLeaderStopsOnceASuccessorCovers(t *testing.T) {
	short.Skip(t)
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r := start(t, bed, drill.SceneOptions{Sites: true, Agents: 400, Settings: "monitor_all = true\n"})
		time.Sleep(10 * time.Second)
		leader := r.findLeader(t)
		r.wantSurvival(t, "Survives the loss of any node, link or site without losing events.", 1)
		r.breaks(t, switchsim.Fault{Kind: "slow", Services: []string{"MonitorStart"}, DelayMS: 3000})
		for _, n := range r.Cluster.Nodes {
			if n != leader {
				restart(t, n)
			}
		}
		time.Sleep(5 * time.Second)
		r.wantSurvival(t, "loss of node "+leader.ID+" would lose events of", 0)

		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		_, err := r.Cluster.Operators()[leader.ID].TransferLeader(ctx, connect.NewRequest(new(apipb.TransferLeaderRequest)))
		if !strings.Contains(fmt.Sprint(err), "is still starting") {
			t.Fatalf("the transfer returned %v, want a refusal", err)
		}

		if err := leader.Terminate(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		last, err := r.Cluster.Operators()[r.findLeader(t).ID].Failover(t.Context(), connect.NewRequest(new(apipb.FailoverRequest)))
		if err != nil {
			t.Fatal(err)
		}
		f := last.Msg.Failover
		if f.GetKind() != "planned" || len(f.Gaps) != 1 || f.Gaps[0].Devices != 0 {
			t.Errorf("the failover was %v, want a planned one without a gap", f)
		}
	})
}

func restart(t *testing.T, n *drill.Process) {
	t.Helper()
	if err := n.Terminate(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := n.Start(); err != nil {
		t.Fatal(err)
	}
	if err := n.WaitReady(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// wantSurvival checks every node's sentence, and the metric for the loss of the leader.
func (r *rig) wantSurvival(t *testing.T, sentence string, gauge int) {
	t.Helper()
	for id, operator := range r.Cluster.Operators() {
		status, err := operator.Status(t.Context(), connect.NewRequest(new(apipb.StatusRequest)))
		if err != nil {
			t.Fatal(err)
		}
		if s := status.Msg.Survival; !strings.Contains(s.GetText(), sentence) || s.Survives != (gauge == 1) {
			t.Errorf("%s reports %v, want %q", id, s, sentence)
		}
	}
	response, err := r.Cluster.HTTP.Get("http://" + r.leader.HTTP + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	metrics, err := io.ReadAll(response.Body)
	want := fmt.Sprintf("holdline_survives_loss{kind=\"node\",name=%q} %d", r.leader.ID, gauge)
	if err != nil || !strings.Contains(string(metrics), want) {
		t.Errorf("the leader's metrics lack %s: %v", want, err)
	}
}
