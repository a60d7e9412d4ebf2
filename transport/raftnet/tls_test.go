package raftnet

import (
	"bytes"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/transport/raftnet/authority"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

// signer signs nodes' certificates.
type signer struct{ *authority.Authority }

func newAuthority(t *testing.T) *signer {
	t.Helper()
	a, err := authority.New(time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return &signer{a}
}

func (s *signer) issue(t *testing.T, dir, nodeID string) TLSFiles {
	t.Helper()
	files, err := s.Issue(dir, nodeID, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return TLSFiles(files)
}

func withTLS(files TLSFiles) func(*Config) { return func(c *Config) { c.TLS = &files } }

func TestTLSTrust(t *testing.T) {
	ca, stranger := newAuthority(t), newAuthority(t)
	isPeer := func(id string) bool { return id == "n1" || id == "n2" }
	b := tcpPort(t, "n2", withTLS(ca.issue(t, t.TempDir(), "n2")), func(c *Config) { c.IsPeer = isPeer })
	b.Handle("echo", echo)
	for _, tc := range []struct {
		name string
		port *Port
		want string // part of the error; empty: works
	}{
		{"a peer", tcpPort(t, "n1", withTLS(ca.issue(t, t.TempDir(), "n1"))), ""},
		{"another node's certificate", tcpPort(t, "n1", withTLS(ca.issue(t, t.TempDir(), "n2"))), `node "n1" presented a certificate for ["n2"]`},
		{"no peer", tcpPort(t, "n9", withTLS(ca.issue(t, t.TempDir(), "n9"))), `node "n9" is not a peer of "n2"`},
		{"another authority", tcpPort(t, "n1", withTLS(stranger.issue(t, t.TempDir(), "n1"))), "unknown authority"},
		{"no TLS", tcpPort(t, "n1"), "handshake response"},
		{"expects another node", tcpPort(t, "n1", withTLS(ca.issue(t, t.TempDir(), "n1")), func(c *Config) {
			c.NodeAt = func(string) string { return "n3" }
		}), `expected node "n3"`},
	} {
		t.Run(tc.name, func(t *testing.T) {
			_, err := tc.port.Call(t.Context(), b.address(), "echo", nil)
			switch {
			case tc.want == "" && err != nil:
				t.Errorf("%v", err)
			case tc.want != "" && (err == nil || !strings.Contains(err.Error(), tc.want)):
				t.Errorf("got %v, want an error with %q", err, tc.want)
			}
		})
	}
	eventually(t, "three callers are not trusted", func() bool { return b.Stats().Untrusted >= 3 })
}

// What would keep a node out of the cluster is found before it starts.
func TestTLSFilesCheck(t *testing.T) {
	files := newAuthority(t).issue(t, t.TempDir(), "n1")
	other := newAuthority(t).issue(t, t.TempDir(), "n1")
	for name, tc := range map[string]struct {
		files TLSFiles
		id    string
		want  string
	}{
		"fine":            {files, "n1", ""},
		"missing":         {TLSFiles{"none.pem", files.Key, files.CA}, "n1", "none.pem"},
		"another node's":  {files, "n2", "is for n1, but must name the node ID n2"},
		"other authority": {TLSFiles{files.Cert, files.Key, other.CA}, "n1", "unknown authority"},
	} {
		if err := tc.files.Check(tc.id); (err == nil) != (tc.want == "") || err != nil && !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: %v, want %q", name, err, tc.want)
		}
	}
}

func TestTLSFilesAreReadAgain(t *testing.T) {
	old, next := newAuthority(t), newAuthority(t)
	dirA, dirB := t.TempDir(), t.TempDir()
	a := tcpPort(t, "n1", withTLS(old.issue(t, dirA, "n1")))
	var log bytes.Buffer
	var mu sync.Mutex
	b := tcpPort(t, "n2", withTLS(old.issue(t, dirB, "n2")), func(c *Config) {
		c.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Mutex: &mu})
	})
	probe := func() error { _, _, err := a.Probe(t.Context(), b.address()); return err }
	if err := probe(); err != nil {
		t.Fatal(err)
	}
	// A half-written certificate leaves the old one in force.
	files := *b.cfg.TLS
	good, _ := os.ReadFile(files.Cert)
	if err := os.WriteFile(files.Cert, good[:len(good)/2], 0o600); err != nil {
		t.Fatal(err)
	}
	for range 3 {
		if err := probe(); err != nil {
			t.Fatalf("half a certificate on disk: %v", err)
		}
	}
	mu.Lock()
	if n := strings.Count(log.String(), "are unusable"); n != 1 {
		t.Errorf("complained %d times about one change:\n%s", n, log.String())
	}
	mu.Unlock()
	// Both move to a new authority; in between they don't trust each other.
	next.issue(t, dirB, "n2")
	touch(t, files)
	if err := probe(); err == nil {
		t.Fatal("n1 trusts the new authority without having read it")
	}
	next.issue(t, dirA, "n1")
	touch(t, *a.cfg.TLS)
	if err := probe(); err != nil {
		t.Fatalf("both have the new files: %v", err)
	}
}

