package status

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestEdgeFindingsLeaveTheClusterHealthy(t *testing.T) {
	for name, c := range map[string]struct {
		edge   *apipb.Member
		level  uint32
		health string
		want   []string
	}{
		"healthy":                {&apipb.Member{Leader: "n1", Term: 7}, 12, finding.OK, nil},
		"down":                   {&apipb.Member{Error: "connection refused"}, 12, finding.Degraded, []string{"edge_unreachable"}},
		"down during an upgrade": {&apipb.Member{Error: "connection refused"}, 11, finding.Degraded, []string{"edge_unreachable", "edge_outdated"}},
		"one voter unreachable":  {&apipb.Member{Leader: "n1", Term: 7, Unreached: []*apipb.Unreached{{Id: "n2"}}}, 12, finding.Degraded, []string{"edge_unreachable"}},
		"own finding":            {&apipb.Member{Findings: []*apipb.Finding{finding.DiskNearlyFull.New(finding.Unhealthy, "e1", "linkctl members remove e1", "")}}, 12, finding.Unhealthy, []string{"disk_nearly_full"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := well()
			c.edge.Id, c.edge.Edge = "e1", true
			r.Members = append(r.Members, c.edge)
			m := machine(t, []*fsmpb.Node{{Id: "n1", Level: 12}, {Id: "e1", Level: c.level, Edge: true}})
			judge(r, m.View())
			var got []string
			for _, f := range r.Findings {
				if got = append(got, f.Name); !f.Edge || f.Node != "e1" || !strings.Contains(f.Todo, "linkctl members remove e1") {
					t.Errorf("finding %v", f)
				}
			}
			if r.Health != finding.OK || r.EdgeHealth != c.health || len(r.Members) != 4 || !slices.Equal(got, c.want) {
				t.Errorf("health %s, edges %s, %d members, findings %q", r.Health, r.EdgeHealth, len(r.Members), got)
			}
		})
	}
}
