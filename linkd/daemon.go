package linkd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/access"
	"github.com/holdline/holdline/linkd/alarms"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/deadlines"
	"github.com/holdline/holdline/linkd/failover"
	"github.com/holdline/holdline/linkd/group"
	"github.com/holdline/holdline/linkd/health"
	"github.com/holdline/holdline/linkd/internal/activity"
	"github.com/holdline/holdline/linkd/internal/apps/subscriber"
	"github.com/holdline/holdline/linkd/internal/apps/webhook"
	"github.com/holdline/holdline/linkd/internal/cluster/diskhealth"
	"github.com/holdline/holdline/linkd/internal/cluster/names"
	"github.com/holdline/holdline/linkd/internal/cluster/partition"
	"github.com/holdline/holdline/linkd/internal/diagnose"
	"github.com/holdline/holdline/linkd/internal/host"
	"github.com/holdline/holdline/linkd/internal/listeners"
	"github.com/holdline/holdline/linkd/internal/process"
	"github.com/holdline/holdline/linkd/internal/vault"
	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/logbook"
	"github.com/holdline/holdline/linkd/node"
	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/linkd/provision"
	"github.com/holdline/holdline/linkd/signon"
	"github.com/holdline/holdline/linkd/store"
	"github.com/holdline/holdline/linkd/trace"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/raftnet"
	"github.com/holdline/holdline/transport/tlsfiles"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"
)

// Daemon is one linkd process: a node with its listeners and links.
type Daemon struct {
	c          *config.Config                // as the node was started
	current    atomic.Pointer[config.Config] // c after the last reload
	host       host.Host
	known      []string // where other nodes were
	log        hclog.Logger
	book       *logbook.Book
	trace      *trace.Ring
	registry   *prometheus.Registry
	store      *store.Store
	disk       *diskhealth.Monitor
	node       *node.Node
	vault      *vault.Vault
	plane      atomic.Pointer[dataPlane]
	driving    chan struct{}       // one slot: for whoever drives switches from this process, the cluster's leader or an island
	writing    *semaphore.Weighted // into the log that is served: many at once, or an island that hands over
	service    *operator.Service
	alarms     *alarms.Alarms
	webhooks   *webhook.Webhooks
	failover   *failover.Recorder
	reload     Reload
	reloads    chan chan<- *apipb.ReloadResponse // requests of the operator API
	reloaded   chan struct{}                     // wakes readvertise
	listeners  *listeners.Set
	subscriber *subscriber.Subscriber
	faults     Faults
	probes     probes
	names      names.Cache
	activity   activity.Register
	crossings  clients.Crossings
	monitors   diagnose.MonitorResponses
	checks     *diagnose.Checks
	shown      *tlsfiles.Latest[[]tls.Certificate] // to operators; nil: nothing
	secrets    access.Secrets
	inbox      *api.Inbox // of the operators' API, for the other nodes

	damage  string                  // why the data can't be read
	again   context.CancelCauseFunc // ends this run, with errRejoin
	failed  chan error              // the node can't go on
	stop    *time.Timer             // runs once the node stops
	ending  atomic.Bool             // fatal was called
	mu      sync.Mutex
	waiting []string // why the node is not ready yet
}

// Faults are planted to prove that the drill finds them. They are never on by
// themselves.
type Faults struct {
	SkipResync bool // a new leader believes that nothing changed in the gap
	SpoilState bool // the node's state differs from the others'
	// CutOff is a file: while it is there, nothing gets through between this node and the others.
	CutOff string
}

// Version is the release of this program.
func Version() string { return api.Version() }

// Build is what it was built from, and with what.
func Build() string { return api.Build() }

// Run runs a node until ctx ends, then hands leadership over and stops. Any
// other end is an error.
func Run(ctx context.Context, c *config.Config, log hclog.Logger, reload Reload, faults Faults) error {
	defer flush(log, time.Second)
	defer feedWatchdog(log)()
	if err := process.HugePages(); err != nil { // once: a second time the memory would be in use
		log.Info("huge pages unavailable: peers will detect a crash of this process some tens of milliseconds later", "why", err)
	}
	for _, warning := range c.Warnings() {
		log.Warn("configuration file has a probable mistake", "warning", warning)
	}
	return RunOn(ctx, host.System(), c, log, reload, faults)
}

// RunOn is Run on a given host. It exists for this module's cluster simulator.
func RunOn(ctx context.Context, h host.Host, c *config.Config, log hclog.Logger, reload Reload, faults Faults) error {
	var known []string
	book, said := logbook.New(log), trace.New(trace.Kept)
	for {
		d := newDaemon(c, log, book, said, faults)
		d.host, d.known, d.reload = h, known, reload
		if err := d.run(ctx); !errors.Is(err, errRejoin) {
			return err
		}
		known, c = d.known, d.current.Load()
		to, err := store.SetAside(c.Node.DataDir)
		if err != nil {
			return err
		}
		if reload.Read != nil {
			if now, err := reload.Read(); err == nil {
				c = now // others may have moved since this node was started
			}
		}
		log.Warn("restarting with an empty data directory; the old data is set aside", "in", to)
		faults = Faults{}
	}
}

