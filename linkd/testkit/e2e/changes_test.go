package e2e

import (
	"bytes"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/setup"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/amiface"
	"github.com/holdline/holdline/transport/switchsim/eslface"
)

// onHost runs a command of linkd with some input, and checks a part of its output or error.
func (r *rig) onHost(t *testing.T, input, want string, command func(*setup.System) error) error {
	t.Helper()
	var out strings.Builder
	sys := setup.NewSystem(strings.NewReader(input), &out)
	sys.Sockets = r.Cluster.Platform.Dialer("")
	err := command(sys)
	if got := fmt.Sprint(&out, err); !strings.Contains(got, want) {
		t.Fatalf("%q is missing from:\n%s", want, got)
	}
	return err
}

// reloadWith replaces a node's file, and reloads it.
func (r *rig) reloadWith(t *testing.T, n *drill.Process, text, want string) error {
	t.Helper()
	if err := os.WriteFile(n.Config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return r.onHost(t, "", want, func(sys *setup.System) error { return setup.Reload(t.Context(), n.Config, sys) })
}

func (r *rig) edit(t *testing.T, n *drill.Process, c setup.Changes, password, want string) {
	t.Helper()
	c.File = n.Config
	_ = r.onHost(t, password, want, func(sys *setup.System) error { return setup.Edit(t.Context(), c, sys) })
}

// awaitFileNotes waits for a healthy cluster with so many findings about files.
func (r *rig) awaitFileNotes(t *testing.T, want int) {
	t.Helper()
	eventually(t, fmt.Sprint("ok with ", want, " notes about files"), func() bool {
		status, err := r.Cluster.Operators()["n1"].Status(t.Context(), connect.NewRequest(new(apipb.StatusRequest)))
		if err != nil {
			return false
		}
		notes := 0
		for _, f := range status.Msg.Findings {
			if f.Name == "file_differs" {
				notes++
			}
		}
		return status.Msg.Health == "ok" && notes == want
	})
}

func fileOf(t *testing.T, n *drill.Process) string {
	text, err := os.ReadFile(n.Config)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestReloadKeepsOtherClientsAndTheClustersConfiguration(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r := start(t, bed, drill.SceneOptions{})
		n := r.leader
		original := fileOf(t, n)
		old := r.open(t, n.CSTA["tserver1"], "", 6)
		old.monitor(t, "1900")
		r.operate(t, 0, "", "client", "add", "--token", "tv")
		r.awaitFileNotes(t, 0)
		export := r.operate(t, 0, `client "tv"`, "export")
		listener := func(port int, sw string) string {
			return fmt.Sprintf("csta_listener \"new\" {\naddress = \"127.0.0.1:%d\"\nswitch = %q\nstrangers = \"serve\"\nserve = \"any\"\n}\n", port, sw)
		}
		renamed := strings.Replace(original, "tserver1", "renamed", 1)
		for _, bad := range [][2]string{
			{renamed + "oops {}", `no block "oops"`},
			{strings.ReplaceAll(renamed, `"`+n.ID+`"`, `"n9"`), "is for node n9"},
			{renamed + listener(901, "typo"), `switch "typo"`},
			{renamed + "webhook \"w\" {\nswitch = \"pbx\"\nurl = \"http://127.0.0.1\"\nsecret_file = \"missing\"\n}", "read secret_file"},
		} {
			if r.reloadWith(t, n, bad[0], bad[1]) == nil {
				t.Errorf("the reload succeeded despite: %s", bad[1])
			}
			r.awaitFileNotes(t, 1)
		}
		_ = r.reloadWith(t, n, strings.Replace(original, `"1919"`, `"1918"`, 1), `dn "1919" was removed`)
		r.awaitFileNotes(t, 1)
		_ = r.reloadWith(t, n, original, "Reloaded")

		for i, n := range r.Cluster.Nodes {
			_ = r.reloadWith(t, n, fileOf(t, n)+listener(901+i, "pbx"), `add csta_listener "new"`)
			r.awaitFileNotes(t, i%2) // after the second node, only the third lacks the listener
		}
		r.open(t, "127.0.0.1:901", "", 6).monitor(t, "1901")
		_ = r.reloadWith(t, n, original, `remove csta_listener "new"`)
		old.monitor(t, "1902")
		r.operate(t, 0, export, "export")
	})
}

const branchPassword = "password-of-the-branch"

// startBranch runs a softswitch with AMI at ports 910 and 911, and an event socket at 912.
func startBranch(t *testing.T, bed *testbed.Bed) {
	var ports []net.Listener
	for i := range 3 {
		l, _ := bed.Listen(fmt.Sprint("127.0.0.1:", 910+i))
		ports = append(ports, l)
	}
	sw, err := switchsim.New(switchsim.Options{
		AMI: amiface.Options{Ports: ports[:2], Secret: branchPassword}, ESL: eslface.Options{Ports: ports[2:], Password: branchPassword, Domain: "branch.example"},
	})
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = sw.Run(t.Context()) })
	t.Cleanup(running.Wait)
}

