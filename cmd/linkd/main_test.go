package main

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdline/holdline/transport/lib/loopback"
)

// TestMain makes the test program linkd itself where a test starts it as one.
func TestMain(m *testing.M) {
	if os.Getenv("BE_LINKD") != "" {
		main()
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// SIGHUP is what a service manager's reload sends; its default is to kill.
func TestSIGHUPIsNoEnd(t *testing.T) {
	dir, raft := t.TempDir(), loopback.Address(t)
	file := filepath.Join(dir, "linkd.hcl")
	text := func(level string) []byte {
		return fmt.Appendf(nil, `node {
  id          = "n1"
  data_dir    = %q
  raft_listen = %q
  api_listen  = "127.0.0.1:0"
  http_listen = "127.0.0.1:0"
  log_level   = %q
}
cluster {
  peer "n1" {
    address = %q
  }
}
`, filepath.Join(dir, "data"), raft, level, raft)
	}
	if err := os.WriteFile(file, text("info"), 0o600); err != nil {
		t.Fatal(err)
	}
	linkd := exec.Command(os.Args[0], "run", "--config", file)
	linkd.Env = append(os.Environ(), "BE_LINKD=1")
	log, err := linkd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := linkd.Start(); err != nil {
		t.Fatal(err)
	}
	defer linkd.Process.Kill() // it has ended, unless the test failed
	lines := bufio.NewScanner(log)
	until := func(text string) {
		t.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), text) {
				return
			}
		}
		t.Fatalf("linkd ended without %q", text)
	}
	until(`"@message":"ready"`)
	if err := os.WriteFile(file, text("debug"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := linkd.Process.Signal(syscall.SIGHUP); err != nil {
		t.Fatal(err)
	}
	until(`"log_level":"debug"`)
	if err := linkd.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	var last string
	for lines.Scan() {
		last = lines.Text()
	}
	if err := linkd.Wait(); err != nil {
		t.Errorf("after SIGTERM: %v: %s", err, last)
	}
}
