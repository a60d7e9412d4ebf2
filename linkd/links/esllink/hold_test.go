package esllink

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
		d.c.InTurn(func() {
			c := d.c.Picture.ChannelsOf("101")[0]
			phone, caller = c.ID, d.c.Picture.peer(c).ID
		})
		sent := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL}))
		if !strings.Contains(sent, "sendmsg <5559001>") || d.outcome() != nil {
			t.Errorf("before the music: sent %q, outcome %v", sent, d.outcome())
		}
		marks := "scope_variable_holdline_held: true\nscope_variable_holdline_held_by: " + phone
		playback := fmt.Sprintf("\nUnique-ID: %s\nApplication: playback\n%s", caller, marks)
		d.answers["uuid_dump "+caller] = marks + "\n" + d.answers["uuid_dump "+caller]
		d.send("Event-Name: CHANNEL_EXECUTE" + playback)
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

func TestSecondHoldIsRefused(t *testing.T) {
	heldByMusic(t, func(d *desk, _ string, _ func(string)) {
		sent := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL}))
		if sent != "" || d.outcome().GetValue() != "invalidConnectionState" {
			t.Errorf("sent %q, outcome %v", sent, d.outcome())
		}
	})
}

func TestLevel16HoldsAsItsRelease(t *testing.T) {
	atLevelAndMark(t, 16, "inbound-hold", "talking", func(d *desk) {
		if sent := d.start(d.order("101", &fsmpb.Request{Service: fsmpb.Service_HOLD_CALL})); sent != "uuid_hold <101>" {
			t.Errorf("sent %q", sent)
		}
	})
}
