package access

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
)

func TestBlockedUpgradePermitsOnlyReadsBackupsAndRemovals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{t: t, m: fsm.New(), now: time.Now().UnixMilli()}
		c.must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n3", Level: 1}}}})
		g := guardOf(t, c, true)
		for method, right := range rights {
			_, done, err := g.begin(t.Context(), "/"+method, new(apipb.StatusRequest))
			if err == nil {
				done("done")
			}
			permitted := !right.changes || method == "Backup" || method == "RemoveMember"
			if permitted != (err == nil) || !permitted && !strings.Contains(err.Error(), "upgrade or remove n3") {
				t.Errorf("%s: %v", method, err)
			}
		}
	})
}
