package links

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestSoftswitchClaimWithoutAStandbyCountsItsGaps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, asterisk, "a", "b")
		defer r.close()
		var gaps atomic.Int64
		r.nodes["b"].adjust = func(o *Options) { o.Gaps = func(_ string, devices int) { gaps.Add(int64(devices)) } }
		r.nodes["a"].start()
		r.begin("a")
		monitored := r.state().Census("sw").Monitored
		r.nodes["a"].kill()
		r.nodes["b"].start()
		r.nodes["b"].lead()
		r.await(time.Minute, "the failover", servedBy("b"))
		if monitored == 0 || gaps.Load() != int64(monitored) {
			t.Errorf("%d of %d devices are counted", gaps.Load(), monitored)
		}
	})
}
