package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/loopback"
)

func TestCheckTakesItsFileAsArgumentOrFlag(t *testing.T) {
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
	check := func(args ...string) (string, error) {
		var out strings.Builder
		a := app()
		a.Writer, a.ErrWriter = &out, &out
		err := a.Run(append([]string{"linkd", "check"}, args...))
		return out.String(), err
	}
	for _, args := range [][]string{{file}, {"--config", file}, {"-c", file}} {
		if out, err := check(args...); err != nil || !strings.Contains(out, file+": node n1") {
			t.Errorf("%q: %q, %v", args, out, err)
		}
	}
	for _, args := range [][]string{{}, {"--config", file, file}, {file, "--config", file}} {
		if _, err := check(args...); !errors.Is(err, errUsage) {
			t.Errorf("%q: got %v, want a usage error", args, err)
		}
	}
}
