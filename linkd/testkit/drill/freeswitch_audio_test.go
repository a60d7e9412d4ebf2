package drill

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
)

// TestRealFreeSWITCHAudio checks what each party hears during a hold, a consultation and a transfer.
func TestRealFreeSWITCHAudio(t *testing.T) {
	const ringbackTone = 2200
	x := newTenants(t)
	d := x.desk
	caller, agent, third := x.pbx.Phones["carrier"], x.pbx.Phones["1020"], x.pbx.Phones["1021"]
	caller.Talk(callerTone)
	agent.Talk(agentTone)
	third.Talk(thirdTone)
	setGlobal := func(t *testing.T, assignment string) {
		_, err := x.pbx.API("global_setvar " + assignment)
		must(t, err)
	}
	// onChannels runs a command for each channel of a call, and returns the outputs by direction. The list lags.
	onChannels := func(t *testing.T, format string, directions ...string) map[string]string {
		var rows [][]string
		for limit := time.Now().Add(audioLimit); len(rows) < 2; time.Sleep(20 * time.Millisecond) {
			list, err := x.pbx.API("show channels")
			must(t, err)
			if time.Now().After(limit) {
				t.Fatalf("the call is not in %s", list)
			}
			rows = regexp.MustCompile(`(?m)^([0-9a-f-]{36}),(\w+)`).FindAllStringSubmatch(list, -1)
		}
		outputs := make(map[string]string)
		for _, row := range rows {
			if len(directions) == 0 || slices.Contains(directions, row[2]) {
				output, err := x.pbx.API(fmt.Sprintf(format, row[1]))
				must(t, err)
				outputs[row[2]] = output
			}
		}
		return outputs
	}
	setGlobal(t, fmt.Sprintf("us-ring=%%(5000,0,%d)", ringbackTone))
	hold := func(t *testing.T, music ...float64) (call string, far, own *asterisktest.Leg) {
		call, far, own = x.talk()
		onChannels(t, "uuid_audio %s start write level 1") // a media bug, as of a recording, makes the hold mute the phone
		onChannels(t, "uuid_setvar_multi %s playback_delimiter=!;playback_timeout_sec=2")
		d.do("HoldCall", connection("callToBeHeld", call, "1020"))
		d.next("<HeldEvent", connection("heldConnection", call, "1020"))
		hearsOnly(t, caller, music...)
		hearsOnly(t, agent)
		time.Sleep(2 * time.Second) // beyond the timeout
		if len(agent.Heard()) == 0 {
			t.Error("the holder's phone receives no RTP")
		}
		hearsOnly(t, caller, music...)
		return call, far, own
	}
	retrieved := func(t *testing.T) {
		d.next("<RetrievedEvent")
		hearsOnly(t, caller, agentTone)
		hearsOnly(t, agent, callerTone)
	}
	transferred := func(t *testing.T) {
		d.next("<TransferedEvent")
		hearsOnly(t, caller, thirdTone)
		hearsOnly(t, third, callerTone)
	}
	x.run(t, "hold and retrieve", func(t *testing.T) {
		call, _, _ := hold(t, asterisktest.MusicTone)
		d.do("RetrieveCall", connection("callToBeRetrieved", call, "1020"))
		retrieved(t)
	})
	x.run(t, "the phone's keys end a hold", func(t *testing.T) {
		_, _, own := hold(t, asterisktest.MusicTone)
		own.Hold(true)
		hearsOnly(t, caller, asterisktest.MusicTone)
		hearsOnly(t, agent)
		own.Hold(false)
		retrieved(t)
	})
	x.run(t, "no request ends a hold by a phone that ignores the NOTIFY", func(t *testing.T) {
		call, _, own := x.talk()
		hearsOnly(t, caller, agentTone)
		own.Hold(true)
		d.next("<HeldEvent")
		d.refused("invalidConnectionState", "RetrieveCall", connection("callToBeRetrieved", call, "1020"))
		d.refused("invalidConnectionState", "ConsultationCall", connection("existingCall", call, "1020")+"<consultedDevice>1021</consultedDevice>")
		hearsOnly(t, caller, asterisktest.MusicTone)
		own.Hold(false)
		retrieved(t)
	})
	x.run(t, "a feature code is audible in a hold", func(t *testing.T) {
		call, _, _ := hold(t, asterisktest.MusicTone)
		onChannels(t, "uuid_broadcast %s "+fmt.Sprintf("playback::tone_stream://%%%%(4000,0,%d) aleg,holdb", ringbackTone), "outbound")
		hearsOnly(t, agent, ringbackTone)
		time.Sleep(4 * time.Second) // beyond the feature's end, which must not end the hold
		hearsOnly(t, caller, asterisktest.MusicTone)
		d.do("RetrieveCall", connection("callToBeRetrieved", call, "1020"))
		retrieved(t)
	})
	x.run(t, "the caller holds first and resumes", func(t *testing.T) {
		call, far, _ := x.talk()
		hearsOnly(t, caller, agentTone)
		far.Hold(true)
		hearsOnly(t, agent, asterisktest.MusicTone)
		d.do("HoldCall", connection("callToBeHeld", call, "1020"))
		hearsOnly(t, agent)
		far.Hold(false)
		hearsOnly(t, caller, asterisktest.MusicTone)
		d.do("RetrieveCall", connection("callToBeRetrieved", call, "1020"))
		retrieved(t)
	})
	x.run(t, "a held caller keeps its dialled number", func(t *testing.T) {
		agent.Call("1021")
		third.Rings().Take()
		call := first(d.next("<EstablishedEvent", "<answeringDevice>1021"), "callID")
		d.do("HoldCall", connection("callToBeHeld", call, "1021"))
		if got := onChannels(t, "uuid_getvar %s destination_number")["inbound"]; got != "1021" {
			t.Errorf("a transfer would give the caller's CDR row the number %q", got)
		}
	})
	x.run(t, "a consultation plays a list of music", func(t *testing.T) {
		call, _, _ := x.talk()
		onChannels(t, "uuid_setvar %s hold_music "+fmt.Sprintf("%%%%[playback_delimiter=&]missing.wav&tone_stream://%%%%(60000,0,%d)", ringbackTone))
		d.do("ConsultationCall", connection("existingCall", call, "1020")+"<consultedDevice>1021</consultedDevice>")
		third.Rings().Take()
		hearsOnly(t, caller, ringbackTone)
	})
	x.run(t, "another program ends a hold", func(t *testing.T) {
		hold(t, asterisktest.MusicTone)
		onChannels(t, "uuid_break %s all")
		retrieved(t)
	})
	x.run(t, "both parties hold", func(t *testing.T) {
		agent.Call("1021")
		third.Rings().Take()
		call := first(d.next("<EstablishedEvent", "<answeringDevice>1021"), "callID")
		d.do("HoldCall", connection("callToBeHeld", call, "1020"))
		d.do("HoldCall", connection("callToBeHeld", call, "1021"))
		d.do("RetrieveCall", connection("callToBeRetrieved", call, "1020"))
		hearsOnly(t, agent, asterisktest.MusicTone)
		hearsOnly(t, third)
		d.do("RetrieveCall", connection("callToBeRetrieved", call, "1021"))
		hearsOnly(t, agent, thirdTone)
		hearsOnly(t, third, agentTone)
	})
	x.run(t, "the holder hangs up", func(t *testing.T) {
		_, far, own := hold(t, asterisktest.MusicTone)
		own.HangUp()
		far.Becomes("over")
	})
	x.run(t, "consultation and transfer", func(t *testing.T) {
		call, _, _ := hold(t, asterisktest.MusicTone)
		second := first(d.do("ConsultationCall", connection("existingCall", call, "1020")+"<consultedDevice>1021</consultedDevice>"), "callID")
		hearsOnly(t, agent, ringbackTone)
		third.Rings().Take()
		hearsOnly(t, agent, thirdTone)
		hearsOnly(t, third, agentTone)
		hearsOnly(t, caller, asterisktest.MusicTone)
		time.Sleep(4 * time.Second) // beyond the timeouts of the music and of the silence after it
		d.do("TransferCall", connection("heldCall", call, "1020")+connection("activeCall", second, "1020"))
		transferred(t)
	})
	x.run(t, "single-step transfer", func(t *testing.T) {
		call, _, _ := x.talk()
		d.do("SingleStepTransferCall", connection("activeCall", call, "1020")+"<transferredTo>1021</transferredTo>")
		third.Rings().Take()
		transferred(t)
	})
	x.run(t, "ringback of MakeCall", func(t *testing.T) {
		d.do("MakeCall", "<callingDevice>1020</callingDevice><calledDirectoryNumber>1021</calledDirectoryNumber>")
		agent.Rings().Take()
		hearsOnly(t, agent, ringbackTone)
	})
	x.run(t, "hold without music", func(t *testing.T) {
		setGlobal(t, "temp_hold_music=missing.wav")
		call, _, _ := hold(t)
		d.do("RetrieveCall", connection("callToBeRetrieved", call, "1020"))
		retrieved(t)
	})
}
