package state

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// RecheckEpoch is the VerifiedEpoch of a device that is due for a snapshot although its events have
// no gap.
const RecheckEpoch = 1<<64 - 1

// standing is how urgently a monitored device needs a snapshot.
type standing int

const (
	// unverified is due for one.
	unverified standing = iota
	// unaudited had one before a takeover that lost no event. It counts as verified.
	unaudited
	// compared has had one in this epoch.
	compared
)

func (s *Data) standingOf(sw string, verifiedEpoch uint64) standing {
	switch {
	case verifiedEpoch == 0, verifiedEpoch == RecheckEpoch:
		return unverified
	case verifiedEpoch == s.EpochOf(sw):
		return compared
	case s.GapLists.At(sw).GetTrust() == fsmpb.GapList_TRUSTED:
		return unaudited
	}
	return unverified
}

// Verified reports whether a snapshot settled the device in this epoch, or before a trusted takeover.
func (s *Data) Verified(d *fsmpb.Device) bool {
	return s.standingOf(d.Switch, d.VerifiedEpoch) == compared || s.AwaitsAudit(d)
}

// AwaitsAudit reports whether a device is verified only because a takeover is trusted.
func (s *Data) AwaitsAudit(d *fsmpb.Device) bool {
	return s.standingOf(d.Switch, d.VerifiedEpoch) == unaudited && s.Reported(d)
}

// StillVerified reports whether a CSTA device's events have had no gap since a snapshot verified it, in
// this epoch or an earlier one.
func (s *Data) StillVerified(d *fsmpb.Device) bool {
	return s.Level >= LevelContinuity && d.GetVerifiedEpoch() != 0 && s.Reported(d) && SpeaksCSTA(s.Switches.At(d.Switch))
}

// CallVerified reports whether the model is known to have all parties of a call.
func (s *Data) CallVerified(c *fsmpb.Call) bool {
	sw := s.Switches.At(c.Switch)
	if c.Epoch == sw.GetEpoch() {
		return true
	}
	return s.standingOf(c.Switch, c.Epoch) == unaudited && HasActiveID(sw, c)
}

// HasActiveID reports whether a call's ID on its switch's active link is known.
func HasActiveID(sw *fsmpb.Switch, c *fsmpb.Call) bool {
	return HasID(c, sw.GetLink(), NameEpoch(sw))
}

// HasID reports whether a call has an ID on a link, from a name epoch.
func HasID(c *fsmpb.Call, link string, epoch uint64) bool {
	return slices.ContainsFunc(c.Names, func(n *fsmpb.CallName) bool { return n.Link == link && n.Epoch == epoch })
}

// Unverified yields the monitored devices of a switch that are due for a snapshot.
func (s *Data) Unverified(sw string) iter.Seq[*fsmpb.Device] { return s.devicesIn(sw, unverified) }

// Unaudited yields the devices of a switch for which AwaitsAudit holds.
func (s *Data) Unaudited(sw string) iter.Seq[*fsmpb.Device] { return s.devicesIn(sw, unaudited) }

// AllCompared reports whether no monitored device of a switch has its last snapshot from an earlier epoch.
func (s *Data) AllCompared(sw string) bool {
	now := s.Switches.At(sw)
	for group := range Under(&s.tallies, groupKey(sw, listUp, MonitorEpoch(now))) {
		if epoch := verifiedEpochOf(group); epoch != 0 && epoch < now.GetEpoch() {
			return false
		}
	}
	return true
}

func (s *Data) devicesIn(sw string, want standing) iter.Seq[*fsmpb.Device] {
	return func(yield func(*fsmpb.Device) bool) {
		for group := range Under(&s.tallies, groupKey(sw, listUp, MonitorEpoch(s.Switches.At(sw)))) {
			if s.standingOf(sw, verifiedEpochOf(group)) == want && !s.members(group, yield) {
				return
			}
		}
	}
}

func (s *Data) countUnverified(sw string) (n int) {
	for group, tally := range Under(&s.tallies, groupKey(sw, listUp, MonitorEpoch(s.Switches.At(sw)))) {
		if s.standingOf(sw, verifiedEpochOf(group)) == unverified {
			n += tally.Count
		}
	}
	return n
}

// verifiedEpochOf reads the key of a group of listUp.
func verifiedEpochOf(group string) uint64 {
	return binary.BigEndian.Uint64([]byte(group[len(group)-8:]))
}
