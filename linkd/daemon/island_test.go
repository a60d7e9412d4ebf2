package daemon

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/signon"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"github.com/holdline/holdline/transport/lib/loopback"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	simhost "github.com/holdline/holdline/transport/switchsim/host"
)

// cut cuts a node off from the others, or heals that.
func (s *site) cut(id string, off bool) {
	s.Helper()
	file := s.cuts[id]
	if off {
		s.must(os.WriteFile(file, nil, 0o600))
	} else if err := os.Remove(file); !errors.Is(err, os.ErrNotExist) {
		s.must(err)
	}
}

func (s *site) isCut(id string) bool {
	_, err := os.Stat(s.cuts[id])
	return err == nil
}

// start runs a node.
func (s *site) start(id string) {
	log, ended := s.logs[id], make(chan struct{})
	env := newEnvironment(Options{Host: host.System(), Config: s.configs[id], Logger: log, Faults: Faults{CutOff: s.cuts[id]}})
	ctx, stop := context.WithCancel(s.ctx)
	d, err := newDaemon(ctx, env, newHistory(log), func() { s.Errorf("%s discards its data", id) })
	s.must(err)
	s.nodes[id], s.stops[id] = d, func() { stop(); <-ended }
	s.running.Go(func() {
		defer close(ended)
		if err := d.run(ctx); err != nil && ctx.Err() == nil {
			s.Errorf("%s ended: %v", id, err)
		}
	})
}

func (s *site) restart(id string) {
	s.stops[id]()
	s.start(id)
	for _, err := s.ask[id].Status(s.ctx, connect.NewRequest(&apipb.StatusRequest{Local: true})); err != nil && s.ctx.Err() == nil; {
		_, err = s.ask[id].Status(s.ctx, connect.NewRequest(&apipb.StatusRequest{Local: true}))
	}
}

// site is a cluster of three nodes in this process, of which n3 alone serves its switch when it is cut off.
type site struct {
	*testing.T
	ctx     context.Context
	cuts    map[string]string // files: while one is there, its node is cut off
	nodes   map[string]*daemon
	ask     map[string]apipbconnect.OperatorClient
	sides   drill.Sides
	ports   map[string]string // for clients
	configs map[string]*config.Config
	logs    map[string]hclog.Logger
	stops   map[string]func() // end a node, and wait for that
	near    *tserver.TServer  // at n3
	far     *tserver.TServer  // at the others
	running sync.WaitGroup
}

