package callmodel

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Source applies one fact to the model. It holds the fact's place in its link's stream.
type Source struct {
	*state.Txn
	calls   *Calls
	devices *Devices

	Link      *fsmpb.Link
	Switch    string
	Epoch     uint64
	Ordinal   uint64
	Inherited uint64 // Switch.NameEpoch

	Server string // the link of the fact's server, if the switch has separate servers

	RanksCalls    bool // Switch.RanksCalls: the rules in the legacy files do not apply
	ReusesCallIDs bool // an equal ID proves nothing after a gap

	HasEventID bool // the switch sends the event once, for all its devices
	Sequenced  bool // the event is ordered only within one device's subscription

	Primary uint64 // the call from which the event's consultation inherits, if package tracks has found it

	via   string // the device whose monitor carried the call event; empty for other facts
	audit bool   // the fact is a snapshot that stuck-call detection requested
	// stuckAt is that snapshot's device if it has no gap, so that a stuck call needs only to be cleared.
	stuckAt string

	course *fsmpb.Course // of the call event, if its driver follows the call

	lossy []string // see noteLoss
}

// Source returns the source of a fact of switch sw.
func (t *Calls) Source(sw string, l *fsmpb.Link, epoch, ordinal uint64) Source {
	s := t.Switches.At(sw)
	return Source{
		Txn: t.Txn, calls: t, devices: t.devices,
		Link: l, Switch: sw, Epoch: epoch, Ordinal: ordinal, Inherited: s.GetNameEpoch(),
		RanksCalls: s.GetRanksCalls() && t.Level >= state.LevelCallIdentity, ReusesCallIDs: state.SpeaksCSTA(s),
	}
}

// internal returns the source of a change that no fact causes, in the switch's present epoch.
func (t *Calls) internal(sw string) *Source {
	l := cmp.Or(t.Links.At(t.Switches.At(sw).GetLink()), new(fsmpb.Link))
	src := t.Source(sw, l, t.EpochOf(sw), l.LastOrdinal)
	return &src
}

// NameEpoch is the stamp of the call IDs in the present fact.
func (src *Source) NameEpoch() uint64 {
	if src.Inherited != 0 && src.Inherited < src.Epoch {
		return src.Inherited
	}
	return src.Epoch
}

// endedAs reports whether a call ended in this epoch under a valid call ID. After a failover, the ID
// of one that ended earlier may have been reused unseen.
func (src *Source) endedAs(b *fsmpb.Tombstone, name string) bool {
	return findCallID(b.GetNames(), src.Link.Name, name).GetEpoch() == src.NameEpoch() && (src.NameEpoch() == src.Epoch || b.Epoch == src.Epoch)
}

// PrivateEvent emits a vendor's private event.
func (src *Source) PrivateEvent(e *fsmpb.PrivateEvent) {
	event := &fsmpb.PrivateEvent{Via: src.DeviceID(src.Switch, e.Via), Private: e.Private}
	event.Site = src.SiteAt(src.Switch, event.Via)
	src.devices.EmitDeviceRecord(&fsmpb.Record{Switch: src.Switch, Kind: &fsmpb.Record_Private{Private: event}})
}

// RequestSnapshots leaves the effect of an event that cannot be applied to snapshots of the devices.
// Snapshots that were requested before it settle nothing.
func (src *Source) RequestSnapshots(devices ...string) {
	for _, id := range devices {
		if d, ok := src.DeviceByID(src.Switch, id); ok {
			src.devices.Edit(d, func(d *fsmpb.Device) {
				if src.Verified(d) {
					d.Tries = 0
				}
				d.VerifiedEpoch, d.DeferredEpoch, d.DeferredOrdinal = 0, src.Epoch, src.Ordinal
			})
		}
	}
}
