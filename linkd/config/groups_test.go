package config

import (
	"strings"
	"testing"
)

func TestClientThatCanJoinAnyQueueIsAWarning(t *testing.T) {
	const pbx = `switch "pbx" {
link "a" { address = "pbx:1" }
dn "7000" {
kind = "acd"
aliases = ["sales"]
}
dn_range {
from = "0800"
to = "0809"
kind = "acd"
}
}`
	for rights, want := range map[string]string{
		``:                       "",
		`dns = ["1000"]`:         `client "desk" is limited by dns, but can join any queue`,
		`dns = ["1000","sales"]`: "",
		`dns = ["1000","0805"]`:  "",
		`dns = ["1000"]` + "\n" + `may = ["monitor"]`:         "",
		`dns = ["1000"]` + "\n" + `groups = ["*"]`:            "",
		`dns = ["1000"]` + "\n" + `groups = ["acme-support"]`: "",
		`groups = []`: "empty groups list",
	} {
		var got string
		if s, err := ParseShared("f.hcl", []byte("client \"desk\" {\ntokens = [\"desk\"]\n"+rights+"\n}\n"+pbx)); err != nil {
			got = err.Error()
		} else {
			got = strings.Join(s.GroupWarnings(), "\n")
		}
		if !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%s: got %q, want %q", rights, got, want)
		}
	}
}
