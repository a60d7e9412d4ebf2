package daemon

import (
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// A voter in memory would forget its votes and the entries that it has acknowledged.
func TestOnlyAnEdgeStartsOnAFullDisk(t *testing.T) {
	for role, want := range map[string]error{"voter": syscall.ENOSPC, "edge": nil} {
		env := environmentOf(t, role)
		if err := os.Symlink("/dev/full", filepath.Join(env.Config.Node.DataDir, "acknowledged")); err != nil {
			t.Fatal(err)
		}
		dir, err := openDataDirectory(env, prometheus.NewRegistry())
		if !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", role, err, want)
		}
		if err == nil {
			dir.store.Close()
		}
	}
}
