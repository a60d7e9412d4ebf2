package asterisk

import (
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// Channels of the recording conference-three-way: a customer calls 1001, which consults 1002 through a
// Local pair and then joins both.
const customer, agentChannel, consultation = "1797494326.55", "1797494326.56", "1797494328.58"

// answeredCall plays that recording until the customer and 1001 talk, and returns the rest.
func answeredCall(t *testing.T) (*console, []*ami.Message) {
	k := newConsole(t)
	events, _, _ := recorded(t, "conference-three-way")
	return k, k.playUntil(events, "BridgeEnter", "PJSIP/trunk")
}

func (k *console) startTap(id, channel, variable, value string) {
	k.send("Event: Newchannel", "Channel: "+channel, "Uniqueid: "+id, "ChannelStateDesc: Down")
	k.set(id, clientVariable, "team")
	k.set(id, modeVariable, "silent")
	k.set(id, variable, value)
}

func TestListenerIsMutedWhileAForbiddenPartyIsPresent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mute := []string{"Setvar s HOLDLINE_MUTED yes", "Redirect s holdline-record idle 1"}
		k, rest := answeredCall(t)
		k.forbid("1002")
		k.startTap("s", "PJSIP/1003-01", listeningVariable, agentChannel)
		k.expect("with the customer")
		rest = k.playUntil(rest, "DialBegin", "Local/")
		k.expect("when 1002 is dialled", mute...)
		rest = k.playUntil(rest, "AttendedTransfer", "")
		k.expect("in the conference")
		k.conn.SetSink(k)
		k.expect("after a failover", mute...)
		k.forbid()
		time.Sleep(beat + drainTime)
		k.expect("with the right to 1002", "Setvar s HOLDLINE_MUTED no", "Redirect s holdline-listen silent 1")
		k.set("s", listeningVariable, agentChannel)
		k.forbid("1001")
		time.Sleep(beat)
		k.expect("without the right to 1001", mute...)
		k.playUntil(rest, "Hangup", "PJSIP/1001")
		k.expect("when 1001 has hung up", "Hangup s 16")
	})
}

func TestRecordingPausesWhileAForbiddenPartyIsPresent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const muted, marked, unmarked = "MixMonitorMute r both 1", "Setvar r HOLDLINE_MUTED yes", "Setvar r HOLDLINE_MUTED no"
		const paused, resumed = "Setvar r HOLDLINE_RECORDING paused," + agentChannel + ",f", "Setvar r HOLDLINE_RECORDING on," + agentChannel + ",f"
		k, rest := answeredCall(t)
		k.forbid("1002")
		k.startTap("r", "Local/s@holdline-record-01;2", recordingVariable, "on,"+agentChannel+",f")
		k.playUntil(rest, "AttendedTransfer", "")
		k.expect("with 1002", muted, marked)
		k.request(fsmpb.Service_RESUME_RECORDING, customer, "1001", "")
		k.expect("when a client resumes it", muted, resumed)
		k.request(fsmpb.Service_SUSPEND_RECORDING, customer, "1001", "")
		k.expect("when a client suspends it", muted, paused, muted, marked)
		k.forbid()
		time.Sleep(beat + drainTime)
		k.expect("with the right to 1002, while it is suspended", muted, unmarked)
		k.request(fsmpb.Service_RESUME_RECORDING, customer, "1001", "")
		k.expect("when it is resumed", "MixMonitorMute r both 0", resumed, "MixMonitorMute r both 0", unmarked)
		var got []fsmpb.EventType
		for _, f := range k.facts {
			if f.GetCall().GetType() >= fsmpb.EventType_RECORD {
				got = append(got, f.GetCall().Type)
			}
		}
		if want := []fsmpb.EventType{fsmpb.EventType_RECORD, fsmpb.EventType_SUSPEND_RECORD, fsmpb.EventType_RECORD}; !slices.Equal(got, want) {
			t.Errorf("events %v, want %v", got, want)
		}
	})
}

func TestTapEndsWithItsCallOnAnAgentThatStaysOffHook(t *testing.T) {
	for recording, agent := range map[string]string{"agent-login-two-calls": "1798227541.25", "multi-step/room-with-dialler": "1798356554.16"} {
		for variable, value := range map[string]string{listeningVariable: agent, recordingVariable: "on," + agent + ",f"} {
			synctest.Test(t, func(t *testing.T) {
				k := newConsole(t)
				events, _, _ := recorded(t, recording)
				rest := k.playUntil(events, "BridgeEnter", "PJSIP/trunk")
				k.startTap("tap", map[string]string{listeningVariable: "PJSIP/1003-01", recordingVariable: "Local/s@holdline-record-01;2"}[variable], variable, value)
				time.Sleep(beat)
				k.expect(recording + ", with the first customer")
				k.playUntil(rest, "Newchannel", "")
				k.expect(recording+", before the next one", "Hangup tap 16")
			})
		}
	}
}

// ChanSpy can miss its target's end while the supervisor's phone sends no audio.
func TestTapThatOutlivesItsTargetIsHungUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, _ := answeredCall(t)
		k.startTap("s", "PJSIP/1003-01", listeningVariable, agentChannel)
		k.send("Event: Hangup", "Uniqueid: "+agentChannel, "Cause: 16")
		time.Sleep(3 * beat)
		k.expect("when 1001 has hung up", "Hangup s 16")
	})
}

// ringSupervisor requests that 1004 listens to an agent's channel, and returns the ID of its ringing channel.
func (k *console) ringSupervisor(agent, dn string) (id string) {
	k.send("Event: DeviceStateChange", "Device: PJSIP/1004", "State: NOT_INUSE")
	k.request(fsmpb.Service_SINGLE_STEP_CONFERENCE, k.callOf(agent), dn, "1004")
	k.conn.WithEventLock(func() { id = slices.Collect(maps.Keys(k.conn.making))[0] })
	k.send("Event: Newchannel", "Channel: PJSIP/1004-01", "Uniqueid: "+id, "ChannelStateDesc: Down")
	k.expectOutcome("when the supervisor's phone rings", "DONE")
	k.mu.Lock()
	defer k.mu.Unlock()
	k.actions = nil
	return id
}

func TestSupervisorStopsRingingWhenTheCallEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k, rest := answeredCall(t)
		id := k.ringSupervisor(agentChannel, "1001")
		rest = k.playUntil(rest, "AttendedTransfer", "")
		time.Sleep(beat)
		k.expect("through a consultation")
		k.playUntil(rest, "Hangup", "PJSIP/1001")
		k.expect("when 1001 has hung up", "Hangup "+id+" 16")
		time.Sleep(beat)
		k.expect("afterwards")
	})
}

// Otherwise a late answer would listen to the next customer.
func TestSupervisorStopsRingingBeforeTheNextCallOfAnAgentThatStaysOffHook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := newConsole(t)
		events, _, _ := recorded(t, "agent-login-two-calls")
		rest := k.playUntil(events, "BridgeEnter", "PJSIP/trunk")
		id := k.ringSupervisor("1798227541.25", "1014")
		k.playUntil(rest, "Newchannel", "")
		k.expect("before the next customer", "Hangup "+id+" 16")
	})
}
