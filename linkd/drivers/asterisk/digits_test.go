package asterisk

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/secret"
)

func (k *console) generate(call, device, digits string) {
	k.execute(&driver.Request{
		Params: &fsmpb.Request{Service: fsmpb.Service_GENERATE_DIGITS}, First: &fsmpb.SwitchConn{Call: call, Device: device},
		Secret: secret.Secret{Digits: []byte(digits)},
	})
	time.Sleep(digitGap)
	synctest.Wait()
}

func TestDigitsReachThePartiesThatTheKeysReach(t *testing.T) {
	const colleague = "1797494328.59"
	plays := func(channel string) string { return "PlayDTMF " + channel + " # false" }
	receives := func(channel string) string { return "PlayDTMF " + channel + " # true" }
	for name, x := range map[string]struct {
		recording, event, channel string // the recording is played up to that event
		agent                     string
		want                      []string
	}{
		"a bridge":               {"conference-three-way", "BridgeEnter", "PJSIP/trunk", agentChannel, []string{plays(customer)}},
		"a queue's Local member": {"queue-local-member", "BridgeEnter", "PJSIP/trunk", "1797494263.16", []string{plays("1797494263.13")}},
		"a consulted dialplan":   {"conference-three-way", "Newchannel", "PJSIP/1002", agentChannel, []string{receives(consultation)}},
		"an answer just now":     {"conference-three-way", "DialEnd", "Local/", agentChannel, []string{plays(colleague)}},
		"a consulted colleague":  {"conference-three-way", "BridgeEnter", "Local/1002@from-internal-00000003;2", agentChannel, []string{plays(colleague)}},
		"a three-way call":       {"conference-three-way", "AttendedTransfer", "", agentChannel, []string{plays(customer), plays(colleague)}},
		"a conference room":      {"multi-step/room-with-dialler", "BridgeEnter", "PJSIP/trunk", "1798356554.16", []string{receives("1798356554.16")}},
	} {
		synctest.Test(t, func(t *testing.T) {
			k := newConsole(t)
			events, _, _ := recorded(t, x.recording)
			k.playUntil(events, x.event, x.channel)
			k.generate(k.callOf(x.agent), "1001", "#")
			k.expect(name, x.want...)
			k.expectOutcome(name, "DONE")
		})
	}
}

func TestDigitsNeedAConnectionThatCanSendThem(t *testing.T) {
	for _, x := range []struct{ call, device, digits, want string }{
		{heldCall, "1001", "1", "invalidConnectionState"},
		{ringingCall, "1002", "1", "invalidConnectionState"},
		{ringingCall, "1001", "1", "invalidConnectionID"},
		{heldCall, "5550100", "1x2", "invalidParameterValue"},
	} {
		synctest.Test(t, func(t *testing.T) {
			k := threeCalls(t)
			k.generate(x.call, x.device, x.digits)
			time.Sleep(time.Second)
			k.expect(x.device)
			k.expectOutcome(x.device, x.want)
		})
	}
}

func TestDigitsWithPausesOutlastTheTimeoutOfOneResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _ := answeredCall(t)
		pauses := slices.Repeat([]byte{pauseKey}, int(k.conn.o.RequestTimeout/digitPause))
		k.generate(customer, "1001", "1"+string(pauses)+"23")
		time.Sleep(k.conn.o.RequestTimeout)
		k.expect("during the pause", "PlayDTMF "+customer+" 1 false")
		time.Sleep(2 * digitGap)
		k.expect("after it", "PlayDTMF "+customer+" 2 false", "PlayDTMF "+customer+" 3 false")
		k.expectOutcome("at the end", "DONE")
	})
}

func TestDigitsEndWithTheirCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newConsole(t)
		events, _, _ := recorded(t, "agent-login-two-calls")
		rest := k.playUntil(events, "BridgeEnter", "PJSIP/trunk")
		k.generate(k.callOf("1798227541.25"), "1014", "12")
		k.playUntil(rest, "BridgeEnter", "PJSIP/480101")
		time.Sleep(digitGap)
		k.expect("with the next customer", "PlayDTMF 1798227542.26 1 false")
		k.expectOutcome("with the next customer", "invalidConnectionID")
	})
}

func TestRequestThatWaitsBehindLongDigitsHasItsWholeTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _ := answeredCall(t)
		pauses := slices.Repeat([]byte{pauseKey}, int(k.conn.o.RequestTimeout/digitPause)+1)
		k.generate(customer, "1001", string(pauses)+"1")
		k.request(fsmpb.Service_SINGLE_STEP_TRANSFER, customer, "1001", "1004")
		time.Sleep(k.conn.o.RequestTimeout + 2*digitPause)
		k.expect("after the digit", "PlayDTMF "+customer+" 1 false",
			"Setvar "+customer+" TRANSFER_CONTEXT holdline-no-transfer", "BlindTransfer "+agentChannel+" from-internal 1004 1")
	})
}
