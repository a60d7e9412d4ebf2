package sim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
)

// Habit is what a further client does during an episode.
type Habit string

// The habits.
const (
	Steady   Habit = "steady"
	Busy     Habit = "busy"      // is 0.3 s behind when the first fault strikes
	Slow     Habit = "slow"      // stalls, and reads on unless its keepalive expires
	Closes   Habit = "closes"    // stalls, and closes its connection unread
	HalfOpen Habit = "half-open" // the same, but the node does not notice
	Away     Habit = "away"
	Expires  Habit = "expires" // is away for longer than briefLife
	Tardy    Habit = "tardy"   // reconnects, and restarts one monitor after unclaimedLife; needs a Script
)

var habits = []Habit{Steady, Busy, Slow, Slow, Closes, Closes, HalfOpen, Away, Away, Expires}

// longestStall is how long a client may stop reading.
const longestStall = 5 * time.Second

// briefLife is the session_life of the listener "brief".
const briefLife = 30 * time.Second

// unclaimedLife is the default of unclaimed_monitors.
const unclaimedLife = 30 * time.Second

// tardyDevice is the one whose monitor a Tardy client restarts late. Its other MonitorStarts attach the session.
const tardyDevice = stationC

// listener is one that further clients use.
type listener struct {
	name, settings string
	lossy          bool // a client that returns may always receive messagesLost
	ber            bool
}

var listeners = []listener{
	{name: "any", settings: `serve = "any"`},
	{name: "leader", settings: `serve = "leader"`},
	{name: "brief", settings: fmt.Sprintf("serve = \"any\"\nsession_life = %q", briefLife)},
	{name: "unprobed", settings: "serve = \"any\"\nheartbeat = \"0s\"", lossy: true},
	{name: "snapshot", settings: "serve = \"any\"\nresume = \"snapshot\"", lossy: true},
}

// berListener is that of a BERClient.
var berListener = listener{name: "ber", settings: "serve = \"any\"\nencoding = \"ber\"", ber: true}

// Client describes a further client. The seed chooses what is left empty.
type Client struct {
	Listener string // the name of one of listeners
	Habit    Habit  // in every episode
}

// extraClient is a model T-Server beside the one that the other checks use.
type extraClient struct {
	*tserver.TServer
	Client
	listener     listener
	host         *clientHost
	rnd          *rand.Rand
	mayLose      bool // in this episode its session or monitors expired, or it stalled before its first response to a probe
	leftHalfOpen bool // a connection, in this episode
	leg          clientLeg
	observed     observed
}

// conduct must be called by the goroutine that judges.
func (c *extraClient) conduct() conduct {
	client := conduct{behind: longestStall, expired: c.mayLose, noReplay: c.listener.lossy, namesake: c.leg.twins}
	if c.leftHalfOpen { // its node delivers to the abandoned connection meanwhile
		client.behind += together
	}
	return client
}

const firstClientPort = 1041

func extraClientIP(i int) string { return fmt.Sprint("10.0.1.", i+1) }

// makeClients makes the further clients of Options.Clients and Options.With.
func (w *world) makeClients() {
	if w.o.renamesDevices() { // their checks know only digits
		return
	}
	if w.o.has(Edge) {
		w.attached = append(w.attached, newEdgeClient(w))
	}
	all := slices.Clone(w.o.Clients)
	for _, kind := range w.o.With {
		if kind == BERClient {
			all = append(all, Client{Listener: berListener.name})
		} else {
			w.attached = append(w.attached, attachments[kind](w))
		}
	}
	if w.o.has(HotDesking) {
		w.hotDesk = newHotDesk(w)
		w.attached = append(w.attached, w.hotDesk)
	}
	for i, o := range all {
		c := &extraClient{Client: o, host: newClientHost(&stack{network: w.net, ip: extraClientIP(i)}), rnd: rand.New(rand.NewPCG(w.o.Seed, uint64(100+i)))}
		if c.listener = listeners[c.rnd.IntN(len(listeners))]; o.Listener != "" {
			named := append(slices.Clone(listeners), berListener)
			c.listener = named[slices.IndexFunc(named, func(l listener) bool { return l.name == o.Listener })]
		}
		w.clients = append(w.clients, c)
	}
}

