package testbed

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/linkd/daemon/recovery"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/testkit/sim"
	"github.com/holdline/holdline/linkd/testkit/support/platform"
)

// syncTime is how long a write to the Raft log takes. Entries are batched meanwhile.
const syncTime = time.Millisecond

// process is one run of linkd.
type process struct {
	sockets sim.Sockets
	stop    context.CancelCauseFunc
	output  *os.File
	killed  atomic.Pointer[error] // the cause
	ended   chan struct{}
	err     error // of the command, once ended is closed
}

// Start implements platform.Platform for linkd run, dev-node, recover and rejoin. It ignores the program's name.
// The flag --spoil-state exists only here.
func (b *Bed) Start(command []string, output string) (platform.Process, error) {
	var faults daemon.Faults
	flags := flag.NewFlagSet("linkd", flag.ContinueOnError)
	file, yes := flags.String("config", "", ""), flags.Bool("yes", false, "")
	flags.BoolVar(&faults.SkipResync, "skip-resync", false, "")
	flags.BoolVar(&faults.SpoilState, "spoil-state", false, "")
	flags.StringVar(&faults.CutOff, "cut-off", "", "")
	flags.StringVar(&faults.DeadHosts, "dead-hosts", "", "")
	if err := flags.Parse(command[2:]); err != nil {
		return nil, err
	}
	read := func() (*config.Config, error) { return config.Load(*file) }
	c, err := read()
	if err != nil {
		return nil, err
	}
	p := &process{sockets: b.network.Sockets(localhost), ended: make(chan struct{})}
	if p.output, err = os.OpenFile(output, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
		return nil, err
	}
	var ctx context.Context
	ctx, p.stop = context.WithCancelCause(context.Background())
	o := daemon.Options{Host: b.host(p), Config: c, Logger: daemon.NewLogger(c, p)}
	go func() {
		defer close(p.ended)
		defer p.output.Close()
		defer p.sockets.Kill()
		defer p.stop(nil)
		switch command[1] {
		case "run", "dev-node":
			o.Reload, o.Faults = daemon.Reload{Read: read, File: *file}, faults
			p.err = daemon.Run(ctx, o)
		case "recover":
			p.err = daemon.Recover(ctx, o, p, func() bool { return *yes })
		case "rejoin":
			p.err = recovery.Rejoin(c)
		default:
			p.err = fmt.Errorf("linkd %s is not simulated", command[1])
		}
	}()
	return p, nil
}

func (b *Bed) host(p *process) host.Host {
	return host.Host{Listen: p.sockets.Listen, Dial: p.sockets.Dial, Clock: clock.Monotonic(), Simulation: &host.Simulation{
		Disk: func(o *store.Options) {
			o.Disk, o.SegmentBytes = func(l raft.LogStore) raft.LogStore { return slowLog{l} }, 1<<20
		},
		Started: func(*node.Node) {},
		Exit:    p.kill,
		Socket:  func(path string) (net.Listener, error) { return b.listenUnix(p.sockets, path) },
	}}
}

type slowLog struct{ raft.LogStore }

func (l slowLog) StoreLogs(logs []*raft.Log) error {
	time.Sleep(syncTime)
	return l.LogStore.StoreLogs(logs)
}

// kill ends the process for the outside world. Its goroutines end shortly after.
func (p *process) kill(cause error) {
	p.killed.CompareAndSwap(nil, &cause)
	p.sockets.Kill()
	p.stop(host.ErrKilled)
}

// Write discards the output of a process that was killed.
func (p *process) Write(b []byte) (int, error) {
	if p.killed.Load() != nil {
		return len(b), nil
	}
	return p.output.Write(b)
}

func (p *process) PID() int { return 0 }

func (p *process) Signal(s os.Signal) error {
	select {
	case <-p.ended:
		return os.ErrProcessDone
	default:
	}
	switch s {
	case syscall.SIGKILL:
		p.kill(host.ErrKilled)
	case syscall.SIGTERM:
		p.stop(errors.New("SIGTERM"))
	default:
		return fmt.Errorf("send %v to a simulated process: %w", s, errors.ErrUnsupported)
	}
	return nil
}

func (p *process) Wait() error {
	<-p.ended
	if cause := p.killed.Load(); cause != nil {
		return *cause
	}
	return p.err
}
