package e2e

import (
	"archive/tar"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	linkctl "github.com/holdline/holdline/ctl"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/support/platform"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/klauspost/compress/zstd"
)

// The feature levels whose releases first stored each kind of data.
const (
	firstWithSecret  = 5
	firstWithTokens  = 6
	firstWithJournal = 12
)

// A data directory has its node's addresses, so the recording and the test use the same ones.
const (
	storedRaft   = "127.0.0.1:27400"
	storedAPI    = "127.0.0.1:27500"
	storedHTTP   = "127.0.0.1:27600"
	storedCSTA   = "127.0.0.1:27700"
	storedApps   = "127.0.0.1:27800"
	storedSwitch = "127.0.0.1:27900"
)

// contents is a cluster's stored data, as its operator and its application see it.
type contents struct {
	DNs      []storedDN
	Calls    []storedCall
	Sessions []struct{ ID uint64 }
	Monitors []struct {
		Xref, Session uint64
		Device        string
	}

	// These are empty before firstWithTokens.
	Clients []string
	Tokens  []struct{ Name, Role string }
	History []storedCall

	// Records are the ended calls of the JSON API. They are empty before firstWithJournal.
	Records []map[string]any
}

type storedDN struct{ ID, Kind, Aliases string }

type storedCall struct {
	ID              uint64
	Calling, Called string
	Began           time.Time
}

// manifest is the file manifest.json beside a recorded data directory.
type manifest struct {
	Stopped                         time.Time
	OperatorToken, ApplicationToken string
	Contents                        contents // as the release's own programs reported them
}

// storedNode is a cluster of one node, whose files are in dir.
type storedNode struct {
	*rig
	manifest
	dir   string
	level int // of the release that wrote the directory

	// run runs linkctl, and returns its standard output.
	run func(args ...string) (string, error)
}

func newStoredNode(p platform.Platform, dir string, level int) *storedNode {
	transport := &http.Transport{DialContext: p.Dialer("").DialContext, DisableKeepAlives: true}
	cluster := &drill.Cluster{Platform: p, HTTP: &http.Client{Transport: transport}}
	r := &rig{Scene: &drill.Scene{Cluster: cluster}, leader: &drill.Process{App: storedApps}}
	return &storedNode{rig: r, dir: dir, level: level}
}

// file returns the node's configuration, with only the settings that its release knows.
func (n *storedNode) file() string {
	var secret, apps string
	if n.level >= firstWithSecret {
		secret = fmt.Sprintf("secret_file = %q", filepath.Join(n.dir, "secret"))
	}
	if n.level >= firstWithJournal {
		apps = fmt.Sprintf("app_listener \"apps\" {\naddress = %q\nswitch = \"pbx\"\n}", storedApps)
	}
	return fmt.Sprintf(`
node {
  id          = "n1"
  data_dir    = %q
  raft_listen = %q
  api_listen  = %q
  http_listen = %q
}
cluster {
  peer "n1" {
    address = %[2]q
  }
  %[5]s
}
csta_listener "tservers" {
  address = %q
  switch  = "pbx"
}
client "tserver" {
  addresses = ["127.0.0.1"]
}
switch "pbx" {
  link "a" {
    address = %q
  }
  dn_range {
    from = "1900"
    to   = "1909"
  }
}
%s
`, filepath.Join(n.dir, "data"), storedRaft, storedAPI, storedHTTP, secret, storedCSTA, storedSwitch, apps)
}

func (n *storedNode) write(t *testing.T, name, text string) (path string) {
	t.Helper()
	path = filepath.Join(n.dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// startNode starts a linkd program. The function that it returns stops the node as an upgrade does.
func (n *storedNode) startNode(t *testing.T, program string) (stop func()) {
	t.Helper()
	command := []string{program, "run", "--config", n.write(t, "linkd.hcl", n.file())}
	p, err := n.Cluster.Platform.Start(command, filepath.Join(n.dir, "linkd.log"))
	if err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := p.Signal(syscall.SIGTERM); err != nil {
			t.Error(err)
		}
		if err := p.Wait(); err != nil {
			t.Errorf("the node exited with %v", err)
		}
		if t.Failed() {
			n.keepLogs(t, n.dir)
		}
	}
}

func (n *storedNode) startSwitch(t *testing.T) {
	t.Helper()
	l, err := n.Cluster.Platform.Listen(storedSwitch)
	if err != nil {
		t.Fatal(err)
	}
	var o switchsim.Options
	o.CSTA.Links = []net.Listener{l}
	if n.Switch, err = switchsim.New(o); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- n.Switch.Run(t.Context()) }()
	t.Cleanup(func() { <-ended })
}

func (n *storedNode) command(t *testing.T, args ...string) string {
	t.Helper()
	out, err := n.run(args...)
	if err != nil {
		t.Fatalf("linkctl %s: %v", args, err)
	}
	return strings.TrimSpace(out)
}

func (n *storedNode) query(t *testing.T, result any, args ...string) {
	t.Helper()
	if err := json.Unmarshal([]byte(n.command(t, append([]string{"--json"}, args...)...)), result); err != nil {
		t.Fatalf("linkctl %s: %v", args, err)
	}
}

