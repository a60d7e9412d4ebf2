package xsilink

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/ownset"
	"github.com/holdline/holdline/transport/xsi"
)

// BroadWorks numbers the events of a subscription. What it delivers again after a
// channel died comes on other channels, some of it by way of nodes that sent it on, so
// that newer events may be faster. They wait here until the older ones have come, or
// until those have had time enough and count as lost. Where a leader before left off is
// in the state.
//
// A number that is ahead may also be from before an Application Server restarted its count.
// So a gap is first probed with a refresh: its snapshot has a higher
// number than every event of the present count that arrived before the request.

const (
	gapWait    = 1500 * time.Millisecond // for events that are missing: longer than a node keeps what isn't its own
	maxWaiting = 1024                    // events that wait for older ones, of one device
	restartGap = 64                      // a number that is so far behind the last one, or 1, is of a new count
	maxSkipped = 256                     // lost events that are remembered, in case that they come after all
)

// ordering is the order of the events of one subscription.
type ordering struct {
	key          string // in inbox.orders
	subscription string
	last         uint32             // number of the last event that was dealt with
	waiting      map[uint32]arrival // newer ones
	lower        map[uint32]arrival // that may be the first of a new count, or were given up by a leader before
	skipped      map[uint32]bool    // older ones that were given up
	timed        bool               // a goroutine waits for what is missing
	former       uint32             // last, when the count restarted; 0: unknown
	droppedAt    time.Time          // when a snapshot outside the count was last dropped
	droppedAfter uint32             // last, at that time
	inherited    bool               // it is from the notes, and this link has had no event of it
	mapped       *commitMark        // follows the device's last mapped event; nil: there is none
}

func newOrdering(key, subscription string, last uint32) *ordering {
	return &ordering{
		key: key, subscription: strings.Clone(subscription), last: last,
		waiting: make(map[uint32]arrival), lower: make(map[uint32]arrival), skipped: make(map[uint32]bool),
	}
}

// holds reports whether an event is already waiting under its number.
func (o *ordering) holds(n uint32, id string) bool {
	a, ok := o.waiting[n]
	return ok && a.event.EventID == id
}

// probing reports whether an event waits for the snapshot of a probe.
func (o *ordering) probing() bool {
	for _, a := range o.waiting {
		if a.probed {
			return true
		}
	}
	return false
}

// fitsFormerCount reports whether a waiting event's number is nearer to the count before the
// restart than to the present one. None is once the present count has caught up.
func (o *ordering) fitsFormerCount(n uint32) bool {
	distance := fsm.Ahead(o.former, n)
	return o.former != 0 && max(distance, -distance) < fsm.Ahead(o.last, n)
}

// refutingSnapshot returns the number of a snapshot among events outside the count that shows the
// count to be wrong, or 0. It must be the second: dropping the first has requested another, which
// would have advanced a correct count.
func (i *inbox) refutingSnapshot(o *ordering, events map[uint32]arrival) (newest uint32) {
	if o.droppedAfter != o.last {
		return 0
	}
	for n, a := range events {
		if a.event.Data.EventType().IsSnapshot() && !a.at.Before(o.droppedAt) && !i.heardAll(a.event.EventID) {
			newest = max(newest, n)
		}
	}
	return newest
}

// enter deals with an event if it is its turn.
func (i *inbox) enter(a arrival) {
	id := a.event.EventID
	switch i.known.state(id) {
	case eventDone:
		i.answer(a, xsi.StatusDelivered)
		return
	case eventPending:
		return // answered with the first one
	}
	device := i.device(a.event.Target())
	key := device
	switch p, further := packageOf(a.event.Data); {
	case !i.subs.isTarget(device, a.event.Target()):
		i.dismiss(a)
		return
	case further && i.isExtra(device, a.event.SubscriptionID):
		if a.event.Data.EventType() == xsi.SubscriptionTerminated {
			i.subs.extraEnded(device, a.event.SubscriptionID)
		}
		if p == "" || i.subs.isCombined(device) {
			i.dismiss(a)
			return
		}
		key, a.extra = extra{device, p}.key(), true
	case i.replaced(device, a.event.SubscriptionID), i.heardAll(id): // whatever its number seems to say
		i.dismiss(a)
		return
	}
	n := uint32(max(a.event.SequenceNumber, 0))
	o := i.orderOf(device, key, a.event.SubscriptionID, n)
	if n == 0 || n == o.next() && !o.holds(n, id) { // it cannot wait behind an event that awaits its cause
		i.drain(device, o)
	}
	if n == 0 {
		i.event(device, a, false)
		return
	}
	some, all := i.o.State.Heard(id)
	snapshot := a.event.Data.EventType().IsSnapshot()
	switch ahead := fsm.Ahead(o.last, n); {
	case ahead > 0 && o.holds(n, id): // redelivered, and now to be answered on this channel
		w := o.waiting[n]
		w.channel = a.channel
		o.waiting[n] = w
	case ahead > 0 && snapshot && !some && o.probing():
		i.closeGaps(device, o, n, a)
	case ahead == 1:
		o.waiting[n] = a
		i.noteVisit(device, o, n)
		i.advance(device, o)
	case ahead > 1 && len(o.waiting) < maxWaiting:
		o.waiting[n] = a
		i.noteVisit(device, o, n)
		i.awaitGap(device, o)
	case ahead > 1:
		i.answer(a, xsi.StatusTryNext)
	case o.skipped[n] && snapshot && !some: // it may refute the event that the count skipped to
		o.lower[n] = a
		i.awaitGap(device, o)
	case o.skipped[n]:
		delete(o.skipped, n)
		i.dismiss(a) // a snapshot was asked for instead
	case all:
		i.dismiss(a)
	case some:
		i.repeat(device, a)
	case n != 1 && fsm.Ahead(n, o.last) < restartGap && len(o.lower) < maxWaiting:
		o.lower[n] = a
		i.awaitGap(device, o)
	default:
		i.restart(device, o, n, a)
	}
}

