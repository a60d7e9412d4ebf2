package sim

import (
	"context"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/daemon/recovery"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// Kind is a kind of fault.
type Kind string

// The kinds of fault.
const (
	Nothing    Kind = "nothing"
	Crash      Kind = "crash"      // the process is killed
	Restart    Kind = "restart"    // SIGTERM
	Outage     Kind = "outage"     // all processes are killed
	Pause      Kind = "pause"      // one goroutine stalls at a log line
	Partition  Kind = "partition"  // from the other nodes
	Isolation  Kind = "isolation"  // from the other nodes, the switch and the client
	OneWay     Kind = "one-way"    // to or from the other nodes
	Partial    Kind = "partial"    // from one other node
	SwitchCut  Kind = "switch-cut" // from the switch
	Cut        Kind = "cut"        // any paths among three nodes and the switch: see Cuts
	Firewall   Kind = "firewall"   // open connections of all nodes but this one carry nothing more
	Latency    Kind = "latency"    // 5 to 55 ms each way
	Silence    Kind = "silence"    // open connections to the other nodes carry nothing more
	SlowDisk   Kind = "slow-disk"  // 20 ms to 4 s a write
	FullDisk   Kind = "full-disk"
	TornWrite  Kind = "torn-write" // power loss during a write
	BitFlip    Kind = "bit-flip"   // in the files of a node, which is killed before or after
	Wipe       Kind = "wipe"       // the data directory is lost
	Join       Kind = "join"       // linkd rejoin: the node leaves and joins as a new member
	ClockStep  Kind = "clock-step" // the wall clock is off by a minute to a year
	Drain      Kind = "drain"
	Transfer   Kind = "transfer"    // of leadership, to the node or to any
	LinkDrop   Kind = "link-drop"   // the switch closes one of its two links
	LinkClosed Kind = "link-closed" // the same, and it refuses new connections there
	LinkMute   Kind = "link-mute"   // the open connections to the first link carry nothing more
	LinkReset  Kind = "link-reset"  // the node's connections to the switch are reset
	Reconnect  Kind = "reconnect"   // the client's connection is reset

	StalledDisk    Kind = "stalled-disk"    // no write completes until the fault ends
	SlowStorage    Kind = "slow-storage"    // SlowDisk on all voters
	StalledStorage Kind = "stalled-storage" // StalledDisk on all voters

	SiteReset  Kind = "site-reset"  // the node and its site's link die, and their connections are reset
	SiteSilent Kind = "site-silent" // the same without a reset, as after a power loss

	Bandwidth Kind = "bandwidth" // each connection carries 8 to 256 kB/s
	Comeback  Kind = "comeback"  // a crash, or in odd variants a restart, after which the node takes leadership

	ChannelFault Kind = "channel-fault" // BroadWorks loses, repeats or delays events, or loses channels: see channelFaults

	// SwitchRestart loses the switch's calls, logons and monitors. Of four variants, the odd ones keep the links,
	// and the third resets the host, which closes no connection.
	SwitchRestart Kind = "switch-restart"
)

// kind describes a Kind.
type kind struct {
	// inject starts the fault and returns once it is repaired, which is when ctx ends.
	inject func(ctx context.Context, m *machine, variant int)
	// maxPause is how long it may interrupt the event flow while a quorum is unharmed.
	maxPause time.Duration
	harmless bool // the node stays healthy
	votes    bool // only its connections to the switch are harmed
	sudden   bool // it does all its harm at its start
	shared   bool // it strikes all voters
	destroys bool // the node's data may be lost
	minority bool // only a minority of the nodes may meet it
	impairs  bool // a loss during it is an impaired episode: see impairments.go
	// apart kinds are drawn only if Options.Kinds names them.
	apart bool
}

const (
	planned  = 500 * time.Millisecond
	detected = 2 * time.Second  // the process's sockets close
	timedOut = 10 * time.Second // heartbeats and keepalives decide
)

var kinds = map[Kind]kind{
	Nothing:     {inject: func(ctx context.Context, _ *machine, _ int) { <-ctx.Done() }, maxPause: planned, harmless: true, apart: true},
	Crash:       {inject: crash, maxPause: detected, sudden: true},
	Restart:     {inject: restart, maxPause: detected},
	Outage:      {inject: onAllVoters(crash), shared: true, sudden: true},
	Pause:       {inject: pauseAtLine, maxPause: timedOut},
	Partition:   {inject: cutting(func(m *machine, _ int) []route { return both(m.ip, m.peers()...) }), maxPause: timedOut, sudden: true},
	Isolation:   {inject: cutting(func(m *machine, _ int) []route { return m.allRoutes() }), maxPause: timedOut, sudden: true},
	OneWay:      {inject: cutting(oneWay), maxPause: timedOut},
	Partial:     {inject: cutting(func(m *machine, v int) []route { return both(m.ip, m.peers()[v%len(m.peers())]) }), maxPause: timedOut},
	SwitchCut:   {inject: cutting(func(m *machine, _ int) []route { return both(m.ip, switchIP) }), maxPause: timedOut, votes: true},
	Cut:         {inject: cutPaths, maxPause: timedOut, apart: true},
	Firewall:    {inject: firewall, maxPause: timedOut, apart: true},
	Latency:     {inject: latency, maxPause: time.Second, harmless: true},
	Silence:     {inject: silence, maxPause: timedOut},
	SlowDisk:    {inject: slowDisk, maxPause: timedOut},
	FullDisk:    {inject: fullDisk, maxPause: detected},
	TornWrite:   {inject: tornWrite, maxPause: timedOut},
	BitFlip:     {inject: bitFlip, maxPause: detected, destroys: true, minority: true},
	Wipe:        {inject: wipe, maxPause: detected, sudden: true, destroys: true, minority: true},
	Join:        {inject: join, maxPause: detected, destroys: true, minority: true},
	ClockStep:   {inject: clockStep, maxPause: planned, minority: true},
	Drain:       {inject: drain, maxPause: planned, harmless: true},
	Transfer:    {inject: transfer, maxPause: planned, harmless: true},
	LinkDrop:    {inject: dropLink, maxPause: detected, harmless: true, sudden: true, apart: true},
	LinkClosed:  {inject: closeLink, maxPause: detected, harmless: true, sudden: true, apart: true},
	LinkMute:    {inject: muteLink, maxPause: 3 * time.Second, harmless: true, apart: true},
	LinkRefuses: {inject: refuseWork, maxPause: refusalGap, harmless: true, impairs: true, apart: true},
	LinkReset:   {inject: resetLinks, maxPause: detected, votes: true, sudden: true, apart: true},
	Reconnect:   {inject: reconnect, maxPause: planned, harmless: true},

	StalledDisk:    {inject: stalledDisk, maxPause: timedOut},
	SlowStorage:    {inject: onAllVoters(slowDisk), shared: true},
	StalledStorage: {inject: onAllVoters(stalledDisk), shared: true},

	SiteReset:  {inject: loseSite(resetting), maxPause: detected, sudden: true, apart: true},
	SiteSilent: {inject: loseSite(silent), maxPause: timedOut, sudden: true, apart: true},

	SlowFollower: {inject: slowFollower, maxPause: planned, harmless: true, impairs: true, apart: true},
	CutLine:      {inject: cutLine, maxPause: 3 * time.Second, harmless: true, impairs: true, apart: true},

	HostPause:    {inject: pauseHost, maxPause: toleratedPause + planned, apart: true},
	ProcessStall: {inject: stallProcess, maxPause: timedOut, apart: true},
	Blip:         {inject: blip, maxPause: timedOut, apart: true},
	PacketLoss:   {inject: losePackets, maxPause: detected, harmless: true, apart: true},

	LinkStopsEvents: {inject: stopEvents, maxPause: detected, harmless: true, apart: true},
	LinkHole:        {inject: omitEvents, maxPause: detected, harmless: true, apart: true},
	SlowResponse:    {inject: slowResponse, maxPause: planned, harmless: true, apart: true},
	QuorumLoss:      {inject: loseQuorum, shared: true, apart: true},

	SwitchPause:       {inject: pauseSwitch, maxPause: planned, harmless: true, apart: true},
	SwitchUnreachable: {inject: cutOffSwitch, maxPause: detected, harmless: true, apart: true},
	SwitchSiteCut:     {inject: cutOffSwitchSite, maxPause: timedOut, apart: true},
	SwitchFirewall:    {inject: forgetSwitchConnections, maxPause: timedOut, harmless: true, apart: true},
	ServerSilent:      {inject: silenceServer, maxPause: timedOut, harmless: true, apart: true},

	Bandwidth: {inject: bandwidth, maxPause: timedOut, apart: true},
	Comeback:  {inject: comeback, maxPause: detected + planned, apart: true},

	Restore: {inject: restoreImages, shared: true, apart: true},

	ChannelFault:  {inject: disturbChannels, harmless: true, apart: true},
	SwitchRestart: {inject: restartSwitch, harmless: true, apart: true},
}

func (k Kind) strikesDisk() bool {
	return slices.Contains([]Kind{SlowDisk, StalledDisk, SlowStorage, StalledStorage, SlowFollower, FullDisk, TornWrite, BitFlip}, k)
}

func crash(ctx context.Context, m *machine, _ int) {
	defer m.down(m.crash)()
	<-ctx.Done()
}

func restart(ctx context.Context, m *machine, _ int) {
	defer m.down((*process).terminate)()
	<-ctx.Done()
}

func comeback(ctx context.Context, m *machine, variant int) {
	[]func(context.Context, *machine, int){crash, restart}[variant%2](ctx, m, variant)
	for range 50 {
		if n := m.running(); n != nil && n.Role().Live() {
			break
		}
		time.Sleep(step)
	}
	time.Sleep(time.Duration(variant/2%3) * standbyTime / 2)
	if m.w.leader() != m {
		m.takeOver(ctx, true)
	}
}

func onAllVoters(inject func(context.Context, *machine, int)) func(context.Context, *machine, int) {
	return func(ctx context.Context, m *machine, variant int) {
		var all sync.WaitGroup
		for _, each := range m.w.machines {
			all.Go(func() { inject(ctx, each, variant) })
		}
		all.Wait()
	}
}

// pauseLines are logged outside locks: a goroutine that waits for a mutex stops virtual time.
var pauseLines = []string{
	"election won", "entering leader state", "added peer, starting replication", "pre-vote successful, starting election",
	"leading", "entering follower state", "copied to local snapshot", "installing snapshot on", "starting snapshot up to",
}

// pauseAtLine also moves leadership to or from the node, which is when most lines are logged.
func pauseAtLine(ctx context.Context, m *machine, variant int) {
	end, _ := ctx.Deadline()
	p := &pause{line: pauseLines[variant%len(pauseLines)], lasts: min(time.Until(end), 8*time.Second)}
	m.pause.Store(p)
	m.takeOver(ctx, true)
	<-ctx.Done()
	if m.pause.CompareAndSwap(p, nil); !p.struck.Load() {
		m.w.missed(Pause)
	}
}

func (m *machine) peers() (ips []string) {
	for _, other := range m.w.machines {
		if other != m {
			ips = append(ips, other.ip)
		}
	}
	return ips
}

func (m *machine) allRoutes() []route {
	others := append(m.peers(), switchIP, clientIP)
	if m.ip != edgeIP {
		others = append(others, edgeIP)
	}
	return both(m.ip, others...)
}

// both returns the routes between a host and others, each outbound one before its reverse.
func both(ip string, others ...string) (routes []route) {
	for _, other := range others {
		routes = append(routes, route{ip, other}, route{other, ip})
	}
	return routes
}

func oneWay(m *machine, variant int) []route {
	return slices.DeleteFunc(both(m.ip, m.peers()...), func(r route) bool { return (r.from == m.ip) == (variant%2 == 0) })
}

func cutting(routes func(*machine, int) []route) func(context.Context, *machine, int) {
	return func(ctx context.Context, m *machine, variant int) {
		defer m.w.net.cut(routes(m, variant)...)()
		<-ctx.Done()
	}
}

func silence(ctx context.Context, m *machine, _ int) {
	defer m.w.net.silence(both(m.ip, m.peers()...)...)()
	<-ctx.Done()
}

// firewall stands between the node's site, which has the switch and the client, and the others.
func firewall(ctx context.Context, m *machine, _ int) {
	var routes []route
	for _, other := range m.w.machines {
		if other != m {
			routes = append(routes, other.allRoutes()...)
		}
	}
	defer m.w.net.silence(routes...)()
	<-ctx.Done()
}

func latency(ctx context.Context, m *machine, variant int) {
	defer m.w.net.slow(time.Duration(5+variant/2)*time.Millisecond, m.allRoutes()...)()
	<-ctx.Done()
}

func bandwidth(ctx context.Context, m *machine, variant int) {
	defer m.w.net.throttle(8000<<(variant%6), m.allRoutes()...)()
	<-ctx.Done()
}

func diskDelay(variant int) time.Duration {
	return []time.Duration{20 * time.Millisecond, 200 * time.Millisecond, time.Second, 4 * time.Second}[variant%4]
}

func slowDisk(ctx context.Context, m *machine, variant int) {
	m.disk.slowDown(ctx, diskDelay(variant))
}

func stalledDisk(ctx context.Context, m *machine, _ int) {
	m.disk.stalls.Add(1)
	defer m.disk.stalls.Add(-1)
	<-ctx.Done()
}

func fullDisk(ctx context.Context, m *machine, _ int) {
	m.disk.full.Add(1)
	defer m.disk.full.Add(-1)
	<-ctx.Done()
}

// tornWrite takes the host off the network as well: without power it closes no socket.
func tornWrite(ctx context.Context, m *machine, variant int) {
	heal := make(chan func(), 1)
	m.disk.tearNext(func() { heal <- m.w.net.cut(m.allRoutes()...) })
	select {
	case restore := <-heal:
		defer restore()
		crash(ctx, m, variant)
	case <-ctx.Done():
		m.disk.tearNext(nil)
		m.w.missed(TornWrite)
		select {
		case restore := <-heal:
			restore()
		case <-time.After(time.Millisecond):
		}
	}
}

func bitFlip(ctx context.Context, m *machine, variant int) {
	flip := func() {
		m.awaitImage()
		m.disk.clearAside() // a node sets its data aside once an hour at most
		if err := m.disk.flipBit(rand.New(rand.NewPCG(m.w.o.Seed, uint64(variant)))); err != nil {
			m.w.missed(BitFlip) // the file was deleted meanwhile
		}
	}
	if variant%4 == 0 && m.rotting.CompareAndSwap(false, true) {
		defer m.rotting.Store(false)
		flip()
		<-ctx.Done()
		m.down(m.crash)()
		return
	}
	defer m.down(m.crash)()
	flip()
	<-ctx.Done()
}

func wipe(ctx context.Context, m *machine, _ int) {
	defer m.down(m.crash)()
	if err := m.editData(func() error { return os.RemoveAll(m.disk.dir) }); err != nil {
		m.w.fail("wipe %s: %v", m.id, err)
	}
	<-ctx.Done()
}

func join(_ context.Context, m *machine, _ int) {
	m.awaitImage()
	if err := m.editData(func() error { return recovery.Rejoin(m.config) }); err != nil {
		m.w.note("rejoin %s: %v", m.id, err) // it was wiped
		m.w.missed(Join)
		return
	}
	m.rejoins.Store(true)
}

func clockStep(ctx context.Context, m *machine, variant int) {
	const year = 365 * 24 * time.Hour
	step := []time.Duration{year, -year, time.Hour, -time.Minute}[variant%4]
	m.offset.Add(int64(step))
	defer m.offset.Add(-int64(step))
	<-ctx.Done()
}

func (m *machine) setDrained(ctx context.Context, drained bool) (done bool) {
	leader := m.w.leader()
	if leader == nil || leader.running() == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	_, err := leader.running().Log().Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: m.id, Drained: drained}}})
	m.w.note("drain %s: %t: %v", m.id, drained, err)
	return err == nil
}

