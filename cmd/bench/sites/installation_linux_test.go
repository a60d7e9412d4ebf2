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

	"github.com/holdline/holdline/cmd/bench/rig/hosts"
	"github.com/holdline/holdline/cmd/bench/rig/process"
)

// installation is a cluster that runs the files of linkd init, and is operated with linkctl.
type installation struct {
	t     *testing.T
	ctx   context.Context
	dir   string
	hosts []*hosts.Host // three voters, and then the edges
	nodes []*process.Process
}

const voters = 3

func nodeID(i int) string { return fmt.Sprint("n", i+1) }

// install runs linkd init, and starts a node on each host.
func install(ctx context.Context, t *testing.T, on []*hosts.Host, flags ...string) *installation {
	c := initialise(ctx, t, on, flags...)
	for i := range on {
		c.start(i, os.Getenv("SITES_LINKD"))
	}
	return c
}

// initialise runs linkd init. The hosts share a file system, so the service's two directories are
// replaced. Nothing else in the files is changed.
func initialise(ctx context.Context, t *testing.T, on []*hosts.Host, flags ...string) *installation {
	dir, err := os.MkdirTemp("", "sites") // short enough for a socket
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	c := &installation{t: t, ctx: ctx, dir: dir, hosts: on, nodes: make([]*process.Process, len(on))}
	out, err := exec.Command(os.Getenv("SITES_LINKD"), append([]string{"init", "--dir", dir}, flags...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("linkd init: %v\n%s", err, out)
	}
	for i := range on {
		c.edit(i, "/etc/holdline", c.path(i, ""), "/var/lib/holdline", c.path(i, "data"))
		t.Cleanup(func() {
			if t.Failed() {
				text, _ := os.ReadFile(c.path(i, "log"))
				t.Logf("log of host %d:\n%s", i+1, text)
			}
		})
	}
	return c
}

// path is that of one of a node's files.
func (c *installation) path(i int, name string) string {
	if i >= voters {
		return filepath.Join(c.dir, "edge-"+c.hosts[i].Address, name)
	}
	return filepath.Join(c.dir, nodeID(i), name)
}

// edit replaces pairs of texts in a node's file.
func (c *installation) edit(i int, oldNew ...string) {
	file := c.path(i, "linkd.hcl")
	text, err := os.ReadFile(file)
	must(c.t, err)
	must(c.t, os.WriteFile(file, []byte(strings.NewReplacer(oldNew...).Replace(string(text))), 0o600))
}

func (c *installation) start(i int, linkd string) {
	args := []string{"run", "--config", c.path(i, "linkd.hcl")}
	node := process.New(process.Spec{Name: c.hosts[i].Address, Program: linkd, Args: args, Host: c.hosts[i], Log: c.path(i, "log")})
	must(c.t, node.Start())
	c.nodes[i] = node
	c.t.Cleanup(func() { node.Kill() })
}

// linkd runs a command that must succeed, with a node's file and on its host.
func (c *installation) linkd(i int, args ...string) {
	c.t.Helper()
	cmd := exec.CommandContext(c.ctx, os.Getenv("SITES_LINKD"), append(args, "--config", c.path(i, "linkd.hcl"))...)
	cmd.Stderr = c.t.Output()
	must(c.t, c.hosts[i].Start(cmd))
	must(c.t, cmd.Wait())
}

// linkctl runs a command on the first node, and returns its standard output.
func (c *installation) linkctl(args ...string) (string, error) { return c.linkctlOn(0, args...) }

func (c *installation) linkctlOn(i int, args ...string) (string, error) {
	program := filepath.Join(filepath.Dir(os.Getenv("SITES_LINKD")), "linkctl")
	cmd := exec.CommandContext(c.ctx, program, args...)
	cmd.Env = append(os.Environ(), "LINKCTL_ENDPOINTS="+c.path(i, "data/linkd.sock"))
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