// restart begins a new count with event a, whose number is n.
func (i *inbox) restart(device string, o *ordering, n uint32, a arrival) {
	i.drain(device, o)
	i.dropFormerCount(device, o)
	for len(o.waiting) > 0 {
		i.skip(device, o)
	}
	o.former, o.last, o.droppedAfter, o.skipped = o.last, n, 0, make(map[uint32]bool)
	i.event(device, a, true)
	o.waiting, o.lower = o.lower, make(map[uint32]arrival)
	i.drain(device, o)
	if len(o.waiting) > 0 {
		i.awaitGap(device, o)
	}
}

// dropFormerCount drops the waiting events that were numbered before the count restarted. They only
// seem to be ahead: later events have taken effect.
func (i *inbox) dropFormerCount(device string, o *ordering) {
	if i.refutingSnapshot(o, o.waiting) != 0 {
		o.former = 0
	}
	waited := len(o.waiting)
	for n, a := range o.waiting {
		// An extra subscription has no snapshot that could correct a wrong guess.
		if !a.extra && (o.fitsFormerCount(n) || i.heardAll(a.event.EventID)) {
			delete(o.waiting, n)
			i.dropOutsider(o, a)
		}
	}
	if len(o.waiting) < waited {
		i.reportDropped(device)
	}
}

// reportDropped reports the loss of events outside the count.
func (i *inbox) reportDropped(device string) {
	i.requestSnapshot(driver.MissedFact(device, "events arrived too late"))
}

// requestSnapshot proposes the fact of dropped events, which requests a snapshot. No request is sent while
// another is open, though, and the dropped events may include its snapshot.
func (i *inbox) requestSnapshot(lost *fsmpb.Fact) {
	device := lost.GetLost().GetDevice()
	i.Tell(lost)
	if len(i.subs.asked[device]) > 0 {
		i.subs.refresh(device, func(bool) {})
	}
}

// canProbe reports whether a refresh can decide a gap. An extra subscription has no snapshot. One that
// is still awaited is behind the gap, and the server may hold it until the waiting event is answered.
func (i *inbox) canProbe(device string, o *ordering) bool {
	return o.key == device && !o.probing() && !i.subs.awaits(device)
}

// probe requests the snapshot for closeGaps.
func (i *inbox) probe(device string, o *ordering) {
	for n, a := range o.waiting {
		a.probed = true
		o.waiting[n] = a
	}
	i.subs.refresh(device, func(bool) {})
}

// closeGaps advances the count to the snapshot of a probe, whose number is n. It drops the events
// that arrived before the probe and yet do not precede the snapshot.
func (i *inbox) closeGaps(device string, o *ordering, n uint32, snapshot arrival) {
	dropped := false
	for m, a := range o.waiting {
		if m == n || a.probed && fsm.Ahead(n, m) > 0 {
			delete(o.waiting, m)
			i.dropOutsider(o, a)
			dropped = true
		}
	}
	o.waiting[n] = snapshot
	for i.drain(device, o); fsm.Ahead(o.last, n) > 0; {
		i.skip(device, o)
	}
	if dropped {
		i.reportDropped(device)
	}
}

// dropOutsider drops an event whose number is outside the count. The state remembers its ID, or the next
// leader could take it for the event of that number.
func (i *inbox) dropOutsider(o *ordering, a arrival) {
	if i.keepsNotes() {
		i.Tell(&fsmpb.Fact{Event: strings.Clone(a.event.EventID), Part: 1, Last: true})
	}
	if a.event.Data.EventType().IsSnapshot() {
		o.droppedAt, o.droppedAfter = time.Now(), o.last
	}
	i.dismiss(a)
}

