package cstaserver

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
)

// expectReplayOrLoss reads for 5 s, and fails unless an event or messagesLost contains want.
func (c *client) expectReplayOrLoss(want string) {
	c.t.Helper()
	time.Sleep(5 * time.Second)
	var got story
	for synctest.Wait(); len(c.frames) > 0; synctest.Wait() {
		f := c.next()
		if strings.Contains(f.xml, "messagesLost") || strings.Contains(f.xml, want) {
			return
		}
		got = append(got, tell(f))
	}
	c.t.Errorf("received neither %s nor messagesLost, only %q", want, got)
}

// An abandoned connection has left a second session with only the first monitor.
func TestMonitorThatOnlyTheOtherSessionHasIsReplayedOrReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := start(t, cl, probing)
		c, abandoned := n.client(4), n.client(4)
		n.monitored(c, "1000")
		n.monitored(c, "1001")
		abandoned.send("0001", start1000)
		c.confirm()
		abandoned.started("0001")
		c.close()
		synctest.Wait()
		cl.calls("1001", "2", 1)
		time.Sleep(2 * time.Second)
		abandoned.close()
		synctest.Wait()
		d := n.client(4)
		d.monitor("0001", "1000")
		d.monitor("0002", "1001")
		d.expectReplayOrLoss("DeliveredEvent")
	})
}

// The session's only monitor ends with its call while the client is away.
func TestResumeByIDReportsTheLossOfAnEndedMonitor(t *testing.T) {
	for _, resume := range []string{string(clients.Replay), string(clients.Snapshot)} {
		t.Run(resume, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl, o := newCluster(t, "1000"), probing
				if resume == string(clients.Snapshot) {
					o.Resume = clients.Snapshot
				}
				n := start(t, cl, o)
				n.monitored(n.clientAt(tserver2, 4), "1000")
				cl.delivered("7", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
				call, _ := cl.View().CallByName(testLink, "7")
				c := n.client(4)
				c.session("", "2")
				c.send("0002", fmt.Sprintf("<MonitorStart><monitorObject><callObject><callID>%d</callID></callObject></monitorObject></MonitorStart>", call.Id))
				c.started("0002")
				c.close()
				synctest.Wait()
				cl.cleared("7", "1000", "1000", fsmpb.ConnectionState_NULL)
				time.Sleep(time.Second)
				if cl.View().MonitorCount() != 1 {
					t.Fatal("the call's monitor has not ended")
				}
				d := n.client(4)
				d.session("2", "2")
				d.expectReplayOrLoss("ClearedEvent")
			})
		})
	}
}

// The abandoned connection's only request was rejected, so its session has no monitor.
func TestReturnToAnEmptySessionIsReplayedOrReported(t *testing.T) {
	for _, apart := range []time.Duration{2 * time.Second, time.Minute} {
		t.Run(apart.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000")
				n := start(t, cl, probing)
				c, abandoned := n.client(4), n.client(4)
				n.monitored(c, "1000")
				abandoned.send("0001", "<MonitorStart><monitorObject><callObject><callID>99</callID></callObject></monitorObject></MonitorStart>")
				c.confirm()
				abandoned.next()
				c.close()
				synctest.Wait()
				cl.calls("1000", "1", 1)
				time.Sleep(apart)
				abandoned.close()
				synctest.Wait()
				d := n.client(4)
				d.monitor("0001", "1000")
				d.expectReplayOrLoss("DeliveredEvent")
			})
		})
	}
}

// The client resumes its session on a node that serves only later, and then only listens.
func TestSessionResumedBeforeTheNodeServesReceivesEvents(t *testing.T) {
	for _, request := range []bool{true, false} {
		t.Run(fmt.Sprint("request=", request), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000")
				n := start(t, cl, probing)
				c := n.client(4)
				c.session("", "1")
				n.monitored(c, "1000")
				c.close()
				synctest.Wait()
				n.role.set(false, true, true)
				d := n.client(4)
				d.send("0001", fmt.Sprintf(startTS, "1"))
				if f := d.next(); !strings.Contains(f.xml, "PosResponse") || !strings.Contains(f.xml, "<sessionID>1<") {
					t.Fatalf("received %v", f)
				}
				d.send(d.status("disabled"), alive)
				n.role.set(true, true, true)
				d.confirm()
				cl.calls("1000", "1", 1)
				if request {
					d.send("0002", start1000)
				}
				d.expectReplayOrLoss("DeliveredEvent")
			})
		})
	}
}
