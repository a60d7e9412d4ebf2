package setup

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/support/fixture"
)

const (
	twoSites   = "east=192.0.2.100,west=192.0.2.2"
	threeSites = twoSites + ",north=192.0.2.3"
)

// wantNodes compares the site and role of the nodes in some directories.
func (h *host) wantNodes(want string, dirs ...string) {
	h.t.Helper()
	var all []string
	for _, dir := range dirs {
		n := h.load(dir + "/linkd.hcl").Node
		all = append(all, n.Site+" "+n.Role)
	}
	if got := strings.Join(all, ", "); got != want {
		h.t.Errorf("the nodes are %q, want %q", got, want)
	}
}

func TestNewAndGrownClustersGetTheirSites(t *testing.T) {
	for want, o := range map[string]Options{
		"east voter, west voter, north voter":     {Hosts: threeSites},
		"east voter, west voter, north witness":   {Hosts: twoSites, Witness: "north=[2001:db8::3]:7410"},
		"east voter, west voter, witness witness": {Hosts: twoSites, Witness: "192.0.2.3"},
	} {
		for _, first := range []string{"", "east"} {
			h := newHost(t)
			h.must(Options{Hosts: o.Hosts, Witness: o.Witness, Dir: "new", Seed: lanAsterisk})
			h.wantNodes(want, "new/n1", "new/n2", "new/n3")
			h.must(Options{Site: first, Seed: lanAsterisk})
			h.must(Options{Hosts: o.Hosts, Witness: o.Witness, Dir: "grown", From: "holdline/linkd.hcl"})
			h.wantNodes(want, "grown/n1", "grown/n2", "grown/n3")
			h.lacks("its loss stops")
		}
	}
}

func TestLaterNodesInheritNeitherSiteNorRole(t *testing.T) {
	h := newHost(t)
	h.must(Options{Hosts: "east=127.0.0.1,west=127.0.0.1", Witness: "north=127.0.0.1", Asterisk: "127.0.0.1", Clients: "127.0.0.1"})
	contains(t, h.out.String(), "connect to 127.0.0.1:1040, 127.0.0.1:1041.")
	h.must(Options{From: "holdline/n3/linkd.hcl", Replace: "n2", Site: "west", Dir: "a"})
	h.must(Options{From: "holdline/n1/linkd.hcl", Replace: "n3", Witness: "south=127.0.0.1", Dir: "b"})
	h.must(Options{From: "holdline/n3/linkd.hcl", Edges: "branch=127.0.0.1", Dir: "c"})
	h.wantNodes("west voter, south witness, branch edge", "a/n2", "b/n3", "c/edge-127.0.0.1")
}

func TestEdgeWithoutASiteTakesThatOfTheExistingNode(t *testing.T) {
	h := newHost(t)
	h.root, h.systemd = true, true
	h.must(Options{Site: "east", Seed: lanAsterisk})
	h.must(Options{From: "etc/linkd.hcl", Hosts: threeSites, Dir: "grown"})
	h.write("etc/linkd.hcl", h.files()["grown/n1/linkd.hcl"])
	h.must(Options{From: "etc/linkd.hcl", Edges: "192.0.2.7,west=192.0.2.8", Dir: "a"})
	h.wantNodes("east edge, west edge", "a/edge-192.0.2.7", "a/edge-192.0.2.8")
	contains(t, h.out.String(), "Assuming that edge-192.0.2.7 is at site east, like n1")
	h.lacks("Assuming that edge-192.0.2.8")
	h.must(Options{From: "etc/linkd.hcl", Edges: "192.0.2.9", Site: "north", Dir: "b"})
	h.wantNodes("north edge", "b/edge-192.0.2.9")
}

