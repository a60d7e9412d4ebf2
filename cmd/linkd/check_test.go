package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/node/levelhold"
	"github.com/holdline/holdline/transport/lib/loopback"
)

// validNodeFile writes the configuration of a single node, and returns its path.
func validNodeFile(t *testing.T) string {
	dir, raft := t.TempDir(), loopback.Address(t)
	file := filepath.Join(dir, "linkd.hcl")
	text := fmt.Sprintf(`node {
  id          = "n1"
  data_dir    = %q
  raft_listen = %q
  api_listen  = "127.0.0.1:0"
  http_listen = "127.0.0.1:0"
}
cluster {
  peer "n1" { address = %[2]q }
}
`, filepath.Join(dir, "data"), raft)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func runCheck(args ...string) (string, error) {
	var out strings.Builder
	a := app()
	a.Writer, a.ErrWriter = &out, &out
	err := a.Run(append([]string{"linkd", "check"}, args...))
	return out.String(), err
}

func TestCheckRejectsALeftoverHold(t *testing.T) {
	file := validNodeFile(t)
	t.Setenv(levelhold.Variable, fmt.Sprint(fsm.OldestLevel))
	if _, err := runCheck(file); err != nil {
		t.Errorf("a valid hold: %v", err)
	}
	t.Setenv(levelhold.Variable, fmt.Sprint(fsm.OldestLevel-1))
	if out, err := runCheck(file); !errors.Is(err, errEnvironment) || !strings.Contains(err.Error(), "remove the variable") {
		t.Errorf("a leftover hold: %q, %v", out, err)
	}
}

func TestCheckTakesItsFileAsArgumentOrFlag(t *testing.T) {
	file := validNodeFile(t)
	for _, args := range [][]string{{file}, {"--config", file}, {"-c", file}} {
		if out, err := runCheck(args...); err != nil || !strings.Contains(out, file+": node n1") {
			t.Errorf("%q: %q, %v", args, out, err)
		}
	}
	for _, args := range [][]string{{}, {"--config", file, file}, {file, "--config", file}} {
		if _, err := runCheck(args...); !errors.Is(err, errUsage) {
			t.Errorf("%q: got %v, want a usage error", args, err)
		}
	}
}
