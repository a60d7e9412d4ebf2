package webhook

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/apps/appevent"
)

// helpdesk follows Zammad's Cti::Log.process, and masks errors as for a caller that is no administrator.
type helpdesk struct {
	events map[string]string // by call ID
	fails  string            // an event that raises an exception
}

func (h *helpdesk) respond(w http.ResponseWriter, body string) bool {
	var z struct{ Event, CallID string }
	_ = json.Unmarshal([]byte(body), &z)
	_, known := h.events[z.CallID]
	problem := "Error ID a1b2c3d4: Please contact your administrator."
	switch {
	case z.Event == h.fails:
	case known && z.Event == "newCall":
		problem = "Object already exists!"
	case known || z.Event == "newCall":
		h.events[z.CallID] = strings.TrimSpace(h.events[z.CallID] + " " + z.Event)
		return false
	}
	w.WriteHeader(http.StatusInternalServerError)
	_, _ = io.WriteString(w, `{"error":"`+problem+`"}`)
	return true
}

func TestZammadEndsEachCallDespiteMaskedErrors(t *testing.T) {
	for name, c := range map[string]struct {
		forgets     bool
		fails, want string
	}{
		"it does not know the call": {forgets: true, want: "newCall answer hangup"},
		"it fails the answer":       {fails: "answer", want: "newCall hangup"},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(o *Options) { o.Format, o.SecretFile = zammad, "" }, func(r *rig) {
				desk, first := &helpdesk{events: map[string]string{}, fails: c.fails}, true
				r.respond = func(w http.ResponseWriter, body string) bool {
					if first && c.forgets {
						first = false
						return false
					}
					return desk.respond(w, body)
				}
				r.call("x")
				if r.after(2 * time.Second); desk.events["1@c"] != c.want {
					t.Errorf("Zammad has %q, want %q", desk.events, c.want)
				}
				if r.after(time.Minute); r.hooks.Troubles(true) != nil {
					t.Error(r.hooks.Troubles(true))
				}
			})
		})
	}
}

func TestZammadUser(t *testing.T) {
	inbound := &appevent.Call{Direction: "inbound", Calling: "5550100", AnsweredBy: "1001", Agent: "ann"}
	outbound := &appevent.Call{Direction: "outbound", Calling: "1001", AnsweredBy: "5550100"}
	for _, c := range []struct {
		call  *appevent.Call
		event string
		want  any
	}{{inbound, "answer", "ann"}, {outbound, "newCall", "1001"}, {outbound, "answer", nil}} {
		var got map[string]any
		if err := json.Unmarshal(zammadBody("c", c.event, c.call), &got); err != nil || got["user"] != c.want {
			t.Errorf("%s %s: user %#v, want %#v (%v)", c.call.Direction, c.event, got["user"], c.want, err)
		}
	}
}
