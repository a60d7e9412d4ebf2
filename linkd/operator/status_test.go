package operator

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
)

// threesome is a cluster whose leader is n2. n1 is cut off: it hears nobody, and
// the others can't reach its Raft port. What each node knows is told by its number
// of sessions.
func threesome(t *testing.T) (addresses []string) {
	t.Helper()
	var (
		listeners []net.Listener
		known     []*fsmpb.Node
		members   []raft.Server
	)
	for _, id := range []string{"n1", "n2", "n3"} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		listeners, addresses = append(listeners, l), append(addresses, l.Addr().String())
		known = append(known, &fsmpb.Node{Id: id, ApiAddress: l.Addr().String()})
		members = append(members, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id + ":7400")})
	}
	for i, l := range listeners {
		o := Options{
			NodeID: string(members[i].ID), Raft: with(&fakeRaft{self: members[i].ID, leader: "n2"}), Members: func() []raft.Server { return members },
			Replica: fixed{machine(t, known, []string{"a", "b", "c"}[:i+1]...)},
			Probe: func(_ context.Context, to raft.Server) error {
				if i == 0 || to.ID == "n1" {
					return errors.New("no route to host")
				}
				return nil
			},
		}
		if i == 0 {
			o.Raft = with(&fakeRaft{self: "n1"})
		}
		serve(t, l, o)
	}
	return addresses
}

func statusAt(t *testing.T, timeout time.Duration, endpoints ...string) *apipb.StatusResponse {
	t.Helper()
	c, err := api.NewClient(api.ClientConfig{Endpoints: endpoints, Timeout: timeout})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	r, err := c.Status(t.Context(), &apipb.StatusRequest{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// Whoever is asked, the leader's word counts for the cluster and each member's own
// for itself.
func TestStatusIsWhatEverybodySays(t *testing.T) {
	for _, address := range threesome(t) {
		r := statusAt(t, 5*time.Second, address)
		if r.Applied.Node != "n2" || r.Leader != "n2" || r.Sessions != 2 {
			t.Errorf("%s: %s answers, leader %q, %d sessions: want n2's own word, 2 sessions", address, r.Applied.Node, r.Leader, r.Sessions)
		}
		if len(r.Members) != 3 {
			t.Fatalf("%d members", len(r.Members))
		}
		for _, m := range r.Members {
			want := map[string]string{"n1": "", "n2": "n2", "n3": "n2"}[m.Id]
			if m.Leader != want || m.Error != "" {
				t.Errorf("%s follows %q (%s), want %q", m.Id, m.Leader, m.Error, want)
			}
			if want := map[string]uint64{"n1": 2, "n2": 1}[m.Id]; m.Behind != want {
				t.Errorf("%s is %d entries behind, want %d", m.Id, m.Behind, want)
			}
			lost := func(u *apipb.Unreached) bool {
				return u.Id == "n1" && u.Address == "n1:7400" && u.Error == "no route to host"
			}
			if m.Id != "n1" && (len(m.Unreached) != 1 || !slices.ContainsFunc(m.Unreached, lost)) {
				t.Errorf("%s can't reach %v, want n1", m.Id, m.Unreached)
			}
		}
	}
}

// A host that takes connections and says nothing costs neither the answer nor the
// time of the one who asks.
func TestASilentMemberIsNamed(t *testing.T) {
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	known := []*fsmpb.Node{{Id: "n1", ApiAddress: l.Addr().String()}, {Id: "n2", ApiAddress: silent.Addr().String()}}
	serve(t, l, Options{
		NodeID: "n1", Raft: with(&fakeRaft{self: "n1", leader: "n1"}), Replica: fixed{machine(t, known)},
		Members: func() []raft.Server { return []raft.Server{{ID: "n1"}, {ID: "n2"}} },
	})
	// Each endpoint gets half, which ends before a node's own wait for another one would.
	r := statusAt(t, 2*ask, silent.Addr().String(), l.Addr().String())
	if m := status.MemberOf(r, "n2"); m.State != "unreachable" || m.Error != "no response in time" {
		t.Errorf("n2 is %s: %q", m.State, m.Error)
	}
}

func TestExcludedMemberPutsNoOtherBehind(t *testing.T) {
	exclusion := []*apipb.Finding{finding.NodeOutside.New(finding.Degraded, "n3", "", finding.Excluded+"it has another history")}
	members := []*apipb.Member{{Applied: 100, Leader: "n1"}, {Applied: 98, Leader: "n1"}, {Applied: 5000, Findings: exclusion}}
	countBehind(members)
	for i, want := range []uint64{0, 2, 0} {
		if members[i].Behind != want {
			t.Errorf("member %d is %d behind, want %d", i+1, members[i].Behind, want)
		}
	}
}
