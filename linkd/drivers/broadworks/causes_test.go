package broadworks

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// userEvent is one event of a scenario.
type userEvent struct {
	user string
	data xsi.EventData
}

// subscribedRig has two users and a route point whose first snapshots were empty, and a function that numbers their
// events. In its state, every call has the parties 1000 and 6000.
func subscribedRig(t *testing.T) (*rig, func(userEvent)) {
	r, numbers := newRig(t), map[string]int{}
	r.state.AnyCall.Connections = []driver.Connection{{Device: "1000"}, {Device: "6000"}}
	r.watchIdle("1000", "1001", "6000")
	return r, func(u userEvent) {
		e := r.event(u.user, u.data)
		numbers[u.user]++
		e.SequenceNumber = numbers[u.user]
		r.take(e)
	}
}

// mapped returns the new facts that change a connection.
func (r *rig) mapped() (facts []string) {
	r.c.WithEventLock(func() { facts = strings.Split(r.Take(), "; ") })
	return slices.DeleteFunc(facts, func(f string) bool { return f == "" || strings.HasPrefix(f, "callinformation") })
}

// commitAll reports every fact so far as applied.
func (r *rig) commitAll() { r.c.WithEventLock(func() { r.Settle(true) }) }

// interleave shuffles events, and keeps each user's in order.
func interleave(events []userEvent, rnd *rand.Rand) (shuffled []userEvent) {
	for events = slices.Clone(events); len(events) > 0; {
		user := events[rnd.IntN(len(events))].user
		next := slices.IndexFunc(events, func(e userEvent) bool { return e.user == user })
		shuffled, events = append(shuffled, events[next]), slices.Delete(events, next, next+1)
	}
	return shuffled
}

