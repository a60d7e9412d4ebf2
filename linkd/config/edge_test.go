package config

import (
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/clients"
)

const edgeFile = `
node {
  id             = "e1"
  role           = "edge"
  data_dir       = "/d"
  raft_advertise = "e:1"
}
cluster {
  peer "n1" { address = "h:1" }
}
csta_listener "a" {
  address = ":1"
  switch  = "pbx"
}
csta_listener "b" {
  address = ":2"
  switch  = "pbx"
  serve   = "leader"
}
`

func TestEdgeListenersServeByDefault(t *testing.T) {
	c, err := Parse("linkd.hcl", []byte(edgeFile))
	if err != nil {
		t.Fatal(err)
	}
	if a, b := c.Listeners[0].Serve, c.Listeners[1].Serve; a != clients.ServeAny || b != clients.ServeLeader {
		t.Errorf("serve = %q and %q, want any and leader", a, b)
	}
	if w := c.Warnings(); len(w) != 1 || !strings.Contains(w[0], `"b" always reports disabled`) {
		t.Errorf("warnings %q, want one for listener b", w)
	}
}

func TestEdgeRejectsContradictorySettings(t *testing.T) {
	for want, file := range map[string]string{
		"peer blocks may list only voters": strings.Replace(edgeFile, `"n1"`, `"e1"`, 1),
		"set raft_advertise":               strings.Replace(edgeFile, `raft_advertise = "e:1"`, "", 1),
		"holds no links":                   edgeFile + "switch \"pbx\" {\n island = \"e1\"\n link \"a\" { address = \"h:3\" }\n}\n",
	} {
		if _, err := Parse("linkd.hcl", []byte(file)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}
