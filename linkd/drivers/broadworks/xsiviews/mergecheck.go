package xsiviews

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// Each party of a transfer or conference reports it on its own subscription. If one party's
// snapshot overtakes the others' events, the state has the call under both its old and its new
// tracking ID, and no later event ends the old one. So the parties are compared with the state at
// once, instead of at the next drift check.

// checkSoon has a device compared with the state.
func (vs *Views) checkSoon(device string) {
	if vs.byDevice[device] != nil {
		vs.merging[device] = false
	}
}

// CheckMergers returns the facts that request a snapshot of each such party that differs for the second time. Two calls
// must be much further apart than a commit takes.
func (vs *Views) CheckMergers() (facts []*fsmpb.Fact) {
	for device, differed := range vs.merging {
		switch {
		case !vs.differs(device):
			delete(vs.merging, device)
		case differed:
			delete(vs.merging, device)
			facts = append(facts, driver.ResyncFact(device, "the device's calls differ after a transfer or conference"))
		default:
			vs.merging[device] = true
		}
	}
	return facts
}
