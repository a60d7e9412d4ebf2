package broadworks

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

func inCall(tracking string) func(*xsi.Call) { return func(c *xsi.Call) { c.ExtTrackingID = tracking } }

// ofConsultation moves an event to the user's half of the call y.
func ofConsultation(c *xsi.Call) { c.CallID, c.ExtTrackingID = c.CallID+"y", "y" }

// consultation follows internalCall: 1001 holds 1000, and talks to 1002.
var consultation = []userEvent{
	at("1001", xsi.CallWasHeld, xsi.Terminator, xsi.CallHeld, "1000"),
	at("1000", xsi.CallWasHeld, xsi.Originator, xsi.CallRemoteHeld, "1001"),
	at("1001", xsi.CallOriginated, xsi.Originator, xsi.CallAlerting, "1002", ofConsultation),
	ringing("1002", "1001", ofConsultation),
	at("1002", xsi.CallAnswered, xsi.Terminator, xsi.CallActive, "1001", ofConsultation, answeredAt(2)),
	at("1001", xsi.CallAnswered, xsi.Originator, xsi.CallActive, "1002", ofConsultation, answeredAt(2)),
}

// transferOfConsultation is 1001's event when it joins 1000 with 1002.
var transferOfConsultation = userEvent{"1001", &xsi.CallsRedirected{Calls: []xsi.Call{
	call("1001x", "x", xsi.Terminator, xsi.CallDetached, "1000"), call("1001xy", "y", xsi.Originator, xsi.CallDetached, "1002"),
}}}

// transferredCall makes the events of 1000 and 1002 after the transfer. It is their call's tracking ID.
type transferredCall string

func (id transferredCall) caller(typ xsi.EventType, s xsi.CallState, changes ...func(*xsi.Call)) userEvent {
	return at("1000", typ, xsi.Originator, s, "1002", append(changes, inCall(string(id)))...)
}

func (id transferredCall) target(typ xsi.EventType, s xsi.CallState, changes ...func(*xsi.Call)) userEvent {
	return at("1002", typ, xsi.Terminator, s, "1000", append(changes, ofConsultation, inCall(string(id)))...)
}

// factsWithLag returns the facts of some events after others, with one user's a second late.
func factsWithLag(t *testing.T, before, events []userEvent, lagging string) (byMode []string) {
	isLate := func(e userEvent) bool { return e.user == lagging }
	withLagRig(t, func(r *lagRig) {
		r.receive(before...)
		r.gaps()
		r.receive(slices.DeleteFunc(slices.Clone(events), isLate)...)
		time.Sleep(time.Second)
		r.receive(slices.DeleteFunc(slices.Clone(events), func(e userEvent) bool { return !isLate(e) })...)
		var facts []string
		r.c.WithEventLock(func() { facts = strings.Split(r.Take(), "; ") })
		for i, fact := range facts {
			if strings.HasPrefix(fact, "callinformation") { // the two reports of a transfer have no order
				facts[i] = "callinformation"
			}
		}
		byMode = append(byMode, strings.Join(slices.DeleteFunc(facts, func(f string) bool { return f == "" }), "; "))
	})
	return byMode
}

func TestStepAfterATransferDoesNotDependOnAUsersLag(t *testing.T) {
	const released = xsi.CallWasReleased
	before := slices.Concat(internalCall, consultation, []userEvent{transferOfConsultation})
	for _, id := range []transferredCall{"x", "y", "z"} {
		reports := []userEvent{id.caller(xsi.CallTransferred, xsi.CallActive), id.target(xsi.CallTransferred, xsi.CallActive)}
		for name, steps := range map[string][]userEvent{
			"the caller hangs up": {id.caller(released, xsi.CallReleased), id.target(released, xsi.CallReleased, byFarEnd)},
			"the target hangs up": {id.target(released, xsi.CallReleased), id.caller(released, xsi.CallReleased, byFarEnd)},
			"the caller holds": {
				id.caller(xsi.CallWasHeld, xsi.CallHeld), id.target(xsi.CallWasHeld, xsi.CallRemoteHeld),
				id.target(released, xsi.CallReleased), id.caller(released, xsi.CallReleased, byFarEnd),
			},
		} {
			t.Run(name+" in call "+string(id), func(t *testing.T) {
				events := slices.Concat(reports, steps)
				want := factsWithLag(t, before, events, "")
				for _, lagging := range []string{"1000", "1002"} {
					if got := factsWithLag(t, before, events, lagging); !slices.Equal(got, want) {
						t.Errorf("a lag of %s gives\n%q\nwant\n%q", lagging, got, want)
					}
				}
			})
		}
	}
}

