package drill

import (
	"context"
	"slices"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/api/apipb"
)

// sites is what a node says of each site: how many of its DNs that somebody signs on for are in service.
func (s *stage) sites(ctx context.Context, at *Process) map[string]uint32 {
	r, err := at.operator.Sites(ctx, connect.NewRequest(&apipb.SitesRequest{}))
	if err != nil {
		return nil
	}
	served := make(map[string]uint32)
	for _, i := range r.Msg.Sites {
		served[i.Name] = i.Dns - i.OutOfService
	}
	return served
}

// await waits until a node says so of the sites, east, west and north.
func (s *stage) await(what string, at *Process, want ...uint32) {
	s.t.Helper()
	s.until(what+": "+at.ID, func(ctx context.Context) bool {
		served := s.sites(ctx, at)
		for i, name := range siteNames {
			if served[name] != want[i] {
				return false
			}
		}
		return true
	})
}

// A site is cut off, the leader's as well as another one, or all are: a majority goes on without its people, and
// has them back once it is healed; the others show nobody in service. Nothing is lost of the calls.
func TestASiteIsCutOff(t *testing.T) {
	short.Skip(t)
	onVirtualTime(t, SceneOptions{Rate: times(20.0, 5), Agents: 50, Seed: 15, Serve: "any", Timing: "lan", Sites: true}, func(t *testing.T, s *stage) {
		for _, n := range s.Cluster.Nodes {
			s.await("all are signed on", n, signedOn, signedOn, signedOn)
		}
		for i := range times(50, 2) {
			leader := s.index(s.leader())
			off := [][]int{{leader}, {(leader + 1) % 3}, {0, 1, 2}}[i%3]
			if slices.Contains(off, leader) { // a younger standby cannot fill the gap
				if err := sleep(s.ctx, alignTime); err != nil {
					t.Fatal(err)
				}
			}
			want := []uint32{signedOn, signedOn, signedOn}
			for _, n := range off {
				t.Logf("%s is cut off", s.Cluster.Nodes[n].Site)
				if err := s.Cluster.Nodes[n].CutOff(true); err != nil {
					t.Fatal(err)
				}
				want[n] = 0
			}
			for n, node := range s.Cluster.Nodes {
				if slices.Contains(off, n) {
					s.await("cut off", node, 0, 0, 0)
				} else {
					s.await("without the others", node, want...)
				}
			}
			for _, n := range off {
				if err := s.Cluster.Nodes[n].CutOff(false); err != nil {
					t.Fatal(err)
				}
			}
			for _, n := range s.Cluster.Nodes {
				s.await("healed", n, signedOn, signedOn, signedOn)
			}
			s.judge("healed")
		}
	})
}

func (s *stage) index(of *Process) int {
	for i, n := range s.Cluster.Nodes {
		if n == of {
			return i
		}
	}
	return -1
}
