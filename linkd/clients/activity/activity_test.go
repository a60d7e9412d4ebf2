package activity

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"
)

func TestUnknownClientsAreBoundedAndExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Register
		crm, guest := Client{Application, "crm", true}, Client{CSTA, "guest", false}
		r.Rejected(crm, "a", "forbidden")
		r.Open(guest, Origin{Peer: "b"}, nil)
		for i := range 3 * maxUnknown {
			time.Sleep(time.Millisecond)
			r.Rejected(Client{CSTA, fmt.Sprint("\xff", i), false}, "c", "\xff")
		}
		all := r.Reports()
		for c, report := range all {
			if !utf8.ValidString(c.Name + report.Rejection) {
				t.Errorf("%q with %q is not UTF-8", c.Name, report.Rejection)
			}
		}
		if len(all) != maxUnknown+2 {
			t.Errorf("%d clients are reported, want %d", len(all), maxUnknown+2)
		}
		time.Sleep(Recent + time.Second)
		all = r.Reports()
		if len(all) != 2 || all[crm].Rejection != "forbidden" || all[guest].Connections != 1 {
			t.Errorf("got %v, want only the configured and the connected client", all)
		}
	})
}
