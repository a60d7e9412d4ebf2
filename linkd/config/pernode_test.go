package config

import (
	"slices"
	"strings"
	"testing"
)

func TestNotApplied(t *testing.T) {
	read := func(text string) *Shared {
		t.Helper()
		s, _, err := ReadShared(t.Context(), "x.hcl", []byte(text))
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	login := func(sw, path string) string {
		return pbx(sw, "association = \"explicit\"\nlogin_file = \""+path+"\"")
	}
	node := &Config{Switches: read(login("p", "/a")).Switches}
	for name, test := range map[string]struct {
		file string
		want []string
	}{
		"the node's own file": {login("p", "/a"), nil},
		"an export":           {pbx("p", ""), nil},
		"another path":        {login("p", "/b"), []string{`switch "p": login_file`}},
		"a new switch":        {login("q", "/a"), []string{`switch "q": login_file`}},
		"a protocol's block":  {pbx("q", "protocol = \"asterisk\"\nasterisk {\nuser = \"u\"\npassword_file = \"/a\"\n}"), []string{`switch "q": password_file`}},
	} {
		if got := node.NotApplied(read(test.file)); !slices.EqualFunc(got, test.want, strings.HasPrefix) {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}
