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

func (cl *cluster) loseEvents(devices ...string) {
	for _, device := range devices {
		cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: device}}})
	}
}

func (cl *cluster) repair(device string) {
	cl.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: &fsmpb.DeviceSnapshot{Device: device, CallsKnown: true, Began: 1 << 30}}})
	time.Sleep(2 * time.Second)
}

func TestGapBetweenLinksIsReportedAfterTheResync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		cl.claimAfterGap()
		c.quiet()
		cl.Ready()
		c.expect("9000 "+status("messagesLost"), "9001 "+statusNormal)
		c.quiet()
	})
}

func TestGapIsReportedAfterTheLastReplayOfAReturningClient(t *testing.T) {
	for name, pause := range map[string]time.Duration{"prompt client": 500 * time.Millisecond, "slow client": 5 * time.Second} {
		t.Run(name, func(t *testing.T) {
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
				missed := cl.calls("1001", "2", 1)
				d := n.client(4)
				d.monitor("0001", "1000")
				if time.Sleep(pause); pause > time.Second {
					d.expectLost()
				}
				d.monitor("0002", "1001")
				d.expectEvents(missed)
				d.expectLost()
				time.Sleep(2 * time.Second)
				d.quiet()
			})
		})
	}
}

func TestOneMessagesLostFollowsTheRepairOfAClientsDevices(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001", "1002")
		n := start(t, cl, Options{})
		affected, other := n.client(4), n.clientAt(tserver2, 4)
		n.monitored(affected, "1000")
		n.monitored(affected, "1001")
		n.monitored(other, "1002")
		cl.loseEvents("1000", "1001")
		cl.repair("1000")
		affected.quiet()
		cl.repair("1001")
		affected.expect("9000 "+status("messagesLost"), "9001 "+statusNormal)
		other.quiet()
	})
}

func TestGapIsReportedToAClientThatDropsItsUnrepairedDevices(t *testing.T) {
	for _, whileAway := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000", "1001")
			n := start(t, cl, Options{})
			c := n.client(4)
			n.monitored(c, "1000")
			n.monitored(c, "1001")
			cl.loseEvents("1000", "1001")
			cl.repair("1000")
			c.close()
			if time.Sleep(time.Second); whileAway {
				cl.repair("1001")
			}
			d := n.client(4)
			if d.monitor("0001", "1000"); !whileAway {
				cl.repair("1001")
			}
			time.Sleep(time.Duration(cl.View().Settings().UnclaimedMs) * time.Millisecond)
			due, _ := fsm.NextDeadline(cl.View())
			cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: fsmpb.DeadlineKind_UNCLAIMED_MONITORS, Key: due.Key, DueMs: due.DueMs}}})
			d.expect("9000 "+status("messagesLost"), "9001 "+statusNormal)
		})
	}
}

func TestGapIsReportedWhenAClientStopsItsUnrepairedMonitors(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		xref := n.monitored(c, "1001")
		cl.loseEvents("1000", "1001")
		cl.repair("1000")
		c.send("0009", "<MonitorStop><monitorCrossRefID>"+xref+"</monitorCrossRefID></MonitorStop>")
		c.expect("0009 <MonitorStopResponse/>", "9000 "+status("messagesLost"), "9001 "+statusNormal)
	})
}

// The client leaves while the report waits for its second monitor.
func TestUnreportedGapIsOwedByTheNextConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n, m := start(t, cl, Options{}), start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		n.monitored(c, "1001")
		c.close()
		time.Sleep(time.Second)
		cl.loseEvents("1000")
		cl.repair("1000")
		c = n.client(4)
		c.monitor("0001", "1000")
		time.Sleep(500 * time.Millisecond)
		c.close()
		synctest.Wait()
		d := m.client(4)
		d.monitor("0001", "1000")
		d.monitor("0002", "1001")
		d.expectLost()
	})
}
