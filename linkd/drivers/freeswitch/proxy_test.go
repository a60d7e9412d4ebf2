package freeswitch

import (
	"fmt"
	"testing"
)

func TestAgentAtASIPAddressNeedsNoRegistration(t *testing.T) {
	for _, x := range []struct {
		contact, want string
	}{
		{"sofia/internal/110@acme.test;fs_path=sip:proxy", "110 REACHABLE"},
		{"[presence_id=110@acme.test]sofia/internal/sip:ada@192.0.2.1", "110 REACHABLE"},
		{"sofia/internal/110@beta.test", " BY_PHONE"},
		{"sofia/internal/110%acme.test", "110 BY_PHONE"},
		{"[presence_id=110@acme.test]${sofia_contact(internal/110@acme.test)}", "110 BY_PHONE"},
	} {
		atMark(t, "inbound-hold", "start", func(d *desk) {
			user, reach := d.c.Model.placeOf(new(agent), x.contact)
			if got := fmt.Sprint(user, " ", reach); got != x.want {
				t.Errorf("%s: %q, want %q", x.contact, got, x.want)
			}
		})
	}
}
