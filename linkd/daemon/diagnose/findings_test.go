package diagnose

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/clients/cstaserver"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/raftnet/authority"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

// A tenth of a small disk is enough, and a gigabyte of a large one; below what the log needs
// next nothing is.
func TestDiskSpaceThresholds(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for _, tc := range []struct {
		free, size uint64
		want       string
	}{
		{2 * gib, 100 * gib, finding.OK}, {gib - 1, 100 * gib, finding.Degraded}, {128*mib - 1, 100 * gib, finding.Unhealthy},
		{300 * mib, 2 * gib, finding.OK}, {200 * mib, 2 * gib, finding.Degraded}, {100 * mib, 500 * mib, finding.Unhealthy},
	} {
		if got := diskHealth(tc.free, tc.size); got != tc.want {
			t.Errorf("%d MiB of %d: %s, want %s", tc.free/mib, tc.size/mib, got, tc.want)
		}
	}
	if free, size, err := store.Room(t.TempDir()); err == nil && (free == 0 || free > size) {
		t.Errorf("%d bytes of %d are free here", free, size)
	}
}

func TestDiskWithoutInodesIsFull(t *testing.T) {
	for _, tc := range []struct {
		free, total uint64
		want        string
	}{
		{0, 0, finding.OK}, {0, 1 << 20, finding.Unhealthy}, {999, 1 << 20, finding.Degraded}, {1000, 1 << 20, finding.OK}, {100, 500, finding.OK},
	} {
		if got := inodeHealth(tc.free, tc.total); got != tc.want {
			t.Errorf("%d of %d inodes: %s, want %s", tc.free, tc.total, got, tc.want)
		}
	}
}

func TestCertificateEnds(t *testing.T) {
	ca, err := authority.New(365 * 24 * time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	expired, err := ca.Issue(t.TempDir(), "n1", -time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	d := &Checks{Config: &config.Config{HTTPS: &config.HTTPS{Cert: expired.Cert, Key: expired.Key}}}
	if f := d.certificates(); len(f) != 1 || !strings.HasPrefix(f[0].Text, "has a certificate that expired on ") {
		t.Errorf("one of https that has ended: %v", f)
	}
	listener := cstaserver.Options{TLS: &clients.TLS{Cert: expired.Cert, Key: expired.Key}}
	d = &Checks{Config: &config.Config{Listeners: []cstaserver.Options{listener}}}
	if f := d.certificates(); len(f) != 1 || !strings.HasPrefix(f[0].Text, "has a certificate that expired on ") {
		t.Errorf("a listener's that has ended: %v", f)
	}
	for life, want := range map[time.Duration]string{
		expiryWarning + time.Hour: "", expiryWarning - time.Hour: "degraded has a certificate that expires on " + time.Now().Add(expiryWarning-time.Hour).UTC().Format(time.DateOnly),
		-time.Minute: "unhealthy has an unusable certificate",
	} {
		files, err := ca.Issue(t.TempDir(), "n1", life)
		if err != nil {
			t.Fatal(err)
		}
		d := &Checks{Config: &config.Config{Node: config.Node{ID: "n1"}, TLS: &config.TLS{Cert: files.Cert, Key: files.Key, CA: files.CA}}}
		got := ""
		for _, f := range d.certificates() {
			got += f.Health + " " + f.Text
		}
		if !strings.HasPrefix(got, want) || want == "" && got != "" {
			t.Errorf("one that lives for %s: %q, want %q", life, got, want)
		}
	}
}

func TestUnusableSecretFileIsAFinding(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	d := &Checks{Config: &config.Config{Cluster: config.Cluster{SecretFile: file}}}
	for text, want := range map[string]int{secret.New(): 0, "short": 1} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if found := d.secretFile(); len(found) != want {
			t.Errorf("secret %q: findings %v, want %d", text, found, want)
		}
	}
}

// A listener that all others have is missing where a client comes in vain; one that only some
// have is theirs.
func TestListenerThatTheOthersHave(t *testing.T) {
	m := fsm.New()
	put := func(node string, listeners ...string) {
		t.Helper()
		c := &fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: node, Listeners: listeners}}}}
		if _, err := m.ApplyEntry(m.View().Index()+1, 1, &fsmpb.Entry{Commands: []*fsmpb.Command{c}}); err != nil {
			t.Fatal(err)
		}
	}
	put("n1", "tservers pbx :7100", "apps pbx :7200")
	put("n2", "tservers pbx :7100")
	if got := missingListeners(m.View(), "n2"); len(got) > 0 {
		t.Errorf("of two nodes, one lacks %q", got)
	}
	put("n3", "tservers pbx :7100", "apps pbx :7200", "desk pbx :7300")
	for node, want := range map[string]string{"n1": "", "n2": "apps", "n3": ""} {
		if got := strings.Join(missingListeners(m.View(), node), " "); got != want {
			t.Errorf("%s lacks %q, want %q", node, got, want)
		}
	}
}

// An older cluster goes on serving clients whom nobody named, and reminds of it until somebody
// has decided. A new one refuses them.
func TestStrangersAreReminded(t *testing.T) {
	for name, c := range map[string]struct {
		formed    uint32
		strangers clients.Strangers
		reminds   bool
	}{
		"new":               {formed: fsm.LevelOperators},
		"older":             {reminds: true},
		"older, closed":     {strangers: clients.RefuseStrangers},
		"older, left as is": {strangers: clients.ServeStrangers},
	} {
		m := fsm.New()
		d := &Checks{Config: &config.Config{Listeners: []cstaserver.Options{{Name: "desk", Strangers: c.strangers}}}}
		if text, _ := d.unknownClients(m.View()); text != "" {
			t.Errorf("%s: before the cluster is known: %s", name, text)
		}
		boot := &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: c.formed}}}
		if _, err := m.ApplyEntry(1, 1, &fsmpb.Entry{Commands: []*fsmpb.Command{boot}}); err != nil {
			t.Fatal(err)
		}
		if text, todo := d.unknownClients(m.View()); (text != "") != c.reminds || c.reminds && (!strings.Contains(text, "desk") || todo == "") {
			t.Errorf("%s: %q, %q", name, text, todo)
		}
	}
}
