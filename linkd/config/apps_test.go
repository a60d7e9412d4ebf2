package config

import (
	"strings"
	"testing"
)

func TestWebhookURLStaysOutOfTheSupportBundle(t *testing.T) {
	c, err := Parse("linkd.hcl", []byte(`
node {
  id       = "n1"
  data_dir = "data"
}
cluster {
  peer "n1" { address = "127.0.0.1:7400" }
}
webhook "desk" {
  switch = "pbx"
  format = "zammad"
  url    = "https://zammad.example/api/v1/cti/TOKEN"
}`))
	if err != nil {
		t.Fatal(err)
	}
	if text := c.String() + string(c.Shared().Write()); !strings.Contains(text, `webhook "desk"`) || strings.Contains(text, "TOKEN") {
		t.Error(text)
	}
}
