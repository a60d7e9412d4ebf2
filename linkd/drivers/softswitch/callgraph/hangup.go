package callgraph

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Call clearing. Each channel's thread sends its own Hangup, so their order does not show which party
// hung up. The order of the hangup requests does, and connections are cleared in that order.

// failures are the causes (Q.850) that mean an unreachable destination, and their names in ECMA-269.
var failures = map[int]string{
	1: "destNotObtainable", 3: "destNotObtainable", 17: "busy", 20: "destOutOfOrder", 27: "destOutOfOrder", 28: "destNotObtainable",
	34: "networkCongestion", 38: "networkOutOfOrder", 42: "networkCongestion",
}

// Failure returns the ECMA-269 cause for a Q.850 cause of an unreachable destination; empty for any other.
func Failure(q850 int) string { return failures[q850] }

// RequestHangup takes a channel's request to hang up with a Q.850 cause. up means that it was answered.
func (g *Graph) RequestHangup(c *Channel, q850 int, up bool) {
	if c == nil {
		return
	}
	g.noteHangupRequest(c)
	if !c.Talks() { // a quick refusal can overtake the start of its dial
		c.refusal = failures[q850]
	}
	cause, called := failures[q850], g.Resolve(c.exten)
	switch {
	case c.isAway():
		called = foreignDevice(dialplanDevice)
	case c.IsForeign() && c.InCall(): // it has dialled exten in its own tenant's numbering
		called = g.Resolve(c.Call.Called)
	}
	foreign := c.ofOtherTenant()
	if c.Call == nil || !c.IsCaller() || foreign || cause == "" || called == "" || len(c.Call.Parts) > 1 || up {
		return
	}
	g.failUnreached(c.Call, called, cause)
}

// failUnreached reports Failed for a called party that the call has no channel to.
func (g *Graph) failUnreached(c *Call, called, cause string) {
	if c.Part(called) == nil {
		g.addPart(c, &Part{Device: called, State: fsmpb.ConnectionState_FAIL, kept: true})
		g.report(c, fsmpb.EventType_FAILED, called, detail{cause: cause})
	}
}

// levelFailedConsultations is the feature level from which a consultation that its dialplan rejects has a Failed event.
const levelFailedConsultations = 19

// FailConsultation precedes the Hangup of a channel with a Q.850 cause. If that is the local channel which a
// consulting phone has dialled, the cause is the dialplan's. The phone's own channel outlives it, and never shows it.
func (g *Graph) FailConsultation(c *Channel, q850 int) {
	isConsultation := c.InCall() && c.IsWire() && c.Dialler.InCall() && g.HeldCall(c.Dialler) != nil
	if !isConsultation || !g.at(levelFailedConsultations) {
		return
	}
	reachedParty := c.HasAnswered() || len(c.Call.Parts) > 1
	cause, called := failures[q850], g.Resolve(c.Call.Called)
	if !reachedParty && cause != "" && called != "" {
		g.failUnreached(c.Call, called, cause)
	}
}

// EndDialplan takes the end of a channel's dialplan, which follows whichever party hung up. A channel
// that a command has hung up makes no request, and is recognised by having left its bridge first.
func (g *Graph) EndDialplan(c *Channel) {
	switch {
	case c == nil:
	case c.departure != leftPeer || c.Call == nil || c.Call.ending:
		c.life = hangingUp
	default:
		g.noteHangupRequest(c)
	}
	if c != nil && c.isReleasedCaller() {
		g.settleExit(c) // an h extension can delay its Hangup
	}
}

// noteHangupRequest gives a channel its place among those of its call that asked to hang up.
func (g *Graph) noteHangupRequest(c *Channel) {
	g.beginRecord(c.Call) // the request can overtake the reason for its exit from a queue
	last := 0
	for _, x := range c.Call.Members() {
		last = max(last, x.request)
	}
	c.requestHangup(last)
	if c.Call != nil && c.Talks() && !c.IsListener() {
		c.Call.ending = true
	}
}

// releaseBefore clears the parties of c's call that asked to hang up before c did.
func (g *Graph) releaseBefore(c *Channel) {
	var first []*Channel
	for _, x := range c.Call.Members() {
		if x != c && x.Talks() && x.hungUpBefore(&c.clearing) {
			first = append(first, x)
		}
	}
	slices.SortFunc(first, func(a, b *Channel) int { return cmp.Compare(a.request, b.request) })
	for _, x := range first {
		g.release(x)
	}
}

// release clears the connection of a channel ahead of its Hangup.
func (g *Graph) release(c *Channel) {
	c.connection = released
	g.update(c.Call, c.Device, detail{})
}

// clearings are ECMA-269's words for the causes (Q.850) of a channel's end.
var clearings = map[int]string{17: "busy", 18: "callNotAnswered", 19: "callNotAnswered", answeredElsewhere: "callPickup"}

