package freeswitch

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
)

// Retrieved waits a moment for a hang-up. It must still precede a conference that is made in that moment.
func TestPhoneIsRetrievedWhenItEntersARoom(t *testing.T) {
	r := load(t, "conference-room")
	var joins []int // of phone 101, the caller and phone 102
	for i, item := range r.Stream {
		if header(item, "Action") == "add-member" {
			joins = append(joins, i)
		}
	}
	first := r.Stream[joins[0]]
	var atOnce []string
	for _, name := range []string{"CHANNEL_HOLD", "CHANNEL_UNHOLD"} { // the server gives each a number of its own
		atOnce = append(atOnce, strings.NewReplacer("Event-Name: CUSTOM", "Event-Name: "+name, "Event-Subclass:", "Unused:", "Event-Sequence:", "Unused:").Replace(first))
	}
	for _, item := range r.Stream[joins[0] : joins[2]+1] {
		if at := header(item, "Event-Date-Timestamp"); at != "" {
			atOnce = append(atOnce, strings.Replace(item, at, header(first, "Event-Date-Timestamp"), 1))
		}
	}
	r.Stream = slices.Concat(r.Stream[:joins[0]], atOnce, r.Stream[joins[2]+1:])
	synctest.Test(t, func(t *testing.T) {
		want := inbound + "held 1/101, retrieved 1/101, originated 2/102, conferenced 1/101"
		if got := run(t, r, func(*pbx, *Conn, string) {}).events(); !strings.HasPrefix(got, want) {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	})
}
