package ownset

import (
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
	"github.com/holdline/holdline/linkd/drivers/broadworks/hotstandby/pairing"
	"github.com/holdline/holdline/transport/xsi"
)

const (
	// holeWait is how long an early event waits for the older ones.
	holeWait = 1500 * time.Millisecond
	// maxEarly bounds the events of a subscription that wait for older ones.
	maxEarly = 1024
	// maxSeen bounds the event IDs by which duplicates are recognised.
	maxSeen = 1 << 15
	// maxUnknown bounds the kept events of unknown subscriptions.
	maxUnknown = 1024
	// maxUnpaired bounds a device's events that only one side has, and maxBacklog those of all devices.
	maxUnpaired = 1 << 13
	maxBacklog  = 1 << 17
)

// arrivals is what a Set remembers of its events apart from their devices.
type arrivals struct {
	seen *simplelru.LRU[string, struct{}]
	// unknown has the latest events of unknown subscriptions. They can overtake the response that names their subscription.
	unknown []*xsi.SubscriptionEvent
	// count numbers the counted events, and last is the time of the latest.
	count uint64
	last  time.Time
}

func newArrivals() arrivals {
	seen, _ := simplelru.NewLRU[string, struct{}](maxSeen, nil) // fails only for a size below 1
	return arrivals{seen: seen}
}

// takeUnknown removes and returns the kept events of a subscription.
func (a *arrivals) takeUnknown(id string) (events []*xsi.SubscriptionEvent) {
	for _, e := range a.unknown {
		if e.SubscriptionID == id {
			events = append(events, e)
		}
	}
	a.unknown = slices.DeleteFunc(a.unknown, func(e *xsi.SubscriptionEvent) bool { return e.SubscriptionID == id })
	return events
}

// Receive takes an event from the node's channel. It never waits.
func (s *Set) Receive(e *xsi.SubscriptionEvent) {
	s.mu.Lock()
	defer s.mu.Unlock()
	a := &s.arrivals
	if a.seen.Contains(e.EventID) {
		return
	}
	a.seen.Add(strings.Clone(e.EventID), struct{}{})
	if sub := s.byID[e.SubscriptionID]; sub != nil {
		s.order(sub, e)
		return
	}
	a.unknown = append(a.unknown, e)
	if len(a.unknown) > maxUnknown {
		a.unknown = a.unknown[1:]
	}
}

// The caller of each further method but stopWaiting holds the lock.

// order takes an event in the order of its number.
func (s *Set) order(sub *subscription, e *xsi.SubscriptionEvent) {
	switch sub.counter.add(e) {
	case withEventLock:
		s.take(sub, e)
		s.takeEarly(sub)
	case early:
		s.markEarlySnapshot(sub, e)
		if len(sub.counter.early) > maxEarly {
			s.skipHole(sub)
		}
		time.AfterFunc(holeWait, func() { s.stopWaiting(sub, e) })
	case newCount:
		s.restart(sub, e)
	case outside:
		s.lose(sub.device, "an event arrived out of sequence")
		if !sub.hasSnapshots() { // its next event decides instead
			sub.counter = counter{}
		}
	}
}

// markEarlySnapshot shows the Feed where a snapshot has arrived. Other users' later events are newer than it.
func (s *Set) markEarlySnapshot(sub *subscription, e *xsi.SubscriptionEvent) {
	if e.Data.EventType().IsSnapshot() && sub.counter.mark == nil {
		sub.counter.mark = new(Mark)
		s.forward(sub.device, Item{Kind: Early, Mark: sub.counter.mark})
	}
}

func (s *Set) takeEarly(sub *subscription) {
	for e := sub.counter.next(); e != nil; e = sub.counter.next() {
		s.take(sub, e)
	}
	if len(sub.counter.early) == 0 {
		sub.counter.mark = nil
	}
}

