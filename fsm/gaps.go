package fsm

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/links/gaps"
)

// GapOfFailover is the cause of a gap that began with a change of leader.
const GapOfFailover = gaps.CauseFailover

// ClientLostEvents is the name of the alarm for a loss that only one client has.
const ClientLostEvents = admin.ClientLostEvents

// Gaps returns the periods in which events of a switch may have been lost, oldest first. Below state.LevelGapList
// they are the outages of its journal. They omit LocalGaps. The caller must not change them.
func (s *State) Gaps(sw string) []*fsmpb.Outage {
	if l, ok := dataOf(s).GapLists.Get(sw); ok {
		return l.Gaps
	}
	return dataOf(s).Journals.At(sw).GetOutages()
}

// LocalGaps returns the periods of a switch's last stuck calls and harmless restarts of monitors. They have
// caused no messagesLost, are no outages, and can overlap any gap. The caller must not change them.
func (s *State) LocalGaps(sw string) []*fsmpb.Outage { return dataOf(s).GapLists.At(sw).GetLocal() }
