package config

import (
	"strings"
	"testing"
)

func TestIsland(t *testing.T) {
	file := func(protocol string) string {
		return `
node {
  id       = "n1"
  data_dir = "/d"
}
cluster {
  peer "n1" { address = "h:1" }
}
switch "pbx" {
  island   = "n1"
  protocol = "` + protocol + `"
  link "a" { address = "h:3" }
}
`
	}
	c, err := Parse("linkd.hcl", []byte(file("csta")))
	if err != nil {
		t.Fatal(err)
	}
	if p := c.Prices(); len(p) != 1 || !strings.Contains(p[0], "only through node n1") {
		t.Errorf("whoever checks the file isn't told the price: %q", p)
	}
	if w := c.Warnings(); len(w) > 0 {
		t.Errorf("an island that is a peer: warnings %q, want none", w)
	}
	c.Switches[0].Island = "n4"
	if w := c.Warnings(); len(w) != 1 || !strings.Contains(w[0], `"n4", which is not a peer`) {
		t.Errorf("an island that is not a peer: warnings %q, want one that names it", w)
	}
	if _, err := Parse("linkd.hcl", []byte(file("broadworks"))); err == nil || !strings.Contains(err.Error(), "island is for") {
		t.Errorf("a BroadWorks may have an island: %v", err)
	}
}
