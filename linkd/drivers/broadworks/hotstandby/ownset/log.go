package ownset

import (
	"strings"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/pairing"
	"github.com/holdline/holdline/transport/xsi"
)

// This file has all that the active link passes to the Sets, through the Raft log.

// evictedKey is the note with the ID of the last subscription that the active link has taken from a standby.
const evictedKey = "evicted"

// BreakFact ends the standbys' cover of a device. It must precede any event that does not continue the Raft log.
func BreakFact(device string) *fsmpb.Fact { return &fsmpb.Fact{Target: device, TextSum: unpairable} }

// BarrierFact is the active link's barrier for a device in a round. With an empty device, it ends the round.
func BarrierFact(round uint64, device string) *fsmpb.Fact {
	return &fsmpb.Fact{Target: device, Body: &fsmpb.Fact_Probe{Probe: &fsmpb.Probe{Round: round}}}
}

// EvictionFact reports that the active link has deleted a standby's subscription.
func EvictionFact(id string) *fsmpb.Fact {
	return &fsmpb.Fact{Notes: []*fsmpb.Note{{Key: evictedKey, Value: []byte(id)}}}
}

const doNotDisturb = "doNotDisturb"

// settings has the pairing.Event.Setting of received events. A forwarding's is its type in facts.
var settings = map[xsi.EventType]string{
	xsi.DoNotDisturb:           doNotDisturb,
	xsi.CallForwardingAlways:   "forwardImmediate",
	xsi.CallForwardingBusy:     "forwardBusy",
	xsi.CallForwardingNoAnswer: "forwardNoAns",
}

// settingOf returns that of a committed event.
func settingOf(f *fsmpb.Fact) string {
	if f.GetFeature().GetType() == fsmpb.EventType_DO_NOT_DISTURB {
		return doNotDisturb
	}
	return f.GetFeature().GetForward().GetType()
}

// applied takes a fact of the switch, or nil for a Raft snapshot.
func (s *Set) applied(f *fsmpb.Fact) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if f == nil {
		s.targetsLoaded = false
		s.breakAll()
		return
	}
	for _, n := range f.Notes {
		s.applyNote(n)
	}
	s.advanceRound(f)
	if d := s.devices[f.Target]; d != nil && f.GetProbe() == nil {
		s.applyEvent(d, f)
	}
}

func (s *Set) breakAll() {
	for _, d := range s.devices {
		d.pairs.Break()
	}
}

func (s *Set) applyNote(n *fsmpb.Note) {
	if name, ok := strings.CutPrefix(n.Key, targetKey); ok {
		s.setTarget(name, decodeTarget(string(n.Value)))
	}
	if n.Key == evictedKey {
		s.ended(string(n.Value))
	}
}

func (s *Set) applyEvent(d *device, f *fsmpb.Fact) {
	switch {
	case f.TextSum == unpairable, f.Restarted:
		d.pairs.Break()
		d.partial = nil
	case f.TextSum == uncounted:
	case !f.Last:
		d.partial = f
	default:
		if d.partial.GetEvent() == f.Event {
			d.partial = nil
		}
		outcome := d.pairs.Committed(pairing.Event[counted]{Sum: f.TextSum, Setting: settingOf(f), Value: counted{at: time.Now(), fact: f}})
		s.noteOutcome(d, outcome)
	}
}
