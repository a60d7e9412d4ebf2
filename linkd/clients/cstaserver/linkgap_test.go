package cstaserver

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func (cl *cluster) claimAfterGap() {
	cl.Claim()
	cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Reason: "gap"}}})
	cl.Watch("1000", "1001")
}

func TestGapBetweenLinksIsReportedAfterTheResync(t *testing.T) {
	for _, level := range []uint32{fsm.LevelGaps - 1, fsm.LevelGaps} {
		synctest.Test(t, func(t *testing.T) {
			cl := newClusterAt(t, level, "1000", "1001")
			n := start(t, cl, Options{})
			c := n.client(4)
			n.monitored(c, "1000")
			cl.claimAfterGap()
			c.quiet()
			if cl.Ready(); level == fsm.LevelGaps {
				c.expect("9000 "+status("messagesLost"), "9001 "+statusNormal)
			}
			c.quiet()
		})
	}
}

func TestGapBetweenLinksIsReportedOnceToAReturningClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		n.monitored(c, "1001")
		c.close()
		time.Sleep(time.Second)
		cl.claimAfterGap()
		cl.Ready()
		d := n.client(4)
		d.monitor("0001", "1000")
		d.expect("9000 "+status("messagesLost"), "9001 "+statusNormal)
		d.monitor("0002", "1001")
		time.Sleep(2 * time.Second)
		d.quiet()
	})
}

func TestOneMessagesLostFollowsTheRepairOfAClientsDevices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		n := start(t, cl, Options{})
		affected, other := n.client(4), n.clientAt(tserver2, 4)
		n.monitored(affected, "1000")
		n.monitored(affected, "1001")
		n.monitored(other, "1002")
		for _, device := range []string{"1000", "1001"} {
			cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: device}}})
		}
		repair := func(device string) {
			cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: device, CallsKnown: true, Began: 1 << 30}}})
			time.Sleep(2 * time.Second)
		}
		repair("1000")
		affected.quiet()
		repair("1001")
		affected.expect("9000 "+status("messagesLost"), "9001 "+statusNormal)
		other.quiet()
	})
}
