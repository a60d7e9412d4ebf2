package host

import (
	"context"
	"errors"
	"fmt"
	"net"

	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// ErrKilled, as the cause of a daemon's context, stops it without a switchover.
var ErrKilled = errors.New("the process was killed")

// Host is one machine. Listen and Clock must be set.
type Host struct {
	Listen func(address string) (net.Listener, error)
	// Dial opens a connection to a node or a switch. Nil: TCP.
	Dial  func(ctx context.Context, address string) (net.Conn, error)
	Clock clock.Clock
	// Simulation is set if the daemon shares its process with others. It then leaves the
	// process's memory settings, global metrics and sockets alone.
	Simulation *Simulation
}

// Simulation has the hooks of a simulated host. All but Socket must be set.
type Simulation struct {
	// Disk adjusts the options of the store.
	Disk func(*store.Options)
	// Started is called once Raft runs.
	Started func(*node.Node)
	// Exit replaces os.Exit, and may return.
	Exit func(error)
	// Socket listens on node.api_socket. Nil: the node has no socket.
	Socket func(path string) (net.Listener, error)
}

// System is the real machine.
func System() Host {
	return Host{Clock: clock.System(), Listen: func(address string) (net.Listener, error) { return net.Listen("tcp", address) }}
}

// Connect dials with h.Dial, or over TCP.
func (h Host) Connect(ctx context.Context, address string) (net.Conn, error) {
	if h.Dial != nil {
		return h.Dial(ctx, address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// Lend returns a second listener on an open port. The port stays open when that one is
// closed, so that clients wait for the next.
func Lend(port net.Listener) (net.Listener, error) {
	if simulated, ok := port.(interface{ Lend() net.Listener }); ok {
		return simulated.Lend(), nil
	}
	f, err := port.(*net.TCPListener).File()
	if err != nil {
		return nil, fmt.Errorf("reserve a port: %w", err)
	}
	defer f.Close()
	return net.FileListener(f)
}
