package freeswitch

import (
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestTransferDoesWithoutASlowDialplan(t *testing.T) {
	atMark(t, "direct/to-phone", "talking", func(d *desk) {
		d.jobDelay = time.Minute
		sent := d.ask(fsmpb.Service_SINGLE_STEP_TRANSFER, "102")
		d.mu.Lock()
		d.jobDelay = 0 // the directory is fast
		d.mu.Unlock()
		time.Sleep(locateWait)
		if sent += d.named(d.sent()); !strings.Contains(sent, "loopback/102") {
			t.Errorf("sent %q", sent)
		}
		time.Sleep(time.Minute)
		if events := d.k.events(); strings.Contains(events, "gap") || d.c.Err() != nil {
			t.Errorf("events %s, link %v", events, d.c.Err())
		}
	})
}

func TestRequestIsRefusedIfItsChannelMovesDuringALookup(t *testing.T) {
	const answer, hangUp = "CHANNEL_ANSWER\nAnswer-State: answered", "CHANNEL_HANGUP\nAnswer-State: hangup"
	for _, x := range []struct {
		mark          string
		service       fsmpb.Service
		device, event string
		want          string
	}{
		{"ringing", fsmpb.Service_DEFLECT_CALL, "101", answer, "invalidConnectionState"},
		{"talking", fsmpb.Service_SINGLE_STEP_TRANSFER, "101", hangUp, "invalidConnectionID"},
		{"talking", fsmpb.Service_CONSULTATION_CALL, "5559001", hangUp, "invalidConnectionID"},
	} {
		atMark(t, "inbound-hold", x.mark, func(d *desk) {
			d.c.dialplanSource.isFusionPBX.Store(new(true)) // so the only lookups are in the directory
			d.jobDelay = time.Second
			sent := d.ask(x.service, "102")
			d.send("Event-Name: " + x.event + "\nUnique-ID: " + d.channelOf(x.device))
			time.Sleep(requestTimeout)
			if sent += d.named(d.sent()); sent != "" || d.outcome().GetValue() != x.want {
				t.Errorf("%s: sent %.80q, outcome %v, want %s", x.service, sent, d.outcome(), x.want)
			}
		})
	}
}
