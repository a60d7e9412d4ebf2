package freeswitch

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// heldByMusic has 101 hold its caller by request. endMusic ends the playback on a channel in a state.
func heldByMusic(t *testing.T, test func(d *desk, phone string, endMusic func(state string))) {
	atMark(t, "inbound-hold", "talking", func(d *desk) {
		var phone, caller string
		d.c.WithEventLock(func() {
			c := d.c.Model.ChannelsOf("101")[0]
			phone, caller = c.ID, d.c.Model.peer(c).ID
		})
		sent := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL}))
		if !strings.Contains(sent, "sendmsg <5559001>") || d.outcome() != nil {
			t.Errorf("before the music: sent %q, outcome %v", sent, d.outcome())
		}
		marks := "scope_variable_holdline_held: true\nscope_variable_holdline_held_by: " + phone
		playback := fmt.Sprintf("\nUnique-ID: %s\nApplication: playback\n%s", caller, marks)
		d.answers["uuid_dump "+caller] = marks + "\n" + d.answers["uuid_dump "+caller]
		d.send("Event-Name: CHANNEL_EXECUTE" + playback)
		if silence := d.named(d.sent()); !strings.HasPrefix(silence, "sendmsg <101>\ncall-command: execute\nexecute-app-name") {
			t.Errorf("with the music, the phone's channel must play silence without a lock: sent %q", silence)
		}
		if d.k.events() != "held 1/101" || d.outcome().GetResult() != fsmpb.OutcomeResult_DONE {
			t.Errorf("with the music: events %s, outcome %v", d.k.events(), d.outcome())
		}
		test(d, phone, func(state string) {
			d.send("Event-Name: CHANNEL_EXECUTE_COMPLETE\nChannel-State-Number: " + state + playback)
			time.Sleep(time.Second)
		})
	})
}

func TestNewLeaderRetrievesAHoldThatOnlyDumpsShow(t *testing.T) {
	heldByMusic(t, func(d *desk, _ string, endMusic func(string)) {
		d.c.Close()
		d.k = newCluster()
		d.c = d.connect(d.k)
		d.k.lead(d.c)
		sent := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_RETRIEVE_CALL}))
		endMusic("4")
		if sent != "uuid_break <5559001>" || d.k.events() != "retrieved 1/101" || d.outcome().GetResult() != fsmpb.OutcomeResult_DONE {
			t.Errorf("sent %q, events %s, outcome %v", sent, d.k.events(), d.outcome())
		}
	})
}

func TestHoldOfAMovedCallerEndsWithThePhonesBridge(t *testing.T) {
	heldByMusic(t, func(d *desk, phone string, endMusic func(string)) {
		endMusic(stateRouting)
		if got := calls(d.c); got != "101=hold" {
			t.Errorf("after the music: %s", got)
		}
		d.send("Event-Name: CHANNEL_EXECUTE\nApplication: unset\nApplication-Data: " + bridgeEndHook + "\nUnique-ID: " + phone)
		time.Sleep(time.Second)
		if got := calls(d.c); got != "101=connected" {
			t.Errorf("after the bridge: %s", got)
		}
	})
}

// FreeSWITCH accepts uuid_hold there, and refuses uuid_hold off once the phone has reached a party.
func TestHoldIsRefusedUntilThePhoneHasAParty(t *testing.T) {
	for _, x := range []struct{ recording, mark, want string }{
		{"click-to-call", "ringing", "invalidConnectionState"},
		{"outbound-early-media", "ringing", "invalidConnectionState"},
		{"conference-room", "three", "uuid_hold <101>"},
	} {
		atMark(t, x.recording, x.mark, func(d *desk) {
			got := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL}))
			time.Sleep(time.Second)
			if got += d.named(d.sent()) + d.outcome().GetValue(); got != x.want {
				t.Errorf("at %s of %s: got %q, want %q", x.mark, x.recording, got, x.want)
			}
		})
	}
}

// A channel that plays the music of a hold runs nothing that it is sent until the retrieval.
func TestHeldPhonesBatchRunsElsewhere(t *testing.T) {
	for _, service := range []fsmpb.Service{fsmpb.Service_SINGLE_STEP_TRANSFER, fsmpb.Service_CONSULTATION_CALL} {
		for held, want := range []string{"sendmsg <101>", "sendmsg <5559001>", "eval ${"} {
			atMark(t, "inbound-hold", "talking", func(d *desk) {
				var ids [2]string
				d.c.WithEventLock(func() {
					c := d.c.Model.ChannelsOf("101")[0]
					ids = [2]string{c.ID, d.c.Model.peer(c).ID}
				})
				for i, id := range ids[:held] {
					d.answers["uuid_dump "+id] = scoped + heldBy + ": " + ids[1-i] + "\n" + d.answers["uuid_dump "+id]
				}
				sent := d.start(d.order("101", &fsmpb.Request{Service: service, Destination: "102"}))
				if last := sent[strings.LastIndex(sent, "; ")+1:]; !strings.HasPrefix(strings.TrimSpace(last), want) {
					t.Errorf("%s with %d held channels: sent %.60q, want %q", service, held, last, want)
				}
			})
		}
	}
}

func TestSecondHoldIsRefused(t *testing.T) {
	heldByMusic(t, func(d *desk, _ string, _ func(string)) {
		sent := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL}))
		if sent != "" || d.outcome().GetValue() != "invalidConnectionState" {
			t.Errorf("sent %q, outcome %v", sent, d.outcome())
		}
	})
}
