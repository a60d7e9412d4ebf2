//go:build unix

package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/transport/lib/loopback"
)

func TestRecoverPrintsWarningsAsText(t *testing.T) {
	data := t.TempDir()
	if err := os.Chmod(data, 0o755); err != nil { // this causes the warning
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "linkd.hcl")
	const layout = "node {\n id = \"n1\"\n data_dir = %q\n raft_listen = %q\n}\ncluster {\n peer \"n1\" { address = %[2]q }\n}\n"
	if err := os.WriteFile(file, fmt.Appendf(nil, layout, data, loopback.Address(t)), 0o600); err != nil {
		t.Fatal(err)
	}
	linkd := exec.CommandContext(t.Context(), os.Args[0], "recover", "--config", file)
	linkd.Env = append(os.Environ(), "BE_LINKD=1")
	out, _ := linkd.CombinedOutput() // it fails, because there is no data
	if !strings.Contains(string(out), "n1: data directory is open to other users") {
		t.Errorf("recover printed %s", out)
	}
}
