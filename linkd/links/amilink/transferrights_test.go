package amilink

import (
	"testing"
	"testing/synctest"

	"github.com/holdline/holdline/fsm/fsmpb"
)

const restrictCustomer = "Setvar " + customer + " TRANSFER_CONTEXT holdline-no-transfer"

func TestExternalPartyIsRestrictedBeforeItIsMoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _ := answeredCall(t)
		k.request(fsmpb.Service_SINGLE_STEP_TRANSFER, customer, "1001", "1004")
		k.expect("transfer", restrictCustomer, "BlindTransfer "+agentChannel+" from-internal 1004 1")
	})
	synctest.Test(t, func(t *testing.T) {
		k := newConsole(t)
		events, _, _ := recorded(t, "conference-three-way")
		k.playUntil(events, "Newchannel", "PJSIP/trunk")
		state := "waiting,6000,v,10,"
		k.values[customer+" "+stateVariable], k.values[customer+" CONTEXT"] = state, routeContext
		k.set(customer, stateVariable, state)
		k.request(fsmpb.Service_DEFLECT_CALL, customer, "6000", "1001")
		k.expect("route", "Setvar "+customer+" HOLDLINE_CONTEXT from-internal", "Setvar "+customer+" HOLDLINE_NEXT 1001", restrictCustomer,
			"Setvar "+customer+" HOLDLINE_CLAIM select", "Redirect "+customer+" holdline-route command 1")
	})
}

// After the transfer, the consultation's Local channel would obey the customer's feature codes.
func TestRestrictionCoversLocalChannels(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, rest := answeredCall(t)
		k.values[agentChannel+" CHANNEL(dtmf_features)"] = "T"
		k.request(fsmpb.Service_CONSULTATION_CALL, customer, "1001", "1002")
		k.expect("consultation", restrictCustomer, "Atxfer "+agentChannel+" 1002 from-internal")
		k.playUntil(rest, "AttendedTransfer", "")
		k.expect("conference", "Setvar "+consultation+" TRANSFER_CONTEXT holdline-no-transfer")
	})
}

func TestOnlyPhonesRegainTransfersAtARoutePoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newConsole(t)
		for _, x := range []struct {
			endpoint, number, context, former string
			want                              []string
		}{
			{"1001", "1001", "lobby", "", []string{"Setvar 1001 TRANSFER_CONTEXT lobby"}},
			{"alice", "103", "from-internal", "xfer", []string{"Setvar alice TRANSFER_CONTEXT xfer"}},
			{"trunk", "1001", "from-trunk", "xfer", nil},
			{"480221", "480221", "from-trunk", "", nil}, // the caller claims the trunk's own number
		} {
			k.send("Event: Newchannel", "Channel: PJSIP/"+x.endpoint+"-01", "Uniqueid: "+x.endpoint, "ChannelStateDesc: Ring", "CallerIDNum: "+x.number, "Context: "+x.context)
			k.set(x.endpoint, formerTransferVariable, x.former)
			k.expect(x.endpoint, x.want...)
		}
	})
}
