package peers

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/holdline/holdline/cmd/bench/load"
	"github.com/holdline/holdline/cmd/bench/rig/measure"
)

// keeper is a peer that can keep a relay's events.
type keeper interface {
	Running
	pids() []int
	leading() *node
}

// relayRunning is a relay with a peer that keeps its events.
type relayRunning struct {
	peer  keeper
	relay *cluster // of one process
	log   string   // the relay's
	rig   *load.Rig
}

func relayed(start func(context.Context, Options) (Running, error)) func(context.Context, Options) (Running, error) {
	return func(ctx context.Context, o Options) (Running, error) {
		peer, err := start(ctx, o)
		if err != nil {
			return nil, err
		}
		x := &relayRunning{peer: peer.(keeper), relay: &cluster{changed: make(chan struct{})}, log: filepath.Join(o.Dir, "relay.log")}
		x.rig, err = load.StartWith(ctx, func(link string, devices []string) (string, []int, error) {
			return x.startRelay(ctx, o, &RelayConfig{link, devices})
		})
		if err != nil {
			x.Close()
			return nil, x.withLog(err)
		}
		return x, nil
	}
}

// startRelay returns the relay's address for the T-Server, and the IDs of the peer's processes and then of its own.
func (x *relayRunning) startRelay(ctx context.Context, o Options, c *RelayConfig) (address string, pids []int, err error) {
	leader := x.peer.leading()
	n := &node{host: leader.host, c: x.relay, NodeConfig: NodeConfig{Kind: leader.Kind, Name: "relay", Serve: leader.Serve, Relay: c}}
	x.relay.nodes = []*node{n}
	if err := n.prepare(o); err != nil {
		return "", nil, err
	}
	if err := n.start(); err != nil {
		return "", nil, err
	}
	err = n.wait(ctx, func() bool {
		address = n.address
		return n.up
	})
	return address, append(x.peer.pids(), n.PID()), err
}

func (x *relayRunning) withLog(err error) error {
	return fmt.Errorf("%w; the relay's log is %s", err, x.log)
}

// Load loads it as Holdline is loaded.
func (x *relayRunning) Load(ctx context.Context, parallel int, warm, length time.Duration) (measure.Figures, error) {
	f, err := x.rig.Load(ctx, parallel, warm, length)
	if err != nil {
		return f, x.withLog(err)
	}
	return f, nil
}

// Close ends all of it.
func (x *relayRunning) Close() {
	x.relay.Close()
	if x.rig != nil {
		x.rig.Close()
	}
	x.peer.Close()
}
