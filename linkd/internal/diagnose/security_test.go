package diagnose

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/internal/testkit/fixture"
	"github.com/holdline/holdline/linkd/operator"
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
		listener("app", ""): operator.Degraded,
		listener("app", `url = "https://n1.example:8480"`): operator.Degraded,
		listener("app", `url = "https://n2.example:8480"`): "",
		listener("csta", ""):  operator.OK,
		listener("cisco", ""): operator.OK,
		listener("ivr", ""):   operator.OK,
		"https " + files:      operator.OK,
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
