package callgraph

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// BlindTransfer takes a channel's transfer of its call to an extension.
func (g *Graph) BlindTransfer(c *Channel, exten string) {
	if c.InCall() && !g.isTransferring(c) {
		g.presumeTransfer(c) // which can take c out of its call
	}
	if !c.InCall() {
		return
	}
	defer g.meetArrivals(g.arrivalsWith(c))
	call, to := c.Call, c.Call.shownTarget(strings.Clone(exten))
	g.restate(call)
	g.leave(call, c.Device)
	g.report(call, fsmpb.EventType_TRANSFERRED, c.Device, detail{cause: "singleStepTransfer", more: func(e *fsmpb.CallEvent) {
		e.Other, e.Connections = party(to), call.items(nil)
	}})
	if !c.IsForeign() || call.isHidden() {
		call.Called, call.exit = to, ""
	}
	g.locateTransferees(call, c)
	g.endIfEmpty(call) // the transferred party may have left it already
}

// Conference joins the two calls of a consulting party, which stays. one is its channel in the held call
// and two that in the consultation. They may be the same.
func (g *Graph) Conference(one, two *Channel) {
	defer g.meetArrivals(g.arrivalsWith(one, two))
	if first, second := g.endConsultation(one, two, true); first != nil {
		g.confer(first, second, two.Device)
	}
}

// AttendedTransfer is conference for a consulting party that leaves. If the consultation has only reached
// an application, successor is the transferred channel that takes its place there.
func (g *Graph) AttendedTransfer(one, two, successor *Channel) {
	defer g.meetArrivals(g.arrivalsWith(one, two))
	first, second := g.endConsultation(one, two, false)
	if first == nil {
		return
	}
	device := two.Device
	if successor != nil {
		g.succeed(successor, two)
	}
	if one == two && len(second.Talking(device)) == 0 {
		one.recalls = first.Name
	}
	g.restate(first, second)
	g.leave(first, device)
	g.leave(second, device)
	if isForeign(device) {
		merged := g.mergeBeyond(first, second)
		if one.recalls != "" {
			one.recalls = merged.Name
		}
		return
	}
	far := ""
	if len(second.Parts) > 0 {
		far = second.Parts[0].Device
	}
	old := &fsmpb.SwitchConn{Call: second.Name, Device: device}
	items := g.merge(first, second)
	g.report(first, fsmpb.EventType_TRANSFERRED, device, detail{cause: "transfer", more: func(e *fsmpb.CallEvent) {
		e.Other, e.SecondaryOld, e.Connections = partyOr(first.Shown(far)), old, items
	}})
	g.settleHangUps(first, second)
}

// endConsultation returns the call that survives a transfer or conference, and the other one; nil if
// the channels are not in two calls.
func (g *Graph) endConsultation(one, two *Channel, stays bool) (first, second *Call) {
	if one == nil || two == nil {
		return nil, nil
	}
	if first, second = one.Call, two.Call; one == two {
		first = g.HeldCall(one)
	}
	if first == nil || second == nil || first == second {
		return nil, nil
	}
	if x := first.Part(two.Device); x != nil && stays {
		x.kept = false
	}
	if one == two {
		if one.IsSwapped() { // the original call keeps its ID and its data
			first, second = second, first
		}
		one.consultation = singleCall
	}
	return first, second
}

// succeed gives a transferee the place of the transferer's channel in its application.
func (g *Graph) succeed(transferee, c *Channel) {
	for _, x := range c.Call.Members() {
		if x.Dialler == c {
			x.Dialler = transferee
		}
	}
	g.setQueue(transferee, c.Queue)
	transferee.App, transferee.Visit, transferee.queueStep = c.App, c.Visit, ""
	transferee.forgetTaken()
	hasJustAnswered := func(x *Channel) bool { return x.Dialler == transferee && x.HasAnswered() && x.Bridge == "" }
	if slices.ContainsFunc(transferee.Call.Members(), hasJustAnswered) {
		transferee.markTaken() // the answer has overtaken the transfer's event
	}
	transferee.dialplan = c.dialplan
	g.setQueue(c, "")
	c.App, c.Visit, c.successor = "", nil, transferee
	if bridge := c.Bridge; bridge != "" { // the consultation was answered during the transfer
		g.removeFromBridge(c)
		g.addToBridge(transferee, bridge)
	}
}

