package sites

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/hosts"
	"github.com/holdline/holdline/cmd/bench/rig/process"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// The hosts of a centre. Each edge shares its host with a T-Server.
const (
	n1 = iota
	n2
	n3
	eastEdge
	westEdge
)

// The kinds of link, as centre.links reports them.
const (
	noLink    = "none"
	edgeLink  = "edge"
	voterLink = "voter"
	lastLink  = "switch"
)

const (
	agents     = 20
	routePoint = "6000"
	switchPort = hosts.WANSwitch + ":2040"
	// connectTimeout and the settings are those of docs/guides/tserver.md. linkd init sets relay.
	connectTimeout   = 5 * time.Second
	listenerSettings = `resume = "snapshot"`
	switchSettings   = `call_ids = "decimal"
		reconnect_max = "2s"
		dn "` + routePoint + `" { kind = "route_point" }`
)

// centre is a T-Server pair under calls. Each has links to its edge, to the voters and to the switch, which
// allows one router.
type centre struct {
	*installation
	wan     *hosts.WAN
	sw      *switchsim.Switch
	ha      *tserver.HA
	pair    []*tserver.TServer
	devices []string
	routed  atomic.Int64 // counts the pair's route requests
	results []string

	mu        sync.Mutex
	lastEvent time.Time     // that the primary has received
	pause     time.Duration // the longest between two such events, in the present step
}

// newCentre starts the nodes with a program, and the voters at the given sites.
func newCentre(t *testing.T, linkd string, sites ...string) *centre {
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	ctx, cancel := context.WithTimeout(t.Context(), 280*time.Second)
	t.Cleanup(cancel)
	wan, err := hosts.Sites(ctx, westEdge+1, roundTrip)
	must(t, err)
	c := &centre{wan: wan, sw: newSwitch(t), ha: &tserver.HA{ConnectTimeout: connectTimeout}}
	running.Go(func() { _ = c.sw.Run(ctx) })
	for i := range agents {
		c.devices = append(c.devices, fmt.Sprint(1000+i))
	}
	var located []string
	for i, site := range append(sites, "east", "west") {
		located = append(located, site+"="+wan.Hosts[i].Address)
	}
	edges := strings.Join(located[voters:], ",")
	c.installation = initialise(ctx, t, wan.Hosts, "--hosts", strings.Join(located[:voters], ","), "--edges", edges, "--clients", edges,
		"--csta", switchPort, "--dns", strings.Join(c.devices, ","))
	for i := range c.hosts {
		c.edit(i, `switch "pbx" {`, "switch \"pbx\" {\n"+switchSettings, `csta_listener "csta" {`, "csta_listener \"csta\" {\n"+listenerSettings)
		c.start(i, linkd)
	}
	c.statusWait(eastEdge)
	c.statusWait(westEdge)
	c.pair = []*tserver.TServer{c.newTServer(eastEdge), c.newTServer(westEdge)}
	for _, server := range c.pair {
		running.Go(func() { server.Run(ctx) })
	}
	c.awaitLinks(edgeLink, edgeLink)
	t.Cleanup(func() { t.Logf("result: %s", strings.Join(c.results, "; ")) })
	return c
}

func newSwitch(t *testing.T) *switchsim.Switch {
	port, err := net.Listen("tcp", switchPort)
	must(t, err)
	var o switchsim.Options
	o.Agents, o.Rate = agents, 3
	o.CSTA.Links, o.CSTA.Edition, o.CSTA.OneRouter = []net.Listener{port}, 4, true
	o.CSTA.Keepalive = 3 * time.Second // a dead host keeps its route point for up to four times that
	sw, err := switchsim.New(o)
	must(t, err)
	return sw
}

func (c *centre) listener(i int) string { return c.hosts[i].Address + ":1040" }

func (c *centre) newTServer(edge int) (server *tserver.TServer) {
	o := tserver.Options{
		Name: c.hosts[edge].Address, Dial: c.hosts[edge].Dial, Devices: c.devices, Gaps: true, Patience: keepalive, HA: c.ha,
		Links: []string{switchPort, c.listener(edge)}, Priorities: map[string]int{switchPort: 1, c.listener(edge): 3},
	}
	for i := range voters {
		o.Links = append(o.Links, c.listener(i))
		o.Priorities[c.listener(i)] = 2
	}
	o.Tap = func(string, int, []byte) {
		if c.ha.Primary() == server {
			c.noteEvent()
		}
	}
	o.Router = &tserver.Router{Point: routePoint, Choose: func(string) tserver.Route {
		c.routed.Add(1)
		return tserver.Route{To: "7000"}
	}}
	return tserver.New(o)
}

