package asterisk

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// The calls of the recording snapshots: 1001 holds 5550100, 1003 calls 1002, and a caller waits in queue 7001.
const heldCall, ringingCall, waitingCall = "1797494364.83", "1797494366.85", "1797494366.87"

func threeCalls(t *testing.T) *console {
	k := newConsole(t)
	events, _, n := recorded(t, "snapshots")
	k.play(events[:n]...)
	return k
}

func TestTransferAndDeflection(t *testing.T) {
	const deflect, transfer = fsmpb.Service_DEFLECT_CALL, fsmpb.Service_SINGLE_STEP_TRANSFER
	const restricts = " TRANSFER_CONTEXT holdline-no-transfer"
	for _, x := range []struct {
		service                   fsmpb.Service
		call, device, to, outcome string
		actions                   []string
	}{
		{deflect, ringingCall, "1002", "1004", "DONE", []string{"Redirect " + ringingCall + " from-internal 1004 1"}},
		{deflect, waitingCall, "7001", "1004", "DONE", []string{"Setvar " + waitingCall + restricts, "Redirect " + waitingCall + " from-internal 1004 1"}},
		{deflect, heldCall, "1001", "1004", "invalidConnectionState", nil},
		{transfer, heldCall, "1001", "1004", "DONE", []string{"Setvar " + heldCall + restricts, "BlindTransfer 1797494365.84 from-internal 1004 1"}},
		{transfer, ringingCall, "1002", "1004", "invalidConnectionState", nil},
		{transfer, heldCall, "1001", "1004&PJSIP/trunk/900", "invalidDestination", nil},
		{transfer, heldCall, "1001", "555-0123 / 0124", "invalidDestination", nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			k, name := threeCalls(t), x.service.String()+" from "+x.device+" to "+x.to
			k.request(x.service, x.call, x.device, x.to)
			k.expect(name, x.actions...)
			k.expectOutcome(name, x.outcome)
		})
	}
}

func TestTransferDialsInTheContextOfThePhonesKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _ := answeredCall(t)
		k.values[agentChannel+" TRANSFER_CONTEXT"] = "xfer"
		k.matches = map[string][]string{"from-internal": {"local/_10XX", "wrong/_X."}, "xfer": {"local/_10XX"}}
		k.request(fsmpb.Service_SINGLE_STEP_TRANSFER, customer, "1001", "1004")
		k.expect("transfer", restrictCustomer, "BlindTransfer "+agentChannel+" xfer 1004 1")
	})
}

func TestConsultingChannelCannotTransferBlindly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, rest := answeredCall(t)
		k.playUntil(rest, "BridgeEnter", "Local/1002@from-internal-00000003;2")
		k.request(fsmpb.Service_SINGLE_STEP_TRANSFER, k.callOf(agentChannel), "1001", "1004")
		k.expect("transfer")
		k.expectOutcome("transfer", "requestIncompatibleWithConnection")
	})
}

func TestDeflectedPhoneKeepsItsOwnRightToTransfer(t *testing.T) {
	for variable, want := range map[string][]string{"": {"Setvar " + ringingCall + " TRANSFER_CONTEXT lobby"}, "xfer": nil} {
		synctest.Test(t, func(t *testing.T) {
			k := threeCalls(t)
			k.values[" PJSIP_ENDPOINT(1003,context)"], k.values[ringingCall+" TRANSFER_CONTEXT"] = "lobby", variable
			k.request(fsmpb.Service_DEFLECT_CALL, ringingCall, "1002", "1004")
			k.expect("with the transfer context "+variable, append(want, "Redirect "+ringingCall+" from-internal 1004 1")...)
		})
	}
}

func TestLateResponseToATransferIsItsOutcome(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _ := answeredCall(t)
		k.stallsAt = "BlindTransfer"
		k.request(fsmpb.Service_SINGLE_STEP_TRANSFER, customer, "1001", "1004")
		time.Sleep(k.conn.o.RequestTimeout + time.Second)
		k.expectOutcome("at the timeout", "none")
		k.resume()
		k.expectOutcome("after the response", "DONE")
	})
}

// The agent stays off hook, and has the next customer when Asterisk responds to a query.
func TestRequestThatHasWaitedSparesTheNextCall(t *testing.T) {
	const agent = "1798227541.25"
	for service, query := range map[fsmpb.Service]string{
		fsmpb.Service_SINGLE_STEP_TRANSFER:   transferVariable,
		fsmpb.Service_CONSULTATION_CALL:      transferVariable,
		fsmpb.Service_RECORD_MESSAGE:         "DIALPLAN_EXISTS(holdline-record,s,1)",
		fsmpb.Service_SINGLE_STEP_CONFERENCE: "DIALPLAN_EXISTS(holdline-listen,active,1)",
	} {
		synctest.Test(t, func(t *testing.T) {
			k := newConsole(t)
			events, _, _ := recorded(t, "agent-login-two-calls")
			rest := k.playUntil(events, "BridgeEnter", "PJSIP/trunk")
			k.send("Event: DeviceStateChange", "Device: PJSIP/1004", "State: NOT_INUSE")
			k.values[agent+" CHANNEL(dtmf_features)"], k.stallsAt = "T", query
			k.request(service, k.callOf(agent), "1014", "1004")
			k.playUntil(rest, "BridgeEnter", "PJSIP/480101")
			k.resume()
			k.expect(service.String())
			k.expectOutcome(service.String(), "invalidConnectionID")
		})
	}
}

func TestDeflectionThatHasWaitedSparesAnAnsweredCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newConsole(t)
		events, _, _ := recorded(t, "conference-three-way")
		rest := k.playUntil(events, "Newstate", "PJSIP/1001")
		k.stallsAt = transferVariable
		k.request(fsmpb.Service_DEFLECT_CALL, customer, "1001", "1004")
		k.playUntil(rest, "BridgeEnter", "PJSIP/trunk")
		k.resume()
		k.expect("deflection")
		k.expectOutcome("deflection", "invalidConnectionState")
	})
}

func TestFeatureCodeIsNotSentAfterItsConsultationHasEnded(t *testing.T) {
	for service, feature := range map[fsmpb.Service]string{fsmpb.Service_CONFERENCE_CALL: "atxferthreeway", fsmpb.Service_ALTERNATE_CALL: "atxferswap"} {
		synctest.Test(t, func(t *testing.T) {
			k, rest := answeredCall(t)
			rest = k.playUntil(rest, "BridgeEnter", "Local/1002@from-internal-00000003;2")
			k.stallsAt = "FEATURE(" + feature + ")"
			k.values[agentChannel+" "+k.stallsAt] = "*3"
			k.execute(&driver.Request{
				Params: &fsmpb.Request{Service: service},
				First:  &fsmpb.SwitchConn{Call: k.callOf(agentChannel), Device: "1001"}, Second: &fsmpb.SwitchConn{Call: customer, Device: "1001"},
			})
			k.playUntil(rest, "AttendedTransfer", "")
			k.resume()
			k.mu.Lock()
			defer k.mu.Unlock()
			if sent := strings.Join(k.actions, ", "); strings.Contains(sent, "PlayDTMF") {
				t.Errorf("%s: %s", service, sent)
			}
		})
	}
}