func TestSwitchAndPasswordTakeOneCommandOnEachHost(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		startBranch(t, bed)
		r := start(t, bed, drill.SceneOptions{})
		n1 := r.Cluster.Nodes[0]
		old := r.open(t, n1.CSTA["tserver1"], "", 6)
		old.monitor(t, "1900")
		add := setup.Changes{AddSwitch: "branch", Asterisk: "127.0.0.1:910", User: "cti", PasswordFile: "-", DNs: "1000"}

		original := fileOf(t, n1)
		faulty := strings.Replace(original, `= "pbx"`, `= "typo"`, 1)
		_ = r.reloadWith(t, n1, faulty, "nothing was changed")
		r.edit(t, n1, add, branchPassword, "nothing was changed")
		if _, err := os.Stat(filepath.Join(bed.Dir, "branch.password")); err == nil || fileOf(t, n1) != faulty {
			t.Error("a rejected edit has changed the files")
		}
		_ = r.reloadWith(t, n1, original, "Reloaded")

		for i, want := range []string{"Added switch branch with 1 DN", "already has switch", "already has switch"} {
			r.edit(t, r.Cluster.Nodes[i], add, "mistyped", want)
		}
		password := setup.Changes{Password: "branch", PasswordFile: "-"}
		r.edit(t, n1, password, "mistyped", "If it is mistyped, repeat this command")
		time.Sleep(5 * time.Second) // every node's link is rejected, and pauses for minutes
		for _, n := range r.Cluster.Nodes {
			r.edit(t, n, password, branchPassword, "accepts the password")
		}
		r.awaitFileNotes(t, 0)
		_ = r.reloadWith(t, n1, strings.Replace(fileOf(t, n1), "password_file", "#!", 1), "the cluster still uses")
		_ = r.reloadWith(t, n1, strings.Replace(fileOf(t, n1), "#!", "password_file", 1), "Reloaded")

		r.operate(t, 0, "branch,1001,station", "dn", "discover", "--switch", "branch")
		r.operate(t, 1, "cannot list DNs", "dn", "discover", "--switch", "pbx")
		r.operate(t, 2, "--switch", "dn", "discover")
		r.operate(t, 2, "address", "links", "move", "branch-1", "no port")
		r.operate(t, 0, "1 change applied", "links", "move", "branch-1", "127.0.0.1:911")
		r.edit(t, n1, add, branchPassword, "other addresses")
		for _, n := range r.Cluster.Nodes {
			seed := setup.Seed{FreeSWITCH: "127.0.0.1:912", Domain: "branch.example", PasswordFile: "-", DNs: "1000"}
			r.edit(t, n, setup.Changes{AddSwitch: "fs", Seed: seed}, branchPassword, "Reloaded")
		}
		r.awaitFileNotes(t, 0)
		r.operate(t, 0, "fs,1001,station", "dn", "discover", "--switch", "fs")
		for _, sw := range []string{"branch", "fs"} {
			r.operate(t, 0, "1 changed", "dn", "set", "--switch", sw, "1000", "aliases=ada")
			r.operate(t, 0, " 0 changed", "dn", "sync", "--switch", sw)
			r.operate(t, 0, "0 rows", "dn", "sync", "--switch", sw)
			r.operate(t, 0, "station", "dn", "show", "--switch", sw, "1001")
			r.operate(t, 0, sw+",1000,station,ada", "dn", "discover", "--switch", sw)
		}
		old.monitor(t, "1901")

		_ = filepath.WalkDir(n1.Data, func(path string, _ fs.DirEntry, _ error) error {
			if content, _ := os.ReadFile(path); bytes.Contains(content, []byte(branchPassword)) {
				t.Errorf("%s has the password", path)
			}
			return nil
		})

		// The files know neither the link's new address nor this client.
		r.operate(t, 0, "", "client", "add", "--token", "tv")
		o := setup.Options{From: n1.Config, Replace: "n3", Dir: filepath.Join(bed.Dir, "new")}
		_ = r.onHost(t, "", "Wrote", func(sys *setup.System) error { return setup.Run(t.Context(), o, sys) })
		c, err := config.Check(filepath.Join(o.Dir, "n3", "linkd.hcl"))
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := c.Password("branch"); got != branchPassword || len(c.Clients) != 1 || c.Switches[0].Links[0].Address != "127.0.0.1:911" {
			t.Errorf("the new node has password %q and:\n%s", got, c)
		}
	})
}
