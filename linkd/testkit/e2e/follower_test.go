package e2e

import (
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/linkd/testkit/testbed"
	"github.com/holdline/holdline/transport/switchsim"
)

// Without a notice, a follower learns of the last commit only after Raft's commit timeout of 50 ms.
func TestFollowerDeliversWithoutAwaitingTheNextEntry(t *testing.T) {
	testbed.Run(t, func(t *testing.T, bed *testbed.Bed) {
		r := start(t, bed, drill.SceneOptions{})
		follower := r.Cluster.Nodes[0]
		if follower == r.leader {
			follower = r.Cluster.Nodes[1]
		}
		c := r.open(t, follower.CSTA["tserver1"], "127.0.0.7", 4)
		c.monitor(t, "1900")
		time.Sleep(10 * time.Second)
		for range 5 {
			c.forget()
			sent := time.Now()
			call := r.do(t, switchsim.Move{Action: "inbound", Device: "+19005551900", To: "1900"})
			c.event(t, "DeliveredEvent", "1900")
			if took := time.Since(sent); took > 25*time.Millisecond {
				t.Errorf("the event took %v of virtual time", took)
			}
			r.do(t, switchsim.Move{Action: "clearcall", Call: call})
			time.Sleep(time.Second)
		}
	})
}