// answeredElsewhere is the cause for phones that rang with others, of which one was answered.
const answeredElsewhere = 26

// overFor is how long events may come that name a channel after its end.
const overFor = 10 * time.Second

// Hangup takes the end of a channel, with its Q.850 cause.
func (g *Graph) Hangup(c *Channel, q850 int) {
	if c == nil {
		return
	}
	if c.Talks() {
		g.presumeTransfer(c)
		defer g.meetArrivals(g.arrivalsWith(c))
	}
	g.proceed(c)
	if c.hasHungUp() {
		g.noteHangupRequest(c) // a command makes none
	}
	g.endRecording(c)
	g.removeChannel(c)
	g.rememberEnded(c)
	g.removeFromBridge(c)
	g.agentLeaves(c)
	if o := g.HeldCall(c); o != nil { // which waits in vain
		o.Part(c.Device).kept = false
		g.update(o, c.Device, detail{})
	}
	of := c.Call
	if of == nil {
		return
	}
	if !c.IsWire() || c.App != "" {
		g.releaseBefore(c)
	}
	if c.request == 0 { // the application hung up
		g.leaveDialplan(c, nil)
		g.dismissCaller(c, q850)
	}
	w := detail{cause: clearings[q850], to: g.goesTo(c)}
	switch {
	case q850 == answeredElsewhere: // which may precede the answer
		w.to = nil
	case w.to != nil && w.cause == "":
		w.cause = "redirected"
	}
	if x := of.Part(c.Device); c.failed != "" && x != nil && of.Caller() != nil && len(of.Talking(c.Device)) < 2 {
		x.kept = true // until its caller has heard it
	}
	g.leaveCall(c, w)
	g.freeLastLine(of)
}

// dismissCaller clears an external caller whose call the dialplan ends before it has reached anything.
// The cause tells applications that the caller did not give up.
func (g *Graph) dismissCaller(c *Channel, q850 int) {
	if of := c.Call; of.followed && of.via == "" && !of.clicked && c.IsCaller() && c.isExternal() && len(of.Parts)+len(of.left) == 1 {
		c.connection = released
		g.update(of, c.Device, detail{cause: cmp.Or(failures[q850], "callNotAnswered")})
	}
}

// leaveCall takes a channel out of its call, with the queue or application that it is in.
func (g *Graph) leaveCall(c *Channel, w detail) {
	of, queue, app := c.Call, c.Queue, c.App
	g.setQueue(c, "")
	c.App, c.Visit = "", nil
	if len(of.Channels) == 1 && c.failed == "" && cmp.Or(queue, app) != "" { // the call ends with its last channel
		c.connection = released
		g.update(of, c.Device, w)
	}
	g.enter(c, nil)
	g.update(of, c.Device, w)
	g.update(of, queue, detail{})
	g.update(of, app, detail{})
}

// replaceGoneCaller precedes the event by which a call returns to a monitored device. The state takes a new
// call's caller for one of its parties, and no event would clear one that has left.
func (g *Graph) replaceGoneCaller(c *Call, device string) {
	hasLeft := c.Part(c.Calling) == nil && slices.Contains(c.left, c.Calling)
	if !hasLeft || !g.Wanted(c.Calling) {
		return
	}
	if other := slices.IndexFunc(c.Parts, func(x *Part) bool { return x.Device != device }); other >= 0 {
		c.Calling = c.Parts[other].Device
	}
}

// goesTo returns where a call continues without a called party; nil if it ends with that party.
func (g *Graph) goesTo(c *Channel) *fsmpb.Party {
	if c.Call.parked != "" {
		return party(c.Call.parked)
	}
	if c.IsCaller() || c.IsHangingUp() || c.HasAnswered() && c.Call.ending {
		return nil
	}
	if c.departure == leftPeer {
		return nil // a command has hung it up: a redirected peer would have left their bridge first
	}
	others := c.Call.Talking(c.Device)
	for _, x := range c.Call.Channels {
		switch {
		case x == c || x.IsWire() || x.IsHangingUp() || x.Device == c.Device:
		case x.hasHungUp(): // a client has cleared it, and its own events are late
		case x.Queue != "":
			return party(x.Queue)
		case x.IsCaller() && len(others) == 1, x.HasAnswered() && len(others) == 1:
			return partyOr("") // it is alone, and lives on
		}
	}
	return nil
}

// agentWaits handles a phone that stays off hook between calls. While it waits in the
// agents' holding bridge it is in no call.
func (g *Graph) agentWaits(c *Channel) {
	if c.Call != nil {
		g.releaseBefore(c)
		g.leaveCall(c, detail{})
	}
	g.agentLeaves(c)
	c.standBy()
	c.dropHold()
	c.connection = reported
}
