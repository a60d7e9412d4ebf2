package setup

import (
	"testing"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestTServerGetsItsEdgeAndThenTheVoters(t *testing.T) {
	h := newHost(t)
	h.must(Options{Hosts: "east=10.1.0.1,west=10.2.0.1", Witness: "10.3.0.1", Edges: "east=10.1.0.11", Seed: tserverSeed})
	contains(t, h.out.String(), "link-1-name = edge-10.1.0.11 link-2-name = n1 link-3-name = n2 [edge-10.1.0.11]",
		"hostname = 10.1.0.11 port = 1040 priority = 3", "[n2] hostname = 10.2.0.1 port = 1040 priority = 2")
}

func TestEdgeOfAKnownClientNeedsNoAuthorisation(t *testing.T) {
	h := newHost(t)
	h.root = true
	h.must(Options{Seed: tserverSeed})
	h.must(Options{From: "etc/linkd.hcl", Hosts: threeHosts, Edges: "10.1.0.11"})
	contains(t, h.out.String(), "client primary already has 10.1.0.11")
	h.lacks("client add")
}

func TestReplacedEdgeKeepsItsID(t *testing.T) {
	h := newHost(t)
	h.must(Options{Hosts: siteHosts, Seed: tserverSeed})
	old := &apipb.Member{Id: "e1", Edge: true, Address: "10.2.0.11:7401"}
	o := Options{From: "holdline/n1/linkd.hcl", Replace: "e1=10.2.0.12", Site: "west"}
	e := &extension{run: &run{Options: o, sys: h.System}, from: h.load(o.From), members: []*apipb.Member{old}}
	var err error
	if e.layout, err = e.plan(); err != nil {
		t.Fatal(err)
	}
	written := e.layout.written()
	if n := written[0]; len(written) != 1 || n.id != "e1" || n.role != edge || n.address() != "10.2.0.12:7401" || n.site != "west" {
		t.Errorf("%d nodes, and the first is %+v", len(written), n)
	}
	e.printNext(t.Context())
	e.printMovedClients(old)
	contains(t, h.out.String(), "client set --addresses 10.2.0.12 backup")
	h.lacks("--move-peer")
}