// confer makes one call of two, in which all go on.
func (g *Graph) confer(first, second *Call, device string) {
	if isForeign(device) || first.isHidden() || second.isHidden() {
		g.mergeBeyond(first, second)
		return
	}
	g.begin(first)
	g.restate(first, second)
	joins := ""
	for _, x := range second.Parts {
		if x.Device != device {
			joins = x.Device
		}
	}
	old := &fsmpb.SwitchConn{Call: second.Name, Device: device}
	items := g.merge(first, second)
	g.report(first, fsmpb.EventType_CONFERENCED, device, detail{cause: "conference", more: func(e *fsmpb.CallEvent) {
		e.Other, e.SecondaryOld, e.Connections = partyOr(first.Shown(joins)), old, items
	}})
}

// merge makes one call of two, and lists who is in it and where they were before. An event that
// follows says so.
func (g *Graph) merge(first, second *Call) []*fsmpb.ListItem {
	g.mergeOuter(first, second)
	was := make(map[string]*fsmpb.SwitchConn)
	for _, x := range second.shownParts() {
		was[x.Device] = &fsmpb.SwitchConn{Call: second.Name, Device: x.Device}
	}
	for _, x := range second.Channels {
		if x.Talks() && x.collides(first) {
			was[x.distinct()] = was[x.Device]
			g.setDevice(x, x.distinct())
		}
	}
	for _, x := range first.Parts {
		delete(was, x.Device)
	}
	parts := slices.Clone(second.Parts)
	g.absorb(first, second)
	for _, x := range parts {
		if first.Part(x.Device) == nil {
			g.addPart(first, x)
		}
	}
	for _, x := range first.Parts {
		x.State = first.state(x.Device)
	}
	g.removeParts(first, func(x *Part) bool { return x.State == fsmpb.ConnectionState_NULL })
	g.settleLater(first)
	return first.items(was)
}

// items lists the parts of a call. was has the earlier connections of those that came from another call.
func (c *Call) items(was map[string]*fsmpb.SwitchConn) (list []*fsmpb.ListItem) {
	for _, x := range c.shownParts() {
		list = append(list, &fsmpb.ListItem{
			NewConnection: &fsmpb.SwitchConn{Call: c.Name, Device: x.Device}, OldConnection: cmp.Or(was[x.Device], &fsmpb.SwitchConn{Call: c.Name, Device: x.Device}),
			Endpoint: party(x.Device), State: x.State, HasState: true,
		})
	}
	return list
}

// leave takes all that a device has in a call out of it; an event that follows says so.
func (g *Graph) leave(c *Call, device string) {
	g.end(c, device)
	g.settleLater(c)
	outerStays := isForeign(device) && c.HasOuterParty()
	if c.Calling == device && len(c.Parts) > 0 && !outerStays {
		c.Calling = c.Parts[0].Device
	}
	for _, x := range slices.Clone(c.Channels) {
		if x.Device == device {
			c.Channels = slices.DeleteFunc(c.Channels, func(y *Channel) bool { return y == x })
			g.changed.channel(x)
			x.Call = nil
		}
	}
}

// A call that was loaded from the PBX's lists may have changed during a gap, which the state learns
// only from the resync. A transfer or conference that comes first lists its parties' present states,
// and would change them without their events. So snapshots of the old calls precede it.
//
// Other connections do not produce these snapshots, so they are not numbered as parts of the event.

// restate produces snapshots of the stations in calls that are about to be transferred or conferenced,
// if one of the calls came from lists.
func (g *Graph) restate(calls ...*Call) {
	var devices []string
	listed := false
	for _, c := range calls {
		for _, x := range c.Channels {
			listed = listed || x.IsListed()
			if c.Part(x.Device) != nil && g.Wanted(x.Device) && !slices.Contains(devices, x.Device) {
				devices = append(devices, x.Device)
			}
		}
	}
	if !listed {
		return
	}
	for _, device := range devices {
		g.Emit(driver.SnapshotFact(g.Snapshot(device)))
	}
}
