package activity

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestUsesFollowAClientsPresence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var r Register
		want := func(when string, uses ...Use) {
			t.Helper()
			if got := r.Uses(); !slices.Equal(got, uses) {
				t.Errorf("%s: got %v, want %v", when, got, uses)
			}
		}
		crm, primary := Client{Application, "crm", true}, Client{CSTA, "primary", true}
		r.Served(crm, "a", "apps")
		want("after a request", Use{crm, Active, "apps", false})
		time.Sleep(Recent + time.Second)
		want("long after it")

		silent := false
		from := Origin{Listener: "tservers", Proxied: true, Silent: func() bool { return silent }}
		r.Open(primary, from, nil)()
		want("after a port check")
		closed := r.Open(primary, from, nil)
		r.Attached(primary, "b", "tservers")
		want("with a session", Use{primary, Connected, "tservers", true})
		silent = true
		want("without responses", Use{primary, Silent, "tservers", true})
		closed()
		time.Sleep(time.Hour)
		want("after its end", Use{Client: primary, Presence: Away, Listener: "tservers"})
	})
}
