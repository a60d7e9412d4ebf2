package links_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
)

func TestSoftswitchClaimWithoutAStandbyCountsItsGaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.Asterisk, "a", "b")
		defer r.Close()
		var gaps atomic.Int64
		r.Nodes["b"].Adjust = func(o *linktest.Setup) { o.Gaps = func(_ string, devices int) { gaps.Add(int64(devices)) } }
		r.Nodes["a"].Start()
		r.Begin("a")
		monitored := r.State().Census("sw").Monitored
		r.Nodes["a"].Kill()
		r.Nodes["b"].Start()
		r.Nodes["b"].Lead()
		r.Await(time.Minute, "the failover", linktest.ServedBy("b"))
		if monitored == 0 || gaps.Load() != int64(monitored) {
			t.Errorf("%d of %d devices are counted", gaps.Load(), monitored)
		}
	})
}