// dismiss answers an event that changes nothing any more.
func (i *inbox) dismiss(a arrival) {
	i.known.set(strings.Clone(a.event.EventID), eventDone)
	i.answer(a, xsi.StatusDelivered)
}

// isExtra reports whether a device's calls are known to come by another subscription.
func (i *inbox) isExtra(device, subscription string) bool {
	own, _ := i.subs.Name(device)
	known := []string{own, i.o.State.Last(device).Subscription}
	if o := i.orders[device]; o != nil {
		known = append(known, o.subscription)
	}
	return len(i.subs.packages(device)) > 1 && cmp.Or(known...) != "" && !slices.Contains(known, subscription)
}

// replaced tells whether a subscription is not a device's own any more: events of that came
// already, and the snapshot that it began with says more.
func (i *inbox) replaced(device, subscription string) bool {
	own, ok := i.subs.Name(device)
	if !ok || own == subscription {
		return false
	}
	if o := i.orders[device]; o != nil {
		return o.subscription == own
	}
	return i.o.State.Last(device).Subscription == own
}

// orderOf finds the order of a device's events. It begins where a leader before left
// off, with number 1 if the subscription replaces another, or with the first event that comes.
func (i *inbox) orderOf(device, key, subscription string, n uint32) *ordering {
	old := i.orders[key]
	if old != nil {
		if old.subscription == subscription {
			old.inherited = false
			return old
		}
		i.drain(device, old)
		for _, a := range old.waiting {
			i.dismiss(a)
		}
		for _, a := range old.lower {
			i.dismiss(a)
		}
	}
	o, first := newOrdering(key, subscription, before(n)), old == nil || old.inherited
	if _, subscribed := i.subs.askedAt[device]; key == device && first && !subscribed && i.subs.isReplacement(device, subscription) {
		i.Tell(driver.MissedFact(device, "the subscription of device "+device+" was replaced"))
	}
	switch p := i.o.State.Last(device); {
	case p.Subscription == subscription && p.Sequence > 0:
		o.last = p.Sequence
	case key == device && p.Subscription != "" && p.Subscription != subscription && n < restartGap:
		o.last = before(1) // its first snapshot would otherwise pass for a restart, and undo later events
	}
	i.orders[key] = o
	return o
}

// lastNumber is the highest number of an event; 1 follows it.
const lastNumber = 1<<31 - 1

// before is the number before n.
func before(n uint32) uint32 {
	if n <= 1 {
		return lastNumber
	}
	return n - 1
}

// next is the number of the event whose turn it is.
func (o *ordering) next() uint32 { return o.last%lastNumber + 1 }

// mapNext maps the event whose turn it is, and reports whether it had arrived.
func (i *inbox) mapNext(device string, o *ordering) bool {
	a, ok := o.waiting[o.next()]
	if ok {
		delete(o.waiting, o.next())
		o.last = o.next()
		i.event(device, a, false)
	}
	return ok
}

// drain maps the events that are next in number, whether or not their causes have come.
func (i *inbox) drain(device string, o *ordering) {
	for i.mapNext(device, o) {
	}
}

// skip gives up what is missing before the first event that waits.
func (i *inbox) skip(device string, o *ordering) {
	first := slices.MinFunc(slices.Collect(maps.Keys(o.waiting)), func(a, b uint32) int {
		return cmp.Compare(fsm.Ahead(o.last, a), fsm.Ahead(o.last, b))
	})
	missing := fsm.Ahead(o.last, first) - 1
	for n := range min(missing, maxSkipped-len(o.skipped)) {
		o.skipped[first-uint32(n)-1] = true
	}
	i.odd("gap")
	i.log.Warn("events are missing: requesting a snapshot", "device", device, "missing", missing)
	o.last = before(first)
	i.views.noteGap(device)
	next := o.waiting[first]
	next.afterGap = true // its own fact begins the gap, or a new leader could find the count complete
	o.waiting[first] = next
	i.drain(device, o)
	i.Tell(driver.LostFact(device, "events of device "+device+" are missing"))
}

// awaitGap gives what is missing its time.
func (i *inbox) awaitGap(device string, o *ordering) {
	if o.timed {
		return
	}
	o.timed = true
	i.Go(func() {
		for more := true; more && i.Pause(gapWait); {
			i.InTurn(func() {
				now := time.Now()
				live := i.Sink != nil && i.orders[o.key] == o
				if live && late(o.waiting, now) {
					i.drain(device, o)
					i.dropFormerCount(device, o)
				}
				switch {
				case !live || !late(o.waiting, now):
				case i.canProbe(device, o):
					i.probe(device, o)
				default:
					i.skip(device, o)
				}
				if live && late(o.lower, now) {
					i.giveUp(device, o)
				}
				more = live && len(o.waiting)+len(o.lower) > 0
				o.timed = more
			})
		}
	})
}

