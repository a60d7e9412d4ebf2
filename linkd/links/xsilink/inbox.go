package xsilink

import (
	"context"
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/holdline/holdline/transport/xsi"
)

// arrival is an event that came on a channel.
type arrival struct {
	channel *xsi.EventChannel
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
	subs  *subscriptions
	views *views
	acks  *acks

	ledAt  time.Time            // when this node began to lead; zero: it doesn't
	held   []arrival            // events that came before
	known  recent               // events that were dealt with here
	orders map[string]*ordering // by device, or by extra.key
	signs  signs

	strayed chan struct{} // has one slot, which an event fills while this node doesn't lead

	blocked []blocked // see causewait.go
	visits  visits

	written map[string]*deviceNotes // by device
}

func newInbox(l *link, s *subscriptions, v *views) *inbox {
	return &inbox{
		link: l, subs: s, views: v, acks: &acks{link: l}, orders: make(map[string]*ordering), written: make(map[string]*deviceNotes),
		strayed: make(chan struct{}, 1),
	}
}

// deliver takes what came on a channel.
func (i *inbox) deliver(channel *xsi.EventChannel, d xsi.Delivery) {
	switch doc := d.Document.(type) {
	case *xsi.SubscriptionEvent:
		if d.Info.Leniencies != 0 {
			i.odd("lenient")
		}
		i.service.served()
		claim, _ := i.o.State.Led()
		i.take(arrival{channel: channel, event: doc, at: time.Now(), claim: claim})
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
	i.acks.answer(ack{a.channel, strings.Clone(a.event.EventID), status})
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

// ackWorkers is how many events are answered at the same time.
const ackWorkers = 8

// An answer that BroadWorks may not have got is sent again: until then the user's next
// events may wait, and the event itself goes to one channel after the other.
const (
	ackPause     = 200 * time.Millisecond
	ackPauseMost = 5 * time.Second
	ackLimit     = time.Minute // by then the event has come again, or its channel is over
	maxAcks      = 65536       // answers on their way; without one the event comes again
)

// ack is the answer to an event.
type ack struct {
	channel *xsi.EventChannel
	event   string
	status  xsi.ResponseStatus
}

// acks are the answers on their way.
type acks struct {
	*link
	mu      sync.Mutex
	queue   []ack
	workers int
	over    bool
	idle    chan struct{} // closed when nothing is on its way; nil if nobody waits
}

var ackReasons = map[xsi.ResponseStatus]string{
	xsi.StatusDelivered: "committed",
	xsi.StatusTryNext:   "not committed here",
	xsi.StatusDropEvent: "not readable",
}

// answer puts an answer on its way. It never waits.
func (k *acks) answer(a ack) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.over || len(k.queue) >= maxAcks {
		return
	}
	k.queue = append(k.queue, a)
	if k.workers < ackWorkers {
		k.workers++
		k.Go(k.work)
	}
}

func (k *acks) work() {
	for {
		k.mu.Lock()
		if len(k.queue) == 0 {
			if k.workers--; k.workers == 0 && k.idle != nil {
				close(k.idle)
				k.idle = nil
			}
			k.mu.Unlock()
			return
		}
		a := k.queue[0]
		k.queue = k.queue[1:]
		k.mu.Unlock()
		k.send(a)
	}
}

func (k *acks) send(a ack) {
	for began, pause := time.Now(), ackPause; ; pause = min(2*pause, ackPauseMost) {
		ctx, cancel := context.WithTimeout(k.Context(), k.o.RequestTimeout)
		err := a.channel.Respond(ctx, xsi.EventResponse{EventID: a.event, StatusCode: a.status, Reason: ackReasons[a.status]})
		cancel()
		if err == nil || k.Err() != nil {
			return
		}
		if _, again := xsi.RetryAfter(err); !again || time.Since(began) >= ackLimit {
			k.log.Debug("cannot acknowledge an event: the switch will resend it", "event", a.event, "error", err)
			return
		}
		wait := pause
		if errors.Is(err, xsi.ErrOverload) {
			wait = k.backOff(xsi.ClassEventResponse)
		}
		if !k.Pause(wait) {
			return
		}
	}
}

// flush waits until what is on its way is answered, and takes no more.
func (k *acks) flush(ctx context.Context) {
	idle := make(chan struct{})
	k.mu.Lock()
	k.over = true
	if k.workers == 0 {
		close(idle)
	} else {
		k.idle = idle
	}
	k.mu.Unlock()
	select {
	case <-idle:
	case <-ctx.Done():
	}
}
