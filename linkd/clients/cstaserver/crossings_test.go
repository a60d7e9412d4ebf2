package cstaserver

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestIslandCorrectionsAreRepeatedUntilConfirmed(t *testing.T) {
	corrections := story{"DeliveredEvent xref 2 call 1 device 1000"}
	for _, test := range []struct {
		name               string
		listener           Options
		confirms, explicit bool
	}{
		{"unconfirmed", probing, false, false},
		{"unconfirmed, session ID", probing, false, true},
		{"no probes", Options{}, false, false},
		{"confirmed", probing, true, false},
		{"confirmed, session ID", probing, true, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000")
				cl.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: testSwitch, Protocol: "csta", Island: "n1"}}}})
				n := start(t, cl, test.listener)
				other := n.clientAt("192.0.2.9", 4)
				n.monitored(other, "1000")
				cl.delivered("a", "2000", "1000", "1000", fsmpb.ConnectionState_ALERTING)
				n.crossings.Cross(cl.View(), "n1")
				c := n.client(4)
				if test.explicit {
					c.session("", "2")
				}
				c.monitor("0002", "1000")
				c.expectEvents(corrections)
				c.status("messagesLost")
				if test.confirms {
					c.confirm()
					cl.calls("1001", "1", 1)
				}
				time.Sleep(1500 * time.Millisecond)
				c.close()
				synctest.Wait()
				d := n.client(4)
				if test.explicit {
					d.session("2", "2")
				} else {
					d.monitor("0002", "1000")
				}
				if !test.confirms {
					d.expectEvents(corrections)
					d.expectLost()
				}
				d.quiet()
			})
		})
	}
}
