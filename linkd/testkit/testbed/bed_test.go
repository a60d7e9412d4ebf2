package testbed

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/daemon/host"
)

func TestSignalsEndANodeAndCloseItsSockets(t *testing.T) {
	for signal, want := range map[syscall.Signal]error{syscall.SIGTERM: nil, syscall.SIGKILL: host.ErrKilled} {
		t.Run(signal.String(), func(t *testing.T) {
			Run(t, func(t *testing.T, b *Bed) {
				file := filepath.Join(b.Dir, "n1.hcl")
				if err := os.WriteFile(file, fmt.Appendf(nil, `
node {
  id          = "n1"
  data_dir    = %q
  raft_listen = "127.0.0.1:7400"
  api_listen  = "127.0.0.1:7500"
  http_listen = "127.0.0.1:7600"
  insecure    = true
}
cluster {
  peer "n1" { address = "127.0.0.1:7400" }
}`, filepath.Join(b.Dir, "n1")), 0o600); err != nil {
					t.Fatal(err)
				}
				p, err := b.Start([]string{"linkd", "run", "--config", file}, filepath.Join(b.Dir, "n1.log"))
				if err != nil {
					t.Fatal(err)
				}
				time.Sleep(5 * time.Second)
				socket := filepath.Join(b.Dir, "n1", "linkd.sock")
				conn, err := b.Dialer("").DialContext(t.Context(), "unix", socket)
				if err := errors.Join(err, p.Signal(signal)); err != nil {
					t.Fatal(err)
				}
				if err := p.Wait(); !errors.Is(err, want) {
					t.Errorf("the node exited with %v, want %v", err, want)
				}
				if _, err := io.ReadAll(conn); err != nil {
					t.Errorf("a connection to the node ended with %v, want EOF", err)
				}
				if _, err := b.Dialer("").DialContext(t.Context(), "unix", socket); !errors.Is(err, syscall.ECONNREFUSED) {
					t.Errorf("connect after the exit: %v, want a refusal", err)
				}
			})
		})
	}
}
