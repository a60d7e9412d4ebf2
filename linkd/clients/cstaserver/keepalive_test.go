package cstaserver

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
)

// A T-Server's keep-alive is an unspecified request. Those that need no switch do not wait for a leader.
func TestKeepAliveGetsAResponseWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{Serve: clients.ServeAny})
		c := n.client(4)
		n.monitored(c, "1000")
		cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: testSwitch, Protocol: "broadworks"}}}})
		cl.Mute(true)
		defer cl.Mute(false)
		began := time.Now()
		c.send("0041", "<SnapshotDevice><snapshotObject>9999</snapshotObject></SnapshotDevice>") // before the leader's death is noticed
		synctest.Wait()
		n.role.set(false, false, true)
		c.expect("0041 <CSTAErrorCode><operation>invalidDeviceID</operation></CSTAErrorCode>")
		for request, want := range map[string]string{
			"<RequestSystemStatus/>": "normal",
			"<SnapshotDevice><snapshotObject>1000</snapshotObject></SnapshotDevice>":                                                           "SnapshotDeviceResponse",
			"<GetAgentState><device>9999</device></GetAgentState>":                                                                             "invalidDeviceID",
			"<MonitorStop><monitorCrossRefID>9999</monitorCrossRefID></MonitorStop>":                                                           "invalidMonitorCrossRefID",
			"<Escape><privateData><string>00</string></privateData></Escape>":                                                                  "serviceNotSupported",
			"<ClearConnection><connectionToBeCleared><callID>9999</callID><deviceID>1000</deviceID></connectionToBeCleared></ClearConnection>": "invalidCallID",
		} {
			c.send("0042", request)
			if got := c.next().String(); !strings.Contains(got, want) {
				t.Errorf("%s: %s, want %s", request, got, want)
			}
		}
		if waited := time.Since(began); waited > 100*time.Millisecond {
			t.Errorf("the responses took %v of virtual time", waited)
		}
	})
}

func TestRequestFailsAtItsDeadlineWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{Serve: clients.ServeAny})
		c := n.client(4)
		n.monitored(c, "1000")
		cl.Mute(true)
		n.role.set(false, false, true)
		c.send("0041", aCall)
		time.Sleep(time.Duration(cl.View().Settings().IntentMs)*time.Millisecond - time.Millisecond)
		c.quiet()
		time.Sleep(2 * time.Millisecond)
		c.expect("0041 <CSTAErrorCode><operation>generic</operation></CSTAErrorCode>")
		cl.Mute(false)
		n.role.set(true, true, true)
		time.Sleep(time.Second)
		c.quiet()
		for range cl.View().Intents() {
			t.Error("the request was accepted after its failure")
		}
	})
}
