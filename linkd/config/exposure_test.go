package config

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckWarnsOfExposedSecretsAndIgnoredAuthorities(t *testing.T) {
	const (
		base     = "node {\nid = \"n1\"\ndata_dir = \"data\"\n}\ncluster {\npeer \"n1\" { address = \"127.0.0.1:7400\" }\n}\n"
		token    = "client \"crm\" { tokens = [\"crm\"] }\n"
		withCA   = "tls_ca = \"ca.pem\"\n"
		standard = "secret_file = \"secret\"\n"
		zammad   = "format = \"zammad\"\n"

		clusterHasTokens = "a node with data, whose clients are not in its file"
	)
	app := func(address, more string) string {
		return "app_listener \"apps\" {\nswitch = \"pbx\"\naddress = \"" + address + "\"\n" + more + "}\n"
	}
	hook := func(url, more string) string {
		return "webhook \"w\" {\nswitch = \"pbx\"\nurl = \"" + url + "\"\n" + more + "}\n"
	}
	for name, c := range map[string]struct {
		blocks string
		mode   os.FileMode
		want   string
	}{
		"tokens on every interface":  {token + app(":7800", ""), 0o644, "without TLS"},
		"tokens on one address":      {token + app("192.0.2.1:7800", ""), 0o644, "without TLS"},
		"tokens on loopback":         {token + app("127.0.0.1:7800", ""), 0o644, ""},
		"tokens with TLS":            {token + app(":7800", "tls {\ncert = \"c\"\nkey = \"k\"\n}\n"), 0o644, ""},
		"no tokens":                  {app(":7800", ""), 0o644, ""},
		clusterHasTokens:             {app(":7800", ""), 0o644, "without TLS"},
		"Zammad in a readable file":  {hook("https://z.example/cti/TOKEN", zammad), 0o644, "mode 0644"},
		"Zammad in a protected file": {hook("https://z.example/cti/TOKEN", zammad), 0o640, ""},
		"Zammad without TLS":         {hook("http://z.example/cti/TOKEN", zammad), 0o600, "sent without TLS"},
		"a password in the URL":      {hook("https://u:TOKEN@z.example/", standard), 0o644, "mode 0644"},
		"a key in the URL":           {hook("https://z.example/?api_key=TOKEN", standard), 0o644, "mode 0644"},
		"a URL without a secret":     {hook("https://z.example/?tenant=7", standard+withCA), 0o644, ""},
		"tls_ca without TLS":         {hook("http://z.example/", standard+withCA), 0o600, "ignores tls_ca"},
		"syslog_ca without TLS":      {"alarms {\nsyslog = \"tcp://log.example:514\"\nsyslog_ca = \"ca.pem\"\n}\n", 0o600, "ignores syslog_ca"},
	} {
		path := filepath.Join(t.TempDir(), "linkd.hcl")
		if err := errors.Join(os.WriteFile(path, []byte(base+c.blocks), c.mode), os.Chmod(path, c.mode)); err != nil {
			t.Fatal(err)
		}
		var warnings []string
		file, err := load(path, func(d *decoder, c *Config) {
			d.checkFileModes(c)
			d.checkTokenTransport(c, name == clusterHasTokens)
			for _, w := range d.allWarnings() {
				warnings = append(warnings, w.Text)
			}
		})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		got := strings.Join(append(warnings, file.Warnings()...), "\n")
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) || strings.Contains(got, "TOKEN") {
			t.Errorf("%s: warnings %q, want %q", name, got, c.want)
		}
	}
}
