package state

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// systemStatus values (ECMA-323; meanings of ECMA-269 12.2.28).
const (
	StatusDisabled          = "disabled"
	StatusPartiallyDisabled = "partiallyDisabled"
	StatusEnabled           = "enabled"
	StatusInitializing      = "initializing"
	StatusMessagesLost      = "messagesLost"
	StatusNormal            = "normal"
	StatusOverloadImminent  = "overloadImminent"
	StatusOverloadReached   = "overloadReached"
	StatusOverloadRelieved  = "overloadRelieved"
)

func (s *Data) switchChanged(old, now *fsmpb.Switch) {
	s.countSites(old.GetSite() != "", now.GetSite() != "")
	if old.GetWatched() != now.GetWatched() {
		s.watchedChanged(cmp.Or(now, old).Name, now.GetWatched())
	}
}

// EpochOf is a switch's present epoch; 0 if it has none.
func (s *Data) EpochOf(sw string) uint64 { return s.Switches.At(sw).GetEpoch() }

// MonitorEpoch is the MonitoredEpoch of the devices that a switch reports on now; 0 if it has no epoch.
func MonitorEpoch(sw *fsmpb.Switch) uint64 { return cmp.Or(sw.GetMonitorEpoch(), sw.GetEpoch()) }

// NameEpoch is the epoch of the switch's call IDs that are valid now; 0 if it has no epoch.
func NameEpoch(sw *fsmpb.Switch) uint64 { return cmp.Or(sw.GetNameEpoch(), sw.GetEpoch()) }

// LinkUp reports whether a switch has a link that is up.
func (s *Data) LinkUp(sw string) bool {
	now := s.Switches.At(sw)
	return now.GetEpoch() != 0 && now.GetLinkUp()
}

// Reachable reports whether a switch has a link that is up, or has lost one so recently that a
// failover may still replace it.
func (s *Data) Reachable(sw string) bool {
	return s.LinkUp(sw) || s.HasDeadline(fsmpb.DeadlineKind_FAILOVER, sw)
}

// LinkUsable reports whether requests can reach the switch: the leader of the present term has
// claimed a link. An earlier leader's epoch is about to end.
func (s *Data) LinkUsable(sw string) bool {
	l, ok := s.Links.Get(s.Switches.At(sw).GetLink())
	return s.LinkUp(sw) && ok && l.Term >= s.Term
}

func (s *Data) Relayed(sw string) bool { return s.Switches.At(sw).GetRelayed() }

// Emulates reports whether Holdline provides attached data, treatments and recording for a switch
// itself, because the switch does not speak CSTA.
func (s *Data) Emulates(sw string) bool {
	protocol := s.Switches.At(sw).GetProtocol()
	return s.Level >= LevelControl && protocol != "" && protocol != "csta"
}

// MonitorsAll reports whether a switch's provisioned devices are monitored whether or not a client
// requests it: for its journal, or by its monitor_all setting.
func (s *Data) MonitorsAll(sw *fsmpb.Switch) bool {
	return s.HasJournal(sw.GetName()) || s.Level >= LevelMonitorAll && slices.ContainsFunc(sw.GetSettings(), func(o *fsmpb.Option) bool {
		return o.Name == "monitor_all" && o.Value == "true"
	})
}

func (t *Txn) EmitStatus(s *fsmpb.Switch, status, reason, device string) {
	t.Emit(&fsmpb.Record{Switch: s.Name, Kind: &fsmpb.Record_Status{Status: &fsmpb.StatusChange{
		Status: status, Reason: reason, Link: s.Link, Epoch: s.Epoch, Device: device,
	}}})
}

func (s *Data) eventSeenChanged(old, h *fsmpb.Heard) {
	if h != nil {
		s.SeenByID.put(EventKey(h.Switch, h.Event), h.Seq)
	} else {
		s.SeenByID.delete(EventKey(old.Switch, old.Event))
	}
}

func EventKey(sw, event string) string { return sw + Sep + event }

// SpeaksCSTA reports whether a switch's protocol is CSTA.
func SpeaksCSTA(sw *fsmpb.Switch) bool { return sw.GetProtocol() == "" || sw.GetProtocol() == "csta" }

// RecordsOnlyShown reports whether the rules of LevelShownRecords apply to a switch.
func (s *Data) RecordsOnlyShown(sw string) bool {
	protocol := s.Switches.At(sw).GetProtocol()
	return s.Level >= LevelShownRecords && (protocol == "asterisk" || protocol == "freeswitch")
}

// ValueOf returns a setting of a switch or link; it is empty if the setting is absent.
func ValueOf(settings []*fsmpb.Option, name string) string {
	for _, o := range settings {
		if o.GetName() == name {
			return o.Value
		}
	}
	return ""
}