// stopWaiting gives up the events that are still missing before an early one. It takes the lock.
func (s *Set) stopWaiting(sub *subscription, e *xsi.SubscriptionEvent) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.byID[sub.id] == sub && sub.counter.early[numberOf(e)] == e {
		s.skipHole(sub)
	}
}

func (s *Set) skipHole(sub *subscription) {
	sub.counter.skipHole()
	sub.snapshots.noteLoss()
	s.lose(sub.device, "events are missing")
	s.takeEarly(sub)
}

// restart takes the first event of a new count, which hides whether events were lost before it.
func (s *Set) restart(sub *subscription, e *xsi.SubscriptionEvent) {
	d := sub.device
	sub.snapshots.noteLoss()
	switch {
	case sub.bringsCalls():
		for _, other := range d.subscriptions {
			other.restartReported = true
		}
		d.pairs.Break()
		s.forward(d, Item{Kind: SequenceReset})
	case !sub.restartReported || numberOf(e) != 1:
		s.lose(d, "event sequence numbers restarted")
	}
	sub.restartReported = false
	s.take(sub, e)
}

// lose ends a device's cover, and has the active link report a gap.
func (s *Set) lose(d *device, reason string) {
	d.pairs.Break()
	s.forward(d, Item{Kind: Gap, Reason: reason})
}

// take handles a subscription's next event.
func (s *Set) take(sub *subscription, e *xsi.SubscriptionEvent) {
	switch sum := Sum(e.Data); {
	case e.Data.EventType() == xsi.SubscriptionTerminated:
		s.ended(sub.id)
	case e.Data.EventType().IsSnapshot():
		s.takeSnapshot(sub, e)
	case sum != uncounted:
		s.takeCounted(sub, e, sum)
	case sub.flows():
		s.forward(sub.device, Item{Kind: Event, Event: e, At: time.Now()})
	}
}

func (s *Set) takeCounted(sub *subscription, e *xsi.SubscriptionEvent, sum uint32) {
	d := sub.device
	s.arrivals.count++
	event := pairing.Event[counted]{Sum: sum, Setting: settings[e.Data.EventType()], Value: counted{at: time.Now(), event: e, arrival: s.arrivals.count}}
	if event.Setting == "" {
		s.arrivals.last = time.Now()
	}
	outcome := d.pairs.Received(event)
	s.noteOutcome(d, outcome)
	if !sub.flows() || outcome == pairing.Repeated {
		return
	}
	if isCopy := d.entry.debt.Skips(event); !isCopy {
		s.forwardCounted(d, event)
	}
}

// noteOutcome counts a standby's pair, and ends the cover of a device with too many unpaired events.
func (s *Set) noteOutcome(d *device, outcome pairing.Outcome) {
	if outcome == pairing.Paired && s.feed == nil {
		s.record.Match()
	}
	if len(d.pairs.Backlog())+len(d.pairs.Owed()) > maxUnpaired {
		d.pairs.Break()
	}
}

// takeSnapshot completes the oldest request for a snapshot. The Feed gets only those that cannot be older
// than the Raft log.
func (s *Set) takeSnapshot(sub *subscription, e *xsi.SubscriptionEvent) {
	d := sub.device
	item := Item{Kind: Event, Event: e, At: time.Now(), Mark: sub.counter.mark}
	isResync := strings.HasSuffix(string(e.Data.EventType()), "ResyncEvent")
	if request := sub.snapshots.oldest(); request != nil && !isResync {
		if request.feed != nil && request.feed == s.feed {
			sub.release()
			s.forward(d, item)
		}
		sub.snapshots.finish(request, true)
		return
	}
	// Either the server has lost updates, or an earlier barrier has ended at a snapshot that was not its own.
	if !isResync {
		sub.snapshots.noteLate()
	}
	d.pairs.Break()
	switch {
	case !sub.flows(), !isResync && sub.snapshots.mayBeLate():
	case d.expectsCopies():
		s.lose(d, "the server lost updates")
	default:
		s.forward(d, item)
	}
}
