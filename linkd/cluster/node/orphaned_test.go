package node

import (
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/raftnet"
)

// Founding members apply with empty disks too. Only other disks than theirs mean lost data.
func TestOnlyReplacedDisksOrphanANode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		v := newVirtual(t, 3)
		defer v.close()
		v.settle()
		v.kill("n2")
		v.kill("n3")
		n := v.nodes["n1"]
		v.await(time.Minute, "n1 has no leader", func() bool { return !n.Role().LeaderKnown() })
		for _, c := range []struct {
			suffix string
			want   []string
		}{{"", nil}, {"-new", []string{"n2", "n3"}}} {
			for _, m := range n.Configuration().Servers {
				if address, disk := raftnet.SplitDisk(string(m.Address)); m.ID != "n1" {
					request, err := json.Marshal(applicant{ID: string(m.ID), Address: address, Disk: disk + c.suffix, Blank: true})
					if err != nil {
						t.Fatal(err)
					}
					_, _ = n.handleJoin(t.Context(), string(m.ID), request) // there is no leader to admit it
				}
			}
			if got := n.Orphaned(); !slices.Equal(slices.Sorted(slices.Values(got)), c.want) {
				t.Errorf("disks with suffix %q: %q are empty, want %q", c.suffix, got, c.want)
			}
		}
	})
}
