package sites

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/cmd/bench/hosts"
	"github.com/holdline/holdline/cmd/bench/process"
)

// installation is a cluster that runs the files of linkd init, and is operated with linkctl.
type installation struct {
	t     *testing.T
	ctx   context.Context
	dir   string
	nodes []*process.Process
}

func nodeID(i int) string { return fmt.Sprint("n", i+1) }

// install runs linkd init, and starts a node on each host. The hosts share a file system, so the
// service's two directories are replaced. Nothing else in the files is changed.
func install(ctx context.Context, t *testing.T, on []*hosts.Host, flags ...string) *installation {
	dir, err := os.MkdirTemp("", "sites") // short enough for a socket
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	c, linkd := &installation{t: t, ctx: ctx, dir: dir}, os.Getenv("SITES_LINKD")
	out, err := exec.Command(linkd, append([]string{"init", "--dir", dir}, flags...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("linkd init: %v\n%s", err, out)
	}
	for i, host := range on {
		own := filepath.Join(dir, nodeID(i))
		file, log := filepath.Join(own, "linkd.hcl"), filepath.Join(own, "log")
		text, err := os.ReadFile(file)
		must(t, err)
		moved := strings.NewReplacer("/etc/holdline", own, "/var/lib/holdline", own+"/data").Replace(string(text))
		must(t, os.WriteFile(file, []byte(moved), 0o600))
		node := process.New(process.Spec{Name: nodeID(i), Program: linkd, Args: []string{"run", "--config", file}, Host: host, Log: log})
		must(t, node.Start())
		c.nodes = append(c.nodes, node)
		t.Cleanup(func() {
			node.Kill()
			if t.Failed() {
				text, _ := os.ReadFile(log)
				t.Logf("log of %s:\n%s", nodeID(i), text)
			}
		})
	}
	return c
}

// linkctl runs a command on the first node, and returns its standard output.
func (c *installation) linkctl(args ...string) (string, error) {
	program := filepath.Join(filepath.Dir(os.Getenv("SITES_LINKD")), "linkctl")
	cmd := exec.CommandContext(c.ctx, program, args...)
	cmd.Env = append(os.Environ(), "LINKCTL_ENDPOINTS="+filepath.Join(c.dir, "n1/data/linkd.sock"))
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("%w: %s", err, exit.Stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// await polls until missing returns nothing.
func (c *installation) await(missing func() string) {
	c.t.Helper()
	for text := missing(); text != ""; text = missing() {
		select {
		case <-time.After(250 * time.Millisecond):
		case <-c.ctx.Done():
			c.t.Fatalf("timed out: %s", text)
		}
	}
}

// awaitPromise waits until status is ok and promises to survive the loss of any site.
func (c *installation) awaitPromise() {
	c.t.Helper()
	c.await(func() string {
		var status struct{ Survival struct{ Survives bool } }
		out, err := c.linkctl("--json", "status")
		if err != nil || json.Unmarshal([]byte(out), &status) != nil || !status.Survival.Survives {
			return fmt.Sprintf("status makes no promise: %v\n%s", err, out)
		}
		return ""
	})
}

// change runs a command that must succeed, and waits for the promise after it.
func (c *installation) change(args ...string) {
	c.t.Helper()
	_, err := c.linkctl(args...)
	must(c.t, err)
	c.awaitPromise()
}
