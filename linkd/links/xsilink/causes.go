package xsilink

import (
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// BroadWorks orders events only per user, and a failover delays some of them by hundreds of
// milliseconds. Most changes of a call produce two events: the cause, for the user who acted, and
// an effect, for the user at the other end. An effect waits until its cause has been mapped, and the
// user's later events wait behind it. The facts of a call then do not depend on how the users'
// events were interleaved.

// The limits of that wait. The cause may never come, as when two phones ring at once.
const (
	causeWait    = 50 * time.Millisecond // from the effect's receipt
	failoverWait = time.Second           // from the claim, while events are redelivered; less than gapWait
)

// lacksCause reports whether an event of a device presupposes one of another device that is still to come.
func (vs *views) lacksCause(device string, data xsi.EventData) bool {
	switch e := data.(type) {
	case *xsi.CallEvent:
		return vs.callLacksCause(device, e)
	case *xsi.CallsRedirected: // a consultation rings before it is transferred
		return slices.ContainsFunc(e.Calls, func(c xsi.Call) bool { return vs.userHasYetToJoin(vs.deviceOf(c.RemoteParty), c.ExtTrackingID) })
	case *xsi.QueueEvent:
		return vs.entryLacksCause(device, e.Type, e.Entry.ExtTrackingID, e.Entry.RemoteParty, e.Entry.AnsweringUser)
	case *xsi.RoutePointEvent:
		return vs.entryLacksCause(device, e.Type, e.Entry.ExtTrackingID, e.Entry.RemoteParty, e.Entry.AnsweringUser)
	}
	return false
}

func (vs *views) callLacksCause(device string, e *xsi.CallEvent) bool {
	call, was := &e.Call, new(half)
	if v := vs.byDevice[device]; v != nil && v.half(call.CallID) != nil {
		was = v.half(call.CallID)
	}
	tracking, far := call.ExtTrackingID, vs.deviceOf(call.RemoteParty)
	toward := func(state ...xsi.CallState) func(*half) bool {
		return func(h *half) bool { return h.far == device && (len(state) == 0 || slices.Contains(state, h.state)) }
	}
	switch e.Type {
	case xsi.CallReceived:
		offeredBy := ""
		if call.ACD != nil {
			offeredBy = vs.device(call.ACD.UserID)
		}
		return call.Personality == xsi.Terminator && (vs.hasYetToJoin(offeredBy, tracking) || vs.arrivesEarly(tracking, far, device, offeredBy))
	case xsi.CallAnswered:
		return (call.Personality != xsi.Terminator || was.answered) && vs.hasYetToAnswer(far, tracking)
	case xsi.CallWasHeld:
		return call.State == xsi.CallRemoteHeld && vs.stillHas(far, tracking, toward(xsi.CallActive))
	case xsi.CallRetrieved:
		return was.state == xsi.CallRemoteHeld && vs.stillHas(far, tracking, toward(xsi.CallHeld))
	case xsi.CallTransferred, xsi.CallForwarded:
		return was.far != far && vs.stillHas(was.far, was.tracking, toward())
	case xsi.CallWasReleased:
		cancelled := was.state == xsi.CallAlerting && was.personality == xsi.Originator && call.ReleasedBy != xsi.RemoteRelease
		return cancelled && vs.userHasYetToJoin(far, tracking) || call.ReleasedBy == xsi.RemoteRelease && vs.stillHas(far, tracking, toward())
	}
	return false
}

func (vs *views) entryLacksCause(queue string, typ xsi.EventType, tracking string, caller xsi.Party, agent string) bool {
	far := vs.deviceOf(caller)
	switch typ {
	case xsi.ACDCallAdded, xsi.RoutePointCallAdded:
		return vs.arrivesEarly(tracking, far, queue)
	case xsi.ACDCallAnsweredByAgent, xsi.RoutePointCallAnsweredByAgent:
		return vs.hasYetToAnswer(vs.device(agent), tracking)
	case xsi.ACDCallAbandoned, xsi.RoutePointCallAbandoned:
		return vs.stillHas(far, tracking, func(*half) bool { return true })
	}
	return false
}

// arrivesEarly reports whether a call reaches a device before its caller has dialled, or before it has
// left the user or queue that sent it on. stay lists the devices that need not leave.
func (vs *views) arrivesEarly(tracking, caller string, stay ...string) bool {
	hasCaller := func(p driver.Party) bool {
		return !slices.Contains(stay, p.Device) && vs.hasHalf(p.Device, tracking, func(h *half) bool { return h.far == caller })
	}
	return vs.userHasYetToJoin(caller, tracking) || slices.ContainsFunc(vs.o.liveCall(tracking).Parties, hasCaller)
}

// hasYetToJoin reports whether it is known that no event has shown a device in a call.
func (vs *views) hasYetToJoin(device, tracking string) bool {
	there, known := vs.hasPart(device, tracking)
	detached := func(h *half) bool { return h.goesBy(tracking) }
	return known && !there && !vs.byDevice[device].hasLeft(tracking) && !slices.ContainsFunc(vs.byDevice[device].halves, detached)
}

// userHasYetToJoin is hasYetToJoin for a far end, which may also be a queue that the call never enters.
func (vs *views) userHasYetToJoin(far, tracking string) bool {
	return vs.hasYetToJoin(far, tracking) && vs.o.kind(far) == person
}

func (vs *views) hasYetToAnswer(user, tracking string) bool {
	rings := func(h *half) bool { return h.personality == xsi.Terminator && !h.answered }
	return vs.userHasYetToJoin(user, tracking) || vs.stillHas(user, tracking, rings)
}

// hasHalf reports whether a subscribed device has a live half in a call that meets a condition.
func (vs *views) hasHalf(device, tracking string, is func(*half) bool) bool {
	v := vs.byDevice[device]
	return v != nil && vs.subs.tells(device) && slices.ContainsFunc(v.live(), func(h *half) bool { return h.goesBy(tracking) && is(h) })
}

// stillHas is hasHalf for a far end. A queue keeps a call that rings at an agent, so only a user counts.
func (vs *views) stillHas(far, tracking string, is func(*half) bool) bool {
	return vs.hasHalf(far, tracking, is) && vs.o.kind(far) == person
}

// blocked is a subscription whose next event waits for its cause.
type blocked struct {
	device string
	order  *ordering
}

// advance maps a subscription's events that are next in number, up to one that must wait for its cause.
// That may unblock other subscriptions.
func (i *inbox) advance(device string, o *ordering) {
	i.blocked = slices.DeleteFunc(i.blocked, func(b blocked) bool { return b.order == o })
	i.blocked = slices.Insert(i.blocked, 0, blocked{device, o})
	i.unblock()
}

// unblock maps waiting events until all that remain lack their cause or a predecessor.
func (i *inbox) unblock() {
	for n := 0; n < len(i.blocked) && i.Sink != nil; {
		b := i.blocked[n]
		a, ok := b.order.waiting[b.order.next()]
		switch {
		case !ok || i.orders[b.order.key] != b.order:
			i.blocked = slices.Delete(i.blocked, n, n+1)
		case i.waitsForCause(b, a):
			n++
		default:
			i.mapNext(b.device, b.order)
			n = 0
		}
	}
}

// waitsForCause reports whether an event must still wait, and then makes sure that the wait ends.
func (i *inbox) waitsForCause(b blocked, a arrival) bool {
	left := max(time.Until(a.at.Add(causeWait)), time.Until(i.ledAt.Add(failoverWait)))
	if left <= 0 || !i.views.lacksCause(b.device, a.event.Data) {
		return false
	}
	if !a.timed {
		a.timed = true
		b.order.waiting[b.order.next()] = a
		i.Go(func() {
			if i.Pause(left) {
				i.InTurn(i.unblock)
			}
		})
	}
	return true
}
