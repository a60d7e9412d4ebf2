package asterisk

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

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
		k.expect("consultation", restrictCustomer, "Atxfer "+agentChannel+" 1002")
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

func TestConsultationLeavesTheTransferContextAsItWas(t *testing.T) {
	const set = "Setvar " + agentChannel
	type rows = []string
	for name, x := range map[string]struct {
		variable, context string
		own, byCode       rows // the matches in from-internal, and in the context of the channel's feature codes
		overrides         bool
	}{
		"the phone's own context":      {},
		"the same extension":           {variable: "xfer", own: rows{"local/_10XX", "wrong/1002"}, byCode: rows{"local/_10XX"}},
		"the same in a subroutine":     {context: "xfer", own: rows{"local/_10XX"}, byCode: rows{"local/_10XX"}},
		"it passes the number on":      {variable: "xfer", own: rows{"local/_10XX"}, byCode: rows{"xfer/_1XXX from-internal,${EXTEN},1"}},
		"it passes it elsewhere":       {variable: "xfer", own: rows{"local/_10XX"}, byCode: rows{"xfer/_1XXX abroad,${EXTEN},1"}, overrides: true},
		"a subroutine lacks it":        {context: "xfer", own: rows{"local/_10XX"}, overrides: true},
		"the phone's context bars it":  {variable: "xfer", own: rows{"barred/1002", "local/_10XX"}, byCode: rows{"local/_10XX"}, overrides: true},
		"the dialplan cannot be read":  {variable: "xfer", overrides: true},
		"only the phone's collects it": {variable: "xfer", own: rows{"local/_1X!", "all/1002"}, byCode: rows{"local/_1X!"}, overrides: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			k, rest := answeredCall(t)
			k.values[agentChannel+" CHANNEL(dtmf_features)"] = "T"
			k.values[agentChannel+" TRANSFER_CONTEXT"], k.values[agentChannel+" CONTEXT"] = x.variable, x.context
			k.matches = map[string][]string{"from-internal": x.own, "xfer": x.byCode}
			k.request(fsmpb.Service_CONSULTATION_CALL, customer, "1001", "1002")
			begin, end := rows{restrictCustomer, "Atxfer " + agentChannel + " 1002"}, rows(nil)
			if x.overrides {
				begin = rows{restrictCustomer, set + " HOLDLINE_SAVED =" + x.variable, "Atxfer " + agentChannel + " 1002 from-internal"}
				end = rows{strings.TrimSpace(set + " TRANSFER_CONTEXT " + x.variable), set + " HOLDLINE_SAVED"}
			}
			k.expect(name, begin...)
			k.playUntil(rest, "BridgeEnter", "PJSIP/1001")
			k.expect(name+", once it has begun", end...)
		})
	}
}

func TestTransferContextIsRestoredAfterAConsultationThatNeverBegins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const set = "Setvar " + agentChannel
		k, _ := answeredCall(t)
		k.values[agentChannel+" CHANNEL(dtmf_features)"], k.values[agentChannel+" TRANSFER_CONTEXT"] = "T", "xfer"
		k.request(fsmpb.Service_CONSULTATION_CALL, customer, "1001", "1002")
		time.Sleep(k.conn.o.RequestTimeout)
		k.expect("at its timeout", restrictCustomer, set+" HOLDLINE_SAVED =xfer", "Atxfer "+agentChannel+" 1002 from-internal",
			set+" TRANSFER_CONTEXT xfer", set+" HOLDLINE_SAVED")
	})
}

func TestNewLeaderRestoresATransferContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _ := answeredCall(t)
		k.conn.SetSink(nil)
		k.set(agentChannel, savedTransferVariable, "=xfer")
		k.set(customer, savedTransferVariable, "=xfer")
		k.set(customer, savedTransferVariable, "")
		k.conn.SetSink(k)
		k.expect("while Asterisk may not have read it")
		time.Sleep(atxferTakes)
		k.expect("later", "Setvar "+agentChannel+" TRANSFER_CONTEXT xfer", "Setvar "+agentChannel+" HOLDLINE_SAVED")
	})
}
