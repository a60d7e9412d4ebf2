package sim

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/testkit/oracle/promise"
)

// restartDelay is how long the service manager waits before it starts a process again.
const restartDelay = 300 * time.Millisecond

// machine is a host with a service manager that keeps one daemon running.
type machine struct {
	w      *world
	id, ip string
	config *config.Config
	disk   *disk
	uptime clock.Clock
	offset atomic.Int64 // of the wall clock, in nanoseconds
	pause  atomic.Pointer[pause]

	diskName string        // of the last process that ran Raft
	rejoins  atomic.Bool   // linkd rejoin has not taken effect yet
	rotting  atomic.Bool   // a bit was flipped under the running process
	doomed   atomic.Bool   // a fault of this episode may destroy its data
	voted    atomic.Uint64 // the last term in which its vote was counted

	editing sync.Mutex // held by a fault that changes the data directory

	mu      sync.Mutex
	held    int // faults that keep the daemon down
	process *process
}

// process is one life of a daemon.
type process struct {
	stack *stack
	stop  context.CancelCauseFunc
	node  atomic.Pointer[node.Node]
	dead  atomic.Bool
	ended chan struct{}
	// off says that its disk takes no more writes, and image is its data directory at the crash.
	off   atomic.Bool
	image atomic.Pointer[image]
}

// Now and Boottime make a machine its daemon's clock.
func (m *machine) Now() time.Time          { return time.Now().Add(time.Duration(m.offset.Load())) }
func (m *machine) Boottime() time.Duration { return m.uptime.Boottime() }

// supervise runs the daemon again and again, until ctx ends.
func (m *machine) supervise(ctx context.Context) {
	for ; ctx.Err() == nil; clock.Sleep(ctx, restartDelay) {
		life, stop := context.WithCancelCause(context.Background())
		p := &process{stack: &stack{network: m.w.net, ip: m.ip}, stop: stop, ended: make(chan struct{})}
		m.mu.Lock()
		start := m.held == 0
		if start {
			m.process = p
		}
		m.mu.Unlock()
		if start {
			release := context.AfterFunc(ctx, p.kill)
			go m.run(life, p)
			<-p.ended
			release()
		}
		stop(nil)
	}
}

func (m *machine) run(ctx context.Context, p *process) {
	defer close(p.ended)
	defer m.restoreImage(p)
	defer p.kill()
	log := logger{hclog.New(&hclog.LoggerOptions{Name: m.id, Level: m.w.o.LogLevel, Output: lines{m.w, p}, DisableTime: true}), m, p}
	h := host.Host{Listen: p.stack.listen, Dial: p.stack.dial, Clock: m, Simulation: &host.Simulation{
		Disk: func(o *store.Options) {
			o.Disk, o.SegmentBytes = func(l raft.LogStore) raft.LogStore { return m.disk.mount(l, &p.off, func() { m.takeImage(p) }) }, segmentBytes
		},
		Started: func(n *node.Node) { m.started(p, n) },
		Exit:    func(err error) { m.exit(p, err) },
	}}
	err := daemon.Run(ctx, daemon.Options{Host: h, Config: m.config, Logger: log, Faults: m.w.o.Planted})
	if err != nil && ctx.Err() == nil && !p.dead.Load() {
		m.w.fail("%s stopped with an error: %v", m.id, err)
	}
}

// started checks the data that a node votes with, and scales Raft's snapshot settings down
// to the length of a run.
func (m *machine) started(p *process, n *node.Node) {
	if p.dead.Load() {
		return
	}
	name := n.Self().Disk
	if err := m.disk.audit(n.Raft().LastIndex(), name != m.diskName); err != nil && !m.rotting.Load() {
		m.w.fail("%s keeps its vote, but %v", m.id, err)
	}
	if name != m.diskName {
		m.rejoins.Store(false)
		m.voted.Store(0)
	}
	if term := n.Raft().CurrentTerm(); term < m.voted.Load() {
		m.w.fail("%s voted in term %d, and restarts in term %d", m.id, m.voted.Load(), term)
	}
	m.diskName = name
	c := n.Raft().ReloadableConfig()
	if !m.w.o.LongLog {
		c.SnapshotInterval, c.SnapshotThreshold, c.TrailingLogs = 5*time.Second, 400, 100
	}
	if err := n.Raft().ReloadConfig(c); err != nil {
		m.w.fail("configure Raft on %s: %v", m.id, err)
	}
	if m.w.o.Island && m == m.w.machines[islandVoter] {
		m.w.islandRestarted.Store(true)
	}
	p.node.Store(n)
}

