package setup_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdline/holdline/ctl"
	"github.com/holdline/holdline/linkd/setup"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/switchsim"
)

// cluster runs the files of linkd init on virtual time.
type cluster struct {
	*testing.T
	bed  *testbed.Bed
	seed setup.Seed
}

func newCluster(t *testing.T, b *testbed.Bed) *cluster {
	port, err := b.Listen("127.0.0.1:2999")
	if err != nil {
		t.Fatal(err)
	}
	var o switchsim.Options
	o.Agents, o.CSTA.Links = 2, []net.Listener{port}
	sim, err := switchsim.New(o)
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = sim.Run(t.Context()) }()
	return &cluster{t, b, setup.Seed{CSTA: "127.0.0.1:2999", DNs: "1000-1001", Clients: "127.0.0.1"}}
}

func (c *cluster) path(name string) string { return filepath.Join(c.bed.Dir, name) }

func (c *cluster) init(dir string, o setup.Options) {
	o.Dir = c.path(dir)
	if err := setup.Run(c.Context(), o, setup.NewSystem(nil, io.Discard)); err != nil {
		c.Fatal(err)
	}
}

// start runs the node of a directory until stop is called, or the test ends.
func (c *cluster) start(dir string) (stop func(syscall.Signal)) {
	p, err := c.bed.Start([]string{"linkd", "run", "--config", c.path(dir + "/linkd.hcl")}, c.path(dir+"/log"))
	if err != nil {
		c.Fatal(err)
	}
	stop = func(s syscall.Signal) {
		_ = p.Signal(s) // it may have exited
		_ = p.Wait()
	}
	c.Cleanup(func() { stop(syscall.SIGKILL) })
	return stop
}

// await waits until a node reports the members, a working switch and, if asked, no finding. It returns the cluster's ID.
func (c *cluster) await(dir string, voters, members int, healthy bool) string {
	c.Helper()
	var out strings.Builder
	for range 90 {
		time.Sleep(time.Second)
		out.Reset()
		code := ctl.RunOn(c.Context(), c.bed.Dialer(""), ctl.Std{In: strings.NewReader(""), Out: &out, Err: io.Discard},
			[]string{"linkctl", "--endpoints", c.path(dir + "/data/linkd.sock"), "--json", "status"})
		var s struct {
			Applied struct {
				ID string `json:"cluster_id"`
			}
			Leader   string
			Members  []struct{ Voter bool }
			Switches []struct{ Status string }
		}
		if json.Unmarshal([]byte(out.String()), &s) != nil || healthy && code != 0 || s.Leader == "" || len(s.Switches) != 1 || s.Switches[0].Status != "normal" {
			continue
		}
		votes := 0
		for _, m := range s.Members {
			if m.Voter {
				votes++
			}
		}
		if votes == voters && len(s.Members) == members {
			return s.Applied.ID
		}
	}
	c.Fatalf("want %d voters among %d members: %s", voters, members, &out)
	return ""
}

func TestThreeNodesAndEdgesShareAHost(t *testing.T) {
	testbed.Run(t, func(t *testing.T, b *testbed.Bed) {
		c := newCluster(t, b)
		c.init(".", setup.Options{Nodes: 3, Seed: c.seed})
		c.init(".", setup.Options{From: c.path("n2/linkd.hcl"), Edges: "127.0.0.1"})
		for _, dir := range []string{"n1", "n2", "n3", "edge-127.0.0.1"} {
			c.start(dir)
		}
		c.await("n1", 3, 4, true)
	})
}

// The first node also changes its address, as one that was set up on loopback must.
func TestOneNodeGrowsToThree(t *testing.T) {
	testbed.Run(t, func(t *testing.T, b *testbed.Bed) {
		c := newCluster(t, b)
		c.init("one", setup.Options{Seed: c.seed})
		stop := c.start("one")
		id := c.await("one", 1, 1, true)

		c.init(".", setup.Options{From: c.path("one/linkd.hcl"), Hosts: "127.0.0.1:7410,127.0.0.1,127.0.0.1"})
		stop(syscall.SIGTERM)
		stop = c.start("n1")
		c.start("n2")
		c.start("n3")
		c.await("one", 3, 3, true)

		stop(syscall.SIGKILL)
		if now := c.await("n2", 3, 3, false); now != id || id == "" {
			t.Errorf("cluster %q became %q", id, now)
		}
	})
}

