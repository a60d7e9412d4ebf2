package drill

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/ciscoapp"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/oracle"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
	"github.com/holdline/holdline/linkd/testkit/support/platform"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/amiface"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/xsiface"
)

// BERListener is the name of the listener that speaks BER.
const BERListener = "ber"

// SceneOptions say what surrounds a cluster.
type SceneOptions struct {
	Linkd, Dir    string // the program; data, configuration and logs of the nodes
	Protocol      string // CSTA, which is the default, BroadWorks or Asterisk
	HotStandby    bool   // each node has its own BroadWorks subscriptions
	ResyncRate    int    // devices a second; 0: 2000
	Rate          float64
	Agents        int
	Seed          uint64
	Plant         string        // a fault in the nodes
	Serve         string        // who serves clients: leader, which is the default, or any
	Strangers     string        // whether clients without a name are served: serve, which is the default, or refuse
	Timing        string        // a profile; empty: metro
	Spares        int           // nodes beside the three that form the cluster
	Edge          bool          // adds an edge node, and after the other T-Servers one that knows only the edge
	Release       string        // a linkd of the last release, that the nodes run at first
	TServers      int           // on one host, as a pair is
	Applications  []uint32      // for Cisco CTI Server, by the protocol version of each
	PerParty      bool          // the Cisco listener has connection_device_id = "party"
	Named         bool          // the T-Servers have addresses and names of their own; only Linux has so many addresses
	Sites         bool          // each node is at a site of its own, where people sign on
	Listeners     []string      // names; the T-Servers connect to the first
	Patience      time.Duration // of the T-Servers with a link that says nothing; 0: without end
	Ports         int           // of the nodes' first listeners, of those for Cisco's applications and of the app_listeners: these and the next ones; 0: any that are free
	Apps          bool          // each voter has an app_listener, as it has with Ports
	Rename        host.Rename
	Listener      string                      // added to each CSTA listener's block
	Settings      string                      // added to the switch's block
	Extra         string                      // added to each node's file
	Tune          func(*switchsim.Options)    // the last word on how the switch is
	Through       func(address string) string // where the nodes reach a link: a proxy's address, say
	Monitored     []string                    // further DNs that the clients monitor
	Journal       bool
	Gaps          bool // a relayed switch has no hot standby: the T-Servers do not check the order of events
	Relay         bool // turns a CSTA switch's relay on, and compares the T-Servers' events with the switch's
	BER           bool // a CSTA switch speaks BER, and so does every second T-Server, on BERListener
	TServerLogger hclog.Logger
	Platform      platform.Platform // for this module's tests on virtual time; nil: this machine

	single  bool // the cluster has one node
	located bool // the nodes and the links name their sites
	paired  bool // Edge adds two edges, each with a T-Server
}

func (o SceneOptions) edges() int {
	switch {
	case !o.Edge:
		return 0
	case o.paired:
		return 2
	}
	return 1
}

func (o SceneOptions) tServers() int { return o.TServers + o.edges() }

// sharesName reports whether the nodes know several T-Servers by one name.
func (o SceneOptions) sharesName() bool { return !o.Named && o.tServers() > 1 }

// Scene is a cluster, the switch that it watches and the clients that it serves.
type Scene struct {
	o        SceneOptions
	Switch   *switchsim.Switch
	Control  string
	Links    []string
	Cluster  *Cluster
	TServers []*tserver.TServer
	Devices  []string

	Applications []*ciscoapp.Application

	oracle  *oracle.Oracle // nil without SceneOptions.Relay
	local   platform.Local // the default platform
	stop    context.CancelFunc
	running sync.WaitGroup
	clients context.CancelFunc
}

