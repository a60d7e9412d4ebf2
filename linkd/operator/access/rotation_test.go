package access

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/api"
)

func (*cluster) Changed() <-chan struct{} { return nil }

func TestTokenOfAnEarlierReleaseWorksUntilTheNextRotation(t *testing.T) {
	for _, atUpgrade := range [][]string{{"old"}, {"old", "new"}, {"new", "old"}} {
		synctest.Test(t, func(t *testing.T) {
			c, file := newCluster(t), atUpgrade
			g := guardOf(t, c, false)
			g.o.Secrets = func() []string { return file }
			q := api.Question{Secure: true, Method: "Status", Token: c.token("ada", admin)}
			g.o.Secrets.Bind(t.Context(), c, c.View(), hclog.NewNullLogger())
			file = []string{"new", "old"}
			ctx, err := g.Admit(t.Context(), q)
			if err != nil {
				t.Fatalf("before the old secret is deleted: %v", err)
			}
			file = []string{"new"}
			g.o.Secrets.Bind(t.Context(), c, c.View(), hclog.NewNullLogger()) // a new leader
			if _, err := g.Admit(t.Context(), q); err == nil || !strings.Contains(err.Error(), "secret rotation") {
				t.Errorf("after the rotation: %v", err)
			}
			if g.still(ctx.Value(askerKey{}).(asker)) == nil {
				t.Error("an open stream outlives the rotation")
			}
		})
	}
}
