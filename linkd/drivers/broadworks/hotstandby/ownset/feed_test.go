package ownset

import (
	"context"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/xsi"
)

// withCover runs each of these tests in a synctest bubble.

var (
	held      = &xsi.CallEvent{Type: xsi.CallWasHeld}
	retrieved = &xsi.CallEvent{Type: xsi.CallRetrieved}
	released  = &xsi.CallEvent{Type: xsi.CallWasReleased}
)

func TestBacklogFollowsTheLastCommittedOfEqualEvents(t *testing.T) {
	withCover(t, func(r *rig) {
		r.receive(held, retrieved, held, retrieved, released)
		r.commit(held, retrieved, held)
		r.wantItems(r.claim(), "Retrieved Released")
	})
}

func TestLaggingStandbySkipsOwedCopiesAfterItsClaim(t *testing.T) {
	withCover(t, func(r *rig) {
		r.commit(held, retrieved)
		feed := r.claim()
		r.receive(held, retrieved, held)
		r.must(feed.Refresh(r.Context(), target.User))
		r.wantItems(feed, "Held Subscription")
	})
}

func TestOwedCopyThatNeverComesIsAGap(t *testing.T) {
	withCover(t, func(r *rig) {
		r.commit(held)
		feed := r.claim()
		r.must(feed.Refresh(r.Context(), target.User))
		r.receive(held)
		r.wantItems(feed, "Subscription gap Held")
	})
}

func TestPartlyCommittedEventKeepsItsID(t *testing.T) {
	withCover(t, func(r *rig) {
		r.set.applied(&fsmpb.Fact{Target: dn, Event: "partial", TextSum: Sum(held), Part: 1})
		feed := r.claim()
		r.receive(held, held)
		items := feed.Take()
		if len(items) != 2 || items[0].Event.EventID != "partial" || items[1].Event.EventID == "partial" {
			r.Errorf("the feed has %+v, want two events, and only the first under the leader's ID", items)
		}
	})
}

func TestUncommittedEventsOfAClosedFeedStayInTheBacklog(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.receive(held, retrieved)
		r.commit(held)
		feed.Close()
		r.wantItems(r.claim(), "Retrieved")
	})
}

func TestDeviceWithoutCoverGetsNothingOlderThanANewSnapshot(t *testing.T) {
	for name, endCover := range map[string]func(*rig){
		"break":            func(r *rig) { r.set.applied(BreakFact(dn)) },
		"leader's restart": func(r *rig) { r.set.applied(&fsmpb.Fact{Target: dn, TextSum: uncounted, Restarted: true}) },
		"Raft snapshot":    func(r *rig) { r.set.applied(nil) },
		"eviction":         func(r *rig) { r.set.applied(EvictionFact("s")) },
		"resync":           func(r *rig) { r.receive(&xsi.CallSnapshot{Type: xsi.CallSubscriptionResync}) },
		"hole":             func(r *rig) { r.next(held) },
		"new count":        func(r *rig) { r.number = 0 },
		"full buffer": func(r *rig) {
			for range maxUnpaired {
				r.receive(held)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			withCover(t, func(r *rig) {
				endCover(r)
				r.receive(retrieved)
				time.Sleep(2 * holeWait)
				r.wantCover(false)
				feed := r.claim()
				r.receive(held)
				r.must(feed.Subscribe(r.Context(), dn, target, r.Subscribe))
				r.receive(released)
				r.wantItems(feed, "start Subscription Released")
			})
		})
	}
}

func TestCoverReturnsAfterAnInterruptionOnlyIfNothingWasLost(t *testing.T) {
	for _, lost := range []bool{false, true} {
		withCover(t, func(r *rig) {
			r.set.Interrupt()
			if lost {
				r.next(held)
			}
			r.set.Resume(nil)
			r.wantCover(false)
			time.Sleep(3 * holeWait)
			r.wantCover(!lost)
		})
	}
}

func TestFeedOrdersEventsAndDropsDuplicates(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		first, second, late, last := r.next(held), r.next(retrieved), r.next(held), r.next(released)
		for _, e := range []*xsi.SubscriptionEvent{second, first, first, last} {
			r.set.Receive(e)
		}
		r.wantItems(feed, "Held Retrieved")
		time.Sleep(2 * holeWait)
		r.set.Receive(late)
		r.wantItems(feed, "gap Released gap")
	})
}

func TestClaimAfterADifferenceHasNoCover(t *testing.T) {
	withCover(t, func(r *rig) {
		r.serveRounds(true)
		r.commit(held)
		time.Sleep(5 * overdueAfter)
		if fed := r.claim().Targets(); len(fed) > 0 {
			r.Errorf("the claim continues %v without a gap", fed)
		}
	})
}

func TestRoundRevealsThatAFirstSnapshotNeverCame(t *testing.T) {
	withCover(t, func(r *rig) {
		r.set.applied(BreakFact(dn))
		feed := r.claim()
		_, err := feed.admit(r.set.devices[dn]) // Subscribe, without its snapshot
		r.must(err)
		r.receive(held)
		feed.ServeRound(r.Context(), 1, []string{dn})
		r.receive(retrieved)
		r.wantItems(feed, "start gap fence Retrieved")
	})
}

func TestSubscribeFailsIfTheCallsSubscriptionEndsMeanwhile(t *testing.T) {
	withCover(t, func(r *rig) {
		both := Target{User: target.User, Packages: []xsi.Package{xsi.PackageAdvancedCall, xsi.PackageDoNotDisturb}}
		err := r.claim().Subscribe(r.Context(), dn, both, func(context.Context, string, xsi.Package) (*xsi.Subscription, error) {
			r.receive(new(xsi.SubscriptionTerminatedEvent))
			return &xsi.Subscription{SubscriptionID: "dnd"}, nil
		})
		if err == nil || r.Refused(err) {
			r.Errorf("got %v, want an error after which the link subscribes again", err)
		}
	})
}

func TestRefreshThatRevealsAHoleStillBringsItsSnapshot(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.next(held)
		r.must(feed.Refresh(r.Context(), target.User))
		feed.ServeRound(r.Context(), 1, []string{dn})
		r.wantItems(feed, "early gap Subscription fence fence")
	})
}

func TestEventOfAFormerCountDoesNotHideThePresentOne(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		r.set.Receive(&xsi.SubscriptionEvent{EventID: "former", SubscriptionID: "s", SequenceNumber: 500, Data: held})
		time.Sleep(holeWait + time.Millisecond)
		r.must(feed.Refresh(r.Context(), target.User))
		r.receive(released)
		r.wantItems(feed, "gap Held newcount Subscription Released")
	})
}

func TestSnapshotBehindAMissingEventKeepsThePlaceOfItsArrival(t *testing.T) {
	withCover(t, func(r *rig) {
		feed := r.claim()
		resync := &xsi.CallSnapshot{Type: xsi.CallSubscriptionResync}
		late := r.next(held)
		r.receive(resync)
		r.set.Receive(late)
		r.receive(resync)
		items := feed.Take()
		if len(items) != 4 || items[0].Kind != Early {
			r.Fatalf("the feed has %+v, want an early item, an event and two snapshots", items)
		}
		if mark := items[0].Mark; mark == nil || items[2].Mark != mark || items[3].Mark != nil {
			r.Errorf("the feed has %+v, want the early item's mark only on the first snapshot", items)
		}
	})
}