func TestHangUpAfterABlindTransferAwaitsTheCaller(t *testing.T) {
	detached := call("1001x", "x", xsi.Terminator, xsi.CallDetached, "1000")
	detached.Redirect = &xsi.Redirect{Reason: xsi.RedirectTransfer, Address: xsi.Address{URI: "tel:1002"}}
	withLagRig(t, func(r *lagRig) {
		r.receive(internalCall...)
		r.receive(userEvent{"1001", &xsi.CallsRedirected{Calls: []xsi.Call{detached}}}, ringing("1002", "1000"))
		r.wantWait(at("1002", xsi.CallAnswered, xsi.Terminator, xsi.CallActive, "1000", answeredAt(2)), xsiintake.CauseWait)
		r.wantWait(at("1002", xsi.CallWasReleased, xsi.Terminator, xsi.CallReleased, "1000", byFarEnd), xsiintake.CertainWait)
	})
}

// Otherwise the target's late ringing would begin a new call from a user who has hung up.
func TestTransferredPartysHangUpAwaitsTheTargetsRinging(t *testing.T) {
	type party struct {
		user string
		role xsi.Personality
	}
	caller, callee := party{"1000", xsi.Originator}, party{"1001", xsi.Terminator}
	for transferred, by := range map[party]party{caller: callee, callee: caller} {
		t.Run(transferred.user, func(t *testing.T) {
			detached := call(by.user+"x", "x", by.role, xsi.CallDetached, transferred.user)
			detached.Redirect = &xsi.Redirect{Reason: xsi.RedirectTransfer, Address: xsi.Address{URI: "tel:1002"}}
			events := []userEvent{
				{by.user, &xsi.CallsRedirected{Calls: []xsi.Call{detached}}},
				at(transferred.user, xsi.CallTransferred, transferred.role, xsi.CallAlerting, "1002", answeredAt(1)),
				ringing("1002", transferred.user),
				at(transferred.user, xsi.CallWasReleased, transferred.role, xsi.CallReleased, "1002", answeredAt(1)),
				at("1002", xsi.CallWasReleased, xsi.Terminator, xsi.CallReleased, transferred.user, byFarEnd),
			}
			got, want := factsWithLag(t, internalCall, events, "1002"), factsWithLag(t, internalCall, events, "")
			if !slices.Equal(got, want) {
				t.Errorf("the target's lag gives\n%q\nwant\n%q", got, want)
			}
		})
	}
}

// Only the state shows that an earlier leader has joined the two calls.
func TestStepAwaitsTheReportOfATransferFromBeforeAFailover(t *testing.T) {
	for name, c := range map[string]struct {
		parties []driver.Connection
		wait    time.Duration
	}{
		"transfer":   {[]driver.Connection{{Device: "1000"}, {Device: "1002"}}, xsiintake.CertainWait},
		"conference": {[]driver.Connection{{Device: "1000"}, {Device: "1001"}}, xsiintake.CauseWait},
	} {
		t.Run(name, func(t *testing.T) {
			withLagRig(t, func(r *lagRig) {
				const id = transferredCall("y")
				r.receive(internalCall...)
				r.c.WithEventLock(func() {
					r.c.link.views.Map("1002", id.target(xsi.CallAnswered, xsi.CallActive, answeredAt(2)).data)
					r.state.AnyCall = driver.Call{Tracking: []string{"x", "y"}, Connections: c.parties}
				})
				r.wantWait(id.target(xsi.CallWasReleased, xsi.CallReleased), c.wait)
			})
		})
	}
}

// The caller's half goes on naming the hunt group, whose members' identities are private.
func TestStepsAreNotDelayedIfTheCallerNeverLearnsWhoAnswered(t *testing.T) {
	withLagRig(t, func(r *lagRig) {
		for _, e := range []userEvent{
			dialling("1000", "+500"), ringing("1001", "1000", ofHuntGroup),
			at("1001", xsi.CallAnswered, xsi.Terminator, xsi.CallActive, "1000", answeredAt(1)),
			at("1000", xsi.CallAnswered, xsi.Originator, xsi.CallActive, "+500", answeredAt(1)),
			at("1001", xsi.CallWasHeld, xsi.Terminator, xsi.CallHeld, "1000"), at("1001", xsi.CallRetrieved, xsi.Terminator, xsi.CallActive, "1000"),
			at("1000", xsi.CallWasHeld, xsi.Originator, xsi.CallHeld, "+500"), at("1001", xsi.CallWasHeld, xsi.Terminator, xsi.CallRemoteHeld, "1000"),
			at("1000", xsi.CallRetrieved, xsi.Originator, xsi.CallActive, "+500"), at("1001", xsi.CallRetrieved, xsi.Terminator, xsi.CallActive, "1000"),
			at("1001", xsi.CallWasReleased, xsi.Terminator, xsi.CallReleased, "1000"),
		} {
			r.wantWait(e, xsiintake.CauseWait)
		}
	})
}