// all is what an island takes of Daemon.writing.
const all = math.MaxInt64

func newDaemon(c *config.Config, log hclog.Logger, book *logbook.Book, said *trace.Ring, faults Faults) *Daemon {
	d := &Daemon{
		c: c, host: host.System(), log: log, book: book, trace: said, faults: faults,
		names: names.Cache{Lookup: net.DefaultResolver.LookupHost}, failed: make(chan error, 1), driving: make(chan struct{}, 1), writing: semaphore.NewWeighted(all),
		reloads: make(chan chan<- *apipb.ReloadResponse), reloaded: make(chan struct{}, 1),
	}
	d.current.Store(c)
	return d
}

func (d *Daemon) run(ctx context.Context) (err error) {
	ctx, d.again = context.WithCancelCause(ctx)
	defer d.again(nil)
	if d.registry, err = d.newRegistry(); err != nil {
		return fmt.Errorf("set up metrics: %w", err)
	}
	if d.failover, err = failover.New(d.registry); err != nil {
		return fmt.Errorf("set up metrics: %w", err)
	}
	d.wait("is starting")
	d.stop = time.AfterFunc(math.MaxInt64, func() { d.fatal(errors.New("shutdown did not finish in time")) })
	defer d.stop.Stop()
	options := store.Options{
		Logs: store.LogStore(d.c.Node.LogStore), Clock: d.host.Clock, Metrics: d.registry, Logger: d.log.Named("store"),
		OnFailed: func(op string, err error) {
			help := "free disk space or repair the disk, and restart linkd"
			if op == store.Read || op == store.ReadSnapshot {
				help = "restart linkd: it checks its data and rejoins if necessary"
			}
			d.fatal(fmt.Errorf("the disk under %s fails (%s: %w); exiting so that another node can lead: %s", d.c.Node.DataDir, op, err, help))
		},
	}
	if s := d.host.Simulation; s != nil {
		s.Disk(&options)
	}
	d.store, err = store.Open(d.c.Node.DataDir, options)
	if errors.Is(err, store.ErrDamaged) {
		d.damage = err.Error()
		d.store, err = store.Memory(options), nil // to ask the others whether they can do without it
		d.store.Joins = true
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.store.Close()) }()
	if err := d.store.Belongs(d.c.Node.ID); err != nil {
		return err
	}

	if err := d.guarded(); err != nil {
		return err
	}
	if d.shown, err = d.shows(); err != nil {
		return fmt.Errorf("load the operator API's TLS credentials: %w", err)
	}
	if d.secrets, err = d.followSecrets(); err != nil {
		return err
	}
	d.inbox = api.NewInbox()
	ports, err := d.open()
	if err != nil {
		return err
	}
	defer ports.close()
	d.listeners = listeners.NewSet(d.host.Listen, d.registry)
	defer d.listeners.ClosePorts()
	if err := d.listeners.Update(listeners.Blocks(d.c)); err != nil {
		return err
	}
	status := health.Start(d.https(ports.http), d.notReady, d.registry, d.log.Named("health"))
	status.Serving(d.notServing)
	defer func() { err = errors.Join(err, status.Close()) }()
	return d.serve(ctx, ports)
}

func (d *Daemon) newRegistry() (*prometheus.Registry, error) {
	if d.host.Simulation != nil {
		return prometheus.NewRegistry(), nil
	}
	registry, err := health.NewRegistry()
	if log, ok := d.log.(*logbook.Logger); ok && err == nil {
		err = health.RegisterStats(registry, "holdline_log", log.Stats)
	}
	return registry, err
}