// NewScene lays everything out; Start starts it.
func NewScene(o SceneOptions) (*Scene, error) {
	s := &Scene{o: o}
	if o.Platform == nil {
		o.Platform = &s.local
	}
	var links []net.Listener
	for range 2 {
		l, err := platform.ListenAny(o.Platform)
		if err != nil {
			return nil, err
		}
		links = append(links, l)
		s.Links = append(s.Links, l.Addr().String())
	}
	control, err := platform.ListenAny(o.Platform)
	if err != nil {
		return nil, err
	}
	s.Control = control.Addr().String()
	again := func(link int) (net.Listener, error) { return o.Platform.Listen(s.Links[link]) }
	sw := switchsim.Options{
		Seed: o.Seed, Agents: o.Agents, Rate: o.Rate, Place: host.Options{QueueFrames: 65536}, Control: control,
		CSTA: cstaface.Options{Links: links, Rename: o.Rename, Relisten: again},
	}
	if o.Protocol == BroadWorks {
		sw.CSTA, sw.Xsi = cstaface.Options{}, xsiface.Options{XSPs: links, Relisten: again, OneByOne: true}
		own, err := fixture.BroadWorksSettings(o.Dir)
		if err != nil {
			return nil, err
		}
		if o.HotStandby {
			own = strings.Replace(own, "broadworks {", "broadworks {\nhot_standby = true", 1)
		}
		o.Settings = own + o.Settings
	}
	if o.Protocol == Asterisk {
		sw.CSTA, sw.AMI = cstaface.Options{}, amiface.Options{Ports: links, Relisten: again, User: "cti", Secret: "secret"}
		own, err := fixture.AsteriskSettings(o.Dir, "cti", "secret")
		if err != nil {
			return nil, err
		}
		o.Settings = own + o.Settings
	}
	if o.Sites {
		o.Settings += siteSettings()
	}
	if o.Relay {
		s.oracle = &oracle.Oracle{Replay: 5 * time.Second}
		o.Settings, sw.CSTA.Tap, sw.CSTA.TapEdition = "relay = true\n"+o.Settings, s.oracle.Sent, 6
	}
	if o.BER && sw.CSTA.Links != nil {
		o.Settings, sw.CSTA.Wrap = "encoding = \"ber\"\n"+o.Settings, fixture.AcceptBER
		if tap := sw.CSTA.Tap; tap != nil {
			sw.CSTA.Tap = func(device string, event []byte) {
				if event = fixture.AsBERCarries(event); event != nil {
					tap(device, event)
				}
			}
		}
	}
	if o.Tune != nil {
		o.Tune(&sw)
	}
	if o.Relay {
		s.oracle.ReusedIDs = sw.Habits.ReuseIDs
	}
	s.Switch, err = switchsim.New(sw)
	if err != nil {
		return nil, err
	}
	if o.Protocol == BroadWorks {
		if err := s.unkind(); err != nil {
			return nil, err
		}
	}
	reach := slices.Clone(s.Links)
	if o.Through != nil {
		for i, address := range s.Links {
			reach[i] = o.Through(address)
		}
	}
	if len(o.Listeners) == 0 {
		o.Listeners = []string{"tservers"}
	}
	if o.BER {
		o.Listeners = append(slices.Clip(o.Listeners), BERListener)
	}
	if s.Cluster, err = newCluster(o, reach); err != nil {
		return nil, err
	}
	for _, r := range [][2]int{{1000, o.Agents}, {1900, 20}, {7000, 3}} {
		for i := range r[1] {
			s.Devices = append(s.Devices, fmt.Sprint(r[0]+i))
		}
	}
	s.Devices = append(s.Devices, o.Monitored...)
	pair := new(tserver.Pair)
	for i := range o.tServers() {
		name := fmt.Sprintf("tserver%d", i+1)
		address := ""
		if o.Named {
			address = clientAddress(i)
		}
		var tap func(string, int, []byte)
		if o.Relay {
			tap = s.oracle.Client(name, s.Devices)
		}
		if whole := tap; o.BER && o.Relay { // editions of XML differ in the bits that they write out
			tap = func(device string, connection int, event []byte) {
				whole(device, connection, fixture.AsBERCarries(event))
			}
		}
		options := tserver.Options{Tap: tap, Gaps: o.Gaps, Name: name, Address: address, Dial: dialTCP(o.Platform.Dialer(address)), Pair: pair, Devices: s.Devices, PerDevice: o.Protocol == BroadWorks, Journal: o.Journal, Patience: o.Patience, Logger: o.TServerLogger}
		nodes, listener := s.Cluster.Nodes, o.Listeners[0]
		if i >= o.TServers {
			nodes = []*Process{s.Cluster.Edges[i-o.TServers]}
		}
		if o.BER && i%2 == 1 {
			listener, options.Dial = BERListener, fixture.DialBER(options.Dial)
		}
		for _, n := range nodes {
			options.Links = append(options.Links, n.CSTA[listener])
		}
		s.TServers = append(s.TServers, tserver.New(options))
	}
	for i, version := range o.Applications {
		nodes := s.Cluster.Nodes // an application knows two of them
		s.Applications = append(s.Applications, ciscoapp.New(ciscoapp.Options{
			Name: fmt.Sprintf("application v%d", version), Version: version, Sides: [2]string{nodes[i%3].Cisco, nodes[(i+1)%3].Cisco},
			Devices: s.Devices, PerParty: o.PerParty, PerDevice: o.Protocol == BroadWorks, Journal: o.Journal, Logger: o.TServerLogger,
			Dial: o.Platform.Dialer("").DialContext,
		}))
	}
	return s, nil
}

