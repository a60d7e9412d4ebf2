package sim

import (
	"context"
	"fmt"
	"math"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/drill/tserver"
	"github.com/holdline/holdline/linkd/internal/host"
	"github.com/holdline/holdline/linkd/internal/testkit/fixture"
	streams "github.com/holdline/holdline/linkd/internal/testkit/oracle"
	"github.com/holdline/holdline/linkd/node"
	"github.com/holdline/holdline/linkd/store"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// The control node is a one-node cluster that never fails. It has its own link to the first switch,
// and one client of each kind that the cluster under test has. What those clients receive is what
// the others would have received without the faults. It sends no requests and registers no routes.

const (
	controlIP       = "10.0.9.1"
	controlClientIP = "10.0.9.2"
	// maxSkew is how far the times in a message may be from the control node's.
	maxSkew = time.Second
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
	// reordered says that BroadWorks has redelivered the events of several users in another order.
	reordered bool
	outcomes  []streams.Outcome // of the last comparison, in the order of observed
}

// observed is a client of the cluster under test that is compared with its counterpart.
type observed struct {
	name string
	// connection returns the address of the client's node and the number of its connections so far.
	// It is nil for a client whose habits end connections.
	connection func() (address string, number int)
	// lossy reports whether the client's own conduct in this episode allows a gap. May be nil.
	lossy func() bool
	// stall is how long it may have been behind when a connection ended.
	stall time.Duration
	// desktop is true for a Cisco client of one station.
	desktop bool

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
	o.comparison = streams.NewComparison(&o.Transcript, c.counterparts[kind])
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
		err := linkd.RunOn(life, host.Host{Listen: p.stack.listen, Dial: p.stack.dial, Clock: w.trueClock, Simulation: &host.Simulation{
			Disk:    func(o *store.Options) { o.SegmentBytes = segmentBytes },
			Started: c.node.Store,
			Exit:    func(err error) { w.fail("the control node exited: %v", err) },
		}}, parsed, log, linkd.Reload{}, linkd.Faults{})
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
	return !sw.GetLinkUp() || slices.ContainsFunc(v.Gaps(firstSwitch), isOpen)
}

// tolerance derives from the injected faults how a client may differ. The client's report of a gap
// is necessary for a difference, but never sufficient.
func (c *control) tolerance(o *observed, want *expectation) streams.Tolerance {
	w, e := c.w, want.episode
	t := streams.Tolerance{Replay: e.replay() + o.stall, Skew: maxSkew}
	covered := w.promise(want).NoNotice
	if w.o.sharesChannels() { // an event is received again only after the switch's timeout
		t.Skew += timedOut
	}
	if c.delaysReceipt(want) || slices.ContainsFunc(w.o.Episodes, func(e Episode) bool { return e.has(ClockStep) }) {
		t.Skew = math.MaxInt64
	}
	if !covered || e.slowsFailover() || e.mayLeaveNoLink() { // the switch can be without a link for long enough to be reported
		t.Ignored = streams.SwitchStream
	}
	if o.HasGap() && !covered || c.reordersForSeconds(want) || c.mayLoseEvents(want) {
		t.GapFrom = w.promise(want).GapFrom
	}
	// A desktop whose station was covered receives no report. Its call can still keep a party that left in the gap.
	if !covered && !o.HasGap() && w.observed.HasGap() && o.desktop {
		t.IgnoredKind = "CALL_CLEARED_EVENT"
	}
	if o.HasGap() && o.lossy != nil && o.lossy() {
		t.GapFrom = w.began
	}
	return t
}

// mayReorder reports whether BroadWorks may have interleaved its subscriptions' events differently for the control node.
func (c *control) mayReorder(want *expectation) bool {
	return c.w.o.has(LeastHelpful) || c.w.o.Protocol == BroadWorks && want.movesChannel()
}

// reordersForSeconds reports whether BroadWorks may have delivered several steps of a call with its users
// in another order. That changes which events the call has: a hold can precede the answer.
func (c *control) reordersForSeconds(want *expectation) bool {
	if c.w.o.has(LeastHelpful) && want.episode.has(Bandwidth) { // a narrow line stretches its subscriptions' delays
		return true
	}
	return c.w.lostPathToBroadWorks(want) || c.w.o.sharesChannels() && (!want.quorum || want.episode.stallsElections())
}

// mayLoseEvents reports whether the control node may lose events that the cluster receives. A channel fault strikes
// it too, and it has no hot standby. The judge still compares the cluster with the switch.
func (c *control) mayLoseEvents(want *expectation) bool {
	return c.w.o.has(LeastHelpful) && want.episode.has(ChannelFault)
}

// delaysReceipt reports whether events may have reached the cluster late: in a gap, over a slow path,
// or over one that was cut too briefly for a failover.
func (c *control) delaysReceipt(want *expectation) bool {
	e := want.episode
	return !c.w.promise(want).NoNotice || e.has(Latency, Bandwidth) || e.silencesSwitch() || want.leaderStayed.Load() && e.has(SwitchCut, Isolation, Cut)
}

// disagreement says how a client differs from its counterpart; empty: none does.
func (c *control) disagreement(want *expectation) string {
	if c == nil || want == nil {
		return ""
	}
	c.outcomes, c.reordered = nil, false
	for _, o := range c.observed {
		t := c.tolerance(o, want)
		if o.HasGap() && t.GapFrom.IsZero() {
			return o.name + " received a report of a gap that the fault does not allow"
		}
		outcome := o.comparison.Compare(t)
		if outcome.Difference != "" && c.mayReorder(want) {
			t.Unordered, c.reordered = true, true
			outcome = o.comparison.Compare(t)
		}
		if c.outcomes = append(c.outcomes, outcome); outcome.Difference != "" {
			return o.name + ": " + outcome.Difference
		}
	}
	return c.agentsDisagreement()
}

// check ends an episode without a disagreement, and starts the next. want is nil after the start.
func (c *control) check(want *expectation) {
	if c == nil {
		return
	}
	w, gap := c.w, want == nil
	if slices.ContainsFunc(c.observed, (*observed).HasGap) {
		defer time.Sleep(replayTime) // a failover in the next episode would rightly repeat an unconfirmed report
	}
	for i, o := range c.observed {
		if o.connection != nil {
			address, number := o.connection()
			// A client may leave when it is told that the switch is disabled, as after a lost path to BroadWorks.
			if want != nil && number != o.number && w.promise(want).NoNotice && want.spares(o.node) && !w.lostPathToBroadWorks(want) {
				w.fail("%s lost its connection to a node that was unharmed", o.name)
			}
			o.node, _, _ = net.SplitHostPort(address)
			o.number = number
		}
		if want != nil {
			outcome := c.outcomes[i]
			o.comparison.Accept(outcome)
			w.count(func(r *Result) {
				r.Controlled, r.Duplicates = r.Controlled+outcome.Compared, r.Duplicates+outcome.Duplicates
			})
			gap = gap || o.HasGap() && (o.lossy == nil || !o.lossy())
		}
	}
	for _, t := range c.transcripts() {
		t.Clear()
	}
	if c.reordered {
		w.count(func(r *Result) { r.Reordered++ })
	}
	if gap || c.reordered || c.delaysReceipt(want) || c.reordersForSeconds(want) || c.mayLoseEvents(want) {
		c.restart()
	}
}

// restart begins the comparison again. A call that has met a gap or a delay differs to its end, so the switch
// first clears all calls.
func (c *control) restart() {
	w := c.w
	w.awaitPace(func(m *model.Model) []*model.Call { return m.Calls.All() })
	w.eachModel(func(m *model.Model) {
		for _, call := range m.Calls.All() {
			_, _ = m.Do(model.Move{Action: "clearcall", Call: call.ID.String()}) // it may have ended with another
		}
	})
	time.Sleep(w.lag + 2*step)
	// The control node may have lost an event, and holds the user's later ones back.
	if w.o.has(LeastHelpful) || w.o.Protocol == BroadWorks && w.o.has(Restarts) {
		time.Sleep(missingEventWait)
	}
	c.awaitSilence(2 * step)
	for _, o := range c.observed {
		o.comparison.Skip()
	}
	for _, t := range c.transcripts() {
		t.Restart()
	}
}

// awaitSilence waits until no client has received anything for a time. A comparison that allows a gap
// does not notice a message in flight, and the next one would take it for an extra message.
func (c *control) awaitSilence(length time.Duration) {
	busy := func(t *streams.Transcript) bool { return time.Since(t.LastReceipt()) < length }
	for began := time.Now(); c != nil && time.Since(began) < settleLimit; time.Sleep(step / 2) {
		if synctest.Wait(); !slices.ContainsFunc(c.transcripts(), busy) {
			return
		}
	}
}

func (c *control) transcripts() (all []*streams.Transcript) {
	for _, o := range c.observed {
		all = append(all, &o.Transcript)
	}
	for _, t := range c.counterparts {
		all = append(all, t)
	}
	return all
}
