package journal

import (
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// followServer handles the effects of a server's report that the feed does not show.
func (t *Journals) followServer(sw string, f *fsmpb.Fact) {
	r := f.GetServerReport()
	if r == nil || r.Kind == fsmpb.ServerReport_MISSED_REQUEST || !t.HasJournal(sw) {
		return
	}
	t.publishAllAgents(sw)
	if t.Level < state.LevelGapList {
		t.addServerOutage(sw, f)
	}
}

// isOnOtherServer reports whether a call is unaffected by the gap of a server, which may be empty.
func isOnOtherServer(s *state.Data, c *fsmpb.CallRecord, server string) bool {
	return server != "" && s.ServerOf(s.Calls.At(c.Id)) != server
}

// plainID returns a call ID as its server knows it.
func (r record) plainID(qualified string) string {
	if !strings.Contains(qualified, state.ServerSeparator) {
		return qualified
	}
	_, id := state.SplitID(r.s.Switches.At(r.Switch), qualified)
	return id
}

// noteEarlierRecord links a call, which may be nil, to its record from before it left for an unmonitored
// device, or before its server was lost. That record has ended, so it cannot end into this one as a
// suspended record does.
func (r record) noteEarlierRecord(c *fsmpb.Call) {
	switch {
	case c == nil || r.Sequence > 0 || r.s.CallRecords.At(c.LinkedTo) != nil:
	case c.Returned:
		r.Continues = c.LinkedTo
	case r.s.ServerOf(c) != "" && r.s.Tombstones.At(c.LinkedTo).GetLingered():
		r.Continues, r.Gap = c.LinkedTo, true
	}
}
