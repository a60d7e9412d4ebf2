package active_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

// A SnapshotDevice that is withheld gets the calls of its device's stream from the client's own node.
func TestClientsSnapshotIsWithheldFromALinkThatLacksEvents(t *testing.T) {
	for name, stopped := range map[string]bool{"stopped": true, "working": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, nil, "a", "b", "c")
				defer r.Close()
				r.Configure("relay", "true")
				r.LeadWithTransfers(nil)
				if stopped {
					r.Fault(switchsim.Fault{Kind: "deafen", Link: 1})
				}
				time.Sleep(2100 * time.Millisecond)
				r.Do(switchsim.Move{Action: "inbound", Device: "+19005551000", To: "1901"})
				time.Sleep(600 * time.Millisecond)
				query := &fsmpb.Relay{Name: "SnapshotDevice", Query: true}
				reply := r.Reply(r.Request(&fsmpb.Request{Service: fsmpb.Service_RELAYED, Device: "1901", Relay: query}), time.Second)
				if withheld := reply.Category == "performanceManagement"; withheld != stopped {
					t.Errorf("the reply is %v; want it withheld: %t", reply, stopped)
				}
			})
		})
	}
}
