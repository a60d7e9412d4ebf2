package xsilink

import (
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
)

// Each party of a transfer or conference reports it on its own subscription. If one party's
// snapshot overtakes the others' events, the state has the call under both its old and its new
// tracking ID, and no later event ends the old one. So the parties are compared with the state at
// once, instead of at the next drift check.

// mergeCheckEvery is far longer than a fact takes to be applied.
const mergeCheckEvery = 300 * time.Millisecond

// checkSoon has a device compared with the state.
func (vs *views) checkSoon(device string) {
	if vs.byDevice[device] != nil {
		vs.merging[device] = false
	}
}

// watchMergers runs checkMergers until the connection ends.
func (vs *views) watchMergers() {
	for range vs.Every(mergeCheckEvery) {
		vs.InTurn(vs.checkMergers)
	}
}

// checkMergers asks for a snapshot of each noted device that differs for the second time.
func (vs *views) checkMergers() {
	for device, differed := range vs.merging {
		switch {
		case !vs.differs(device):
			delete(vs.merging, device)
		case differed:
			delete(vs.merging, device)
			vs.Tell(driver.LostFact(device, "the device's calls differ after a transfer or conference"))
		default:
			vs.merging[device] = true
		}
	}
}
