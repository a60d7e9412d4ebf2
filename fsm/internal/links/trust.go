package links

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// trustTakeover replaces the resync of a CSTA switch by an audit, if its new link has brought every
// monitor and event. Only the devices whose snapshots something needs stay unverified.
func (t *Links) trustTakeover(s *fsmpb.Switch) {
	if t.Level < state.LevelTakeoverAudits || !state.SpeaksCSTA(s) {
		return
	}
	if !s.RanksCalls || !t.gaps.IsLossless(s.Name) {
		return
	}
	t.intents.KeepDevicesDue(s.Name)
	t.keepAwaitedDue(s.Name)
	t.keepUnidentifiedDue(s)
	t.gaps.Trust(s.Name)
	t.answerPendingMonitors(s.Name)
}

// keepAwaitedDue keeps the snapshots for which events wait.
func (t *Links) keepAwaitedDue(sw string) {
	for _, f := range state.OfSwitch(t.WaitingFacts.Values(), sw) {
		for _, device := range f.Awaited {
			t.devices.KeepDue(sw, device)
		}
	}
}

// keepUnidentifiedDue keeps the snapshots that supply call IDs, as for calls that are older than a standby
// on another link.
func (t *Links) keepUnidentifiedDue(s *fsmpb.Switch) {
	for c := range t.Calls.Values() {
		if c.Switch != s.Name || state.HasActiveID(s, c) {
			continue
		}
		for _, x := range c.Connections {
			t.devices.KeepDue(s.Name, x.Device)
		}
	}
	for c := range t.RelayedCalls.Values() {
		if c.Switch != s.Name || c.Name.GetEpoch() == state.NameEpoch(s) || !state.Ongoing(c) {
			continue
		}
		for _, p := range c.Parts {
			t.devices.KeepDue(s.Name, p.Device)
		}
	}
}

// hasUnauditedCall reports whether a device has a call whose end may have been lost in a trusted takeover.
// Its absence is then the audit's finding, even if stuck-call detection requests the snapshot.
func (t *Links) hasUnauditedCall(d *fsmpb.Device) bool {
	if t.Level < state.LevelLocalGaps || !t.AwaitsAudit(d) && len(d.Doubts) == 0 {
		return false
	}
	return slices.ContainsFunc(d.Calls, func(id uint64) bool {
		return state.ConnOf(t.Calls.At(id), d.Id).GetEpoch() != t.EpochOf(d.Switch)
	})
}
