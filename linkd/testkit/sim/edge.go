package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
)

const (
	edgeID = "e1"
	edgeIP = "10.0.7.1"

	longestEdgeFault = 12 * time.Second
)

// edgeFaults strike the edge, one at most in an episode. They allow the voters' clients no longer gap.
var edgeFaults = []Kind{"", "", "", "", Partition, Partition, Partial, Silence, Latency, SlowDisk, Crash, Wipe}

// edgeClient is an edge node, and a T-Server on its host that stays connected whatever the status.
// Unless the edge's process ends, the client must keep its connection, receive each event of the feed
// exactly once, and get a response to every request.
type edgeClient struct {
	*tserver.TServer
	w        *world
	rnd      *rand.Rand
	feed     feedEvents
	observed observed

	killed      bool // the edge, in this episode
	connections int  // at the last check

	mu       sync.Mutex
	received map[string][]string // since the last check, by device
}

// members are the voters and the edge.
func (w *world) members() []*machine {
	if w.edge == nil {
		return w.machines
	}
	return append(slices.Clone(w.machines), w.edge)
}

func newEdgeClient(w *world) attachment {
	w.edge = &machine{w: w, id: edgeID, ip: edgeIP, uptime: clock.Monotonic(), disk: &disk{dir: filepath.Join(w.o.Dir, edgeID), written: map[uint64]entry{}}}
	e := &edgeClient{w: w, rnd: rand.New(rand.NewPCG(w.o.Seed, 200)), received: map[string][]string{}}
	e.TServer = tserver.New(tserver.Options{
		Name: "the edge's client", Links: []string{w.listenerAddress(w.edge)}, Devices: w.devices, Stays: true, Gaps: true, Tap: e.observed.tap(e.record), TapLost: func(int) { e.observed.NoteGap() }, Patience: patience,
		PerDevice: w.o.Protocol == BroadWorks, Rejoins: w.protocol.channels, Dial: (&stack{network: w.net, ip: edgeIP}).dial,
	})
	e.observed.name = e.Name()
	e.observed.conduct = func() conduct { return conduct{behind: longestEdgeFault} }
	w.control.observeTServer(&e.observed, w.devices, false)
	return e
}

func (e *edgeClient) settings(*machine) string {
	return fmt.Sprintf("client \"edge\" { addresses = [%q] }\n", edgeIP)
}

func (e *edgeClient) record(device string, _ int, event []byte) {
	e.w.meter.edgeReceived(device, event)
	e.mu.Lock()
	defer e.mu.Unlock()
	e.received[device] = append(e.received[device], eventKey(string(rootElement.FindSubmatch(event)[1])))
}

func (e *edgeClient) run(ctx context.Context) {
	m := e.w.edge
	file := strings.Replace(e.w.file(m), "node {", fmt.Sprintf("node {\nrole = \"edge\"\nraft_advertise = \"%s:7400\"", edgeIP), 1)
	var err error
	if m.config, err = config.Parse(edgeID+".hcl", []byte(file)); err != nil {
		e.w.fail("configure the edge: %v", err)
		return
	}
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { m.supervise(ctx) })
	running.Go(func() { e.Run(ctx) })
	for i := 0; e.w.protocol.csta && ctx.Err() == nil; i++ { // the other protocols' requests make calls
		running.Go(func() { e.request(ctx, fmt.Sprintf("%s9%06d", requestPrefix, i)) })
		clock.Sleep(ctx, 2*requestEvery)
	}
}

// request adds its outcome to those that checkRequests compares with the switch's log.
func (e *edgeClient) request(ctx context.Context, number string) {
	ctx, cancel := context.WithTimeout(ctx, responseLimit)
	defer cancel()
	if !hasMonitors(e.TServer) {
		return
	}
	connection, sent := e.Connections(), time.Now()
	service, parameters := forwardTo(number)
	err := e.Ask(ctx, service, parameters)
	if errors.Is(err, context.DeadlineExceeded) && hasMonitors(e.TServer) && e.Connections() == connection {
		e.w.fail("the edge's client received no response to its request for %s", number)
	} else if q := &e.w.requests; err == nil || errors.As(err, new(tserver.Refusal)) {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.outcomes[number] = outcome{[]string{edgeIP}, sent, time.Now(), err}
	}
}

func (e *edgeClient) disturb() {
	if e.w.o.Measured {
		return
	}
	kind := edgeFaults[e.rnd.IntN(len(edgeFaults))]
	if e.killed = kind == Crash || kind == Wipe; kind == "" {
		return
	}
	time.Sleep(e.w.o.shorten(time.Duration(e.rnd.IntN(2000)) * time.Millisecond))
	ctx, cancel := context.WithTimeout(context.Background(), e.w.o.shorten([]time.Duration{time.Second, 3 * time.Second, longestEdgeFault}[e.rnd.IntN(3)]))
	defer cancel()
	e.w.note("FAULT %s on %s", kind, edgeID)
	kinds[kind].inject(ctx, e.w.edge, e.rnd.IntN(2)) // a slower disk would end the process
	e.w.note("END %s on %s", kind, edgeID)
}

func (e *edgeClient) lacks() string {
	switch n, leader := e.w.edge.running(), e.w.leader(); {
	case n == nil || leader == nil || !n.Role().Live() || n.Role().Leader() != leader.id:
		return "the edge does not follow the leader"
	case !hasMonitors(e.TServer):
		return "the edge's client lacks monitors"
	}
	return ""
}

func (e *edgeClient) disagreement() string { return e.w.differs(e.Name(), e.Told()) }

func (e *edgeClient) check(ep *episodeRun) {
	w, leader := e.w, e.w.leader().running()
	if slices.ContainsFunc(leader.Configuration().Servers, func(s raft.Server) bool { return s.ID == edgeID && s.Suffrage == raft.Voter }) {
		w.fail("the edge was promoted")
	}
	for _, d := range w.domains {
		if slices.Contains(d.protocol.standbys(d), edgeIP) {
			w.fail("the edge holds a link to %s", d.name)
		}
	}
	e.feed.events = nil
	e.feed.read(leader.Replica().View().Feed())
	e.mu.Lock()
	defer e.mu.Unlock()
	switch {
	case ep == nil || e.killed:
	case e.Connections() != e.connections:
		w.fail("the edge's client reconnected")
	default:
		for _, device := range w.devices {
			if !slices.Equal(e.received[device], e.feed.events[device]) {
				w.fail("the edge's client did not receive each event of %s once\n  feed:     %v\n  received: %v", device, e.feed.events[device], e.received[device])
			}
			w.count(func(r *Result) { r.EdgeEvents += len(e.received[device]) })
		}
	}
	e.connections = e.Connections()
	clear(e.received)
}
