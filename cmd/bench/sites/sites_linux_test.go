package sites

import (
	"context"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/holdline"
	"github.com/holdline/holdline/cmd/bench/rig/hosts"
	"github.com/holdline/holdline/cmd/bench/traffic/loadswitch"
	"github.com/holdline/holdline/cmd/bench/traffic/tserver"
)

const (
	stations  = 40
	eventGap  = 20 * time.Millisecond
	roundTrip = 30 * time.Millisecond
	lasts     = 10 * time.Second // each fault, at least
)

// roles are the addresses of the nodes when a fault begins.
type roles struct{ leader, second, third string }

// In each case a client with a connection to every node must receive new events while the fault lasts,
// and every event in the end. The bound on gaps holds on an idle machine, so only HOLDLINE_IDLE checks it.
var cases = map[string]struct {
	witness bool // third is drained and has no path to the switch
	bound   time.Duration
	inject  func(*hosts.WAN, roles)
}{
	"silent-leader": {false, 2 * time.Second, func(w *hosts.WAN, r roles) { cut(w, r.leader, r.second, r.third, hosts.WANSwitch, hosts.WANGateway) }},
	"switch-path":   {false, 4 * time.Second, func(w *hosts.WAN, r roles) { cut(w, r.leader, hosts.WANSwitch) }},
	"bridge":        {false, 4 * time.Second, func(w *hosts.WAN, r roles) { cut(w, r.leader, r.second, hosts.WANSwitch) }},
	"witness-cut":   {true, 5 * time.Second, func(w *hosts.WAN, r roles) { cut(w, r.leader, r.second, hosts.WANSwitch) }},
	"firewall":      {false, 4 * time.Second, func(w *hosts.WAN, _ roles) { w.Forget() }},
	"packet-loss":   {false, 2 * time.Second, func(w *hosts.WAN, _ roles) { w.Lose(0.02) }},
	"one-way": {false, 3 * time.Second, func(w *hosts.WAN, r roles) {
		for _, to := range []string{r.second, r.third, hosts.WANSwitch} {
			w.Block(r.leader, to)
		}
	}},
}

func cut(w *hosts.WAN, a string, others ...string) {
	for _, b := range others {
		w.Cut(a, b)
	}
}

func TestSites(t *testing.T) {
	for name := range cases {
		inNamespace(t, name, func(t *testing.T) { run(t, name) })
	}
}

// inNamespace runs a subtest in a copy of this process that has a network namespace of its own.
func inNamespace(t *testing.T, name string, test func(*testing.T)) {
	if os.Getenv("SITES_LINKD") == "" {
		t.Skip("make test-sites runs it")
	}
	only := "-test.run=^" + t.Name() + "$/^" + name + "$"
	t.Run(name, func(t *testing.T) {
		if os.Getenv("SITES_INSIDE") != "" {
			test(t)
			return
		}
		cmd := exec.Command(os.Args[0], "-test.v", "-test.timeout=5m", only)
		cmd.Env = append(os.Environ(), "SITES_INSIDE=1")
		must(t, hosts.Inside(cmd))
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		_, result, _ := strings.Cut(string(out), "result: ")
		result, _, _ = strings.Cut(result, "\n")
		t.Log(result)
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func allStations() (numbers []string) {
	for slot := range stations {
		numbers = append(numbers, loadswitch.Number(slot))
	}
	return numbers
}

func run(t *testing.T, name string) {
	c := cases[name]
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	wan, err := hosts.Sites(ctx, 3, roundTrip)
	must(t, err)
	listener, err := net.Listen("tcp", net.JoinHostPort(hosts.WANSwitch, "0"))
	must(t, err)
	sw := loadswitch.Start(listener, stations)
	defer sw.Close()
	cluster, err := holdline.Start(ctx, holdline.Options{Linkd: os.Getenv("SITES_LINKD"), Dir: t.TempDir(), Hosts: wan.Hosts, Link: sw.Address(), Stations: stations})
	must(t, err)
	defer func() {
		if cluster.Close(); t.Failed() {
			for _, n := range cluster.Nodes {
				log, _ := os.ReadFile(n.Log)
				t.Logf("log of %s:\n%s", n.ID, log)
			}
		}
	}()
	var addresses []string
	for _, n := range cluster.Nodes {
		addresses = append(addresses, n.Any)
	}
	heard := tserver.NewHeard(sw.Sent)
	client := tserver.NewAttached(addresses, allStations(), heard)
	running.Go(func() { client.Run(ctx) })
	must(t, client.WaitReady(ctx))
	leader, err := cluster.Settled(ctx, nil)
	must(t, err)
	var others []*holdline.Node
	for _, n := range cluster.Nodes {
		if n != leader {
			others = append(others, n)
		}
	}
	r := roles{leader.Host.Address, others[0].Host.Address, others[1].Host.Address}
	if c.witness {
		must(t, cluster.Drain(ctx, leader, others[1]))
		wan.Cut(r.third, hosts.WANSwitch)
	}

	var sent atomic.Uint64
	calls, hangUp := context.WithCancel(ctx)
	var calling sync.WaitGroup
	calling.Go(func() {
		for ; calls.Err() == nil; time.Sleep(eventGap) {
			sw.Next(int(sent.Add(1))%stations, 0)
		}
	})
	must(t, cluster.Covered(ctx, leader))
	heard.Watch()
	c.inject(wan, r)
	time.Sleep(lasts)
	select {
	case <-heard.After(sw.Now()):
	case <-ctx.Done():
		t.Error("the client received no new event while the fault lasted")
	}
	from, to := heard.Gap()
	gap := max(to.Sub(from), time.Since(heard.Last()))
	wan.Heal()
	_, err = cluster.Settled(ctx, nil)
	hangUp()
	calling.Wait()
	must(t, err)
	received, _ := heard.Counts()
	for ; received < sent.Load() && ctx.Err() == nil; received, _ = heard.Counts() {
		time.Sleep(eventGap)
	}
	t.Logf("result: longest gap %s (bound %s), %d of %d events", gap.Round(10*time.Millisecond), c.bound, received, sent.Load())
	if received != sent.Load() {
		t.Errorf("the client received %d events, want %d", received, sent.Load())
	}
	if os.Getenv("HOLDLINE_IDLE") != "" && gap > c.bound {
		t.Errorf("the longest gap was %s, want at most %s", gap, c.bound)
	}
}
