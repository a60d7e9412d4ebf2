package appserver

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestRequestWithEitherIDOfAJoinedCallReachesTheCallOfItsDN(t *testing.T) {
	inBubble(t, func(r *rig) {
		course := func(dn string, leg *fsmpb.SipDialog) func(*fsmpb.CallEvent) {
			return func(e *fsmpb.CallEvent) {
				parties := []*fsmpb.Hearer{{Device: "5550100", State: fsmpb.ConnectionState_CONNECTED}, {Device: dn, State: fsmpb.ConnectionState_ALERTING}}
				e.Course = &fsmpb.Course{Parties: parties, Legs: []*fsmpb.SipDialog{leg}}
			}
		}
		r.event(fsmpb.EventType_DELIVERED, "near", "1001", course("1001", &fsmpb.SipDialog{Party: "tie", Id: 7, Channel: 1, Outgoing: true}))
		r.event(fsmpb.EventType_DELIVERED, "far", "1002", course("1002", &fsmpb.SipDialog{Party: "5550100", Id: 7, Channel: 2, Connected: true}))
		client := r.client(&fsmpb.Client{Name: "crm"})
		for _, x := range []struct {
			id   uint64
			dn   string
			want uint64
		}{{1, "1002", 2}, {2, "1002", 2}, {2, "1001", 1}} {
			response := make(chan string)
			go func() {
				response <- r.do(fmt.Sprintf(`POST /v1/calls/%d/answer {"dn": %q}`, r.View().PublicCallID(x.id), x.dn), client)
			}()
			if got := r.Done(&fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}).First; got.Call != x.want || got.Device != x.dn {
				t.Errorf("%+v: the switch received %v", x, got)
			}
			r.want(<-response, "200", fmt.Sprintf(`"call":"%d"`, r.View().PublicCallID(1)))
		}
	})
}
