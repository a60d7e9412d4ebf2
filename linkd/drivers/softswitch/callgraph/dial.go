package callgraph

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Call set-up. A caller's first phase depends on its technology. A channel that was not dialled is
// therefore a caller from the first event that shows it in the dialplan: it calls in, is answered, dials
// or joins a queue.

// Create takes the creation of a channel in a context, at an extension. first means that no other
// channel has caused it.
func (g *Graph) Create(c *Channel, context, exten string, first bool) {
	if !c.InCall() {
		return
	}
	g.learn(c)
	g.expectLeg(c)
	c.Context = strings.Clone(context)
	if !c.IsCaller() {
		c.exten = Address(exten)
	}
	switch {
	case c.IsWire() && c.Phase == PhaseCalling:
		c.Call.Called = cmp.Or(c.Call.Called, c.exten)
	case c.Phase == PhaseCalling || c.Phase == PhaseUp && first:
		g.originates(c, exten)
	case c.IsWire() && first:
		g.noteOriginatedWire(c)
	}
}

// EnterPhase takes the change to the phase with which a channel was just seen. See Create for first.
func (g *Graph) EnterPhase(c *Channel, exten string, first bool) {
	g.EnterPhaseWithPeer(c, exten, "", first)
}

// EnterPhaseWithPeer is EnterPhase for a PBX that shows the number of the channel's connected line.
func (g *Graph) EnterPhaseWithPeer(c *Channel, exten, peer string, first bool) {
	if !c.InCall() {
		return
	}
	switch c.Phase {
	case PhaseCalling:
		g.originates(c, exten)
	case PhaseRinging:
		c.alerting = ringing
		g.update(c.Call, c.Device, c.Call.delivered())
	case PhaseUp:
		if first && !c.IsWire() {
			g.originates(c, exten)
		}
		if c.IsCaller() && !g.Wanted(c.Device) { // no application will be reported as its party
			g.begin(c.Call)
		}
		g.maybeAnsweredByDialplan(c, exten, peer)
	}
}

// originates makes a channel its call's caller, unless it was dialled or already has a role.
func (g *Graph) originates(c *Channel, exten string) {
	if c.IsWire() && c.Phase == PhaseUp && !c.HasAnswered() && c.Dialler != nil { // Dial has sent it on into the dialplan
		g.answers(c)
	}
	if c.IsWire() || c.WasDialled() && !c.isIdle() || c.isRinging() || c.Talks() {
		return
	}
	g.startTentatively(c.Call)
	c.becomeCaller()
	c.attendance, c.exten = attending, cmp.Or(c.exten, Address(exten))
	g.refresh(c.Call, detail{})
}

// presumeAnswer connects a dialled party that runs the dialplan. A dial that sends it there reports its own
// end from another thread.
func (g *Graph) presumeAnswer(c *Channel) {
	switch {
	case c.IsWire(), c.Phase != PhaseUp, c.isConnected():
	case g.isOrphan(c): // it outlives its caller after all
		c.answer()
		g.update(c.Call, c.Device, detail{})
	case c.Dialler != nil:
		g.answers(c)
	}
}

// EarlyMedia reports a dialled channel as alerting. Many carriers send 183 and no 180, and the channel's
// phase does not change.
func (g *Graph) EarlyMedia(c *Channel) {
	if c.InCall() && !c.IsWire() && !c.isRinging() {
		c.alerting = ringing
		w := c.Call.delivered()
		w.cause = cmp.Or(w.cause, "networkSignal")
		g.update(c.Call, c.Device, w)
	}
}

// delivered returns the details of a call's next Delivered.
func (c *Call) delivered() detail {
	for _, x := range c.Channels {
		if x.Queue != "" && !isForeign(x.Queue) {
			return detail{cause: "distributed", last: x.Queue}
		}
		if x.purpose == recallDial && !x.HasAnswered() && !x.IsAbandoned() {
			return detail{cause: "recall"}
		}
	}
	return detail{}
}

// RequestedFor notes that a client has requested a channel's call to a destination. Nothing else shows
// the destination before the call is on its way.
func (g *Graph) RequestedFor(c *Channel, destination string) {
	c.Call.Called, c.Call.requested = strings.Clone(destination), true
}

