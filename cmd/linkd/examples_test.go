package main

import (
	"encoding/json"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/ctl"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/transport/lib/loopback"
)

// Each file in docs/example forms a cluster that connects to a simulated switch of its protocol,
// and the cluster's export applies again without a change.
func TestExampleFiles(t *testing.T) {
	if testing.Short() {
		t.Skip("starts clusters")
	}
	names, err := filepath.Glob("../../docs/example/*.hcl")
	if err != nil || len(names) < 3 {
		t.Fatalf("found %q: %v", names, err)
	}
	for _, name := range names {
		t.Run(filepath.Base(name), func(t *testing.T) {
			c, err := config.Load(name)
			if err != nil {
				t.Fatal(err)
			}
			dir := t.TempDir()
			addresses := simulate(t, c)
			for _, p := range c.Cluster.Peers {
				addresses[p.ID] = loopback.Address(t)
			}
			for _, p := range c.Cluster.Peers {
				startNode(t, localise(t, name, dir, p.ID, addresses))
			}
			linkctl := func(args ...string) string {
				var out strings.Builder
				socket := filepath.Join(dir, c.Node.ID, "linkd.sock")
				ctl.Run(t.Context(), ctl.Std{In: strings.NewReader(""), Out: &out, Err: t.Output()},
					slices.Concat([]string{"linkctl", "--endpoints", socket, "--json"}, args))
				return out.String()
			}
			for giveUp := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
				status := linkctl("status")
				var s struct{ Switches []struct{ Status string } }
				if json.Unmarshal([]byte(status), &s) == nil && len(s.Switches) == len(c.Switches) &&
					!slices.ContainsFunc(s.Switches, func(s struct{ Status string }) bool { return s.Status != "normal" }) {
					break
				}
				if time.Now().After(giveUp) {
					t.Fatalf("not all switches are normal: %s", status)
				}
			}
			backup := filepath.Join(dir, "backup.hcl")
			linkctl("export", backup)
			for _, file := range []string{backup, filepath.Join(dir, c.Node.ID+".hcl")} {
				var r struct{ Changes []any }
				if out := linkctl("apply", "--dry-run", file); json.Unmarshal([]byte(out), &r) != nil || len(r.Changes) > 0 {
					t.Errorf("apply --dry-run %s: want no changes, got %q", file, out)
				}
			}
		})
	}
}

func startNode(t *testing.T, file string) {
	linkd := func(args ...string) *exec.Cmd {
		c := exec.CommandContext(t.Context(), os.Args[0], args...)
		c.Env, c.Stderr = append(os.Environ(), "BE_LINKD=1"), t.Output()
		return c
	}
	if err := linkd("check", file).Run(); err != nil {
		t.Fatalf("linkd check: %v", err)
	}
	node := linkd("run", "--config", file)
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Wait() }) // the test's context has killed it
}

func listen(t *testing.T) net.Listener {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}
