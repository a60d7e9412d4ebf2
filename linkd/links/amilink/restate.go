package amilink

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
)

// A call that was drawn from Asterisk's lists may have changed during a gap, which the state learns
// only from the resync. A transfer or conference that comes first lists its parties' present states,
// and would change them without their events. So snapshots of the old calls precede it.
//
// Other connections do not produce these snapshots, so they are not numbered as parts of the event.

// restate produces snapshots of the stations in calls that are about to be transferred or conferenced,
// if one of the calls came from lists.
func (p *picture) restate(calls ...*call) {
	var devices []string
	listed := false
	for _, c := range calls {
		for _, x := range c.channels {
			listed = listed || x.listed
			if c.part(x.device) != nil && p.wanted(x.device) && !slices.Contains(devices, x.device) {
				devices = append(devices, x.device)
			}
		}
	}
	if !listed {
		return
	}
	for _, device := range devices {
		p.tell(driver.SnapshotFact(p.snapshot(device)))
	}
}

// forward sends the facts of events to the state. It omits a snapshot if the state has the event that
// it precedes from another connection, because the snapshot would undo that event.
func (c *Conn) forward(facts []*fsmpb.Fact) {
	outdated := make(map[*fsmpb.Fact]bool)
	next := ""
	for _, f := range slices.Backward(facts) {
		if f.GetDeviceSnapshot() == nil {
			next = f.Event
		} else if next != "" {
			outdated[f], _ = c.o.State.Heard(next)
		}
	}
	for _, f := range facts {
		if s := f.GetDeviceSnapshot(); s != nil {
			s.Began = c.Last()
		}
		if !outdated[f] {
			c.Tell(f)
		}
	}
}