func TestFactsDoNotDependOnTheOrderBetweenUsers(t *testing.T) {
	out := func(typ xsi.EventType, user, tracking string, s xsi.CallState, far string) userEvent {
		return userEvent{user, told(typ, call(user+tracking, tracking, xsi.Originator, s, far))}
	}
	in := func(typ xsi.EventType, user, tracking string, s xsi.CallState, far string) userEvent {
		return userEvent{user, told(typ, call(user+tracking, tracking, xsi.Terminator, s, far))}
	}
	remotely := func(e userEvent) userEvent {
		e.data.(*xsi.CallEvent).Call.ReleasedBy = xsi.RemoteRelease
		return e
	}
	transfer := func(to string, calls ...xsi.Call) userEvent {
		calls[0].Redirect = &xsi.Redirect{Reason: xsi.RedirectTransfer, Address: xsi.Address{URI: "tel:" + to}}
		return userEvent{"1000", &xsi.CallsRedirected{Calls: calls}}
	}
	routed := xsi.RoutePointEntry{CallID: "r", ExtTrackingID: "z", RemoteParty: xsi.Party{Address: xsi.Address{URI: "tel:+777"}}}
	customers := []userEvent{
		in(xsi.CallReceived, "1000", "x", xsi.CallAlerting, "+555"), in(xsi.CallAnswered, "1000", "x", xsi.CallActive, "+555"),
		{"6000", &xsi.RoutePointEvent{Type: xsi.RoutePointCallAdded, Entry: routed}},
	}
	for name, events := range map[string][]userEvent{
		"answer, hold and hang-up": {
			out(xsi.CallOriginated, "1000", "y", xsi.CallAlerting, "1001"), in(xsi.CallReceived, "1001", "y", xsi.CallAlerting, "1000"),
			in(xsi.CallAnswered, "1001", "y", xsi.CallActive, "1000"), out(xsi.CallAnswered, "1000", "y", xsi.CallActive, "1001"),
			out(xsi.CallWasHeld, "1000", "y", xsi.CallHeld, "1001"), in(xsi.CallWasHeld, "1001", "y", xsi.CallRemoteHeld, "1000"),
			in(xsi.CallWasReleased, "1001", "y", xsi.CallReleased, "1000"), remotely(out(xsi.CallWasReleased, "1000", "y", xsi.CallReleased, "1001")),
		},
		"cancelled while it rings": {
			out(xsi.CallOriginated, "1000", "y", xsi.CallAlerting, "1001"), in(xsi.CallReceived, "1001", "y", xsi.CallAlerting, "1000"),
			out(xsi.CallWasReleased, "1000", "y", xsi.CallReleased, "1001"), remotely(in(xsi.CallWasReleased, "1001", "y", xsi.CallReleased, "1000")),
		},
		"blind transfer": {
			transfer("1001", call("1000x", "x", xsi.Terminator, xsi.CallDetached, "+555")), in(xsi.CallReceived, "1001", "x", xsi.CallAlerting, "+555"),
		},
		"routing": {
			{"6000", &xsi.RoutePointEvent{Type: xsi.RoutePointCallTransferred, Entry: routed, Redirect: &xsi.Redirect{Address: xsi.Address{URI: "tel:1001"}}}},
			in(xsi.CallReceived, "1001", "z", xsi.CallAlerting, "+777"),
		},
		"transfer of a ringing consultation": {
			in(xsi.CallWasHeld, "1000", "x", xsi.CallHeld, "+555"),
			out(xsi.CallOriginated, "1000", "y", xsi.CallAlerting, "1001"), in(xsi.CallReceived, "1001", "y", xsi.CallAlerting, "1000"),
			transfer("1001", call("1000x", "x", xsi.Terminator, xsi.CallDetached, "+555"), call("1000y", "y", xsi.Originator, xsi.CallDetached, "1001")),
			{"1001", told(xsi.CallTransferred, call("1001y", "x", xsi.Terminator, xsi.CallAlerting, "+555"))},
			{"1001", remotely(userEvent{data: told(xsi.CallWasReleased, call("1001y", "x", xsi.Terminator, xsi.CallReleased, "+555"))}).data},
		},
	} {
		t.Run(name, func(t *testing.T) {
			play := func(events []userEvent) (facts []string) {
				synctest.Test(t, func(t *testing.T) {
					r, receive := subscribedRig(t)
					for _, e := range slices.Concat(customers, events) {
						receive(e)
					}
					facts = r.mapped() // no time has passed
				})
				return facts
			}
			want := play(events)
			for seed := range uint64(50) {
				if got := play(interleave(events, rand.New(rand.NewPCG(seed, 1)))); !slices.Equal(got, want) {
					t.Fatalf("interleaving %d gives\n%s\nwant\n%s", seed, strings.Join(got, "\n"), strings.Join(want, "\n"))
				}
			}
		})
	}
}

// Two phones ring at once, so the first one's exit never comes.
func TestEventWithoutItsCauseIsMappedAtTheLimit(t *testing.T) {
	for sinceClaim, limit := range map[time.Duration]time.Duration{0: xsiintake.FailoverWait, time.Minute: xsiintake.CauseWait} {
		synctest.Test(t, func(t *testing.T) {
			r, receive := subscribedRig(t)
			time.Sleep(sinceClaim)
			receive(userEvent{"1000", told(xsi.CallReceived, call("a", "x", xsi.Terminator, xsi.CallAlerting, "+555"))})
			r.commitAll()
			receive(userEvent{"1001", told(xsi.CallReceived, call("b", "x", xsi.Terminator, xsi.CallAlerting, "+555"))})
			receive(userEvent{"1001", told(xsi.CallAnswered, call("b", "x", xsi.Terminator, xsi.CallActive, "+555"))})
			time.Sleep(limit - time.Millisecond)
			r.want(strings.Join(r.mapped(), "; "), "delivered x/1000 calling=+555 called=1000")
			time.Sleep(2 * time.Millisecond)
			r.want(strings.Join(r.mapped(), "; "), "delivered x/1001 calling=+555 called=1001; established x/1001 calling=+555 called=1001")
			time.Sleep(5 * time.Second)
			r.want(strings.Join(r.mapped(), "; "), "") // the wait is no gap
		})
	}
}

