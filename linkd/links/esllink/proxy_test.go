package esllink

import (
	"fmt"
	"testing"
)

func TestAgentAtASIPAddressNeedsNoRegistration(t *testing.T) {
	for _, x := range []struct {
		level         uint32
		contact, want string
	}{
		{16, "sofia/internal/110@acme.test;fs_path=sip:proxy", "110 REACHABLE"},
		{15, "sofia/internal/110@acme.test;fs_path=sip:proxy", "110 BY_PHONE"},
		{16, "[presence_id=110@acme.test]sofia/internal/sip:ada@192.0.2.1", "110 REACHABLE"},
		{16, "sofia/internal/110@beta.test", " BY_PHONE"},
		{16, "sofia/internal/110%acme.test", "110 BY_PHONE"},
		{16, "[presence_id=110@acme.test]${sofia_contact(internal/110@acme.test)}", "110 BY_PHONE"},
	} {
		atLevelAndMark(t, x.level, "inbound-hold", "start", func(d *desk) {
			user, reach := d.c.Picture.placeOf(new(agent), x.contact)
			if got := fmt.Sprint(user, " ", reach); got != x.want {
				t.Errorf("%s at level %d: %q, want %q", x.contact, x.level, got, x.want)
			}
		})
	}
}
