package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
)

func TestSpareLeavesItsTunnelWhenItsOwnPathReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, nil, "a", "b")
		defer r.Close()
		r.AllowTunnels()
		r.Net.Cut("node:a", "switch:2")
		for _, n := range r.Nodes {
			n.Start()
		}
		r.Begin("a")
		time.Sleep(30 * time.Second)
		epoch := r.Epoch()
		if spare := r.Nodes["a"].Link("l2"); spare.Via != "b" || time.Since(spare.Since) < 10*time.Second {
			t.Fatalf("without a path, the spare is %+v", spare)
		}
		r.Net.Heal("node:a", "switch:2")
		time.Sleep(10 * time.Second)
		if spare := r.Nodes["a"].Link("l2"); spare.Via != "" || spare.State != links.Spare || r.Epoch() != epoch {
			t.Errorf("after %d claims, the spare is %+v", r.Epoch()-epoch, spare)
		}
	})
}
