package standbyproof

import (
	"context"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/placement"
)

// redelivery is the proof for a switch that resends an event, on any connection, until it is
// acknowledged. A standby has nothing to keep or to wait for. The state machine drops duplicates by
// their event IDs, and the driver reports the gaps in its switch's sequence numbers.
type redelivery struct{ link Link }

func newRedelivery(l Link) Continuity {
	if !l.Conn.Redelivers() {
		return nil
	}
	return redelivery{l}
}

func (r redelivery) Covered(v *fsm.State) (int, bool) { return v.Census(r.link.Switch).Monitored, true }

// Continues is true only for the link in use. Any other would do as well, but none is a reason not to
// wait for a better one.
func (r redelivery) Continues(v *fsm.State) bool {
	sw, _ := v.Switch(r.link.Switch)
	return sw.GetLink() == r.link.Name
}

func (redelivery) Traits() Traits                                 { return Traits{} }
func (redelivery) Describe(*fsm.State, *placement.Path, bool)     {}
func (redelivery) Violations(*fsm.State) []Violation              { return nil }
func (redelivery) Eventless(*fsm.State) bool                      { return false }
func (redelivery) Differs() bool                                  { return false }
func (redelivery) Mark(*fsm.State) *fsmpb.LinkReport              { return nil }
func (redelivery) Missing() []*fsmpb.Fact                         { return nil }
func (redelivery) Start(context.Context, bool)                    {}
func (redelivery) Keep(*fsmpb.Fact) (kept, full bool)             { return false, false }
func (redelivery) KeepUnread(driver.RawEvent) bool                { return false }
func (redelivery) Unheard(time.Time) int                          { return 0 }
func (redelivery) Sweep(*fsm.State) uint64                        { return 0 }
func (redelivery) NeedsOverlap() bool                             { return false }
func (redelivery) Unsettled() bool                                { return false }
func (redelivery) MayLose(*fsm.State, Claim, placement.Path) bool { return false }
func (redelivery) Open(*fsm.State, Claim) Opening                 { return Opening{} }
func (redelivery) Judge(f *fsmpb.Fact) (before, fact *fsmpb.Fact) { return nil, f }
func (redelivery) Fence()                                         {}