// Pair joins the two halves of a local pair.
func (g *Graph) Pair(one, two *Channel) {
	if one != nil && two != nil {
		one.Pair, two.Pair = two, one
		g.join(one, two)
	}
}

// reached sets the called party of a call that has none yet: the extension that the caller is at,
// else the device that it reaches. The first leg of an Originate goes to the caller itself.
func (c *Call) reached(exten, device string) {
	if !IsNumber(exten) {
		exten = device
	}
	if c.Called == "" && (!c.clicked || c.Caller() != nil) {
		c.Called = Address(exten)
	}
}

// Originate takes a dial by the PBX itself: of the party for which it makes a call, or a recall. line is
// the number that the dialled phone shows.
func (g *Graph) Originate(to *Channel, line string) {
	if !to.InCall() {
		return
	}
	to.MarkDialled()
	recalled := g.recall(to, line)
	if recalled {
		return
	}
	if !to.Call.requested && to.Call.Caller() == nil {
		to.Call.Called = "" // a local channel's extension is the caller's own number
	}
	to.Call.clicked = true
	if to.origin == alertedByPBX {
		to.Call.Calling = to.Device
	}
	g.refresh(to.Call, detail{})
}

// Fork puts a new channel into the call of the parties that have its name. They are the phones of one user,
// which the PBX itself calls together.
func (g *Graph) Fork(c *Channel) {
	for _, x := range g.ChannelsOf(c.Endpoint) {
		if x.Name == c.Name && !x.IsWire() {
			g.join(x, c)
		}
	}
}

// BeginDial takes a dial by a channel that is at an extension.
func (g *Graph) BeginDial(from, to *Channel, exten string) {
	if !to.InCall() {
		return
	}
	to.MarkDialled()
	if from.Call == nil { // it was transferred away, and yet it goes on
		g.enter(from, g.newCall(from.ID))
	}
	g.presumeAnswer(from)
	g.originates(from, exten)
	if g.splitsOff(from) {
		g.depart(from, g.newCall(to.ID))
	}
	g.locateDial(from, to)
	g.dialForCallBack(from, to, exten)
	if to.isAway() {
		to.Call.disownVariables()
	} else {
		from.Call.reached(exten, to.Device)
	}
	from.Call.dialsOut(from, to)
	g.proceed(from)
	g.leaveRoutePoint(from, partyOr(to.Device))
	g.leaveDialplan(from, partyOr(to.Device))
	g.forgetFailed(from.Call, detail{cause: "callForwardBusy", to: partyOr(to.Device)})
	to.Dialler, from.Call.ending = from, false
	g.keepLegsApart(to, from.Call)
	g.join(from, to)
	g.refresh(from.Call, from.Call.delivered())
	g.reportLeg(to)
}

// DialResult is the end of a dial. The zero value is a cancelled one.
type DialResult struct {
	Answered    bool
	Unconfirmed bool   // the party that has answered may still have to accept the call
	Forward     string // the number to which the phone has sent the call
	PickedUp    bool   // another phone has taken the call
	TimedOut    bool
	Failure     string // the ECMA-269 cause with which the party cannot be reached
}

// EndDial takes the end of a dial. from is nil for a dial by the PBX itself.
func (g *Graph) EndDial(from, to *Channel, r DialResult) {
	if !to.InCall() {
		return
	}
	to.dial = stateIf(!r.Answered, dialAbandoned)
	if r.TimedOut && to.refusal != "" { // a PBX may report a refusal, such as 404, as no answer
		r = DialResult{Failure: to.refusal}
	}
	switch {
	case r.Answered:
		if from.InCall() {
			if to.Call != from.Call { // a pickup without an event of its own: to was never dialled
				g.leaveDialplan(to, nil)
				to.Dialler = from
			}
			from.markTaken()
			g.join(to, from)
			if from.Queue == "" && r.Unconfirmed {
				return // only the bridge counts
			}
		}
		g.answers(to)
	case r.Forward != "" && !to.IsWire() && from != nil:
		w := detail{cause: "callForwardImmediate", to: party(strings.Clone(r.Forward))}
		if to.Call.Part(to.Device) == nil { // it never rang
			g.report(to.Call, fsmpb.EventType_DIVERTED, to.Device, w)
		}
		g.drop(to, w)
	case r.PickedUp:
		by := cmp.Or(to.Call.Find(func(x *Channel) bool { return x.Phase == PhaseUp && !x.Talks() }), new(Channel))
		g.drop(to, detail{cause: "callPickup", to: partyOr(by.Device)})
	case r.TimedOut && g.timedOut(from, to):
		g.drop(to, detail{cause: "callNotAnswered", to: partyOr("")})
	case r.Failure != "" && !to.IsWire() && !g.mayRingElsewhere(to):
		to.failed = r.Failure
		g.update(to.Call, to.Device, detail{cause: to.failed})
	}
}