// serve starts the node on its open ports and keeps it running.
func (d *Daemon) serve(ctx context.Context, p *ports) (err error) {
	o := d.nodeOptions(p.raft)
	o.Self.ApiAddress, o.Self.HttpAddress = d.advertised(p.api), d.advertised(p.http)
	o.Listeners = d.advertisedListeners
	if file := d.faults.CutOff; file != "" {
		c := partition.New(ctx, d.host, file)
		o.Dial, o.Listener = c.Dial, c.Listener(o.Listener)
	}
	if d.node, err = node.New(o); err != nil {
		return err
	}
	if err := errors.Join(
		health.RegisterStats(d.registry, "holdline_raftnet", d.node.Port().Stats),
		health.RegisterStats(d.registry, "holdline_proposer", d.node.Log().Stats),
		health.RegisterStats(d.registry, "holdline_crash", d.node.CrashStats),
		health.RegisterStats(d.registry, "holdline_state", d.node.StateStats),
	); err != nil {
		return errors.Join(err, d.node.Stop())
	}
	defer d.names.Start(d.dialled)()
	defer d.node.Replica().WatchFacts(d.monitors.Observe)()
	d.openVault()
	d.plane.Store(d.newDataPlane(d.node.Group, d.failover))
	d.openDiskMonitor()
	others := newOthers(d.tunnel)
	defer others.close()
	d.service, d.alarms = d.operators(others), alarms.New(d.alarmOptions())
	if err := d.registry.Register(&operator.Gauges{Replica: served{d}, Leading: d.node.Role().Leading, Hears: d.node.Role().LeaderKnown, NoLeader: d.alarms.NoLeader, DiskStalled: d.alarms.DiskStalled}); err != nil {
		return errors.Join(err, d.node.Stop())
	}
	if err := d.openApps(); err != nil {
		return errors.Join(err, d.node.Stop())
	}
	d.checks = d.newChecks()
	if err := d.registry.Register(&survivalGauges{d: d}); err != nil {
		return errors.Join(err, d.node.Stop())
	}
	d.offerReach()
	d.node.Duty(d.drive)
	d.node.Duty(func(ctx context.Context, _ uint64) error {
		return deadlines.Run(ctx, d.node.Log(), d.node.Replica(), d.node.Replica().NowMS, d.log.Named("deadlines"))
	})
	d.node.Duty(func(ctx context.Context, _ uint64) error {
		return provision.CarryOut(ctx, d.node.Log(), d.node.Replica(), d.log.Named("provision"))
	})
	d.node.Duty(func(ctx context.Context, term uint64) error {
		return diagnose.LogUnsyncedParties(ctx, d.node.Replica(), term, d.log.Named("resync"))
	})
	d.node.Duty(func(ctx context.Context, _ uint64) error {
		d.secrets.Bind(ctx, d.node.Log(), d.node.Replica(), d.log.Named("api"))
		<-ctx.Done()
		return nil
	})
	d.node.Duty(d.alarms.Lead)
	err = d.start(ctx, p)
	d.known = d.node.Others()
	return errors.Join(err, d.node.Stop())
}

func (d *Daemon) start(ctx context.Context, p *ports) error {
	d.wait("is waiting for the other nodes")
	n := d.node
	// What runs beside Raft ends before it; leadership is handed over first.
	work, stop := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	failed := func(what string, err error) {
		if err != nil && work.Err() == nil {
			d.fail(fmt.Errorf("%s: %w", what, err))
		}
	}
	// Operators are answered before the cluster is formed: it may wait for somebody.
	running.Go(func() { failed("operator API", d.serveAPI(work, p)) })
	running.Go(func() { d.notifyService(work) })
	running.Go(func() { d.serveReloads(work) })
	running.Go(func() { d.service.CountRates(work) })
	running.Go(func() { d.disk.Run(work) })
	running.Go(func() { d.alarms.RunDiskStalled(work, d.stalledDisk, d.disk.Changed) })
	if err := n.Start(ctx); err != nil {
		return err
	}
	if s := d.host.Simulation; s != nil {
		s.Started(n)
	} else {
		running.Go(func() {
			process.PaceMemory(work, func() uint64 { return webhook.BacklogMemory(n.Replica().View()) })
		})
	}
	running.Go(func() { d.alarms.RunNoLeader(work) })
	d.listeners.Serve(work, d.appServers(), &running, failed)
	running.Go(func() {
		d.register(work)
		running.Go(func() { d.readvertise(work) })
		d.subscriber.Run(work)
	})
	running.Go(func() { d.crossings.Watch(work, n.Replica()) })
	running.Go(func() { d.serveSwitches(work, &running, failed) })
	desk := signon.New(served{d}, d.c.Node.Site, d.log.Named("signon"))
	running.Go(func() { desk.Run(work) })
	d.listeners.Serve(work, d.ivrServers(desk), &running, failed)
	d.listeners.Serve(work, d.sipServers(desk), &running, failed)
	var failure error
	select {
	case failure = <-d.failed:
	case <-ctx.Done():
	}
	d.stop.Reset(2 * stopTime)
	if failure != nil || errors.Is(context.Cause(ctx), host.ErrKilled) {
		return failure
	}
	d.leave(work)
	if errors.Is(context.Cause(ctx), errRejoin) {
		return errRejoin
	}
	return nil
}

