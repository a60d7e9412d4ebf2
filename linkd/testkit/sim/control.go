package sim

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
)

// The control node is a one-node cluster that never fails. It has its own link to the first switch,
// and one client of each kind that the cluster under test has. What those clients receive is what
// the others would have received without the faults. It sends no requests and registers no routes.

const (
	controlIP       = "10.0.9.1"
	controlClientIP = "10.0.9.2"
	// missingEventWait is how long a node without hot standby waits for BroadWorks to send a missing event again.
	missingEventWait = 3 * time.Second
)

// control is the control node with its clients.
type control struct {
	w        *world
	machine  *machine
	node     atomic.Pointer[node.Node]
	settings strings.Builder // the blocks for its clients
	clients  []func(context.Context)
	// counterparts are the transcripts of its clients, by kind.
	counterparts map[string]*streams.Transcript
	observed     []*observed
	outcomes     []streams.Outcome // of the last comparison, in the order of observed
	compared     time.Time         // the time of that comparison
}

// observed is a client of the cluster under test that is compared with its counterpart.
type observed struct {
	name string
	// connection returns the address of the client's node and the number of its connections so far.
	// It is nil for a client whose habits end connections.
	connection func() (address string, number int)
	// conduct returns what the client itself has done in this episode. It may be nil.
	conduct func() conduct
	// formerNodes returns the IP addresses of the nodes that a Cisco client has left in this episode. It is nil
	// for other clients.
	formerNodes func() []string

	streams.Transcript
	comparison *streams.Comparison
	node       string // IP address, at the last check
	number     int    // of its connection then
}

// hasControl reports whether a run has a control node. Without the relay, lagging monitors order
// the copies of an event differently on each link, so only the final state is checked.
func (o *Options) hasControl() bool { return o.Control && (!o.has(LateMonitors) || o.has(Relayed)) }

func newControl(w *world) *control {
	if !w.o.hasControl() {
		return nil
	}
	return &control{w: w, machine: &machine{w: w, id: "control", ip: controlIP}, counterparts: map[string]*streams.Transcript{}}
}

// observe compares a client with the control node's client of a kind. If there is none yet, add
// makes it, and returns its blocks of the configuration and the function that runs it.
func (c *control) observe(o *observed, kind string, add func(*streams.Transcript) (string, func(context.Context))) {
	if c == nil {
		return
	}
	o.PerCall = c.w.o.has(Servers)
	if c.counterparts[kind] == nil {
		c.counterparts[kind] = &streams.Transcript{PerCall: o.PerCall}
		settings, run := add(c.counterparts[kind])
		c.settings.WriteString(settings)
		c.clients = append(c.clients, run)
	}
	o.comparison = streams.NewComparison(&o.Transcript, c.counterparts[kind]).WithSpread(c.w.o.userSpread())
	c.observed = append(c.observed, o)
}

// observeTServer is observe for a T-Server that monitors the given devices.
func (c *control) observeTServer(o *observed, devices []string, ber bool) {
	c.observe(o, fmt.Sprint(devices, ber), func(t *streams.Transcript) (string, func(context.Context)) {
		n := len(c.clients)
		ip, address, encoding := fmt.Sprint("10.0.9.", 100+n), fmt.Sprint(controlIP, ":", firstClientPort+n), "xml"
		dial := (&stack{network: c.w.net, ip: ip}).dial
		if ber {
			dial, encoding = fixture.DialBER(dial), "ber"
		}
		client := tserver.New(tserver.Options{
			Name: "control", Links: []string{address}, Devices: devices, Stays: true, Gaps: true, Dial: dial,
			Tap: func(device string, connection int, body []byte) { t.Add(connection, streams.CSTAMessage(device, body)) },
		})
		return fmt.Sprintf("csta_listener \"clients%[1]d\" {\naddress = %[2]q\nswitch = %[3]q\nencoding = %[4]q\n}\nclient \"tserver%[1]d\" { addresses = [%[5]q] }\n",
			n, address, firstSwitch, encoding, ip), client.Run
	})
}

// tap returns a T-Server's Tap that transcribes each event, and passes it on to next.
func (o *observed) tap(next func(string, int, []byte)) func(string, int, []byte) {
	return func(device string, connection int, body []byte) {
		if next(device, connection, body); o.comparison != nil {
			o.Add(connection, streams.CSTAMessage(device, body))
		}
	}
}

func (c *control) start(ctx context.Context, running *sync.WaitGroup) error {
	w, m := c.w, c.machine
	own := w.controlLinks()
	if w.o.Protocol == BroadWorks { // a second channel set of one application would end the first
		own += "\napplication = \"control\""
	}
	file := fmt.Sprintf("%scluster {\npeer %q { address = \"%s:7400\" }\n}\nswitch %q {\n%s\n%s\n%s\n}\n%s",
		nodeBlock(m, filepath.Join(w.o.Dir, m.id)), m.id, m.ip, firstSwitch, w.o.Settings, own, w.dns(), &c.settings)
	parsed, err := config.Parse(m.id+".hcl", []byte(file))
	if err != nil {
		return err
	}
	p := &process{stack: &stack{network: w.net, ip: m.ip}}
	log := hclog.New(&hclog.LoggerOptions{Name: m.id, Level: max(w.o.LogLevel, hclog.Warn), Output: lines{w, p}, DisableTime: true})
	running.Go(func() {
		life, stop := context.WithCancelCause(context.Background())
		p.stop = stop
		defer context.AfterFunc(ctx, p.kill)()
		h := host.Host{Listen: p.stack.listen, Dial: p.stack.dial, Clock: w.trueClock, Simulation: &host.Simulation{
			Disk:    func(o *store.Options) { o.SegmentBytes = segmentBytes },
			Started: c.node.Store,
			Exit:    func(err error) { w.fail("the control node exited: %v", err) },
		}}
		err := daemon.Run(life, daemon.Options{Host: h, Config: parsed, Logger: log})
		if ctx.Err() == nil {
			w.fail("the control node stopped: %v", err)
		}
	})
	for _, run := range c.clients {
		running.Go(func() { run(ctx) })
	}
	return nil
}

// isRecovering reports whether the control node lacks its link or its resync. A restart of the switch strikes
// it too, and it reconnects by its own backoff.
func (c *control) isRecovering() bool {
	if c == nil {
		return false
	}
	n := c.node.Load()
	if n == nil {
		return true
	}
	v := n.Replica().View()
	sw, _ := v.Switch(firstSwitch)
	isOpen := func(g *fsmpb.Outage) bool { return g.ToMs == 0 }
	return !sw.GetLinkUp() || c.lacksChannelSet(v.ClusterID()) || slices.ContainsFunc(v.Gaps(firstSwitch), isOpen)
}

// lacksChannelSet reports whether BroadWorks has forgotten the control node's channel set. Its channel can stay
// open, so the node notices that only by its next heartbeat.
func (c *control) lacksChannelSet(cluster string) bool {
	if c.w.o.Protocol != BroadWorks {
		return false
	}
	for _, set := range c.w.pbx.Xsi().Sets {
		if strings.Contains(set.ID, cluster) {
			return false
		}
	}
	return true
}
