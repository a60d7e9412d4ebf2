package linktest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing/synctest"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

// Held is a call as the state or the switch has it.
type Held map[string]string // device → state

// truth is what the switch has of the calls that somebody sees, by linkage.
func (r *Rig) truth() map[string]Held {
	truth := make(map[string]Held)
	for _, c := range r.Sim.Truth().Calls {
		h := make(Held)
		for _, p := range c.Connections {
			h[p.Device] = string(p.State)
		}
		if inside(h) {
			truth[c.Linkage] = h
		}
	}
	return truth
}

// Compare compares the state with the switch's truth, and tells how many calls
// and parties it compared. Calls that change meanwhile are left out.
func (r *Rig) Compare() (calls, parties int) {
	r.T.Helper()
	before := r.truth()
	r.Settle()
	truth, changing := r.truth(), make(map[string]bool)
	for l := range before {
		changing[l] = !maps.Equal(before[l], truth[l])
	}
	for l := range truth {
		changing[l] = !maps.Equal(before[l], truth[l])
	}
	for c := range r.State().Calls() {
		h := make(Held)
		for _, p := range c.Connections {
			h[cstaface.Outside(p.Device)] = StateNames[p.State]
		}
		if !inside(h) {
			continue // nobody sees it; it is forgotten after a while
		}
		linkage := HexLinkage(c.Linkage)
		if changing[linkage] {
			continue
		}
		t, ok := truth[linkage]
		if !ok {
			r.T.Errorf("stuck call %d %v, linkage %s\n%s", c.Id, h, linkage, r.History(c.Id))
			continue
		}
		delete(truth, linkage)
		calls++
		for d, s := range t {
			if h[d] == "" && strings.HasPrefix(d, "+") {
				continue // reached through the network: it has a part once it rings
			}
			parties++
			if h[d] != s {
				r.T.Errorf("call %d, device %s: %q, the switch says %q\n%s", c.Id, d, h[d], s, r.History(c.Id))
			}
			delete(h, d)
		}
		if len(h) > 0 {
			r.T.Errorf("call %d: stuck parties %v, at the switch %v\n%s", c.Id, h, t, r.History(c.Id))
		}
	}
	for l, h := range truth {
		if changing[l] {
			continue
		}
		r.T.Errorf("missing call with linkage %s: %v", l, h)
	}
	return calls, parties
}

// inside tells whether somebody in a call is watched.
func inside(h Held) bool {
	for d := range h {
		if !strings.HasPrefix(d, "+") {
			return true
		}
	}
	return false
}

// HexLinkage is a linkage ID without its element.
func HexLinkage(raw string) string {
	_, s, _ := strings.Cut(raw, ">")
	s, _, _ = strings.Cut(s, "<")
	return s
}

// StateNames are the simulated switch's names of the connection states.
var StateNames = map[fsmpb.ConnectionState]string{
	fsmpb.ConnectionState_INITIATED: "initiated", fsmpb.ConnectionState_ALERTING: "alerting", fsmpb.ConnectionState_CONNECTED: "connected",
	fsmpb.ConnectionState_HOLD: "hold", fsmpb.ConnectionState_QUEUED_STATE: "queued", fsmpb.ConnectionState_FAIL: "fail",
}

// CallIDs are the IDs of script's calls by linkage.
func (r *Rig) CallIDs() map[string]uint64 {
	synctest.Wait()
	ids := make(map[string]uint64)
	for c := range r.State().Calls() {
		if slices.ContainsFunc(c.Connections, func(p *fsm.Connection) bool { return strings.HasPrefix(p.Device, "190") }) {
			ids[c.Linkage] = c.Id
		}
	}
	return ids
}

// SameIDs fails if a call got another ID.
func (r *Rig) SameIDs(before map[string]uint64) {
	r.T.Helper()
	n := 0
	for c := range r.State().Calls() {
		if id, ok := before[c.Linkage]; ok {
			n++
			if id != c.Id {
				r.T.Errorf("call %d was %d before", c.Id, id)
			}
		}
	}
	if n < 5 {
		r.T.Errorf("%d calls lived through it", n)
	}
}

// History is what the feed still has of a call.
func (r *Rig) History(call uint64) string {
	var out []string
	v := r.State()
	_ = v.Feed().After(v.Feed().Floor(), func(rec *fsm.Record) bool {
		if c := rec.GetCall(); c.GetCall() == call || c.GetResultCall() == call {
			out = append(out, fmt.Sprintf("%d %s %s %s, reconstructed %v, cause %s: %v", rec.TimeMs, c.Type, c.Device, c.State, c.Reconstructed, c.Cause, c.Heard))
		}
		if u := rec.GetUnsynced(); u.GetCall() == call {
			out = append(out, fmt.Sprintf("%d unsynced %v", rec.TimeMs, u))
		}
		return true
	})
	return strings.Join(out, "\n")
}
