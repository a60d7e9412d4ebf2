package links

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/mirror"
	"github.com/holdline/holdline/transport/switchsim"
)

// A claim is followed by a Lost fact exactly if events may be missing.
func TestGapsAreReported(t *testing.T) {
	crash := func(r *rig) { r.nodes["a"].kill() }
	switchover := func(r *rig) { r.nodes["a"].resign() }
	for name, test := range map[string]struct {
		standby Standby
		change  func(*rig)
		want    int32
	}{
		"crash with a complete standby": {Hot, crash, 0},
		"crash with a standby that lacks a monitor": {Hot, func(r *rig) {
			l := r.nodes["b"].links.link("l1")
			l.mu.Lock()
			h := l.standby
			l.mu.Unlock()
			h.cancel() // or it would restart the monitor
			h.work.Wait()
			h.conn.Unwatch("1905", func() {})
			synctest.Wait()
			crash(r)
		}, 1},
		"crash with warm standby":      {Warm, crash, 1},
		"switchover with warm standby": {Warm, switchover, 0},
		"switchover whose monitors do not come up in time": {Warm, func(r *rig) {
			r.configure("requests_per_second", "1")
			time.Sleep(time.Second) // the standby is reopened
			switchover(r)
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := stillRig(t, func(o *switchsim.Options) { o.Agents = 40 }, "a", "b")
				defer r.close()
				r.configure("standby", string(test.standby))
				for _, n := range r.nodes {
					n.adjust = func(o *Options) {
						o.Survey = func(ctx context.Context, node string, request []byte) ([]byte, error) {
							return r.nodes[node].links.Surveyed(ctx, request)
						}
					}
					n.start()
				}
				r.begin("a")
				time.Sleep(2 * mirror.Quiet)
				var lost atomic.Int32
				defer r.nodes["b"].WatchFacts(func(f *fsmpb.Fact) {
					if f.GetLost() != nil {
						lost.Add(1)
					}
				})()
				test.change(r)
				r.nodes["b"].lead()
				r.await(time.Minute, "the claim", func(v *fsm.State) bool { l, _ := v.Link("l1"); return l.Node == "b" })
				r.settle()
				if got := lost.Load(); got != test.want {
					t.Errorf("%d Lost facts, want %d", got, test.want)
				}
			})
		})
	}
}