func (c *centre) noteEvent() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.pause = max(c.pause, time.Since(c.lastEvent))
	c.lastEvent = time.Now()
}

// takePause returns the longest pause since its last call.
func (c *centre) takePause() time.Duration {
	c.noteEvent()
	c.mu.Lock()
	defer c.mu.Unlock()
	pause := c.pause
	c.pause = 0
	return pause
}

// links returns the kinds of link that the primary and the backup use.
func (c *centre) links() (primary, backup string) {
	kinds := map[string]string{"": noLink, switchPort: lastLink, c.listener(eastEdge): edgeLink, c.listener(westEdge): edgeLink}
	for i := range voters {
		kinds[c.listener(i)] = voterLink
	}
	first := slices.Index(c.pair, c.ha.Primary())
	primary, _ = c.pair[first].Link()
	backup, _ = c.pair[1-first].Link()
	return kinds[primary], kinds[backup]
}

func (c *centre) awaitLinks(primary, backup string) {
	c.t.Helper()
	c.await(func() string {
		if p, b := c.links(); p != primary || b != backup {
			return fmt.Sprintf("the pair's links are %s and %s, want %s and %s", p, b, primary, backup)
		}
		return ""
	})
}

// step makes a change, and expects the pair to end on some links. It must then receive events, route a call and
// have the switch's calls. The primary may pause for 10 s and its connect-tout.
func (c *centre) step(name, primary, backup string, change func()) {
	c.t.Helper()
	c.t.Log(time.Now().Format(time.TimeOnly), name)
	c.takePause()
	change()
	c.awaitLinks(primary, backup)
	changed := time.Now()
	c.awaitRouting()
	unrouted := time.Since(changed)
	c.await(c.wrongCalls)
	c.awaitLinks(primary, backup) // it never fails back, so it has used no lower one meanwhile
	pause := c.takePause()
	c.results = append(c.results, fmt.Sprintf("%s: pause %.1f s, routes %.0f s later", name, pause.Seconds(), unrouted.Seconds()))
	if limit := 10*time.Second + connectTimeout; pause > limit {
		c.t.Errorf("%s: the primary received no event for %s, want at most %s", name, pause, limit)
	}
}

func (c *centre) awaitRouting() {
	c.t.Helper()
	before := c.routed.Load()
	c.await(func() string {
		if c.routed.Load() > before {
			return ""
		}
		_, err := c.sw.Do(model.Move{Action: "inbound", To: routePoint})
		return fmt.Sprint("the pair receives no route request: ", err)
	})
}

// wrongCalls compares each T-Server that has a link with the switch. Events are in transit now and then.
func (c *centre) wrongCalls() string {
	var want []string
	for _, call := range c.sw.Truth().Calls {
		for _, party := range call.Connections {
			if slices.Contains(c.devices, party.Device) {
				want = append(want, party.Device+" "+call.ID)
			}
		}
	}
	slices.Sort(want)
	for _, server := range c.pair {
		var got []string
		for _, part := range server.Told() {
			got = append(got, part.Device+" "+part.Call)
		}
		if link, _ := server.Link(); link != "" && !slices.Equal(got, want) {
			return fmt.Sprintf("T-Server %s has the calls %q, and the switch %q", server.Name(), got, want)
		}
	}
	return ""
}

func (c *centre) statusWait(on int, flags ...string) {
	c.t.Helper()
	out, err := c.linkctlOn(on, append([]string{"status", "--wait"}, flags...)...)
	if err != nil {
		c.t.Fatalf("%v\n%s", err, out)
	}
}

func (c *centre) kill(nodes ...int) {
	for _, i := range nodes {
		c.nodes[i].Kill()
	}
}

func (c *centre) stop(i int) { process.Stop(c.ctx, time.Minute, c.nodes[i]) }

func (c *centre) run(nodes ...int) {
	for _, i := range nodes {
		c.start(i, os.Getenv("SITES_LINKD"))
	}
}

func (c *centre) lead(i int) {
	c.t.Helper()
	_, err := c.linkctlOn(i, "leader", "transfer", "--to", nodeID(i))
	must(c.t, err)
	c.statusWait(i)
}

// returnToEdges follows the guide: it waits for the backup to attach, and switches the pair over.
func (c *centre) returnToEdges(from string) {
	c.t.Helper()
	c.step("return", edgeLink, edgeLink, func() {
		c.awaitLinks(from, edgeLink)
		c.await(c.wrongCalls)
		c.ha.SwitchOver()
	})
}
