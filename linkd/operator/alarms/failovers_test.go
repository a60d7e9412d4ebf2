package alarms

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/api/apipb"
)

func TestFailoverIsRecordedOnceWithoutAnAlarm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		leader := r.nodes[1]
		leader.o.Failovers = func(context.Context) []*apipb.PastFailover {
			return []*apipb.PastFailover{{Node: "n3", Term: 1, Kind: "crash"}}
		}
		r.lead()
		before := leader.o.Replica.View().Index()
		time.Sleep(time.Hour)
		v := leader.o.Replica.View()
		if recorded := slices.Collect(v.Failovers()); len(recorded) != 1 || v.Index() != before+1 {
			t.Errorf("%d entries recorded %v, want one", v.Index()-before, recorded)
		}
		r.want("after a failover")
	})
}