func (n *storedNode) awaitHealth(t *testing.T) {
	t.Helper()
	eventually(t, "a healthy cluster", func() bool {
		_, err := n.run("status")
		return err == nil
	})
}

func (n *storedNode) read(t *testing.T) (c contents) {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(n.command(t, "dn", "export"))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range rows[1:] {
		cells := map[string]string{}
		for i, column := range rows[0] {
			cells[column] = row[i]
		}
		c.DNs = append(c.DNs, storedDN{cells["id"], cells["kind"], cells["aliases"]})
	}
	n.query(t, &c, "calls")
	n.query(t, &struct{ Sessions any }{&c.Sessions}, "sessions")
	n.query(t, &struct{ Monitors any }{&c.Monitors}, "monitors")
	if n.level >= firstWithTokens {
		for line := range strings.Lines(n.command(t, "export")) {
			if strings.HasPrefix(line, "client ") {
				c.Clients = append(c.Clients, strings.Split(line, `"`)[1])
			}
		}
		n.query(t, &struct{ Tokens any }{&c.Tokens}, "token", "list")
		n.query(t, &struct{ Calls any }{&c.History}, "calls", "history", "--numbers")
	}
	if n.level >= firstWithJournal {
		n.fetch(t, n.ApplicationToken, "/v1/ended-calls", &struct{ Calls any }{&c.Records})
	}
	return c
}

func directoryOf(level int) string {
	return fmt.Sprintf("testdata/directories/0.%d.tar.zst", level)
}

// Each directory was written by its release's own program, and never changes. It has a Raft snapshot and
// a log after it, and each of the two has some of the data.
func TestDataDirectoriesOfEveryReleaseOpen(t *testing.T) {
	for level := 1; level < fsm.MaxLevel; level++ {
		t.Run(fmt.Sprintf("0.%d", level), func(t *testing.T) {
			testbed.Run(t, func(t *testing.T, bed *testbed.Bed) { openDirectory(t, bed, level) })
		})
	}
}

func openDirectory(t *testing.T, bed *testbed.Bed, level int) {
	n := newStoredNode(bed, bed.Dir, level)
	n.unpack(t)
	access := []string{"--endpoints", filepath.Join(n.dir, "data", "linkd.sock")}
	n.run = func(args ...string) (string, error) {
		var out, errs strings.Builder
		std := linkctl.Std{In: strings.NewReader(""), Out: &out, Err: &errs}
		line := append(append([]string{"linkctl"}, access...), args...)
		if status := runLinkctl(t.Context(), bed.Dialer(""), std, line); status != 0 {
			return out.String(), fmt.Errorf("exit status %d: %s", status, &errs)
		}
		return out.String(), nil
	}
	time.Sleep(time.Until(n.Stopped) + time.Second) // Virtual time begins in 2000, and the tokens expire by date.
	defer n.startNode(t, "linkd")()
	eventually(t, "the present feature level", func() bool {
		var status struct{ Level int }
		out, _ := n.run("--json", "status") // It fails because the switch is down.
		return json.Unmarshal([]byte(out), &status) == nil && status.Level == fsm.MaxLevel
	})
	if level >= firstWithTokens {
		access = []string{"--endpoints", storedAPI, "--token-file", n.write(t, "token", n.OperatorToken)}
	}

	// The switch is still down, so all of this comes from the directory.
	got := n.read(t)
	for i := range min(len(got.Records), len(n.Contents.Records)) {
		for field := range got.Records[i] {
			if _, ok := n.Contents.Records[i][field]; !ok {
				delete(got.Records[i], field) // A later release has added it.
			}
		}
	}
	if diff := cmp.Diff(n.Contents, got); diff != "" {
		t.Errorf("the contents differ (-stored +opened):\n%s", diff)
	}

	n.startSwitch(t)
	n.awaitHealth(t)
	c := n.open(t, storedCSTA, "127.0.0.1", 4)
	c.monitor(t, "1905")
	n.do(t, switchsim.Move{Action: "inbound", To: "1905"})
	c.event(t, "DeliveredEvent", "1905")
}

func (n *storedNode) unpack(t *testing.T) {
	t.Helper()
	f, err := os.Open(directoryOf(n.level))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	z, err := zstd.NewReader(f, zstd.WithDecoderConcurrency(1))
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	for archive := tar.NewReader(z); ; {
		h, err := archive.Next()
		if err == io.EOF {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := n.extract(h, archive); err != nil {
			t.Fatalf("%s: %v", h.Name, err)
		}
	}
}

func (n *storedNode) extract(h *tar.Header, content io.Reader) error {
	path := filepath.Join(n.dir, h.Name)
	if h.Typeflag == tar.TypeDir {
		return os.MkdirAll(path, h.FileInfo().Mode().Perm())
	}
	b, err := io.ReadAll(content)
	if err != nil {
		return err
	}
	if h.Name == "manifest.json" {
		return json.Unmarshal(b, &n.manifest)
	}
	return os.WriteFile(path, b, h.FileInfo().Mode().Perm())
}
