package provision

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// withClient returns a file with the client "c", which has some settings.
func withClient(settings string) string {
	return fmt.Sprintf("%sclient \"c\" {\n%s\n}\n", pbxWith("", ""), settings)
}

func (c *cluster) changeTo(file string) {
	c.t.Helper()
	ctx, stop := context.WithTimeout(c.t.Context(), time.Minute)
	defer stop()
	go func() { _ = CarryOut(ctx, c, c, hclog.NewNullLogger()) }()
	want := parsed(c.t, file).Over(Of(c.View()))
	if err := c.setup().Apply(ctx, NewChange(c.View(), want)); err != nil {
		c.t.Fatal(err)
	}
	if left := Of(c.View()).Changes(want); len(left) > 0 {
		c.t.Errorf("still to change: %v", left)
	}
}

func TestChangedClientKeepsItsSessionUnlessItLosesAccess(t *testing.T) {
	const address = "addresses = [\"10.0.0.1\"]\n"
	for name, test := range map[string]struct {
		from, to string
		kept     bool
	}{
		"second address": {address, `addresses = ["10.0.0.1", "10.0.0.2"]`, true},
		"optional":       {address, address + `optional = true`, true},
		"destinations":   {address, address + `destinations = ["1*"]`, true},
		"more DNs":       {address + `dns = ["1000-1099"]`, address + `dns = ["1000-1199"]`, true},
		"more rights":    {address, address + `may = ["monitor", "control", "route", "record"]`, true},
		"fewer DNs":      {address, address + `dns = ["1000"]`, false},
		"fewer rights":   {address, address + `may = ["monitor"]`, false},
		"no recording":   {address + `may = ["record"]`, address, false},
		"fewer switches": {address, address + `switches = ["pbx"]`, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, withClient(test.from))
				session, err := c.Propose(t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "client:c"}}})
				if err != nil {
					t.Fatal(err)
				}
				before, _ := c.View().Session(session.ID)
				c.changeTo(withClient(test.to))
				after, _ := c.View().Session(session.ID)
				if kept := after.GetDueMs() == before.DueMs; kept != test.kept {
					t.Errorf("the session is kept: %v, want %v", kept, test.kept)
				}
			})
		})
	}
}
