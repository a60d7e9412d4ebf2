package broadworks

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/ownset"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/transport/xsi"
)

func TestBacklogHasTheOrderOfALeader(t *testing.T) {
	rings := func(user string) userEvent {
		return userEvent{user, told(xsi.CallReceived, call(user+"x", "x", xsi.Terminator, xsi.CallAlerting, "+555"))}
	}
	remote := call("1002y", "y", xsi.Terminator, xsi.CallReleased, "1001")
	remote.ReleasedBy = xsi.RemoteRelease
	for name, events := range map[string][]userEvent{
		"three phones ring": {rings("1000"), rings("1001"), rings("1002")},
		"a hang-up behind a waiting event": {
			{"1001", told(xsi.CallOriginated, call("1001y", "y", xsi.Originator, xsi.CallAlerting, "1002"))},
			{"1002", told(xsi.CallReceived, call("1002y", "y", xsi.Terminator, xsi.CallAlerting, "1001"))},
			{"1002", told(xsi.CallAnswered, call("1002y", "y", xsi.Terminator, xsi.CallActive, "1001"))},
			{"1001", told(xsi.CallAnswered, call("1001y", "y", xsi.Originator, xsi.CallActive, "1002"))},
			rings("1000"), rings("1001"),
			{"1001", told(xsi.CallWasReleased, call("1001y", "y", xsi.Originator, xsi.CallReleased, "1002"))},
			{"1002", told(xsi.CallWasReleased, remote)},
		},
	} {
		play := func(asBacklog bool) (facts []string) {
			synctest.Test(t, func(t *testing.T) {
				r, _ := subscribedRig(t)
				r.watchIdle("1002")
				time.Sleep(time.Minute)
				var backlog []ownset.Item
				for _, e := range events {
					item := ownset.Item{Device: e.user, User: e.user + "@pbx.example", Event: r.event(e.user, e.data), At: time.Now()}
					if asBacklog {
						backlog = append(backlog, item)
					} else {
						r.feed(item)
					}
					time.Sleep(5 * time.Millisecond)
				}
				time.Sleep(10 * time.Second)
				r.claim()
				r.feed(backlog...)
				time.Sleep(10 * time.Second)
				facts = r.mapped()
			})
			return facts
		}
		if got, want := play(true), play(false); len(want) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s: the backlog gives\n%s\nbut a leader\n%s", name, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
}

// A snapshot must not clear a connection that another user has reported since the snapshot arrived.
func TestEarlySnapshotOfTheOwnSetSpansNewerCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := subscribedRig(t)
		item := func(device string, data xsi.EventData, mark *ownset.Mark) ownset.Item {
			return ownset.Item{Device: device, User: device + "@pbx.example", Event: r.event(device, data), At: time.Now(), Mark: mark}
		}
		mark, arrival := new(ownset.Mark), r.LastOrdinal()
		r.feed(ownset.Item{Kind: ownset.Early, Device: "1000", Mark: mark})
		r.feed(item("1001", told(xsi.CallReceived, call("b1", "t1", xsi.Terminator, xsi.CallAlerting, "1000")), nil))
		synctest.Sleep(xsiintake.CertainWait)
		r.feed(item("1000", &xsi.CallSnapshot{Type: xsi.CallSubscriptionResync}, mark))
		i := slices.IndexFunc(r.Facts, func(f *fsmpb.Fact) bool { return f.GetDeviceSnapshot() != nil })
		if i < 1 || r.Facts[i].GetDeviceSnapshot().Began != arrival {
			t.Errorf("the facts are %v, want a call and then a snapshot that begins after fact %d", r.Facts, arrival)
		}
	})
}
