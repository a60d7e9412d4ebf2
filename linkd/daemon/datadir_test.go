package daemon

import (
	"testing"

	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon/recovery"
)

func TestOnlyAnEdgesOutdatedDataAllowsASecondRejoin(t *testing.T) {
	for _, c := range []struct {
		role, why string
		allowed   bool
	}{{"edge", node.OutdatedCopy, true}, {"edge", "damaged", false}, {"voter", node.OutdatedCopy, false}} {
		var file config.Config
		file.Node.Role, file.Node.DataDir = c.role, t.TempDir()
		discard := func() error { return recovery.Discard(file.Node.DataDir, c.why, func() error { return nil }) }
		if err := discard(); err != nil {
			t.Fatal(err)
		}
		if _, err := setAside(&file); err != nil {
			t.Fatal(err)
		}
		if err := discard(); (err == nil) != c.allowed {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
