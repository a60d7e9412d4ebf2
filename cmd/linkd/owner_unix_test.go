//go:build unix

package main

import (
	"bufio"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/holdline/holdline/transport/lib/loopback"
)

func TestRootLeavesNoFileThatTheServiceCannotUse(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	const service = 65534
	dir, raft := t.TempDir(), loopback.Address(t)
	file, data := filepath.Join(dir, "linkd.hcl"), filepath.Join(dir, "data")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.Chmod(filepath.Dir(dir), 0o755))
	must(os.WriteFile(file, fmt.Appendf(nil, "node {\n id = \"n1\"\n data_dir = %q\n raft_listen = %q\n api_listen = \"127.0.0.1:0\"\n http_listen = \"127.0.0.1:0\"\n timing = \"lan\"\n}\n"+
		"cluster {\n peer \"n1\" { address = %[2]q }\n}\n", data, raft), 0o644))
	linkd := func(args ...string) *exec.Cmd {
		c := exec.CommandContext(t.Context(), os.Args[0], append(args, "--config", file)...)
		c.Env = append(os.Environ(), "BE_LINKD=1")
		return c
	}
	runUntilReady := func() {
		node := linkd("run")
		log, err := node.StderrPipe()
		must(err)
		must(node.Start())
		for lines := bufio.NewScanner(log); lines.Scan() && !strings.Contains(lines.Text(), `"@message":"ready"`); {
		}
		must(node.Process.Kill()) // leaves the socket behind
		_ = node.Wait()
	}
	each := func(do func(path string, owner uint32)) {
		must(filepath.Walk(data, func(path string, info fs.FileInfo, err error) error {
			if err == nil {
				do(path, info.Sys().(*syscall.Stat_t).Uid)
			}
			return err
		}))
	}
	ownedAfter := func(command string) {
		each(func(path string, owner uint32) {
			if owner != service {
				t.Errorf("after %s, %s belongs to user %d", command, path, owner)
			}
		})
	}
	runUntilReady()
	each(func(path string, _ uint32) { must(os.Lchown(path, service, service)) })
	runUntilReady()
	ownedAfter("run")
	must(linkd("rejoin").Run())
	ownedAfter("rejoin")
	must(os.Remove(filepath.Join(data, "lock")))
	if out, _ := linkd("recover", "--yes").CombinedOutput(); !strings.Contains(string(out), "quorum is not lost") {
		t.Errorf("recover: %s", out)
	}
	ownedAfter("recover")
}