func drain(ctx context.Context, m *machine, _ int) {
	// An operator does not drain the last nodes that can serve, and a witness is drained already.
	if m == m.w.witness() || !m.w.draining.CompareAndSwap(false, true) {
		m.w.missed(Drain)
		return
	}
	defer m.w.draining.Store(false)
	if !m.setDrained(ctx, true) {
		m.w.missed(Drain)
	}
	<-ctx.Done()
	undo, cancel := context.WithTimeout(context.Background(), settleLimit)
	defer cancel()
	for !m.setDrained(undo, false) && undo.Err() == nil {
		clock.Sleep(undo, 200*time.Millisecond)
	}
}

func transfer(ctx context.Context, m *machine, variant int) {
	if !m.takeOver(ctx, variant%2 == 0) {
		m.w.missed(Transfer)
	}
}

// takeOver requests a transfer of leadership, to m if named and m does not lead. It reports
// whether there was a leader to request it from.
func (m *machine) takeOver(ctx context.Context, named bool) bool {
	leader := m.w.leader()
	if leader == nil {
		return false
	}
	var to []string
	if named && leader != m {
		to = []string{m.id}
	}
	n := leader.running()
	if n != nil {
		m.w.note("transfer from %s to %v: %v", leader.id, to, n.Transfer(context.WithoutCancel(ctx), to...))
	}
	return n != nil
}

func reconnect(_ context.Context, m *machine, _ int) {
	m.w.net.reset(both(clientIP, append(m.peers(), m.ip)...)...)
}
