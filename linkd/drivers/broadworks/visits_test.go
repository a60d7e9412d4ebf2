package broadworks

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/transport/xsi"
)

// The state has neither 1001 nor 1002 in any call, as if none of their facts had been committed.
func TestBacklogOfAMovingCallIsMappedInOrder(t *testing.T) {
	at := func(user string, typ xsi.EventType, tracking string, s xsi.CallState, far string) userEvent {
		c := call(user, tracking, xsi.Terminator, s, far)
		c.StartTime = map[string]xsi.Timestamp{"1000": 1, "1001": 2, "1002": 3}[user]
		return userEvent{user, told(typ, c)}
	}
	redirect := func(user, to string, calls ...xsi.Call) userEvent {
		calls[0].Redirect = &xsi.Redirect{Reason: xsi.RedirectTransfer, Address: xsi.Address{URI: "tel:" + to}}
		return userEvent{user, &xsi.CallsRedirected{Calls: calls}}
	}
	detached := func(user, tracking string) xsi.Call {
		return call(user, tracking, xsi.Terminator, xsi.CallDetached, "+555")
	}
	consultation := []userEvent{
		at("1000", xsi.CallReceived, "x", xsi.CallAlerting, "+555"), at("1000", xsi.CallAnswered, "x", xsi.CallActive, "+555"),
		at("1000", xsi.CallWasHeld, "x", xsi.CallHeld, "+555"),
		{"1000", told(xsi.CallOriginated, call("out", "y", xsi.Originator, xsi.CallAlerting, "1001"))},
		at("1001", xsi.CallReceived, "y", xsi.CallAlerting, "1000"), at("1001", xsi.CallAnswered, "y", xsi.CallActive, "1000"),
	}
	twoTransfers := func(survivor string) []userEvent {
		return []userEvent{
			redirect("1000", "1001", detached("1000", "x"), call("out", "y", xsi.Originator, xsi.CallDetached, "1001")),
			at("1001", xsi.CallTransferred, survivor, xsi.CallActive, "+555"), redirect("1001", "1002", detached("1001", survivor)),
			at("1002", xsi.CallReceived, survivor, xsi.CallAlerting, "+555"),
		}
	}
	for name, c := range map[string]struct{ before, backlog []userEvent }{
		"two transfers under the first call's ID":   {consultation, twoTransfers("x")},
		"two transfers under the consultation's ID": {consultation, twoTransfers("y")},
		"two agents of an unmonitored queue": {nil, []userEvent{
			at("1001", xsi.CallReceived, "x", xsi.CallAlerting, "+555"), redirect("1001", "7000", detached("1001", "x")),
			at("1002", xsi.CallReceived, "x", xsi.CallAlerting, "+555"), at("1002", xsi.CallAnswered, "x", xsi.CallActive, "+555"),
			at("1002", xsi.CallWasReleased, "x", xsi.CallReleased, "+555"),
		}},
	} {
		t.Run(name, func(t *testing.T) {
			play := func(backlog []userEvent, pause time.Duration) (facts []string) {
				synctest.Test(t, func(t *testing.T) {
					r, receive := subscribedRig(t)
					r.watchIdle("1002")
					for _, e := range c.before {
						receive(e)
					}
					r.c.WithEventLock(func() { r.c.intake.Claim(nil) })
					for _, e := range backlog {
						receive(e)
						time.Sleep(pause)
					}
					time.Sleep(2 * xsiintake.CauseWait)
					facts = r.mapped()
				})
				return facts
			}
			want := play(c.backlog, 2*xsiintake.CauseWait)
			if !slices.ContainsFunc(want, func(f string) bool { return strings.Contains(f, "/1002 calling=+555") }) {
				t.Fatalf("the call does not reach 1002: %q", want)
			}
			pause := time.Millisecond
			if c.before != nil { // the parties of a known call are awaited for longer
				pause = 2 * xsiintake.CauseWait
			}
			for seed := range uint64(30) {
				if got := play(interleave(c.backlog, rand.New(rand.NewPCG(seed, 1))), pause); !slices.Equal(got, want) {
					t.Fatalf("interleaving %d gives\n%s\nwant\n%s", seed, strings.Join(got, "\n"), strings.Join(want, "\n"))
				}
			}
		})
	}
}

func TestNewCallWaitsOnlyJustAfterAFailover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, receive := subscribedRig(t)
		r.c.WithEventLock(func() { r.c.intake.Claim(nil) })
		time.Sleep(xsiintake.FailoverWait + time.Millisecond)
		receive(userEvent{"1001", told(xsi.CallReceived, call("a", "x", xsi.Terminator, xsi.CallAlerting, "+555"))})
		r.want(strings.Join(r.mapped(), "; "), "delivered x/1001 calling=+555 called=1001")
	})
}
