package partition

import (
	"context"
	"net"
	"os"
	"slices"
	"strings"
	"time"
)

// DialFunc connects to a peer.
type DialFunc = func(ctx context.Context, address string) (net.Conn, error)

// WithDeadHosts makes a dial wait while a file lists its address. A frozen process alone is no dead host,
// because its kernel still accepts connections.
func WithDeadHosts(dial DialFunc, file string) DialFunc {
	return func(ctx context.Context, address string) (net.Conn, error) {
		for {
			dead, _ := os.ReadFile(file) // a missing file lists none
			if !slices.Contains(strings.Fields(string(dead)), address) {
				return dial(ctx, address)
			}
			select {
			case <-time.After(pollInterval):
			case <-ctx.Done():
				return nil, &net.OpError{Op: "dial", Net: "tcp", Err: ctx.Err()}
			}
		}
	}
}
