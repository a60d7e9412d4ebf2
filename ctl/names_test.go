package ctl

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/holdline/holdline/transport/api/apipb"
)

// oddLinks has a link whose name a shell would expand.
type oddLinks struct{ *fake }

func (oddLinks) Links(context.Context, *connect.Request[apipb.LinksRequest]) (*connect.Response[apipb.LinksResponse], error) {
	return connect.NewResponse(&apipb.LinksResponse{Links: []*apipb.LinkInfo{{Name: "pbx-2"}, {Name: "pbx-$(echo 3)"}, {Name: "pbx-1"}, {Name: "pbx-2"}}}), nil
}

func TestShellsCompleteNamesFromTheTypedEndpoint(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if err := os.Symlink(self, filepath.Join(bin, "linkctl")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(bin)
	t.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	t.Setenv("BE_LINKCTL", "1")
	node := serve(t, oddLinks{newFake()})
	for _, shell := range []string{"bash", "fish"} {
		t.Run(shell, func(t *testing.T) {
			if _, err := exec.LookPath(shell); err != nil {
				t.Skip(err)
			}
			script := run(t, []string{filepath.Join(bin, "absent.sock")}, "completion", shell).out
			for line, want := range map[string]string{
				"linkctl --endpoints " + node + " links remove p":         "pbx-1 pbx-2",
				"linkctl leader transfer --endpoints=" + node + " --to n": "n1 n2 n3",
				"linkctl links remove p":                                  "",
			} {
				if got := strings.Join(offered(t, shell, script, line), " "); got != want {
					t.Errorf("%s: %q, want %q", line, got, want)
				}
			}
		})
	}
}

func offered(t *testing.T, shell, script, line string) []string {
	if shell == "bash" {
		return complete(t, shell, script, strings.Fields(strings.NewReplacer(":", " : ", "=", " = ").Replace(line))...)
	}
	out, err := exec.Command(shell, "--no-config", "-c", script+"\ncomplete -C '"+line+"'").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return strings.Fields(string(out))
}

func TestNamesAreCompletedForExistingCommandsAndFlags(t *testing.T) {
	tree := treeOf(newApp(Std{}))
	for kind, uses := range nameUses {
		for _, use := range uses {
			if !slices.Contains(tree.paths, use) && !slices.Contains(tree.valued, use) {
				t.Errorf("linkctl has no %q", use)
			}
		}
		if r := run(t, []string{serve(t, newFake())}, "completion", "names", kind); r.out == "" {
			t.Errorf("no names of kind %s: %s", kind, r.err)
		}
	}
}
