package e2e

import (
	"archive/tar"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/platform"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/klauspost/compress/zstd"
)

// snapshotEntries is the length of the Raft log at which a node takes a Raft snapshot.
const snapshotEntries = 8192

// TestRecordDataDirectory adds a release's data directory and backup to testdata. RECORD_PROGRAMS is a directory
// with the release's linkd and linkctl, and RECORD_LEVEL is its feature level. make record-release runs it.
func TestRecordDataDirectory(t *testing.T) {
	programs := os.Getenv("RECORD_PROGRAMS")
	if programs == "" {
		t.Skip("RECORD_PROGRAMS is not set")
	}
	level, err := strconv.Atoi(os.Getenv("RECORD_LEVEL"))
	if err != nil {
		t.Fatalf("RECORD_LEVEL: %v", err)
	}
	if _, err := os.Stat(directoryOf(level)); err == nil {
		t.Fatalf("%s exists: a release is never recorded again", directoryOf(level))
	}
	n := newStoredNode(new(platform.Local), t.TempDir(), level)
	endpoint := filepath.Join(n.dir, "data", "linkd.sock")
	n.run = func(args ...string) (string, error) {
		var errs strings.Builder
		cmd := exec.Command(filepath.Join(programs, "linkctl"), append([]string{"--endpoints", endpoint}, args...)...)
		cmd.Stderr = &errs
		out, err := cmd.Output()
		if err != nil {
			err = fmt.Errorf("%w: %s", err, &errs)
		}
		return string(out), err
	}
	n.record(t, filepath.Join(programs, "linkd"))
	if !t.Failed() {
		n.pack(t)
	}
}

func (n *storedNode) record(t *testing.T, program string) {
	n.write(t, "secret", strings.Repeat("0123456789abcdef", 4)+"\n")
	n.startSwitch(t)
	defer n.startNode(t, program)()
	n.awaitHealth(t)
	c := n.open(t, storedCSTA, "127.0.0.1", 4)
	c.monitor(t, "1900")

	n.addData(t, c, "1901", "eva", `client "ivr" { addresses = ["127.0.0.2"] }`)
	n.awaitSnapshot(t, c)
	n.addData(t, c, "1902", "ada", `client "ivr" { addresses = ["127.0.0.2"] }`, `client "dialler" { addresses = ["127.0.0.3"] }`)

	n.awaitHealth(t)
	n.Contents, n.Stopped = n.read(t), time.Now()
	if len(n.Contents.Calls) != 2 || len(n.Contents.Monitors) != 3 {
		t.Fatalf("the release reports %+v, want 2 calls and 3 monitors", n.Contents)
	}
	n.recordBackup(t)
}

// recordBackup adds the files that TestBackupsOfEveryReleaseRestore reads.
func (n *storedNode) recordBackup(t *testing.T) {
	name := fmt.Sprintf("testdata/backups/0.%d.0", n.level)
	n.command(t, "backup", name+".backup")
	text, err := json.Marshal(map[string]any{"token": n.ApplicationToken, "time": n.Stopped, "calls": n.Contents.Records})
	if err == nil {
		err = os.WriteFile(name+".json", append(text, '\n'), 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// addData adds a DN, a monitor, an ended and a live call at dn, an operator's token, and client blocks.
func (n *storedNode) addData(t *testing.T, c *client, dn, operator string, clients ...string) {
	alias := "+4930555" + dn
	n.command(t, "dn", "import", n.write(t, "dns.csv", "switch,id,kind,aliases\npbx,191"+dn[3:]+",station,"+alias+"\n"))
	n.OperatorToken = n.command(t, "token", "create", "--role", "admin", operator)
	clients = append(clients, `client "tserver" { addresses = ["127.0.0.1"] }`, `client "crm" { tokens = ["crm"] }`)
	n.command(t, "apply", "--yes", n.write(t, "clients.hcl", strings.Join(clients, "\n")))
	if n.ApplicationToken == "" {
		n.ApplicationToken = n.command(t, "token", "create", "--role", "application", "crm")
	}
	c.monitor(t, dn)
	for _, hangUp := range []bool{true, false} {
		n.do(t, switchsim.Move{Action: "inbound", To: dn})
		n.do(t, switchsim.Move{Action: "answer", Device: dn})
		c.event(t, "EstablishedEvent", dn)
		if hangUp {
			n.do(t, switchsim.Move{Action: "clear", Device: dn})
		}
	}
	time.Sleep(10 * time.Second) // A record can end some seconds after its call.
}

// awaitSnapshot fills the Raft log with changes of do not disturb, which compress well, and waits
// until the node has taken a Raft snapshot.
func (n *storedNode) awaitSnapshot(t *testing.T, c *client) {
	for i := range snapshotEntries {
		n.do(t, switchsim.Move{Action: "dnd", Device: "1900", On: i%2 == 0})
		c.event(t, "DoNotDisturbEvent", "1900")
		c.forget()
	}
	for deadline := time.Now().Add(5 * time.Minute); time.Now().Before(deadline); time.Sleep(time.Second) {
		names, _ := filepath.Glob(filepath.Join(n.dir, "data", "snapshots", "*"))
		if slices.ContainsFunc(names, func(name string) bool { return !strings.HasSuffix(name, ".tmp") }) {
			return
		}
	}
	t.Fatal("the node has taken no Raft snapshot")
}

func (n *storedNode) pack(t *testing.T) {
	text, err := json.MarshalIndent(n.manifest, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	n.write(t, "manifest.json", string(text))
	for _, name := range []string{"linkd.hcl", "linkd.log", "dns.csv", "clients.hcl"} {
		if err := os.RemoveAll(filepath.Join(n.dir, name)); err != nil {
			t.Fatal(err)
		}
	}
	var packed bytes.Buffer
	z, err := zstd.NewWriter(&packed, zstd.WithEncoderLevel(zstd.SpeedBestCompression))
	if err != nil {
		t.Fatal(err)
	}
	archive := tar.NewWriter(z)
	if err := errors.Join(archive.AddFS(os.DirFS(n.dir)), archive.Close(), z.Close()); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(directoryOf(n.level), packed.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}
