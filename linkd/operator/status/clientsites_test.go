package status

import (
	"slices"
	"testing"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestAbsentClientKeepsItsSite(t *testing.T) {
	const itsHost, otherHost = "192.0.2.1:7400", "192.0.2.9:7400"
	for name, test := range map[string]struct {
		commands, edge string
		rememberedBy   []string
		want           string
	}{
		"edge on its host":      {"add alarm", itsHost, nil, "north"},
		"last on a remote node": {"add session moved", itsHost, nil, "north"},
		"session":               {"add session moved", otherHost, []string{"n1"}, "west"},
		"memory":                {"add", otherHost, []string{"n1"}, "east"},
		"memories of two sites": {"add", otherHost, []string{"n1", "n2"}, ""},
		"only an alarm":         {"add alarm", otherHost, nil, ""},
	} {
		v, r := withEdge(t, test.commands)
		for _, m := range r.Members {
			m.Site, m.ListenersKnown = v.SiteOfNode(m.Id), true
		}
		MemberOf(r, "e1").Address = test.edge
		r.Clients = nil
		for _, node := range test.rememberedBy {
			r.Clients = append(r.Clients, &apipb.ClientStatus{Name: "ts", Configured: true, State: clientAway, Node: node})
		}
		if got := clientsOf(v, r); len(got) != 1 || got[0].Site != test.want || got[0].Node != "" {
			t.Errorf("%s: got %v, want site %q and no node", name, got, test.want)
		}
	}
}

func TestLostSiteExplainsAClientWithoutASession(t *testing.T) {
	v, r := withEdge(t, "add alarm cut cut-edge")
	lost(r, 2)
	edge := MemberOf(r, "e1")
	edge.Address, edge.Site = "192.0.2.1:7400", "north"
	judge(r, v)
	i := slices.IndexFunc(r.Findings, finding.ClientAbsent.Matches)
	if i < 0 || r.Findings[i].LostSite != "north" {
		t.Errorf("the absence does not follow from the loss of north: %v", r.Findings)
	}
}
