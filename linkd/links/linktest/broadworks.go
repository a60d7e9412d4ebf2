package linktest

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/xsiface"
)

// BroadWorks makes the simulated switch of a rig a BroadWorks, in which a user's next event
// waits for the answer to the last one.
func BroadWorks(o *switchsim.Options) { o.Xsi.Domain, o.Xsi.OneByOne = "pbx.example", true }

// unkind lets it do with transfers what the interface allows and few expect.
func (r *Rig) unkind() {
	r.Fault(switchsim.Fault{Kind: "farfirst", Percent: 50}) // the far ends hear first
	r.Fault(switchsim.Fault{Kind: "renumber", Percent: 50}) // the call has a new tracking ID
}

// seedXsi adds to the switch's settings what only a BroadWorks has.
func (r *Rig) seedXsi(options []*fsmpb.Option) (protocol string, all []*fsmpb.Option) {
	return "broadworks", append(options, &fsmpb.Option{Name: "user", Value: "ctiadmin@pbx.example"}, &fsmpb.Option{Name: "domain", Value: "pbx.example"})
}

// xsiState is a connection state as BroadWorks tells it.
func xsiState(c xsiface.CallTruth) string {
	switch {
	case c.State == "Alerting" && c.Personality == "Terminator":
		return "alerting"
	case c.State == "Held":
		return "hold"
	case c.State == "Alerting" && c.Personality == "Click-to-Dial":
		return "initiated"
	}
	return "connected"
}

// CompareXsi compares the state with what BroadWorks has for each user, and tells how
// many parts it compared.
func (r *Rig) CompareXsi() (parts int) {
	r.T.Helper()
	r.Settle()
	v := r.State()
	type part struct{ device, state string }
	truth := make(map[string][]part) // by tracking ID
	model := make(map[string]string) // call of the model and device → state
	for _, c := range r.Sim.Truth().Calls {
		for _, x := range c.Connections {
			model[c.ID+" "+x.Device] = string(x.State)
		}
	}
	for _, u := range r.Sim.Xsi().Users {
		for _, c := range u.Calls {
			state := model[c.Call+" "+u.Device]
			if state == "" {
				state = xsiState(c)
			}
			truth[c.Tracking] = append(truth[c.Tracking], part{u.Device, state})
		}
		for _, e := range u.Entries {
			truth[e.Tracking] = append(truth[e.Tracking], part{u.Device, "queued"})
		}
	}
	explained := make(map[uint64][]string)
	for tracking, parties := range truth {
		var call *fsm.Call
		for c := range v.Calls() {
			if c.Linkage == tracking || slices.Contains(c.Joined, tracking) {
				call = c
			}
		}
		if call == nil {
			r.T.Errorf("missing: call %s with %v", tracking, parties)
			continue
		}
		for _, p := range parties {
			parts++
			explained[call.Id] = append(explained[call.Id], p.device)
			is := ""
			for _, x := range call.Connections {
				if x.Device == p.device {
					is = StateNames[x.State]
				}
			}
			if is != p.state && !(p.state == "initiated" && is == "connected") {
				r.T.Errorf("call %d (%s), device %s: %q, the switch says %q", call.Id, tracking, p.device, is, p.state)
			}
		}
	}
	for c := range v.Calls() {
		for _, x := range c.Connections {
			if !strings.HasPrefix(x.Device, "+") && !slices.Contains(explained[c.Id], x.Device) {
				r.T.Errorf("stuck: call %d (%s), device %s, %s\n%s", c.Id, c.Linkage, x.Device, StateNames[x.State], r.History(c.Id))
			}
		}
	}
	return parts
}
