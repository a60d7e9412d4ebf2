package sim

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	streams "github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	// switchIP is the host of all switches, so that they share their paths.
	switchIP    = "10.0.0.100"
	firstSwitch = "pbx"
	agents      = 6
	queue       = "7000"
)

// judge checks the events of a domain's T-Server. Its methods are those of oracle.Judge.
type judge interface {
	Begin(agents []string)
	Received(device string, connection int, body []byte)
	MessagesLost(connection int)
	Restarted()
	Counts() (sent, received int)
	Review(*promise.Terms, streams.Gaps) streams.Verdict
}

// domain is a switching domain: one switch, and the T-Server whose events and requests are checked.
type domain struct {
	w         *world
	o         *Options
	name      string
	number    int // from 0
	protocol  *protocol
	pbx       *switchsim.Switch
	servers   []*switchsim.Switch // pbx, and with the trait Servers a second one
	client    *tserver.TServer
	judge     judge
	devices   []string      // the agents' stations, then those of dialogues
	monitored []string      // by the client: those, and perhaps the queue and the route point
	lag       time.Duration // of late monitors
	links     string        // their blocks of the configuration
	observed  observed      // the client
	requests  requests
	checked   checkedLosses
	losses    lossRecord // since then
	recovery  switchRecovery
	cue       *pendingCue // the switch's mutex guards it
	faults    int         // of the client, at the last check

	longest        atomic.Int64 // pause in the event flow in this episode
	notified       atomic.Int64 // when the client last received messagesLost, in Unix milliseconds
	sent, received int          // at the last measurement
	waiting        time.Time    // since when the switch has sent an event, and the client got none
}

func (d *domain) messagesLost(connection int) {
	d.notified.Store(time.Now().UnixMilli())
	d.judge.MessagesLost(connection)
	d.observed.NoteGap()
}

// awaitsNotice reports whether a node may still send a rate-limited messagesLost for the present
// episode.
func (d *domain) awaitsNotice() bool {
	return time.Since(time.UnixMilli(d.notified.Load())) < noticeGap+step
}

func (w *world) makeDomains() error {
	w.domain = &domain{w: w, o: &w.o, name: firstSwitch}
	if w.domains = []*domain{w.domain}; w.o.Second != "" {
		o := &Options{Seed: w.o.Seed + 1<<32, Nodes: w.o.Nodes, Delay: w.o.Delay, Dir: w.o.Dir, Protocol: w.o.Second, Witness: w.o.Witness, Hurried: w.o.Hurried, Strict: w.o.Strict}
		w.domains = append(w.domains, &domain{w: w, o: o, name: "second", number: 1})
	}
	for _, d := range w.domains {
		if err := d.makeSwitch(); err != nil {
			return fmt.Errorf("switch %s: %w", d.name, err)
		}
	}
	return nil
}

// linkName is that of a link, from 0.
func (d *domain) linkName(link int) string { return string(rune('a' + 2*d.number + link)) }

// linkAddress is that of a link, from 0.
func (d *domain) linkAddress(link int) string {
	return fmt.Sprint(switchIP, ":", 7001+100*d.number+link)
}

func (d *domain) listenerAddress(m *machine) string { return fmt.Sprint(m.ip, ":", 1040-d.number) }

// makeSwitch makes the switch, its judge, and the settings that go with its protocol and traits.
func (d *domain) makeSwitch() (err error) {
	if d.protocol = protocols[cmp.Or(d.o.Protocol, XML)]; d.protocol == nil {
		return fmt.Errorf("%q is not one of the protocols %v", d.o.Protocol, Protocols())
	}
	d.o.With = slices.DeleteFunc(slices.Clone(d.o.With), func(k ClientKind) bool { return k == Router && d.protocol.noRoutes })
	for i := range agents {
		d.devices = append(d.devices, fmt.Sprint(1000+i))
	}
	d.monitored = slices.Clone(d.devices)
	if slices.Contains(d.o.With, Desk) {
		d.provision("station", deskAgent, deskColleague)
	}
	if d.o.has(BusyQueue) {
		d.provision("acd", queue)
	}
	o := switchsim.Options{Seed: d.o.Seed, Agents: agents, Queues: 1, Rate: 1}
	if d.o.Script != nil {
		d.provision("station", stationA, stationB, stationC)
		o.Rate = 0
	}
	if d.o.has(Regulars) {
		d.provision("station", regularStations...)
	}
	if slices.Contains(d.o.With, Router) {
		d.provision("station", routeTarget)
		d.provision("route_point", routePoint)
		o.RoutePoints, o.CSTA.ReplyTimeout = 1, routeWait
		if !d.protocol.csta {
			o.RouteWait = routeWait
		}
	}
	var ports []net.Listener
	for link := range d.ports() {
		port, err := (&stack{network: d.w.net, ip: switchIP}).listen(d.linkAddress(link))
		if err != nil {
			return err
		}
		if ports = append(ports, port); link >= d.o.links() {
			o.CSTA.ExemptLink = link + 1
		} else {
			d.links += fmt.Sprintf("\nlink %q {\naddress = %q\n%s}", d.linkName(link), d.linkAddress(link), d.linkPlace(link))
		}
	}
	if d.o.Switch != nil {
		d.o.Switch(&o)
	}
	if err := d.makeServers(o, ports); err != nil {
		return err
	}
	d.eachModel((*model.Model).Pause) // until the client has its monitors
	return nil
}

// ports counts the switch's links. The control node has the last one of each server to itself.
func (d *domain) ports() int {
	if d.o.hasControl() {
		return d.o.links() + d.o.servers()
	}
	return d.o.links()
}

