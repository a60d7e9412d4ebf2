package failoverlog

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/failover"
	"google.golang.org/protobuf/proto"
)

func TestFailureKeepsItsEntryWhenLeadershipIsPassedOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n2, _ := failover.New(nil)
		n3, _ := failover.New(nil)
		n2.Elected(formingTerm)
		n2.Follows("n1")

		n2.Sign(failover.LastHeard, "", time.Now())
		time.Sleep(time.Second)
		n2.Elected(4)
		n3.Follows("n2")
		n3.Sign(failover.Asked, failover.Planned, time.Now())
		n3.Elected(5)
		n2.Follows("n3")
		n3.Mark(failover.Claimed, "pbx")
		n3.Gaps("pbx", 7)
		time.Sleep(200 * time.Millisecond)
		n3.Mark(failover.Normal, "pbx")

		n2.Sign(failover.Asked, failover.Planned, time.Now())
		n2.Elected(6)
		time.Sleep(10 * time.Millisecond)
		n2.Mark(failover.Claimed, "pbx")
		n2.Gaps("pbx", 0)
		time.Sleep(time.Second)
		n2.Mark(failover.Normal, "pbx")

		var got []string
		for _, f := range Merge(fsm.New().View(), append(Summarise("n2", n2.Recent()), Summarise("n3", n3.Recent())...)) {
			got = append(got, fmt.Sprintf("%s %s-%s %d ms, %d", f.Kind, f.Previous, f.Node, f.PauseUs/1000, f.Gaps[0].Devices))
			if stored := fromRecord(toRecord(f)); !proto.Equal(stored, f) {
				t.Errorf("%v is stored as %v", f, stored)
			}
		}
		want := []string{"silence n1-n2 1200 ms, 7", "planned n2-n3 200 ms, 7", "planned n3-n2 10 ms, 0"}
		if !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestOverlapOfTwoLinksIsNoPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, _ := failover.New(nil)
		n.Sign(failover.Asked, failover.Planned, time.Now())
		n.Elected(5)
		time.Sleep(700 * time.Millisecond)
		n.Mark(failover.Applied, "")
		time.Sleep(9 * time.Second)
		n.Mark(failover.Overlapped, "pbx")
		n.Mark(failover.Claimed, "pbx")
		n.Gaps("pbx", 0)
		if got := Summarise("n", n.Recent())[0].PauseUs; got != 700_000 {
			t.Errorf("the pause is %d µs", got)
		}
	})
}
