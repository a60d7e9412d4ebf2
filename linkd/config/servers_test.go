package config

import (
	"strings"
	"testing"
)

func TestSeparateServersExcludeAnIsland(t *testing.T) {
	const file = `
node {
  id       = "n1"
  data_dir = "/d"
}
cluster {
  peer "n1" { address = "h:1" }
}
switch "pbx" {
  protocol         = "asterisk"
  separate_servers = true
  island           = "n1"
  asterisk { user = "u" }
  link "a" { address = "h:3" }
}
`
	_, err := Parse("linkd.hcl", []byte(file))
	if err == nil || !strings.Contains(err.Error(), "an island reaches all servers through one node") {
		t.Errorf("the error is %v", err)
	}
}
