package config

import (
	"strings"
	"testing"
)

func TestListenerHasSwitchOrSwitches(t *testing.T) {
	for settings, want := range map[string]string{
		`switch = "a"`:                         "",
		`switches = ["*"]`:                     "",
		`switches = ["a", "b"]`:                "",
		``:                                     "has no switch",
		`switches = []`:                        "empty switches",
		`switches = ["a b"]`:                   "name of a switch",
		"switch = \"a\"\nswitches = [\"b\"]\n": "both switch and switches",
	} {
		_, err := Parse("linkd.hcl", []byte(`
node {
  id = "n1"
  data_dir = "data"
  raft_listen = "127.0.0.1:7400"
}
cluster {
  peer "n1" { address = "127.0.0.1:7400" }
}
app_listener "apps" {
  address = ":8480"
`+settings+"\n}\n"))
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", settings, err, want)
		}
	}
}
