package testbed

import (
	"context"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/testkit/sim"
	"github.com/holdline/holdline/linkd/testkit/support/platform"
	"github.com/holdline/holdline/transport/api"
)

const localhost = "127.0.0.1"

// Bed is a simulated machine. It implements platform.Platform.
type Bed struct {
	// Dir is an empty directory, on a RAM disk if there is one.
	Dir string

	network sim.Network

	mu       sync.Mutex
	reserved int
	sockets  map[string]string // the address that stands in for the path of a Unix socket
}

// Run runs a test in a synctest bubble, in parallel with other such tests. They start when the
// package's tests of real processes have ended, and so never compete with those for the CPU.
func Run(t *testing.T, test func(*testing.T, *Bed)) {
	t.Helper()
	t.Parallel()
	dir, err := os.MkdirTemp("/dev/shm", "holdline-bed")
	if err != nil {
		dir = t.TempDir()
	}
	defer os.RemoveAll(dir)
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(2 * time.Minute) }) // for goroutines that libraries leave to time out
		test(t, &Bed{Dir: dir, network: sim.NewNetwork(), sockets: map[string]string{}})
	})
}

// Reserve implements platform.Platform.
func (b *Bed) Reserve() (string, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.nextAddress(), nil
}

func (b *Bed) nextAddress() string {
	b.reserved++
	return fmt.Sprintf("%s:%d", localhost, 2000+b.reserved)
}

// Listen implements platform.Platform.
func (b *Bed) Listen(address string) (net.Listener, error) {
	return b.network.Sockets(localhost).Listen(address)
}

// listenUnix is api.Socket for a process.
func (b *Bed) listenUnix(owner sim.Sockets, path string) (net.Listener, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.sockets[path] = b.nextAddress()
	l, err := owner.Listen(b.sockets[path])
	if err != nil {
		return nil, err
	}
	return api.OnHost(l), nil
}

// Dialer implements platform.Platform.
func (b *Bed) Dialer(from string) platform.Dialer {
	if from == "" {
		from = localhost
	}
	return dialer{b, b.network.Sockets(from)}
}

type dialer struct {
	bed  *Bed
	from sim.Sockets
}

func (d dialer) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	if network == "unix" {
		d.bed.mu.Lock()
		address = d.bed.sockets[address]
		d.bed.mu.Unlock()
		if address == "" {
			return nil, &net.OpError{Op: "dial", Net: network, Err: syscall.ENOENT}
		}
	}
	return d.from.Dial(ctx, address)
}
