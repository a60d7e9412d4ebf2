package demo

import (
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

func call(id uint64, calling string, parties ...string) *apipb.CallInfo {
	c := &apipb.CallInfo{Id: id, Calling: calling, BeganMs: 1000}
	for _, p := range parties {
		device, state, _ := strings.Cut(p, " ")
		c.Parties = append(c.Parties, &apipb.PartyInfo{Device: device, State: state})
	}
	return c
}

// An agent is shown with the call that he talks in, not with the one on hold, and with whoever is
// at the other end.
func TestAgentTakesACall(t *testing.T) {
	held := []*apipb.CallInfo{
		call(1, "+1555", "+1555 connected", "1000 hold"), call(2, "1000", "1000 connected", "1001 connected"), call(3, "+1777", "+1777 connected", "1002 alerting"),
	}
	for dn, want := range map[string]agent{
		"1000": {Call: 2, State: "connected", With: "1001"}, "1001": {Call: 2, State: "connected", With: "1000"},
		"1002": {Call: 3, State: "alerting", With: "+1777"}, "1003": {State: "ready"},
	} {
		a := agent{DN: dn, State: "ready"}
		a.take(held, 5000)
		if want.DN = dn; want.Call != 0 {
			want.MS = 4000
		}
		if a != want {
			t.Errorf("got %+v, want %+v", a, want)
		}
	}
}

// Nothing is broken while something is broken, nor what nobody knows.
func TestDestroy_OneAtATime(t *testing.T) {
	d := &Demo{scene: &drill.Scene{}, away: map[string]string{"n2": "dead"}, leader: "n1"}
	if err := d.destroy(t.Context(), "kill"); err != errBusy {
		t.Errorf("with a dead node: %v", err)
	}
	if err := d.destroy(t.Context(), "fire"); err == nil || err == errBusy {
		t.Errorf("fire: %v", err)
	}
}

// Another site's page can't press the buttons.
func TestHandler_AnswersItsOwnPageOnly(t *testing.T) {
	link, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer link.Close()
	sw, err := switchsim.New(switchsim.Options{CSTA: cstaface.Options{Links: []net.Listener{link}}})
	if err != nil {
		t.Fatal(err)
	}
	d := &Demo{scene: &drill.Scene{Switch: sw}, away: map[string]string{}}
	for _, c := range []struct {
		host, origin string
		want         int
	}{
		{"localhost:7700", "http://localhost:7700", http.StatusConflict}, {"localhost:7700", "", http.StatusConflict},
		{"localhost:7700", "https://evil.example", http.StatusForbidden}, {"evil.example:7700", "http://evil.example:7700", http.StatusForbidden},
	} {
		r := httptest.NewRequest(http.MethodPost, "/demo/kill", nil)
		r.Host = c.host
		if c.origin != "" {
			r.Header.Set("Origin", c.origin)
		}
		w := httptest.NewRecorder()
		d.handler(t.Context()).ServeHTTP(w, r)
		if w.Code != c.want {
			t.Errorf("%+v: %d %s", c, w.Code, w.Body)
		}
	}
}