func late(waiting map[uint32]arrival, now time.Time) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(waiting)), func(a arrival) bool { return now.Sub(a.at) >= gapWait })
}

// giveUp answers events that began no new count: a leader before gave them up, and what
// came after them took effect. If a snapshot refutes that, the new count begins with it.
func (i *inbox) giveUp(device string, o *ordering) {
	first := i.refutingSnapshot(o, o.lower)
	isNewLoss := false
	for n, a := range o.lower {
		if first == 0 || n < first {
			isNewLoss = isNewLoss || !o.skipped[n]
			delete(o.lower, n)
			i.dropOutsider(o, a)
		}
	}
	switch {
	case first != 0:
		snapshot := o.lower[first]
		delete(o.lower, first)
		i.restart(device, o, first, snapshot)
		o.former = 0 // if the refutation was wrong, the former count goes on
	case isNewLoss:
		i.reportDropped(device)
	default: // their gap has been reported, and the next snapshot shows whether the count is right
		i.requestSnapshot(driver.LostFact(device, "a snapshot arrived after its gap"))
	}
}

// event turns an event into facts, and answers it once they took effect. restarted
// says that BroadWorks counts anew.
func (i *inbox) event(device string, a arrival, restarted bool) {
	var failover *fsmpb.Fact
	if !a.extra { // each user shows a sign once
		failover = i.observe(device, a.event, restarted)
	}
	if restarted {
		i.views.noteGap(device)
	}
	if resyncs(a.event.Data.EventType()) {
		a.afterGap = true
		i.views.recheckServices(device)
	}
	facts := i.views.facts(device, a.event)
	if len(facts) > 0 && facts[0].GetDeviceSnapshot() != nil { // it may have waited for older events
		s := facts[0].GetDeviceSnapshot()
		s.Began = min(s.Began, a.ordinal)
	}
	i.commit(device, a, facts, restarted)
	switch {
	case failover != nil:
		i.views.markOld()
		i.Tell(failover)
	case restarted && !a.event.Data.EventType().IsSnapshot():
		i.Tell(driver.LostFact(device, "event sequence numbers restarted"))
	case resyncs(a.event.Data.EventType()) && time.Now().After(i.signs.rest):
		// Its snapshot lacks the agent's state. A server that has just failed over is spared the request.
		i.Tell(driver.LostFact(device, "the server lost updates of device "+device))
	}
	if len(facts) > 0 && facts[0].GetDeviceSnapshot() != nil {
		i.subs.came(device)
	}
}

// repeat deals with an event that a leader before may have got into the state only in
// part, and whose device had no notes. What is known of the device is further already, and stays as it is.
func (i *inbox) repeat(device string, a arrival) {
	var facts []*fsmpb.Fact
	if !a.event.Data.EventType().IsSnapshot() {
		view := i.views.byDevice[device]
		i.views.byDevice[device] = view.copy()
		facts = i.views.facts(device, a.event)
		if i.views.byDevice[device] = view; view == nil {
			delete(i.views.byDevice, device)
		}
	}
	i.commit(device, a, facts, false)
}

// commit sends the facts of an event on their way, and its answer after them.
func (i *inbox) commit(device string, a arrival, facts []*fsmpb.Fact, restarted bool) {
	if len(facts) == 0 {
		facts = []*fsmpb.Fact{{}} // the state has to know its number
	}
	driver.Received(a.at, facts...)
	id := strings.Clone(a.event.EventID)
	subscription := strings.Clone(a.event.SubscriptionID)
	var sum uint32
	if i.hasStandbys() {
		sum = ownset.Sum(a.event.Data)
	}
	for n, f := range facts {
		f.TextSum = sum
		f.Event, f.Part, f.Last, f.Target, f.Restarted = id, uint32(n+1), n == len(facts)-1, device, restarted || a.afterGap
		i.views.parties.note(f.GetCall())
		if !a.extra {
			f.Subscription, f.Sequence = subscription, uint32(max(a.event.SequenceNumber, 0))
		}
	}
	for _, f := range i.withNotes(device, facts) {
		i.Tell(f)
	}
	if i.readsOwnSet { // the event was acknowledged on arrival
		return
	}
	i.known.set(id, eventPending)
	mark := new(commitMark)
	if o := i.orders[device]; o != nil {
		o.mapped = mark
	}
	i.Sink.Settled(func(applied bool) {
		mark.settle(applied)
		state, status := eventNew, xsi.StatusTryNext
		if applied {
			state, status = eventDone, xsi.StatusDelivered
		}
		i.known.set(id, state)
		i.deadlines.answer(ack{a.channel, id, status})
	})
}
