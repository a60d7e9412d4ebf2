package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Load takes a file as it is; Check also looks at what it names.
func TestCheckLooksAtWhatTheFileNames(t *testing.T) {
	path := filepath.Join(t.TempDir(), "linkd.hcl")
	text := `node {
  id       = "n1"
  data_dir = "/var/lib/holdline"
}
cluster {
  peer "n1" {
    address = "127.0.0.1:7400"
  }
}
tls {
  cert = "/none/n1.pem"
  key  = "/none/n1.key"
  ca   = "/none/ca.pem"
}
csta_listener "tservers" {
  address = ":1040"
  switch  = "pbxa"
}
alarms {
  syslog    = "tls://127.0.0.1:6514"
  syslog_ca = "/none/syslog.pem"
}
switch "pbx" {
  link "a" {
    address = "127.0.0.1:1"
  }
}
`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Load(path); err != nil {
		t.Errorf("a node wouldn't start: %v", err)
	}
	_, err := Check(path)
	var wrong Errors
	if !errors.As(err, &wrong) || len(wrong) != 3 {
		t.Fatalf("%v, want three mistakes", err)
	}
	for i, want := range []struct {
		line int
		text string
	}{{10, "/none/n1.pem"}, {17, `serves switch "pbxa", which is not in this file: did you mean pbx?`}, {21, "/none/syslog.pem"}} {
		if wrong[i].Line != want.line || !strings.Contains(wrong[i].Text, want.text) {
			t.Errorf("%v, want line %d with %q", wrong[i], want.line, want.text)
		}
	}
	for change, want := range map[string]string{
		`peer "n2" {
    address = "127.0.0.2:7400"
  }
  peer "n1"`: "cluster has 2 peers: a new cluster needs 1, 3, 5 or 7",
		`peer "n1"`: `dial "n1" at 127.0.0.1:7401, but it listens on port 7400`,
	} {
		other := strings.Replace(text[:strings.Index(text, "tls {")], `peer "n1"`, change, 1)
		if change == `peer "n1"` {
			other = strings.Replace(other, "7400", "7401", 1)
		}
		if err := os.WriteFile(path, []byte(other), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Load(path); err != nil {
			t.Errorf("a node wouldn't start: %v", err)
		}
		if _, err := Check(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	// Whose phones register.
	phones := strings.Replace(text[:strings.Index(text, "tls {")], "cluster", "sip_listener \"phones\" {\n  switch = \"pbx\"\n  pbxs = [\"10.0.2.5\"]\n  tls {\n    cert = \"/none/sip.pem\"\n    key = \"/none/sip.key\"\n  }\n}\ncluster", 1) +
		strings.Replace(text[strings.Index(text, "switch \"pbx\""):], "link", "dn \"1000\" {}\n  link", 1)
	if err := os.WriteFile(path, []byte(phones), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Check(path); !errors.As(err, &wrong) || len(wrong) != 2 || !strings.Contains(wrong[0].Text, `no DN of switch "pbx" has service_from = "register"`) || !strings.Contains(wrong[1].Text, "/none/sip.pem") {
		t.Errorf("%v", err)
	}
	// Clients' certificates, and the listener's own.
	secured := strings.Replace(text[:strings.Index(text, "tls {")]+text[strings.Index(text, "csta_listener"):strings.Index(text, "alarms {")], `"pbxa"`, "\"pbx\"\n  tls {\n    cert = \"/none/csta.pem\"\n    key = \"/none/csta.key\"\n  }", 1) +
		"client \"a\" {\n  certificates = [\"ts1\"]\n}\n"
	if err := os.WriteFile(path, []byte(secured), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Check(path); !errors.As(err, &wrong) || len(wrong) != 2 || !strings.Contains(wrong[0].Text, "/none/csta.pem") || !strings.Contains(wrong[1].Text, "no listener requests one") {
		t.Errorf("%v", err)
	}
	// Switches are the cluster's once it is seeded: a file may be without them.
	text = text[:strings.Index(text, "tls {")] + text[strings.Index(text, "csta_listener"):strings.Index(text, "alarms {")]
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Check(path); err != nil {
		t.Errorf("%v", err)
	}
}