// clientSettings are the blocks of a node's configuration that give each further client a listener.
func (w *world) clientSettings(m *machine) string {
	var b strings.Builder
	for i, c := range w.clients {
		fmt.Fprintf(&b, "csta_listener \"%s%d\" {\naddress = \"%s:%d\"\nswitch = \"pbx\"\n%s\n}\n", c.listener.name, i+1, m.ip, firstClientPort+i, c.listener.settings)
		fmt.Fprintf(&b, "client \"extra%d\" { addresses = [%q] }\n", i+1, extraClientIP(i))
	}
	for _, a := range w.attached {
		b.WriteString(a.settings(m))
	}
	return b.String()
}

func (w *world) startClients(ctx context.Context, running *sync.WaitGroup) {
	for i, c := range w.clients {
		var links []string
		for _, m := range w.machines {
			links = append(links, fmt.Sprint(m.ip, ":", firstClientPort+i))
		}
		dial := c.host.dial
		if c.listener.ber {
			dial = fixture.DialBER(dial)
		}
		c.TServer = tserver.New(tserver.Options{ // Gaps: clientLeg checks the events
			Name: fmt.Sprint("extra", i+1), Links: links, Devices: w.devices, Gaps: true, Tap: c.observed.tap(c.record), TapLost: func(int) { c.observed.NoteGap() },
			PerDevice: w.o.Protocol == BroadWorks, Rejoins: w.protocol.channels,
			Dial:     func(ctx context.Context, to string) (net.Conn, error) { return confirming(dial(ctx, to)) },
			Patience: patience * time.Duration(1+2*c.rnd.IntN(2)),
		})
		c.observed.name = c.Name()
		c.observed.conduct = c.conduct
		w.control.observeTServer(&c.observed, w.devices, c.listener.ber)
		running.Go(func() { c.Run(ctx) })
	}
	for _, a := range w.attached {
		running.Go(func() { a.run(ctx) })
	}
}

// disturbClients has each further client follow a habit while the faults of an episode strike.
func (w *world) disturbClients(firstFault time.Time, faults *sync.WaitGroup) {
	for _, c := range w.clients {
		faults.Go(func() { w.follow(c, firstFault) })
	}
	for _, a := range w.attached {
		faults.Go(a.disturb)
	}
}

func (w *world) follow(c *extraClient, fault time.Time) {
	upTo := func(d time.Duration) time.Duration { return time.Duration(c.rnd.Int64N(int64(d))) }
	habit, lag := c.Habit, time.Second+upTo(longestStall-time.Second)
	if habit == "" {
		habit = habits[c.rnd.IntN(len(habits))]
	}
	if w.o.Brief {
		habit = Busy
	}
	if habit == Expires && c.listener.name != "brief" {
		habit = Away
	}
	if habit == Busy {
		time.Sleep(time.Until(fault) - 3*step)
	} else {
		time.Sleep(upTo(2 * time.Second))
	}
	w.note("CLIENT %s on listener %s: %s", c.Name(), c.listener.name, habit)
	c.mayLose = habit == Expires || habit == Tardy
	c.leftHalfOpen = habit == HalfOpen
	switch habit {
	case Busy:
		c.host.stall(4 * step)
		time.Sleep(3*step + step/2)
		ctx, cancel := context.WithTimeout(context.Background(), step)
		defer cancel()
		_ = c.Ask(ctx, "RequestSystemStatus", "") // only the write matters, which fails if the node has died
	case Slow, Closes, HalfOpen:
		c.host.locked(func() { c.mayLose = len(c.host.current.responses) <= 1 })
		c.host.stall(lag)
		if time.Sleep(lag - step); habit == HalfOpen {
			defer w.net.silence(both(c.host.stack.ip, append(w.machines[0].peers(), w.machines[0].ip)...)...)()
			defer time.Sleep(5 * time.Second)
		}
		if habit != Slow {
			c.host.disconnect(0)
		}
	case Away:
		c.host.disconnect(2 * lag)
	case Expires:
		c.host.disconnect(briefLife + lag)
	case Tardy:
		c.host.locked(func() { c.host.monitorsAt = time.Now().Add(unclaimedLife + lag) })
		c.host.disconnect(0)
	}
}

// clientDisagreement says how a further client differs from the switch.
func (w *world) clientDisagreement() string {
	for _, c := range w.clients {
		if why := w.differs(c.Name(), c.Told()); why != "" {
			return why
		}
	}
	for _, a := range w.attached {
		if why := a.disagreement(); why != "" {
			return why
		}
	}
	return ""
}
