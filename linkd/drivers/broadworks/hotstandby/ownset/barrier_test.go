package ownset

import (
	"io"
	"slices"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/transport/xsi"
)

// withCover runs each of these tests in a synctest bubble.

// loseSnapshots starts rounds whose snapshots never come, one per second.
func (r *rig) loseSnapshots(feed *Feed, rounds int) {
	r.congested.Store(true)
	for range rounds {
		go feed.ServeRound(r.Context(), 0, []string{dn})
		time.Sleep(time.Second)
	}
	r.congested.Store(false)
}

// wantBarrier serves a round, and checks whether that adds the device's barrier.
func (r *rig) wantBarrier(feed *Feed, want bool) {
	r.Helper()
	const number = 1
	feed.ServeRound(r.Context(), number, []string{dn})
	isBarrier := func(item Item) bool { return item.Round == number && item.Device == dn }
	if got := slices.ContainsFunc(feed.Take(), isBarrier); got != want {
		r.Errorf("the device's fence is %t, want %t", got, want)
	}
}

func TestRefreshAfterANewCountBringsItsSnapshot(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.loseSnapshots(feed, 1)
		r.number = 0
		r.must(feed.Refresh(r.Context(), target.User))
		if !slices.ContainsFunc(feed.Take(), func(item Item) bool { return item.Kind == Event }) {
			r.Error("the snapshot went to a request from before the new count")
		}
	})
}

// A hole does not show which snapshots are lost, and which are still on their way.
func TestNoBarrierWhileASnapshotFromBeforeAHoleMayCome(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.loseSnapshots(feed, 1)
		r.next(held)
		r.must(feed.Refresh(r.Context(), target.User))
		time.Sleep(2 * holeWait)
		r.wantBarrier(feed, false)
		time.Sleep(lateSnapshots)
		r.wantBarrier(feed, true)
	})
}

func TestNoBarrierWhileTheSnapshotOfALostResponseMayCome(t *testing.T) {
	for _, failure := range []error{&xsi.RequestError{Sent: true, Err: io.EOF}, xsp.ErrNoResponse} {
		withCover(t, func(r *rig) {
			feed := r.claim()
			r.failure.Store(&failure)
			r.wantBarrier(feed, false)
			r.wantBarrier(feed, false)
			r.receive(&xsi.CallSnapshot{Type: xsi.CallSubscription})
			r.wantBarrier(feed, true)
		})
	}
}

func TestUnsentRefreshDoesNotReviveALostSnapshot(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.loseSnapshots(feed, 1)
		time.Sleep(2 * lateSnapshots)
		r.failure.Store(new(error(&xsi.RequestError{Err: io.EOF})))
		r.wantBarrier(feed, false)
		r.wantBarrier(feed, true)
	})
}

// Each snapshot completes an earlier round's request, so the last round would be the one to time out.
func TestOverlappingRoundsDoNotInheritLostSnapshots(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.loseSnapshots(feed, 3)
		time.Sleep(2500 * time.Millisecond) // only the first has timed out
		for range 40 {
			go feed.ServeRound(r.Context(), 0, []string{dn})
			time.Sleep(time.Second)
		}
		r.wantBarrier(feed, true)
	})
}

// On a congested path, the snapshot of a request that has timed out can arrive in the place of a later one.
func TestLateSnapshotIsNoBarrier(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.congested.Store(true)
		feed.ServeRound(r.Context(), 1, []string{dn})
		r.congested.Store(false)
		feed.ServeRound(r.Context(), 2, []string{dn})
		r.wantItems(feed, "fence fence") // only the ends of the rounds
		r.receive(&xsi.CallSnapshot{Type: xsi.CallSubscription})
		feed.ServeRound(r.Context(), 3, []string{dn})
		r.wantItems(feed, "fence fence")
	})
}

// The server may have carried out a request that a proxy ends with 504.
func TestNoBarrierAfterAGatewayTimeout(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		failure := error(&xsi.StatusError{Status: 504})
		r.failure.Store(&failure)
		r.wantBarrier(feed, false)
		r.wantBarrier(feed, false) // the snapshot of the first refresh may end this one
	})
}

func TestResyncIsNotTheOverdueSnapshot(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.failure.Store(&xsp.ErrNoResponse)
		r.wantBarrier(feed, false)
		r.receive(&xsi.CallSnapshot{Type: xsi.CallSubscriptionResync})
		r.wantBarrier(feed, false)
	})
}