// register tells the cluster about this node, then calls it ready.
func (d *Daemon) register(ctx context.Context) {
	d.wait("is waiting for a leader")
	if err := d.node.Register(ctx); err == nil {
		d.drainWitness(ctx)
		d.log.Info("ready", "leader", d.node.Role().Leader())
		d.wait()
		v, err := d.node.Replica().WaitFor(ctx, func(v *fsm.State) bool { return v.ClusterID() != "" && !v.Seeding() })
		if err != nil {
			return
		}
		d.checks.LogAdvice(v, d.log)
	}
}

func (d *Daemon) newChecks() *diagnose.Checks {
	return &diagnose.Checks{
		Config: d.c, Reloaded: d.current.Load, File: diagnose.File{Name: d.reload.File, Read: d.reload.Read}, Node: d.node, Store: d.store, Disk: d.disk,
		Monitors: &d.monitors, Names: &d.names, Alarms: d.alarms, Webhooks: d.webhooks, Served: served{d}.View,
		Links:     func() []links.LinkInfo { return d.plane.Load().links.Status() },
		Listeners: func() []*clients.Listener { return d.plane.Load().ports() },
		Overload:  func() clients.Overload { return d.plane.Load().pressure.Overload() },
		Waiting: func() []string {
			d.mu.Lock()
			defer d.mu.Unlock()
			return d.waiting
		},
	}
}

// wait notes why the node is not ready; the sentence goes on from its name.
func (d *Daemon) wait(reasons ...string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.waiting = reasons
}

func (d *Daemon) notReady() []string {
	if d.alone() != nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.waiting) > 0 {
		return append([]string(nil), d.waiting...)
	}
	if !d.node.Role().LeaderKnown() {
		return append([]string{"has no contact with a leader"}, diagnose.ForeignAddress(d.c)...)
	}
	return nil
}

// notServing is why listeners with serve = "any" report disabled. Unlike notReady, it stays empty
// during an election, so that a proxy keeps the connections of the surviving nodes.
func (d *Daemon) notServing() []string {
	if d.alone() != nil {
		return nil
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case len(d.waiting) > 0:
		return append([]string(nil), d.waiting...)
	case !d.node.Role().Live():
		return []string{"is isolated"}
	case d.node.Drained(d.c.Node.ID) && !d.node.Role().Leading():
		return []string{"is drained"}
	}
	return nil
}

func (d *Daemon) fail(err error) {
	if d.ending.Load() {
		return // of what the end cut off nobody needs to read
	}
	d.log.Error("fatal error: node is exiting", "error", err)
	select {
	case d.failed <- err:
	default:
	}
}

func (d *Daemon) nodeOptions(raft net.Listener) node.Options {
	c := d.c
	o := node.Options{
		ID: c.Node.ID, Site: c.Node.Site, Listener: raft, Advertise: c.Node.RaftAdvertise, Store: d.store, Clock: d.host.Clock, Dial: d.dialer(),
		Logger: d.log, Seed: provision.Seed(c.Shared()), Settings: provision.Settings(c.Shared()), Fatal: d.fatal, SpoilState: d.faults.SpoilState,
		Unfit: d.unfit, Renounce: d.discard, WaitHandedOver: d.waitHandedOver,
		Standing: func() int {
			if d.node.Drained(d.c.Node.ID) || d.slowDisk() {
				return -1 // whoever else could lead comes first
			}
			if d.alone() != nil {
				return 0 // it has to end its island first
			}
			return d.plane.Load().links.Standing()
		}, Failover: d.failover,
		Self: &fsmpb.Node{
			Id: c.Node.ID, Site: c.Node.Site, RaftAddress: c.Node.RaftAdvertise, Version: Version(), Level: fsm.MaxLevel, Edge: c.IsEdge(),
		},
	}
	o.Timing, _ = group.TimingProfile(c.Node.Timing)
	o.Known = d.known
	o.EntryBytes, o.Handshakes = c.Limits.EntryBytes, c.Limits.HandshakesPending
	for _, peer := range c.Cluster.Peers {
		o.Peers = append(o.Peers, node.Peer{ID: peer.ID, Address: peer.Address})
	}
	if t := c.TLS; t != nil {
		o.TLS = &raftnet.TLSFiles{Cert: t.Cert, Key: t.Key, CA: t.CA}
	}
	o.Secret, o.Open = c.Secret(), c.Node.Insecure
	return o
}

// advertised is how others reach a port of this node: its own address, or where
// it listens on all addresses, the host of its Raft address.
func (d *Daemon) advertised(l net.Listener) string {
	name, port, err := net.SplitHostPort(l.Addr().String())
	if err != nil {
		return l.Addr().String()
	}
	if ip, err := netip.ParseAddr(name); err == nil && ip.IsUnspecified() {
		if h, _, err := net.SplitHostPort(d.c.Node.RaftAdvertise); err == nil {
			name = h
		}
	}
	return net.JoinHostPort(name, port)
}
