package xsilink

import (
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// arrival is an event that came on a channel.
type arrival struct {
	channel *xsi.EventChannel // nil: it is from the node's own set, and has been acknowledged
	event   *xsi.SubscriptionEvent
	at      time.Time
	claim   uint64 // of the switch when it came
	ordinal uint64 // of the last fact when it came; 0 on a standby
	extra   bool   // it is from a device's extra subscription
	probed  bool   // a refresh was requested while it waited for older events

	blockedAt *commitMark // where its wait for its cause began; nil: it has not waited
	recheckAt time.Time   // when a timer next checks its wait for its cause
	afterGap  bool        // events before it were lost
}

// Limits of what is kept of events.
const (
	maxHeld  = 8192  // that came while this node doesn't lead
	maxKnown = 16384 // that were dealt with here, to know them when they come again
)

// How often held events are looked at, and how long they are kept at least: it takes
// a moment until it is known that the leader is dead.
const (
	heldEvery = 10 * time.Millisecond
	heldLeast = 250 * time.Millisecond
)

// inbox takes the events that come, each of them once and in the order of its device's.
type inbox struct {
	*link
	subs      *subscriptions
	views     *views
	acks      *acks
	deadlines *ackDeadlines

	ledAt  time.Time            // when this node began to lead; zero: it doesn't
	held   []arrival            // events that came before
	known  recent               // events that were dealt with here
	orders map[string]*ordering // by device, or by extra.key
	signs  signs

	// feedAt is when the event arrived that is being read from a feed; zero: the feed is empty, or there is none.
	feedAt time.Time

	strayed chan struct{} // has one slot, which an event fills while this node doesn't lead

	blocked []blocked // see causewait.go
	visits  visits

	written map[string]*deviceNotes // by device
}

func newInbox(l *link, s *subscriptions, v *views) *inbox {
	acks := newAcks(l)
	return &inbox{
		link: l, subs: s, views: v, acks: acks, deadlines: newAckDeadlines(acks),
		orders: make(map[string]*ordering), written: make(map[string]*deviceNotes),
		strayed: make(chan struct{}, 1),
	}
}

// deliver takes what came on a channel.
func (i *inbox) deliver(channel *xsi.EventChannel, d xsi.Delivery) {
	doc := i.eventOf(channel, d)
	if doc == nil {
		return
	}
	i.subs.checkTarget(doc)
	i.deadlines.start(channel, doc.EventID)
	claim, _ := i.o.State.Led()
	i.take(arrival{channel: channel, event: doc, at: time.Now(), claim: claim})
}

// eventOf returns a delivery's event. It handles any other document, and then returns nil.
func (i *inbox) eventOf(channel *xsi.EventChannel, d xsi.Delivery) *xsi.SubscriptionEvent {
	switch doc := d.Document.(type) {
	case *xsi.SubscriptionEvent:
		if d.Info.Leniencies != 0 {
			i.odd("lenient")
		}
		i.service.served()
		return doc
	case *xsi.ErrorEvent:
		i.odd("error event")
		i.log.Warn("the switch sent an error event", "code", doc.ErrorCode, "message", doc.ErrorMessage)
	case nil:
		i.odd("xml")
		bad, ok := errors.AsType[*xsi.SyntaxError](d.Err)
		if ok && bad.EventID != "" {
			i.acks.answer(ack{channel, strings.Clone(bad.EventID), xsi.StatusDropEvent})
		}
		i.log.Warn("cannot decode an event", "error", d.Err)
	}
	return nil
}

// take deals with an event now, or keeps it while another node leads.
func (i *inbox) take(a arrival) {
	i.Hear(func() {
		a.ordinal = i.Last()
		switch {
		case i.Sink != nil:
			i.enter(a)
		case i.heardAll(a.event.EventID), len(i.held) >= maxHeld:
			i.sendOn(a)
		default:
			i.held = append(i.held, a)
			signal(i.strayed)
			if len(i.held) == 1 {
				i.Go(i.watchHeld)
			}
		}
	})
}

// sendOn answers an event that came to a node that doesn't lead: the next channel is to get
// it, unless the state has it already and only the leader's answer went astray.
func (i *inbox) sendOn(a arrival) {
	status := xsi.StatusTryNext
	if i.heardAll(a.event.EventID) {
		status = xsi.StatusDelivered
	}
	i.answer(a, status)
}

func (i *inbox) answer(a arrival, status xsi.ResponseStatus) {
	i.deadlines.answer(ack{a.channel, strings.Clone(a.event.EventID), status})
}

// releaseHeld deals with the events that were kept, if this node leads.
func (i *inbox) releaseHeld() {
	if i.Sink != nil {
		held := i.held
		i.held = nil
		for _, a := range held {
			i.enter(a)
		}
		i.unblock()
	}
}

// watchHeld sends on what is kept for another node, until nothing is kept.
func (i *inbox) watchHeld() {
	for range i.Every(heldEvery) {
		empty := false
		i.InTurn(func() {
			claim, others := i.o.State.Led()
			now := time.Now()
			for len(i.held) > 0 {
				a := i.held[0]
				age := now.Sub(a.at)
				if age < i.o.Hold && !(others && (claim != a.claim || age >= heldLeast)) {
					break
				}
				i.held = i.held[1:]
				i.sendOn(a)
			}
			empty = len(i.held) == 0
		})
		if empty {
			return
		}
	}
}

// eventState is what is known of an event.
type eventState uint8

const (
	eventNew eventState = iota
	eventPending
	eventDone
)

// recent remembers events that were dealt with, at least the last maxKnown of them.
type recent struct {
	mu       sync.Mutex
	now, old map[string]eventState
}

func (r *recent) state(id string) eventState {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s, ok := r.now[id]; ok {
		return s
	}
	return r.old[id]
}

func (r *recent) set(id string, s eventState) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.now == nil || len(r.now) >= maxKnown {
		r.now, r.old = make(map[string]eventState), r.now
	}
	r.now[id] = s
}

// heardAll tells whether all facts of an event are known to have been applied.
func (i *inbox) heardAll(event string) bool {
	_, all := i.o.State.Heard(event)
	return all
}
