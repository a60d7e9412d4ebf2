package cstaserver

import (
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestWithheldPartyHasAPseudonym(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const number, connection = "5550100", "<callID>1</callID><deviceID>withheld</deviceID>"
		cl := newCluster(t, "1000")
		n := start(t, cl, Options{})
		c := n.client(4)
		n.monitored(c, "1000")
		hidden := func(what, want string) {
			t.Helper()
			if got := c.next().xml; strings.Contains(got, number) || !strings.Contains(got, want) {
				t.Errorf("%s: %s, want %s", what, got, want)
			}
		}
		cl.call(&fsmpb.CallEvent{
			Type: fsmpb.EventType_DELIVERED, Via: "1000", Subject: swConn("x", "1000"), Device: party("1000"), Calling: party(number), Withheld: []string{number},
		})
		hidden("Delivered", "<callingDevice><restricted/>")
		c.send("0002", "<SnapshotDevice><snapshotObject>1000</snapshotObject></SnapshotDevice>")
		hidden("SnapshotDevice", "<restricted/>")
		c.send("0003", "<SnapshotCall><snapshotObject><callID>1</callID></snapshotObject></SnapshotCall>")
		hidden("SnapshotCall", connection)
		c.send("0004", "<ClearConnection><connectionToBeCleared>"+connection+"</connectionToBeCleared></ClearConnection>")
		if r := cl.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}); r.First.Device != number {
			t.Errorf("the switch was sent %v", r)
		}
		hidden("ClearConnection", "ClearConnectionResponse")
		cl.cleared("x", number, "1000", fsmpb.ConnectionState_ALERTING)
		hidden("ConnectionCleared", connection)
	})
}