// The server holds 1000's next event until the slow commit of its previous one.
func TestEffectWaitsWhileACommitDelaysItsCause(t *testing.T) {
	for name, test := range map[string]struct{ commit, wait time.Duration }{
		"slow commit":    {3 * time.Second, 3*time.Second + xsiintake.CauseWait},
		"stalled commit": {time.Minute, time.Minute + xsiintake.CauseWait},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, receive := subscribedRig(t)
				time.Sleep(xsiintake.FailoverWait)
				receive(userEvent{"1000", told(xsi.CallReceived, call("a", "x", xsi.Terminator, xsi.CallAlerting, "+555"))})
				commit := time.AfterFunc(test.commit, r.commitAll)
				defer commit.Stop()
				receive(userEvent{"1001", told(xsi.CallReceived, call("b", "x", xsi.Terminator, xsi.CallAlerting, "+555"))})
				// This event awaits 1001, whose stream is blocked too.
				entry := xsi.RoutePointEntry{CallID: "r", ExtTrackingID: "z", RemoteParty: xsi.Party{Address: xsi.Address{URI: "tel:1001"}}}
				receive(userEvent{"6000", &xsi.RoutePointEvent{Type: xsi.RoutePointCallAdded, Entry: entry}})
				time.Sleep(test.wait - time.Millisecond)
				r.want(strings.Join(r.mapped(), "; "), "delivered x/1000 calling=+555 called=1000")
				time.Sleep(2 * time.Millisecond)
				if got := r.mapped(); !slices.Contains(got, "delivered x/1001 calling=+555 called=1001") {
					t.Errorf("the facts at the end of the wait are %q", got)
				}
			})
		})
	}
}

func TestBusyDeviceDelaysAnEffectOnlyUntilTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, receive := subscribedRig(t)
		ringing := call("a", "x", xsi.Terminator, xsi.CallAlerting, "+555")
		receive(userEvent{"1000", told(xsi.CallReceived, ringing)})
		receive(userEvent{"1001", told(xsi.CallReceived, call("b", "x", xsi.Terminator, xsi.CallAlerting, "+555"))})
		began := time.Now()
		for time.Since(began) < 2*xsiintake.CauseLimit && !slices.Contains(r.mapped(), "delivered x/1001 calling=+555 called=1001") {
			r.commitAll()
			receive(userEvent{"1000", told(xsi.CallUpdated, ringing)})
			synctest.Sleep(time.Second)
		}
		if waited := time.Since(began); waited != xsiintake.CauseLimit {
			t.Errorf("the effect waited %s, want %s", waited, xsiintake.CauseLimit)
		}
	})
}

func TestEventThatAwaitsItsCausePrecedesOneOutsideItsCount(t *testing.T) {
	for name, change := range map[string]func(*xsi.SubscriptionEvent){
		"new subscription": func(e *xsi.SubscriptionEvent) { e.SubscriptionID, e.SequenceNumber = "next", 1 },
		"restarted count":  func(e *xsi.SubscriptionEvent) { e.SequenceNumber = 1 },
		"no number":        func(*xsi.SubscriptionEvent) {},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, receive := subscribedRig(t)
			receive(userEvent{"1001", told(xsi.CallReceived, call("b", "x", xsi.Terminator, xsi.CallAlerting, "1000"))})
			r.want(strings.Join(r.mapped(), "; "), "")
			next := r.event("1001", told(xsi.CallAnswered, call("b", "x", xsi.Terminator, xsi.CallActive, "1000")))
			change(next)
			r.c.link.subs.Put(next.SubscriptionID, "1001")
			r.take(next)
			got := strings.Join(r.mapped(), "; ")
			if !strings.HasPrefix(got, "delivered x/1001") || !strings.Contains(got, "established x/1001") {
				t.Errorf("%s: %s", name, got)
			}
		})
	}
}