// provision adds DNs that the client monitors.
func (d *domain) provision(kind string, devices ...string) {
	for _, device := range devices {
		d.o.Settings += fmt.Sprintf("\ndn %q { kind = %q }", device, kind)
	}
	if d.monitored = append(d.monitored, devices...); kind == "station" {
		d.devices = append(d.devices, devices...)
	}
}

// settings are the blocks of a node's configuration for the switch and its listener.
func (d *domain) settings(m *machine) string {
	return fmt.Sprintf(`csta_listener "clients%[1]d" {
  address = %[2]q
  switch  = %[3]q
  serve   = "any"
}
switch %[3]q {
  %[4]s
  %[5]s
}
`, d.number+1, d.listenerAddress(m), d.name, d.o.Settings+d.links, d.dns())
}

func (d *domain) start(ctx context.Context, running *sync.WaitGroup) {
	d.requests.now, d.requests.outcomes = make(chan struct{}), map[string]outcome{}
	var links []string
	for _, m := range d.w.machines {
		links = append(links, d.listenerAddress(m))
	}
	d.client = tserver.New(tserver.Options{
		Name: "client of " + d.name, Links: links, Devices: d.monitored, Tap: d.observed.tap(d.judge.Received), TapLost: d.messagesLost,
		Gaps:      d.protocol.csta, // the judge checks the order of events, more strictly
		PerDevice: d.o.Protocol == BroadWorks, Rejoins: d.protocol.channels,
		NoSnapshots: d.o.Island, Patience: patience, Dial: d.dial,
	})
	d.observed.name, d.observed.connection = d.client.Name(), d.client.Link
	d.observed.conduct = func() conduct { return conduct{isFirst: true} }
	if d.o.hasControl() {
		d.w.control.observeTServer(&d.observed, d.monitored, false)
	}
	for _, s := range d.servers {
		running.Go(func() { _ = s.Run(ctx) }) // it fails only with an HTTP server
	}
	running.Go(func() { d.client.Run(ctx) })
	running.Go(func() { d.sendRequests(ctx) })
	if d.o.has(Regulars) {
		running.Go(func() { d.playRegulars(ctx) })
	}
}

// do makes a move at the switch. A refusal changes nothing.
func (d *domain) do(move model.Move) { _, _ = d.pbx.Do(move) }

func (d *domain) paused() (yes bool) {
	d.pbx.Look(func() { yes = d.pbx.Model.Paused() })
	return yes
}

// switchSeq grows with every change at any switch.
func (w *world) switchSeq() (seq uint64) {
	for _, d := range w.domains {
		d.eachModel(func(m *model.Model) { seq += m.Seq })
	}
	return seq
}

// connections lists the stations' connections at the switch.
func (d *domain) connections() (all []string) {
	for _, p := range ofAllServers(d, d.protocol.truth) {
		if slices.Contains(d.devices, p.Device) {
			all = append(all, fmt.Sprint(p.Device, " ", p.State))
		}
	}
	slices.Sort(all)
	return all
}

// differs says how the stations' connections that a client knows differ from the switch's.
func (d *domain) differs(client string, known []tserver.Part) string {
	var believed []string
	for _, p := range known {
		if slices.Contains(d.devices, p.Device) {
			believed = append(believed, p.Device+" "+p.State)
		}
	}
	slices.Sort(believed)
	if truth := d.connections(); !slices.Equal(truth, believed) {
		return fmt.Sprintf("stuck or missing calls: the switch has %q, %s has %q", truth, client, believed)
	}
	return ""
}

// disagreement says how the client, with its snapshots, differs from the switch.
func (d *domain) disagreement() string { return d.differs(d.client.Name(), d.client.Told()) }

// measurePause samples the event flow.
func (d *domain) measurePause() {
	sent, received := d.judge.Counts()
	switch {
	case received != d.received || d.paused():
		d.waiting = time.Time{}
	case !d.waiting.IsZero():
		d.longest.Store(max(d.longest.Load(), int64(time.Since(d.waiting))))
	case sent != d.sent:
		d.waiting = time.Now()
	}
	d.sent, d.received = sent, received
}

// check verifies a settled episode apart from the T-Server's events, and starts the next.
func (d *domain) check(ep *episodeRun, v streams.Verdict) {
	pause := time.Duration(d.longest.Swap(0))
	complaints := d.client.Report().Faults[d.faults:]
	d.faults += len(complaints)
	if ep == nil {
		return
	}
	terms := d.terms(ep, conduct{})
	for _, complaint := range complaints {
		if !terms.Waives(checkOf(complaint)) {
			d.w.fail("protocol violation: %s", complaint)
		}
	}
	d.checkRequests(ep, terms)
	d.checkGaps(ep, v)
	d.checkPause(ep.episode.worst(), pause, terms)
	d.w.count(func(r *Result) {
		r.Events += v.Compared
		switch {
		case v.Lost:
			r.Resynced++
		case v.Notices > 0:
			r.Needless++
		}
	})
}

// checkOf returns the check that a complaint of the model T-Server belongs to, or none if it has no exception.
func checkOf(complaint string) promise.Check {
	switch {
	case strings.Contains(complaint, ": MonitorStart ") && strings.Contains(complaint, "CSTAErrorCode"):
		return promise.AcceptsMonitors
	case strings.Contains(complaint, "had cross reference ID"):
		return promise.KeepsMonitors
	}
	return ""
}

func (d *domain) checkPause(worst Kind, pause time.Duration, terms *promise.Terms) {
	bound := kinds[worst].maxPause
	if pause > bound && !terms.Excuses(promise.Deviation{Check: promise.ShortPause, By: pause - bound}) {
		d.w.fail("no event of %s for %s; the bound for %s is %s, and the exceptions do not cover the rest", d.name, pause, worst, bound)
	}
	d.w.count(func(r *Result) { r.LongestPause[worst] = max(r.LongestPause[worst], pause) })
}