func dialTCP(d platform.Dialer) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) { return d.DialContext(ctx, "tcp", address) }
}

// clientAddress is a loopback address for one of the T-Servers.
func clientAddress(i int) string { return fmt.Sprintf("127.0.0.%d", 11+i) }

// Start starts the switch, the nodes and the clients, and waits until every
// client has every monitor.
func (s *Scene) Start(ctx context.Context) error {
	run, stop := context.WithCancel(context.Background())
	s.stop = stop
	if s.o.sharesName() {
		// A replay to these T-Servers can start at the earlier one's MonitorStart. The other
		// would report an event from before its own as out of order, so there must be none.
		s.Switch.Locked(s.Switch.Model.Pause)
		defer s.Switch.Locked(s.Switch.Model.Resume)
	}
	s.running.Go(func() { _ = s.Switch.Run(run) })
	if err := s.Cluster.Start(ctx); err != nil {
		return err
	}
	clients, end := context.WithCancel(run)
	s.clients = end
	for _, t := range s.TServers {
		s.running.Go(func() { t.Run(clients) })
	}
	for _, a := range s.Applications {
		s.running.Go(func() { a.Run(clients) })
	}
	if s.o.Sites {
		for i := range signedOn * len(siteNames) {
			s.running.Go(func() { s.Cluster.Nodes[i/signedOn].signOn(clients, fmt.Sprint(firstSignOn+i)) })
		}
	}
	for _, t := range s.TServers {
		if err := t.WaitSynced(ctx); err != nil {
			return err
		}
	}
	for _, a := range s.Applications {
		if err := a.WaitOpen(ctx, 1); err != nil {
			return err
		}
	}
	return nil
}

// Close ends everything that Start started.
func (s *Scene) Close() {
	if s.clients != nil {
		s.clients()
	}
	s.Cluster.Stop()
	if s.stop != nil {
		s.stop()
	}
	s.Switch.Close()
	s.running.Wait()
	s.local.Release()
}

// Sides are the three truths of the scene.
func (s *Scene) Sides() Sides {
	return Sides{Switch: s.Control, Protocol: s.o.Protocol, Nodes: s.Cluster.Operators(), TServers: s.TServers, Applications: s.Applications, Devices: s.Devices, client: s.Cluster.HTTP}
}

// EdgeTServer is the T-Server on the first edge, or nil.
func (s *Scene) EdgeTServer() *tserver.TServer {
	if !s.o.Edge {
		return nil
	}
	return s.TServers[s.o.TServers]
}