func TestInterviewOffersAWitnessForTwoSites(t *testing.T) {
	h := newHost(t)
	h.answer("Nodes", twoSites, "Witness", "north=192.0.2.3", "Edges", "")
	l, err := (&run{sys: h.System, interview: true}).askLayout(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if n := l.nodes[2]; n.role != witness || n.site != "north" {
		t.Errorf("the third node is %+v", n)
	}
}

func TestLinksGetTheirSites(t *testing.T) {
	h := newHost(t)
	h.must(Options{Hosts: threeSites, CSTA: "east=192.0.2.5:1040,wets=192.0.2.6:1040,192.0.2.7:1040", DNs: "1000"})
	var got []string
	for _, l := range h.load("holdline/n3/linkd.hcl").Switches[0].Links {
		got = append(got, l.Site+"="+l.Address)
	}
	contains(t, strings.Join(got, ","), "east=192.0.2.5:1040,wets=192.0.2.6:1040,=192.0.2.7:1040")
	contains(t, h.out.String(), "site wets has a link but no voter")
	h.lacks("site east has")
}

func TestSiteWithTheMajorityGetsAWarning(t *testing.T) {
	h := newHost(t)
	h.must(Options{Hosts: twoSites + ",west=192.0.2.3", Seed: lanAsterisk})
	contains(t, h.out.String(), "site west has 2 of the 3 voters")
}

func TestMistakesInSitesWriteNothing(t *testing.T) {
	h := newHost(t)
	h.must(Options{Site: "east", Dir: "one", Seed: lanAsterisk})
	before := h.files()
	create := func(o Options) error { o.Seed = lanAsterisk; return h.run(o) }
	grow := func(o Options) error { o.From = "one/linkd.hcl"; return h.run(o) }
	for want, err := range map[string]error{
		"or a --witness":         create(Options{Hosts: twoSites}),
		"an even number":         create(Options{Hosts: threeSites, Witness: "192.0.2.4"}),
		"takes one host":         create(Options{Hosts: twoSites, Witness: ","}),
		"shares site west":       create(Options{Hosts: twoSites, Witness: "west=192.0.2.3"}),
		"a valid site":           create(Options{Hosts: twoSites + ",=192.0.2.3"}),
		"SITE=192.0.2.3":         create(Options{Hosts: twoSites + ",192.0.2.3"}),
		"SITE=192.0.2.9":         create(Options{Hosts: threeSites, Edges: "192.0.2.9"}),
		"SITE=192.0.2.2":         grow(Options{Hosts: threeHosts}),
		"at site east, not west": grow(Options{Hosts: "west=192.0.2.2,east=192.0.2.100,north=192.0.2.3"}),
	} {
		if !errors.Is(err, ErrInput) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if !maps.Equal(before, h.files()) {
		t.Error("a file was written")
	}
}

func TestCertificateIsCopiedOnlyToHostsThatItNames(t *testing.T) {
	cert, key := fixture.Certificate(t, "127.0.0.1", "192.0.2.2")
	h := newHost(t)
	h.must(Options{Asterisk: "192.0.2.5", Listeners: "app"})
	pair := fmt.Sprintf("cert = %q\nkey = %q\n", cert, key)
	text := strings.Replace(h.files()["holdline/linkd.hcl"], `app_listener "app" {`, fmt.Sprintf("app_listener \"app\" {\ntls {\n%sca = %q\n}", pair, cert), 1)
	h.write("holdline/linkd.hcl", text+"https {\n"+pair+"}\n")
	h.must(Options{From: "holdline/linkd.hcl", Hosts: threeHosts, Dir: "more"})
	files := h.files()
	for _, name := range []string{"app.cert", "app.key", "https.cert", "https.key"} {
		if files["more/n2/"+name] == "" || files["more/n3/"+name] != "" {
			t.Errorf("%s must be copied to n2 only", name)
		}
		contains(t, files["more/n3/linkd.hcl"], "/etc/holdline/"+name)
		contains(t, h.out.String(), "more/n3/"+name)
	}
	contains(t, files["more/n3/app.ca"], "CERTIFICATE")
	contains(t, h.out.String(), "n1 has a certificate in https that does not match the advertised address 192.0.2.100")
}