func TestGrownClusterHasItsSitesAndADrainedWitness(t *testing.T) {
	testbed.Run(t, func(t *testing.T, b *testbed.Bed) {
		c := newCluster(t, b)
		c.init("one", setup.Options{Seed: c.seed})
		stop := c.start("one")
		c.await("one", 1, 1, true)
		c.init(".", setup.Options{From: c.path("one/linkd.hcl"), Hosts: "east=127.0.0.1,west=127.0.0.1", Witness: "north=127.0.0.1"})
		stop(syscall.SIGTERM)
		for _, dir := range []string{"n1", "n2", "n3"} {
			c.start(dir)
		}
		c.await("n2", 3, 3, true)

		var out strings.Builder
		ctl.RunOn(c.Context(), b.Dialer(""), ctl.Std{In: strings.NewReader(""), Out: &out, Err: &out},
			[]string{"linkctl", "--endpoints", c.path("n2/data/linkd.sock"), "members"})
		for _, want := range []string{`n1 +east `, `n2 +west `, `n3 +north .*drained`} { // n2 and n3 join in either order
			if !regexp.MustCompile(want).MatchString(out.String()) {
				t.Errorf("the members do not match %s:\n%s", want, &out)
			}
		}
	})
}

func TestAddedSwitchIsLostWithItsSitesNode(t *testing.T) {
	testbed.Run(t, func(t *testing.T, b *testbed.Bed) {
		c := newCluster(t, b)
		c.init(".", setup.Options{Hosts: "east=127.0.0.1,west=127.0.0.1", Witness: "north=127.0.0.1", Seed: c.seed})
		c.start("n1")
		stopWest := c.start("n2")
		c.start("n3")
		c.await("n1", 3, 3, true)
		for _, step := range []struct{ node, name, links, want string }{
			{"n1", "branch", "north=127.0.0.1:2999", "only a witness"},
			{"n1", "branch", "east=127.0.0.1:2998,west=127.0.0.1:2999", "add one switch for each"},
			{"n1", "pbx", "west=127.0.0.1:2999", "without an island at site west"},
			{"n1", "branch", "west=127.0.0.1:2999", "n2 keeps serving switch branch"},
			{"n2", "branch", "west=127.0.0.1:2999", "keeps its settings"},
		} {
			var out strings.Builder
			sys := setup.NewSystem(nil, &out)
			sys.Sockets = b.Dialer("")
			seed := setup.Seed{CSTA: step.links, DNs: "1000", Island: true}
			err := setup.Edit(t.Context(), setup.Changes{File: c.path(step.node + "/linkd.hcl"), AddSwitch: step.name, Seed: seed}, sys)
			if got := fmt.Sprint(&out, err); !strings.Contains(got, step.want) {
				t.Fatalf("%+v: got %s", step, got)
			}
		}
		outOfService := func() string {
			time.Sleep(20 * time.Second)
			var out strings.Builder
			ctl.RunOn(c.Context(), b.Dialer(""), ctl.Std{In: strings.NewReader(""), Out: &out, Err: &out},
				[]string{"linkctl", "--endpoints", c.path("n1/data/linkd.sock"), "dn", "list", "--state", "out_of_service"})
			return out.String()
		}
		if got := outOfService(); strings.Contains(got, "branch") {
			t.Errorf("out of service while n2 runs:\n%s", got)
		}
		stopWest(syscall.SIGKILL)
		if got := outOfService(); !strings.Contains(got, "branch") || strings.Contains(got, "pbx") {
			t.Errorf("want only the DN of branch out of service:\n%s", got)
		}
	})
}

func TestThreeVotersGrowToFive(t *testing.T) {
	testbed.Run(t, func(t *testing.T, b *testbed.Bed) {
		c := newCluster(t, b)
		c.init(".", setup.Options{Nodes: 3, Seed: c.seed})
		stop := map[string]func(syscall.Signal){"n1": c.start("n1"), "n2": c.start("n2"), "n3": c.start("n3")}
		id := c.await("n1", 3, 3, true)

		c.init(".", setup.Options{From: c.path("n2/linkd.hcl"), Nodes: 5})
		c.start("n4")
		c.start("n5")
		c.await("n1", 3, 5, true)
		for _, dir := range []string{"n1", "n2", "n3"} {
			sys := setup.NewSystem(nil, io.Discard)
			sys.Sockets = b.Dialer("")
			if err := setup.Edit(c.Context(), setup.Changes{File: c.path(dir + "/linkd.hcl"), NewPeers: "n4=127.0.0.1:7403,n5=127.0.0.1:7404"}, sys); err != nil {
				t.Fatal(err)
			}
			stop[dir](syscall.SIGTERM)
			stop[dir] = c.start(dir)
			time.Sleep(10 * time.Second)
		}
		c.await("n1", 5, 5, true)

		stop["n1"](syscall.SIGKILL)
		stop["n2"](syscall.SIGKILL)
		if now := c.await("n4", 5, 5, false); now != id {
			t.Errorf("cluster %q became %q", id, now)
		}
	})
}
