package sim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/ciscoapp"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	streams "github.com/holdline/holdline/linkd/testkit/oracle"
)

// ciscoClient is a model application that checks each of its events. It tries all nodes in turn.
type ciscoClient struct {
	*ciscoapp.Application
	w          *world
	ip         string
	station    string // of a desktop; empty: it has ALL_EVENTS
	rnd        *rand.Rand
	faults     int    // at the last check
	events     uint64 // likewise
	host       *clientHost
	away, slow atomic.Bool // in this episode
	observed   observed

	mu    sync.Mutex
	nodes []string // the IP addresses to which it has been connected in this episode, in order
}

func newCiscoClient(w *world) attachment { return newApplication(w, "application", "", 1) }

func newCiscoDesktop(w *world) attachment { return newApplication(w, "desktop", w.devices[0], 3) }

func newApplication(w *world, name, station string, number int) *ciscoClient {
	c := &ciscoClient{w: w, ip: fmt.Sprint("10.0.2.", number), station: station, rnd: rand.New(rand.NewPCG(w.o.Seed, uint64(200+number)))}
	c.host = newClientHost(&stack{network: w.net, ip: c.ip})
	c.host.isCisco = true
	next := c.rnd.IntN(len(w.machines))
	o := ciscoapp.Options{
		Name: name, Version: uint32(13 + w.o.Seed%13), Devices: w.devices, PerParty: c.perParty(), PerDevice: w.o.Protocol == BroadWorks,
		Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
			defer cancel()
			next++
			node := w.machines[next%len(w.machines)].ip
			conn, err := c.host.dial(ctx, node+c.port())
			if err == nil {
				c.mu.Lock()
				defer c.mu.Unlock()
				c.nodes = append(c.nodes, node)
			}
			return conn, err
		},
	}
	if station != "" {
		o.Desktop, o.Devices = station, []string{station}
	}
	c.observed.name, c.observed.formerNodes = name, c.formerNodes
	c.observed.conduct = c.conduct
	if w.control != nil && w.lag == 0 { // its events are the model's
		counterpart := o
		o.Tap = newCiscoTranscriber(&c.observed.Transcript, station == "").add
		w.control.observe(&c.observed, name, func(t *streams.Transcript) (string, func(context.Context)) {
			ip := fmt.Sprint("10.0.9.", 10+number)
			counterpart.Tap = newCiscoTranscriber(t, station == "").add
			counterpart.Dial = func(ctx context.Context, _, _ string) (net.Conn, error) {
				return (&stack{network: w.net, ip: ip}).dial(ctx, controlIP+c.port())
			}
			return c.blocks(name, controlIP, ip), ciscoapp.New(counterpart).Run
		})
	}
	c.Application = ciscoapp.New(o)
	return c
}

func (c *ciscoClient) formerNodes() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.nodes[:max(0, len(c.nodes)-1)])
}

func (c *ciscoClient) perParty() bool { return c.station == "" && c.w.o.Seed%2 == 0 }

func (c *ciscoClient) port() string {
	if c.station != "" {
		return ":42028"
	}
	return ":42027"
}

func (c *ciscoClient) settings(m *machine) string { return c.blocks(c.Name(), m.ip, c.ip) }

func (c *ciscoClient) blocks(name, nodeIP, clientIP string) string {
	form := "call"
	if c.perParty() {
		form = "party"
	}
	return fmt.Sprintf("cisco_listener %[1]q {\naddress = %[2]q\nswitch = %[3]q\nconnection_device_id = %[4]q\n}\nclient %[1]q { addresses = [%[5]q] }\n",
		name, nodeIP+c.port(), firstSwitch, form, clientIP)
}

func (c *ciscoClient) run(ctx context.Context) { c.Run(ctx) }

func (c *ciscoClient) conduct() conduct {
	client := conduct{noReplay: c.away.Load()}
	if c.slow.Load() {
		client.behind = longestStall
		c.host.locked(func() { client.noReplay = c.host.hasDiscarded })
	}
	return client
}

// disturb keeps the application away in a third of the episodes, and lets it fall behind in another third.
func (c *ciscoClient) disturb() {
	habit := cmp.Or(c.w.o.CiscoHabit, oneOf(c.rnd, []Habit{Steady, Slow, Away}))
	c.away.Store(habit == Away)
	c.slow.Store(habit == Slow)
	c.host.locked(func() { c.host.hasDiscarded = false })
	switch habit {
	case Away:
		c.stayAway()
	case Slow:
		lag := longestStall/2 + time.Duration(c.rnd.Int64N(int64(longestStall/2)))
		c.w.note("CLIENT %s reads nothing for %s", c.Name(), lag)
		c.host.stall(lag)
		time.Sleep(lag)
	}
}

func (c *ciscoClient) stayAway() {
	time.Sleep(c.w.o.shorten(time.Duration(c.rnd.IntN(2000)) * time.Millisecond))
	away := c.w.o.shorten(time.Duration(c.rnd.IntN(8000)) * time.Millisecond)
	c.w.note("CLIENT %s is away for %s", c.Name(), away)
	routes := both(c.ip, append(c.w.machines[0].peers(), c.w.machines[0].ip)...)
	defer c.w.net.cut(routes...)()
	c.w.net.reset(routes...)
	time.Sleep(away)
}

func (c *ciscoClient) lacks() string {
	now, cancel := context.WithCancel(context.Background())
	cancel()
	if c.WaitOpen(now, 1) != nil {
		return c.Name() + " has no session"
	}
	return ""
}

func (c *ciscoClient) disagreement() string {
	var known []tserver.Part
	for _, p := range c.Told() {
		known = append(known, tserver.Part(p))
	}
	if c.station == "" {
		return c.w.differs(c.Name(), known)
	}
	for _, p := range c.w.client.Told() { // a desktop is judged on its station alone
		if p.Device != c.station {
			known = append(known, p)
		}
	}
	return c.w.differs(c.Name(), known)
}

func (c *ciscoClient) check(*episodeRun) {
	report := c.Report()
	for _, fault := range report.Faults[c.faults:] {
		c.w.fail("protocol violation: %s", fault)
	}
	c.w.count(func(r *Result) { r.CiscoEvents += int(report.Events - c.events) })
	c.faults, c.events = len(report.Faults), report.Events
	c.mu.Lock()
	defer c.mu.Unlock()
	c.nodes = c.nodes[max(0, len(c.nodes)-1):]
}
