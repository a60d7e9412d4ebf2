package config

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/transport/lib/loopback"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

func TestReviewFailsWhereTheNodeWouldNotStartAndWarnsOtherwise(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.WriteFile("secret", []byte(secret.New()), 0o600))
	must(os.WriteFile("open-secret", []byte(secret.New()), 0o600))
	must(os.Chmod("open-secret", 0o644))
	for name, node := range map[string]string{"member": "n1", "foreign": "n2", "never-formed": "n1"} {
		s, err := store.Open(name, store.Options{SegmentBytes: 1 << 16})
		must(err)
		must(s.Belongs(node))
		if name != "never-formed" {
			must(s.Stable.SetUint64([]byte("CurrentTerm"), 2))
		}
		must(s.Close())
	}
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	defer busy.Close()
	raft, csta := loopback.Address(t), loopback.Address(t)
	_, raftPort, _ := net.SplitHostPort(raft)
	const withSecret = `secret_file = "secret"`
	good := fmt.Sprintf(`node {
  id = "n1"
  data_dir = "new"
  raft_listen = ":%s"
  api_listen = "127.0.0.1:0"
  http_listen = "127.0.0.1:0"
}
cluster {
  %s
  peer "n1" { address = "n1.example:%[1]s" }
  peer "n2" { address = "n2.example:7400" }
  peer "n3" { address = "n3.example:7400" }
}
csta_listener "t" {
  address = %[3]q
  switch = "pbx"
}
client "t" { addresses = ["10.0.1.11"] }
`, raftPort, withSecret, csta)
	for name, tc := range map[string]struct {
		edits         []string
		fails, warned string
	}{
		"a good file":                    {},
		"a new node without a secret":    {[]string{withSecret, ""}, "does not start without a secret", ""},
		"after a refused start":          {[]string{withSecret, "", `"new"`, `"never-formed"`}, "does not start without a secret", ""},
		"a member without a secret":      {[]string{withSecret, "", `"new"`, `"member"`}, "", "has no secret"},
		"declared insecure":              {[]string{withSecret, "", `id = "n1"`, "id = \"n1\"\ninsecure = true"}, "", "has no secret"},
		"a readable secret":              {[]string{`"secret"`, `"open-secret"`}, "", "other users can read"},
		"an open API":                    {[]string{withSecret, "", `":` + raftPort, `"127.0.0.1:` + raftPort, "n1.example", "127.0.0.1", "n2.example:7400", "127.0.0.1:7402", "n3.example:7400", "127.0.0.1:7403", `api_listen = "127.0.0.1:0"`, `api_listen = ":0"`}, "", "could act as an operator"},
		"a socket without its directory": {[]string{`id = "n1"`, "id = \"n1\"\napi_socket = \"missing/api.sock\""}, "", "api_socket cannot be opened"},
		"another node's data":            {[]string{`"new"`, `"foreign"`}, "belongs to node n2", ""},
		"data_dir under a file":          {[]string{`"new"`, `"secret/data"`}, "data_dir cannot be used", ""},
		"one port, spelled twice":        {[]string{csta, raft}, "has the port of raft_listen", ""},
		"a port in use":                  {[]string{csta, busy.Addr().String()}, "", "cannot be opened now"},
		"another host's address":         {[]string{csta, "192.0.2.1:1040"}, "not an address of this host", ""},
		"a missing certificate":          {[]string{"cluster {", "https {\ncert = \"a\"\nkey = \"b\"\n}\ncluster {"}, "read certificate a", ""},
		"no client":                      {[]string{`client "t"`, "#"}, "", "admits no client"},
		"only an application ID":         {[]string{"addresses", "applications"}, "", "admits no client"},
		"unknown clients are served":     {[]string{`client "t"`, "#", `switch = "pbx"`, "switch = \"pbx\"\nstrangers = \"serve\""}, "", ""},
	} {
		path := filepath.Join(dir, "linkd.hcl")
		must(os.WriteFile(path, []byte(strings.NewReplacer(tc.edits...).Replace(good)), 0o600))
		_, warnings, err := Review(path, func(*Config) error { return nil })
		if (err != nil) != (tc.fails != "") || !strings.Contains(fmt.Sprint(err), tc.fails) {
			t.Errorf("%s: error %v, want %q", name, err, tc.fails)
		}
		if (len(warnings) > 0) != (tc.warned != "") || !strings.Contains(fmt.Sprint(warnings), tc.warned) {
			t.Errorf("%s: warnings %q, want %q", name, warnings, tc.warned)
		}
	}
	if _, err := os.Stat("new"); err == nil {
		t.Error("data_dir was created")
	}
}