func newSite(t *testing.T, limit time.Duration) *site {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	s := &site{T: t, ctx: ctx, cuts: map[string]string{}, nodes: map[string]*daemon{}, configs: map[string]*config.Config{}, logs: map[string]hclog.Logger{}, stops: map[string]func(){}, ask: map[string]apipbconnect.OperatorClient{}}
	root := t.TempDir() // before the cleanup below, so that it is removed after the nodes have stopped
	t.Cleanup(func() {
		for _, id := range []string{"n1", "n2", "n3"} {
			s.cut(id, false) // so that leadership can be handed over
		}
		cancel()
		s.running.Wait()
	})
	listen := func() net.Listener {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		return l
	}
	ctis, control := []net.Listener{listen(), listen()}, listen()
	sw, err := switchsim.New(switchsim.Options{
		Seed: 7, Agents: 20, Rate: 10, Place: simhost.Options{QueueFrames: 65536}, Control: control, CSTA: cstaface.Options{Links: ctis},
	})
	if err != nil {
		t.Fatal(err)
	}
	s.running.Go(func() { _ = sw.Run(ctx) })
	for _, device := range []string{"1901", "1902", "1903"} { // calls that last
		made, err := sw.Do(switchsim.Move{Action: "inbound", Device: "+4930" + device, To: device})
		if err == nil {
			_, err = sw.Do(switchsim.Move{Action: "answer", Device: device, Call: made.Call})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	s.sides.Switch = control.Addr().String()
	for i := range 20 {
		s.sides.Devices = append(s.sides.Devices, fmt.Sprint(1000+i), fmt.Sprint(1900+i))
	}
	s.sides.Devices = append(s.sides.Devices, "7000", "7001", "7002")

	ids := []string{"n1", "n2", "n3"}
	peers, listeners := "", map[string]string{}
	rafts := map[string]string{}
	for _, id := range ids {
		rafts[id], listeners[id] = loopback.Address(t), loopback.Address(t)
		s.cuts[id] = filepath.Join(root, id+".cut")
		peers += fmt.Sprintf("  peer %q {\n    address = %q\n  }\n", id, rafts[id])
	}
	s.ports = listeners
	plain := api.Plain(nil)
	t.Cleanup(plain.CloseIdleConnections)
	for _, id := range ids {
		dir := filepath.Join(root, id)
		s.must(os.Mkdir(dir, 0o700))
		c, err := config.Parse("linkd.hcl", fmt.Appendf(nil, `
node {
  id          = %[1]q
  site        = "at-%[1]s"
  data_dir    = %[2]q
  api_socket  = %q
  raft_listen = %q
  api_listen  = "127.0.0.1:0"
  http_listen = "127.0.0.1:0"
  timing      = "lan"
}
cluster {
%s}
csta_listener "tservers" {
  address   = %q
  switch    = "pbx"
  serve     = "any"
  strangers = "serve"
}
switch "pbx" {
  edition             = 6
  requests_per_second = 5000
  resync_rate         = 2000
  island              = "n3"
  link "a" {
    address  = %q
    priority = 2
  }
  link "b" {
    address  = %q
  }
  dn_range {
    from = "1000"
    to   = "1019"
  }
  dn_range {
    from         = "4000"
    to           = "4999"
    service_from = "register"
  }
}
`, id, dir, filepath.Join(dir, "sock"), rafts[id], peers, listeners[id], ctis[0].Addr().String(), ctis[1].Addr().String()))
		if err != nil {
			t.Fatal(err)
		}
		log := hclog.New(&hclog.LoggerOptions{Name: id, Level: hclog.LevelFromString(os.Getenv("HOLDLINE_LOG")), Output: os.Stderr})
		if os.Getenv("HOLDLINE_LOG") == "" {
			log = hclog.New(&hclog.LoggerOptions{Name: id, Level: hclog.Off})
		}
		s.configs[id], s.logs[id] = c, log
		s.ask[id] = apipbconnect.NewOperatorClient(plain, api.URL(c.Node.APISocket), connect.WithGRPC())
		s.start(id)
	}
	client := func(name string, links ...string) *tserver.TServer {
		ts := tserver.New(tserver.Options{Name: name, Pair: new(tserver.Pair), Links: links, Devices: s.sides.Devices})
		s.running.Go(func() { ts.Run(ctx) })
		s.must(ts.WaitSynced(ctx))
		return ts
	}
	s.near, s.far = client("near", listeners["n3"]), client("far", listeners["n1"], listeners["n2"])
	return s
}

func (s *site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// await waits for what a node serves from.
func (s *site) await(id, what string, ok func(*fsm.State) bool) {
	s.Helper()
	if _, err := s.nodes[id].serving.WaitFor(s.ctx, ok); err != nil {
		s.Fatalf("%s: never %s", id, what)
	}
}

// same compares what the switch, nodes and their clients say.
func (s *site) same(when string, clients []*tserver.TServer, nodes ...string) {
	s.Helper()
	sides := s.sides
	sides.TServers, sides.Nodes = clients, map[string]apipbconnect.OperatorClient{}
	for _, t := range clients {
		s.must(t.WaitSynced(s.ctx))
	}
	for _, id := range nodes {
		sides.Nodes[id] = s.ask[id]
	}
	for try := 1; ; try++ { // after a short cut nobody may have noticed yet that a link is lost
		v, err := drill.Compare(s.ctx, sides)
		s.must(err)
		if err = v.Err(); err != nil && try < 5 {
			continue
		}
		s.Logf("%s: %v", when, v)
		if err != nil {
			s.Errorf("%v: %s", err, strings.Join(v.Desync, "\n"))
		}
		return
	}
}

// names are the IDs of the calls that a node serves, by what the switch calls them.
func (s *site) names(id string) map[string]uint64 {
	all := map[string]uint64{}
	for c := range s.nodes[id].serving.View().Calls() {
		all[c.Linkage] = c.Id
	}
	return all
}

// leader is who leads those that aren't cut off.
func (s *site) leader() string {
	s.Helper()
	var leader string
	s.awaitRole("n1", "with a leader", func(group.Role) bool {
		for _, id := range []string{"n1", "n2"} {
			if leader = s.nodes[id].node.Role().Leader(); leader != "" && !s.isCut(id) && !s.isCut(leader) {
				return true
			}
		}
		return false
	})
	return leader
}

// awaitRole waits for a condition, which it checks at each change of a node's role.
func (s *site) awaitRole(id, what string, ok func(group.Role) bool) {
	s.Helper()
	for role := s.nodes[id].node.Role(); ; {
		changed := role.Changed() // before the check, or a change in between is missed
		if ok(role) {
			return
		}
		select {
		case <-changed:
		case <-s.ctx.Done():
			s.Fatalf("%s: never %s", id, what)
		}
	}
}

// phones has phones register at a node, one after the other, until the function is called that says which did.
func (s *site) phones(id string) (registered func() []string) {
	desk, stop := signon.New(s.nodes[id].serving, "at-"+id, s.logs[id]), make(chan struct{})
	s.running.Go(func() { desk.Run(s.ctx) })
	said := make(chan []string, 1)
	s.running.Go(func() {
		var all []string
		for every := time.Tick(20 * time.Millisecond); len(all) < 1000; {
			select {
			case <-every:
				dn := fmt.Sprint(4000 + len(all))
				desk.On(signon.Who{Switch: "pbx", DN: dn, By: "phone", From: fsmpb.ServiceFrom_FROM_REGISTER}, time.Hour)
				all = append(all, dn)
				continue
			case <-stop:
			}
			break
		}
		said <- all
	})
	return func() []string { close(stop); return <-said }
}

// oneSide checks that only the island's node has connections to the switch.
func (s *site) oneSide() {
	s.Helper()
	for _, id := range []string{"n1", "n2"} {
		for _, l := range s.nodes[id].serving.links().Status() {
			if l.Via == "" && (l.State == links.Active || l.State == links.StandingBy || l.State == links.Spare || l.State == links.Draining) {
				s.Errorf("%s has link %s open itself: %s", id, l.Name, l.State)
			}
		}
	}
}

// disabled checks that a node which is cut off, and is no island, says so and shows nothing in service.
func (s *site) disabled(id string) {
	s.Helper()
	d := s.nodes[id]
	s.awaitRole(id, "isolated", group.Role.Isolated)
	c, err := net.Dial("tcp", s.ports[id])
	s.must(err)
	defer c.Close()
	said := make([]byte, 4096)
	n, err := c.Read(said)
	s.must(err)
	if !strings.Contains(string(said[:n]), ">disabled<") {
		s.Errorf("a client is told %q", said[:n])
	}
	r, err := s.ask[id].Devices(s.ctx, connect.NewRequest(new(apipb.DevicesRequest)))
	s.must(err)
	if d.serving.isIsland() || len(r.Msg.Devices) == 0 {
		s.Errorf("%s is an island, or has nothing", id)
	}
	for _, dn := range r.Msg.Devices {
		if dn.Service != "OOS" {
			s.Errorf("%s is %s on %s, which is cut off", dn.Id, dn.Service, id)
		}
	}
}

// A node that is cut off serves its switch alone: its clients work, and all there say the same. The others don't drive it.
// Afterwards the cluster has its calls, by their IDs, though its leader is cut off while it takes them in.
func TestAnIslandIsServedAndComesBack(t *testing.T) {
	s := newSite(t, time.Minute)
	began := s.names("n3")
	s.cut("n3", true)
	s.await("n3", "an island", func(v *fsm.State) bool { return v.Island() != nil })
	s.same("cut off", []*tserver.TServer{s.near}, "n3")
	s.oneSide()
	s.await(s.leader(), "without the switch", func(v *fsm.State) bool { sw, _ := v.Switch("pbx"); return !sw.LinkUp })
	kept := 0
	alone := s.names("n3")
	for linkage, id := range alone {
		if was, ok := began[linkage]; ok && was == id {
			kept++
		} else if ok {
			t.Errorf("call %s was %d, and is %d on the island", linkage, was, id)
		}
	}

	registered := s.phones("n3")
	s.cut("n3", false)
	s.awaitRole("n3", "with a leader", group.Role.LeaderKnown)
	first := s.leader()
	s.cut(first, true)
	s.await("n3", "of the cluster again", func(v *fsm.State) bool { return v.Island() == nil })
	phones := registered()
	s.disabled(first)
	s.cut(first, false)
	s.same("healed", []*tserver.TServer{s.near, s.far}, "n1", "n2", "n3")
	s.await("n1", "with all phones that registered while n3 came back", func(v *fsm.State) bool {
		return !slices.ContainsFunc(phones, func(dn string) bool {
			d, _ := v.Device("pbx", dn)
			return d.GetService() != fsmpb.ServiceState_IN_SERVICE
		})
	})
	home := s.names("n1")
	for linkage, id := range home {
		if was, ok := alone[linkage]; ok && was == id {
			kept++
		} else if ok {
			t.Errorf("call %s was %d on the island, and is %d", linkage, was, id)
		}
	}
	if kept < 6 {
		t.Errorf("%d calls outlived a cut, and three lasted for both", kept)
	}
}

// Sites are cut off and heal at random, all three of them or some, for moments and for long, and the island's process
// ends in between: each time all say the same afterwards, and only one node ever reached the switch.
func TestSitesAreCutAgainAndAgain(t *testing.T) {
	if os.Getenv("HOLDLINE_SOAK") == "" {
		t.Skip("takes ten minutes: HOLDLINE_SOAK=1 runs it")
	}
	s := newSite(t, time.Hour)
	seed := uint64(time.Now().UnixNano())
	rnd := rand.New(rand.NewPCG(seed, 0))
	islands := 0
	for i := range 50 {
		var story []string
		for _, id := range []string{"n3", "n1", "n2"} {
			if rnd.IntN(3) > 0 {
				s.cut(id, true)
				story = append(story, "cut "+id)
			}
		}
		for range rnd.IntN(4) {
			pause := time.After(time.Duration(rnd.IntN(4000)) * time.Millisecond)
			<-pause
			s.oneSide()
			if s.nodes["n3"].serving.isIsland() {
				islands++
			}
			id := []string{"n1", "n2", "n3"}[rnd.IntN(3)]
			switch off := !s.isCut(id); {
			case rnd.IntN(8) == 0:
				story = append(story, "restart n3")
				s.restart("n3")
			default:
				story = append(story, fmt.Sprintf("%s: %t", id, off))
				s.cut(id, off)
			}
		}
		for _, id := range []string{"n1", "n2", "n3"} {
			s.cut(id, false)
		}
		s.await("n3", "of the cluster again", func(v *fsm.State) bool { return v.Island() == nil })
		s.same(fmt.Sprintf("seed %d, cut %d (%s)", seed, i, strings.Join(story, ", ")), []*tserver.TServer{s.near, s.far}, "n1", "n2", "n3")
		if t.Failed() {
			t.FailNow()
		}
	}
	if islands == 0 {
		t.Error("there never was an island")
	}
}
