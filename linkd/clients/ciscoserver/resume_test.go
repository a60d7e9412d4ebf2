package ciscoserver

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
)

// Only an orderly close shows that a client has read its events.
func TestLossIsReportedUnlessTheClientClosedInOrder(t *testing.T) {
	for name, test := range map[string]struct {
		leave func(*cluster, *application)
		lost  bool
	}{
		"closed":    {func(_ *cluster, a *application) { a.close() }, false},
		"abandoned": {func(*cluster, *application) {}, true},
		"expired": {func(cl *cluster, a *application) {
			a.close()
			cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_EndSession{EndSession: &fsmpb.EndSession{Session: 1}}})
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000", "1001")
				n := follower(t, cl, clients.Options{})
				a := n.dial(20)
				a.open(control)
				cl.ring("a")
				time.Sleep(time.Second)
				test.leave(cl, a)
				synctest.Wait()
				b := n.dial(20)
				b.open(control)
				if got := b.hear(); slices.Contains(got, "SYSTEM 5 0 events were lost: take snapshots") != test.lost {
					t.Errorf("received %q", got)
				}
			})
		})
	}
}
