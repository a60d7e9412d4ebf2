package appserver

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/cluster/replica"
)

// resyncWait is the time after an outage of all nodes until which a reset can wait for the first resync.
const resyncWait = 5 * time.Second

// awaitResyncAfterRestore delays the reset of a reader whose cursor names events that a restore of all disks has
// lost. Until the resync, the state has the calls of the disk images, and the reader may have seen them end.
func (t *stream) awaitResyncAfterRestore(ctx context.Context) {
	v := t.s.d.Replica.View()
	j, _ := v.Journal(t.q.sw)
	earlier := j.GetEarlierEpochs()
	if len(earlier) == 0 || (appevent.Cursors{t.at}).InEvents(v, j) != (appevent.Cursor{}) {
		return
	}
	// An epoch that continues another is named by the log time at which it began.
	age := time.Duration(v.TimeMS()-int64(j.Epoch)) * time.Millisecond
	ctx, cancel := context.WithTimeout(ctx, resyncWait-age)
	defer cancel()
	_, _ = replica.WaitFor(ctx, t.s.d.Replica, func(v *fsm.State) bool {
		j, _ := v.Journal(t.q.sw)
		return j.GetLastGap() > earlier[len(earlier)-1].Events
	})
}
