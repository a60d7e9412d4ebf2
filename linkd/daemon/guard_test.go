package daemon

import (
	"bytes"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/linkd/cluster/store"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
	"github.com/holdline/holdline/linkd/internal/setting"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

// A new node isn't open to everybody unless somebody said so. One that has data serves on.
func TestNewNodesAreClosed(t *testing.T) {
	for name, c := range map[string]struct {
		host     string
		old      bool
		secret   string
		insecure bool
		starts   bool
		reminds  bool
		listens  string
	}{
		"new":                          {host: "10.0.0.1", listens: ":7400"},
		"new, with a secret":           {host: "10.0.0.1", secret: secret.New(), starts: true, listens: ":7400"},
		"new, opened":                  {host: "10.0.0.1", insecure: true, starts: true, reminds: true, listens: ":7400"},
		"old":                          {host: "10.0.0.1", old: true, starts: true, reminds: true, listens: ":7400"},
		"old, the secret is rolled in": {host: "10.0.0.1", old: true, secret: secret.New(), insecure: true, starts: true, reminds: true, listens: ":7400"},
		"all on one host":              {host: "127.0.0.2", starts: true, listens: "127.0.0.2:7400"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(config.SecretVariable, c.secret)
			disk := store.Memory(store.Options{})
			defer disk.Close()
			if c.old {
				if err := disk.Logs.StoreLog(&raft.Log{Index: 1, Term: 1}); err != nil {
					t.Fatal(err)
				}
			}
			var log bytes.Buffer
			file := setting.Of[config.Config](nil)
			file.Node.Insecure, file.Node.RaftAdvertise = c.insecure, c.host+":7400"
			file.Cluster.Peers = []config.Peer{{ID: "n1", Address: c.host + ":7400"}}
			err := checkAuthentication(&file, disk, hclog.New(&hclog.LoggerOptions{Output: &log}))
			if (err == nil) != c.starts || err != nil && !strings.Contains(err.Error(), "linkctl secret new") {
				t.Errorf("starts with %v", err)
			}
			if text, todo := diagnose.Unauthenticated(&file); c.starts && ((text != "") != c.reminds || (text == "") != (todo == "")) {
				t.Errorf("status says %q, %q", text, todo)
			}
			if at := bindAddress(&file, file.Node.RaftListen); at != c.listens {
				t.Errorf("listens on %s, want %s", at, c.listens)
			}
		})
	}
}
