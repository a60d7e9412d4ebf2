package diagnose

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/testkit/support/fixture"
)

func TestCheckAndStatusReportAnotherHostsCertificate(t *testing.T) {
	const node = `
		node {
			id = "n1"
			data_dir = %q
			raft_listen = "127.0.0.1:0"
			api_listen = "127.0.0.1:0"
			http_listen = "127.0.0.1:0"
		}
		cluster {
			peer "n1" { address = "127.0.0.1:7400" }
			peer "n2" { address = "127.0.0.1:7401" }
			peer "n3" { address = "127.0.0.1:7402" }
		}
		%s`
	cert, key := fixture.Certificate(t, "n2.example")
	files := fmt.Sprintf("{\ncert = %q\nkey = %q\n}\n", cert, key)
	listener := func(kind, more string) string {
		return fmt.Sprintf("%s_listener \"l\" {\naddress = \"127.0.0.1:0\"\nswitch = \"pbx\"\n%s\ntls %s}\n", kind, more, files)
	}
	for block, want := range map[string]string{
		listener("app", ""): finding.Degraded,
		listener("app", `url = "https://n1.example:8480"`): finding.Degraded,
		listener("app", `url = "https://n2.example:8480"`): "",
		listener("csta", ""):  finding.OK,
		listener("cisco", ""): finding.OK,
		listener("ivr", ""):   finding.OK,
		"https " + files:      finding.OK,
	} {
		path := filepath.Join(t.TempDir(), "linkd.hcl")
		if err := os.WriteFile(path, fmt.Appendf(nil, node, t.TempDir(), block), 0o600); err != nil {
			t.Fatal(err)
		}
		c, warnings, err := config.Review(path, func(*config.Config) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, f := range (&Checks{Config: c}).certificates() {
			got += f.Health
		}
		warned := strings.Contains(strings.Join(warnings, "\n"), "it names n2.example")
		if got != want || warned != (want != "") {
			t.Errorf("%s: health %q, want %q; warnings: %q", block, got, want, warnings)
		}
	}
}

func TestOnlyAnotherNodesCertificateDegrades(t *testing.T) {
	for names, want := range map[string]string{
		"cti.example.com":           finding.OK,
		"*.example.com":             finding.OK,
		"n1.example.com":            finding.OK,
		"n20.example.com":           finding.OK,
		"cti.example.com 192.0.2.2": finding.Degraded,
		"n2":                        finding.Degraded,
		"N3.example.com":            finding.Degraded,
		"north.example.net":         finding.Degraded,
	} {
		cert, key := fixture.Certificate(t, strings.Fields(names)...)
		c, err := config.Parse("linkd.hcl", fmt.Appendf(nil, `
			node {
				id = "n1"
				data_dir = "/var/lib/holdline"
				insecure = true
			}
			cluster {
				peer "n1" { address = "192.0.2.1:7400" }
				peer "n2" { address = "192.0.2.2:7400" }
				peer "n3" { address = "north.example.net:7400" }
			}
			app_listener "l" {
				address = ":8480"
				switch = "pbx"
				tls {
					cert = %q
					key = %q
				}
			}`, cert, key))
		if err != nil {
			t.Fatal(err)
		}
		if found := (&Checks{Config: c}).certificates(); len(found) != 1 || found[0].Health != want {
			t.Errorf("%s: the findings are %v, want one that is %s", names, found, want)
		}
	}
}