// touch makes sure that the files' times differ, on file systems with coarse ones too.
func touch(t *testing.T, f TLSFiles) {
	t.Helper()
	later := time.Now().Add(time.Hour)
	for _, name := range []string{f.Cert, f.Key, f.CA} {
		if err := os.Chtimes(name, later, later); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTLSFilesMustBeUsable(t *testing.T) {
	files := newAuthority(t).issue(t, t.TempDir(), "n1")
	if err := os.WriteFile(files.CA, []byte("nothing"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := (&Config{TLS: &files}).identify(); err == nil || !strings.Contains(err.Error(), files.CA) {
		t.Errorf("%v", err)
	}
	if _, err := (&Config{TLS: &TLSFiles{"a", "b", "c"}}).identify(); err == nil {
		t.Error("took files that don't exist")
	}
}

func withSecret(lines ...string) func(*Config) {
	return func(c *Config) { c.Secret = &SecretFrom{Text: strings.Join(lines, "\n")} }
}

func open(c *Config) { c.Open = true }

// Who has the cluster's secret is a node of it, and nobody else gets in. A secret can be
// given to an open cluster, and changed, node by node.
func TestSecretTrust(t *testing.T) {
	one, two := secret.New(), secret.New()
	for name, c := range map[string]struct {
		from, to []func(*Config)
		works    bool
	}{
		"the same":                          {[]func(*Config){withSecret(one)}, []func(*Config){withSecret(one)}, true},
		"another":                           {[]func(*Config){withSecret(one)}, []func(*Config){withSecret(two)}, false},
		"one takes the other's place":       {[]func(*Config){withSecret(two, one)}, []func(*Config){withSecret(one, two)}, true},
		"none, there is one":                {nil, []func(*Config){withSecret(one)}, false},
		"there is none":                     {[]func(*Config){withSecret(one)}, nil, false},
		"none, it is rolled in there":       {nil, []func(*Config){withSecret(one), open}, true},
		"it is rolled in here, none there":  {[]func(*Config){withSecret(one), open}, nil, true},
		"rolled in on both":                 {[]func(*Config){withSecret(one), open}, []func(*Config){withSecret(one), open}, true},
		"rolled in there, another one here": {[]func(*Config){withSecret(two)}, []func(*Config){withSecret(one), open}, false},
		"certificates here, a secret there": {[]func(*Config){withTLS(newAuthority(t).issue(t, t.TempDir(), "n1"))}, []func(*Config){withSecret(one)}, false},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := tcpPort(t, "n1", c.from...), tcpPort(t, "n2", c.to...)
			b.Handle("echo", echo)
			if _, err := a.Call(t.Context(), b.address(), "echo", nil); (err == nil) != c.works {
				t.Errorf("%v", err)
			}
			if _, err := b.Raft().Dial(raft.ServerAddress(a.address()), time.Minute); (err == nil) != c.works {
				t.Errorf("a Raft stream back: %v", err)
			}
		})
	}
}