// exit is a daemon ending its own process, which only a disk fault may cause.
func (m *machine) exit(p *process, err error) {
	text := fmt.Sprintf("%s exited: %v", m.id, err)
	stopsOnStalledDisk := m.disk.stalls.Load() > 0 && strings.Contains(text, "shutdown did not finish")
	switch {
	case p.dead.Load():
	case strings.Contains(text, "the disk under"), stopsOnStalledDisk:
		m.w.deviate(promise.Deviation{Check: promise.KeepsRunning, Subject: m.ip}, text)
	default:
		m.w.fail("%s", text)
	}
	p.kill()
	if n := p.node.Load(); n != nil && strings.Contains(err.Error(), "fails ("+store.Read+":") {
		n.Raft().Shutdown()
		// Raft would panic if the read returned. Its pipeline does not, and must stop its own goroutine.
		if !strings.Contains(string(debug.Stack()), ".pipelineSend(") {
			runtime.Goexit()
		}
	}
}

// kill ends the process for the outside world. Its goroutines end shortly after.
func (p *process) kill() {
	p.dead.Store(true)
	p.stack.kill()
	p.stop(host.ErrKilled)
}

// down ends the process in the given way, and keeps it down until up is called.
func (m *machine) down(end func(*process)) (up func()) {
	m.mu.Lock()
	m.held++
	p := m.process
	m.mu.Unlock()
	end(p)
	<-p.ended
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		m.held--
	}
}

// editData orders the changes of faults that have waited for the same process to end.
func (m *machine) editData(change func() error) error {
	m.editing.Lock()
	defer m.editing.Unlock()
	return change()
}

func (p *process) terminate() { p.stop(errors.New("SIGTERM")) }

// running returns the node if its process is alive and runs Raft.
func (m *machine) running() *node.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.process == nil || m.process.dead.Load() {
		return nil
	}
	return m.process.node.Load()
}

// pause stalls the next goroutine that logs a line.
type pause struct {
	line   string
	lasts  time.Duration
	struck atomic.Bool
}

// logger is a daemon's log, at whose lines it is observed and paused.
type logger struct {
	hclog.Logger
	m *machine
	p *process
}

func (l logger) Named(name string) hclog.Logger { return logger{l.Logger.Named(name), l.m, l.p} }

func (l logger) With(args ...any) hclog.Logger { return logger{l.Logger.With(args...), l.m, l.p} }

func (l logger) Info(text string, args ...any) {
	l.Logger.Info(text, args...)
	switch {
	case text == "link no longer active":
		l.m.w.lastEpisode.Load().note((*course).noteLinkEnd)
	case text == "link claimed":
		l.m.w.lastEpisode.Load().note((*course).noteClaim)
	case text != "entering leader state":
	case strings.Contains(l.Name(), "island"): // it has terms of its own, and may end before watch sees it
		l.m.w.islandFormed.Store(true)
		l.m.w.islandServed.Store(true)
	default:
		l.m.w.elected(l.m)
	}
	if p := l.m.pause.Load(); p != nil && p.line == text && l.m.pause.CompareAndSwap(p, nil) {
		p.struck.Store(true)
		l.m.w.note("%s pauses at %q for %s", l.m.id, text, p.lasts)
		time.Sleep(p.lasts)
	}
}

func (l logger) Debug(text string, args ...any) {
	if l.Logger.Debug(text, args...); text == "vote granted" && !l.p.dead.Load() && !strings.Contains(l.Name(), "island") {
		go l.m.w.checkVote(string(args[1].(raft.ServerID)), args[3].(uint64))
	}
}

// lines puts the log of a live process into the history.
type lines struct {
	w *world
	p *process
}

func (l lines) Write(line []byte) (int, error) {
	if !l.p.dead.Load() {
		l.w.note("%s", strings.TrimSpace(string(line)))
	}
	return len(line), nil
}
