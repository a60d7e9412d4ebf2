package status

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestLeaderlessNodeNamesTheCause(t *testing.T) {
	outdated := finding.NoMajority.New(finding.Unhealthy, "", "run linkd recover; then rejoin", "the data is outdated")
	joining := findings{finding.NotFormed.New(finding.Degraded, "n1", "", "has not joined a cluster yet")}
	unchanged := func(*apipb.StatusResponse) {}
	loseQuorum := func(r *apipb.StatusResponse) {
		lost(r, 1)
		lost(r, 2)
	}
	stall := func(m *apipb.Member) {
		m.Findings = findings{finding.DiskSlow.New(finding.Unhealthy, m.Id, "repair the storage", "has a stalled disk")}
	}
	for name, c := range map[string]struct {
		observer  Observer
		clusterID string
		change    func(*apipb.StatusResponse)
		want      string
	}{
		"rejected copies": {Observer{Formed: true, DataRejected: true, Stalemate: outdated}, "", unchanged,
			"The data is outdated: run linkd recover."},
		"a restart without a quorum": {Observer{Formed: true}, "", loseQuorum,
			"Node n1 cannot reach a quorum, and serves no clients: run linkctl status on another voter's host"},
		"a restart with rejected data": {Observer{Formed: true, DataRejected: true}, "", loseQuorum,
			"Node n1 is excluded from the cluster"},
		"an empty data directory": {Observer{Formed: true, Findings: joining}, "", unchanged,
			"n1 has not joined a cluster yet."},
		"a new cluster lacks a peer": {Observer{}, "", func(r *apipb.StatusResponse) {
			r.Members[0].Unreached = []*apipb.Unreached{{Id: "n3", Address: "n3:7400"}}
		}, "n3 is missing: the cluster forms once every peer is up"},
		"an island": {Observer{}, "c", func(r *apipb.StatusResponse) {
			loseQuorum(r)
			r.Members[0].Findings = findings{finding.NodeAlone.New(finding.Degraded, "n1", "restore the network; wait", "is an island")}
		}, "n1 is an island: restore the network."},
		"another secret": {Observer{}, "c", func(r *apipb.StatusResponse) {
			loseQuorum(r)
			r.Members[1].Error = "it has another secret"
		}, "Node n1 cannot reach a quorum, and serves no clients: compare the nodes' secrets"},
		"an edge with another secret": {Observer{Edge: true}, "c", func(r *apipb.StatusResponse) {
			loseQuorum(r)
			r.Members[1].Error = "it has another secret"
		}, "Edge n1 has lost the cluster, and serves no clients: compare the nodes' secrets"},
		"two stalled disks": {Observer{}, "c", func(r *apipb.StatusResponse) {
			stall(r.Members[1])
			stall(r.Members[2])
		}, "No leader can be elected, because n2 has a stalled disk and n3 has a stalled disk: repair the storage."},
		"an excluded voter and a lost one": {Observer{}, "c", func(r *apipb.StatusResponse) {
			r.Members[1].Findings = findings{finding.NodeOutside.New(finding.Degraded, "n2", "rejoin", finding.Excluded+"it is a copy")}
			lost(r, 2)
		}, "No leader can be elected, because n2 is excluded and n3 is unreachable: bring back n3."},
		"one stalled disk leaves a quorum": {Observer{}, "c", func(r *apipb.StatusResponse) { stall(r.Members[1]) },
			"No leader is elected, so no events or requests are forwarded: all voters respond"},
	} {
		r := well()
		r.Leader, r.Applied.ClusterId, c.observer.ID = "", c.clusterID, "n1"
		for _, m := range r.Members {
			m.Leader = ""
		}
		c.change(r)
		Judge(r, fsm.New().View(), 0, c.observer)
		if r.Health != leaderless || !strings.HasPrefix(r.Verdict.Cause, c.want) {
			t.Errorf("%s: got %s %q, want %q", name, r.Health, r.Verdict.Cause, c.want)
		}
	}
}

func TestCauseIsEmptyWithALeaderAndOtherwiseTheFirstSentence(t *testing.T) {
	if cause := judged(t, "", "pbx-silent").Verdict.Cause; cause != "" {
		t.Errorf("with a leader, the cause is %q", cause)
	}
	if r := judged(t, "", "no-leader n1-down n2-down"); r.Verdict.Cause != r.Survival.Text {
		t.Errorf("the cause is %q, and the first sentence %q", r.Verdict.Cause, r.Survival.Text)
	}
}
