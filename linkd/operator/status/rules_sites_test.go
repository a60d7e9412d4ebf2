package status

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestUnknownPreferredSite(t *testing.T) {
	nodes := []*fsmpb.Node{{Id: "n1", Site: "east"}, {Id: "n2", Site: "west"}, {Id: "n3"}}
	for _, c := range []struct {
		site        string
		known, want int
	}{{"", 3, 0}, {"west", 3, 0}, {"default", 3, 0}, {"wset", 3, 1}, {"north", 2, 0}} {
		s := newSnapshot(well(), machine(t, nodes[:c.known]).View(), 0)
		s.observer.PreferredSite = c.site
		if found := unknownPreferredSite(s); len(found) != c.want {
			t.Errorf("preferred_site %q with %d nodes known: findings %v, want %d", c.site, c.known, found, c.want)
		}
	}
}

func TestLostSiteWithoutDNsIsReported(t *testing.T) {
	m, apply := threeSiteMachine(t)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_NodesReached{NodesReached: &fsmpb.NodesReached{Term: 1, Lost: []string{"n3"}}}})
	r := well()
	if found := lostSites(newSnapshot(r, m.View(), 0)); found != nil {
		t.Errorf("its node responds again, but got %v", found)
	}
	lost(r, 2)
	if found := lostSites(newSnapshot(r, m.View(), 0)); len(found) != 1 || found[0].Object != "north" {
		t.Errorf("got %v, want site north", found)
	}
}