// mayRingElsewhere reports whether another endpoint of a channel's DN was dialled, and has not responded yet.
func (g *Graph) mayRingElsewhere(c *Channel) bool {
	isPending := func(x *Channel) bool {
		return x.Device == c.Device && x.WasDialled() && !x.IsAbandoned() && x.state() == fsmpb.ConnectionState_NULL
	}
	return c.IsPhone() && c.Call.Find(isPending) != nil
}

// timedOut reports whether a caller's own Dial has given up on a ringing phone. That must not wait for
// the phone's Hangup, which races with the dialplan's next step and would make it look like a cancel.
func (g *Graph) timedOut(from, to *Channel) bool {
	if from == nil || from.Call != to.Call || from.IsWire() || to.IsWire() {
		return false
	}
	return from.IsCaller() && !from.IsHangingUp() && from.Queue == "" && to.isRinging() && len(to.Call.Talking("")) == 1
}

// alertBeforeAnswer reports the Delivered of a phone that answers without having rung.
func (g *Graph) alertBeforeAnswer(c *Channel) {
	switch {
	case c.IsWire(), !c.WasDialled():
	case c.isRinging(), c.isConnected(), c.isIdle(), g.isOrphan(c):
	case c.Call.alone(c) && c.origin != alertedByPBX: // it is about to make the call
	case c.IsPhone(), g.Wanted(c.Device):
		c.alerting = ringing
		g.update(c.Call, c.Device, c.Call.delivered())
	}
}

// answers connects a called channel, unless it must still confirm.
func (g *Graph) answers(c *Channel) {
	g.alertBeforeAnswer(c)
	if !c.IsWire() && c.WasDialled() && c.awaits == nil {
		c.awaits = c.screener()
	}
	if c.awaits != nil || g.isOrphan(c) {
		return
	}
	if c.Call.clicked && c.Call.alone(c) && !c.IsWire() {
		c.becomeCaller() // its call goes out from here
		c.Call.Calling = c.Device
	}
	if c.offer == noOpenOffer && (!c.Talks() || g.awaitsCustomer(c.Call)) && g.answersForQueue(c) {
		c.offer = announcing
	}
	c.answer()
	c.attendance = attending
	g.confirm(c)
	for _, x := range c.Call.Channels {
		if x.Device == c.Device && !c.IsWire() && !x.Talks() && x.Dialler == c.Dialler {
			x.connection = released // the DN's other endpoints stop ringing, however late their Hangup comes
		}
	}
	g.update(c.Call, c.Device, detail{})
	if !c.IsWire() {
		g.forgetFailed(c.Call, detail{cause: "busy"}) // who rang with it
	}
}

// drop takes a channel out of its call though it lives on for a moment.
func (g *Graph) drop(c *Channel, w detail) {
	from := c.Call
	g.enter(c, nil)
	g.update(from, c.Device, w)
}

// forgetFailed clears the failed connections of a call that goes on to another party.
func (g *Graph) forgetFailed(c *Call, w detail) {
	for _, x := range slices.Clone(c.Parts) {
		if x.kept && x.State == fsmpb.ConnectionState_FAIL {
			x.kept = false
			g.update(c, x.Device, w)
		}
	}
}

// Source returns the channel whose Dial or Queue makes c ring, through any local pairs.
func (c *Channel) Source() *Channel {
	x := c.Dialler
	for range c.Call.Members() { // bounds the walk
		if x == nil || x.Queue != "" && !x.IsWire() || x.Pair == nil || x.Pair.Dialler == nil || x.Pair.HasAnswered() {
			break
		}
		x = x.Pair.Dialler
	}
	return x
}
