package linktest

import (
	"slices"
	"strings"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/switchsim/cstaface"
)

// Told is what the state machine told of each device's connections since a
// position, in order.
func (r *Rig) Told(since fsm.Position) map[string][]string {
	r.T.Helper()
	out := make(map[string][]string)
	err := r.State().Feed().After(since, func(rec *fsm.Record) bool {
		if c := rec.GetCall(); c != nil {
			if word := bitName(c.Type.String()); word != "callInformation" {
				out[c.Device] = append(out[c.Device], word)
			}
		}
		return true
	})
	if err != nil {
		r.T.Fatal(err)
	}
	return out
}

// Happened is what happened to each device's connections at the switch since a
// sequence number, as far as a monitored device heard it.
func (r *Rig) Happened(since uint64) (map[string][]string, int) {
	monitored := make(map[string]bool)
	for _, d := range r.Sim.Truth().Devices {
		monitored[d.ID] = true
	}
	out := make(map[string][]string)
	n := 0
	for _, h := range r.Sim.History(since) {
		heard := false
		for _, c := range h.Heard {
			heard = heard || monitored[c.Device]
		}
		if h.Call == "" || !heard || h.Event == "callInformation" {
			continue
		}
		out[h.Device] = append(out[h.Device], h.Event)
		n++
	}
	return out, n
}

// SameEvents fails for every event that was lost, doubled or told out of order
// since a moment, and tells how many were compared.
func (r *Rig) SameEvents(since Moment) int {
	r.T.Helper()
	want, n := r.Happened(since.Seq)
	got := r.Told(since.Feed)
	devices := make(map[string]bool)
	for d := range want {
		devices[d] = true
	}
	for d := range got {
		devices[d] = true
	}
	for d := range devices {
		if strings.HasPrefix(cstaface.Outside(d), "+") {
			continue // outside: the end of the last party inside is told of it too
		}
		if !slices.Equal(want[d], got[d]) {
			r.T.Errorf("device %s (-switch +told):\n%s", d, cmp.Diff(want[d], got[d]))
		}
	}
	return n
}

// Moment is a point in the switch's history and in the feed.
type Moment struct {
	Seq  uint64
	Feed fsm.Position
}

// Now returns the present moment.
func (r *Rig) Now() Moment {
	return Moment{r.Sim.Truth().Seq, r.State().Feed().Last()}
}

// bitName is an event type as the filter's bit: SERVICE_INITIATED is
// serviceInitiated.
func bitName(typ string) string {
	words := strings.Split(strings.ToLower(typ), "_")
	for i := 1; i < len(words); i++ {
		words[i] = strings.ToUpper(words[i][:1]) + words[i][1:]
	}
	return strings.Join(words, "")
}

// CallRecords lists the feed's call events and messagesLost after a position.
func (r *Rig) CallRecords(from fsm.Position) (lines []string) {
	r.T.Helper()
	if err := r.State().Feed().After(from, func(rec *fsm.Record) bool {
		if c := rec.GetCall(); c != nil {
			lines = append(lines, c.Type.String()+" "+c.Device+" "+c.Cause+map[bool]string{true: " reconstructed"}[c.Reconstructed])
		} else if rec.GetStatus().GetStatus() == fsm.StatusMessagesLost {
			lines = append(lines, "messagesLost")
		}
		return true
	}); err != nil {
		r.T.Fatal(err)
	}
	return lines
}

// CallsTold lists the call events that clients were told since a place in the feed, without
// those that only inform.
func (r *Rig) CallsTold(at fsm.Position) string {
	r.T.Helper()
	var list []string
	err := r.State().Feed().After(at, func(rec *fsm.Record) bool {
		if c := rec.GetCall(); c != nil {
			list = append(list, c.Type.String())
		}
		return true
	})
	if err != nil {
		r.T.Fatal(err)
	}
	list = slices.DeleteFunc(list, func(s string) bool { return s == fsmpb.EventType_CALL_INFORMATION.String() })
	return strings.Join(list, " ")
}

// End is the end of the feed.
func (r *Rig) End() fsm.Position { return r.State().Feed().Last() }

// ReportedGaps lists the devices with messagesLost after a position. An empty key is the whole switch.
func (r *Rig) ReportedGaps(from fsm.Position) map[string]bool {
	r.T.Helper()
	reported := make(map[string]bool)
	if err := r.State().Feed().After(from, func(rec *fsm.Record) bool {
		if s := rec.GetStatus(); s.GetStatus() == fsm.StatusMessagesLost {
			reported[s.Device] = true
		}
		return true
	}); err != nil {
		r.T.Fatal(err)
	}
	return reported
}
