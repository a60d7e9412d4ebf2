package xsiface

import (
	"cmp"
	"net/http"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

// A message is one event for one subscription, until it is answered.
type message struct {
	id      string
	seq     int
	number  uint64 // among all events of the switch
	sub     *subscription
	target  string // device
	data    string // the eventData element
	born    time.Time
	channel *channel   // that it was sent on last
	tried   []*channel // in this round
	seenAt  []*xsp     // where a response may come
	timer   *model.Timer
	ackLost bool // a fault: its response went astray
}

const (
	retryGap      = time.Second // the pause before an event that all channels refused is tried on them again
	answeredLimit = 20000       // how many event IDs are remembered, to know a second response from a wrong one
)

// messages are those that are not answered yet.
type messages struct {
	f          *Face
	waiting    map[string]*message // by event ID
	answered   model.Ring[string]  // event IDs
	isAnswered map[string]bool
}

// post makes an event of a subscription.
func (x *messages) post(s *subscription, u *user, data string) {
	if s.seq++; s.seq > 1<<31-1 {
		s.seq = 1
	}
	x.f.counts.Events++
	s.lostLast = x.f.hit("losenumbers")
	if s.lostLast {
		x.f.s.Model.Counts.Lost++
		return // and its number with it
	}
	m := &message{id: x.f.uuid(), seq: s.seq, number: x.f.counts.Events, sub: s, target: u.device.ID, data: x.copyFor(s, data), born: x.f.s.Model.Now}
	x.waiting[m.id] = m
	if s.delay > 0 {
		x.delay(m)
		return
	}
	x.enqueue(m)
}

// enqueue sends an event, unless it must wait for the acknowledgement of the one before.
func (x *messages) enqueue(m *message) {
	if s := m.sub; x.f.opt.OneByOne {
		if s.first != nil {
			s.behind = append(s.behind, m)
			return
		}
		s.first = m
	}
	x.send(m)
}

// settled ends the story of an event, and sends what waited for that.
func (x *messages) settled(m *message) {
	delete(x.waiting, m.id)
	delete(x.isAnswered, x.answered.Add(m.id))
	x.isAnswered[m.id] = true
	s := m.sub
	if s.first != m {
		return
	}
	if s.first = nil; len(s.behind) > 0 {
		s.first, s.behind = s.behind[0], s.behind[1:]
		x.send(s.first)
	}
}

// send sends an event on the next channel of its set that hasn't refused it.
func (x *messages) send(m *message) {
	set := m.sub.set
	if x.f.opt.LeastHelpful && (len(m.seenAt) > 0 || len(set.channels) == 0) {
		x.drop(m)
		return
	}
	if len(set.pending) > 0 && m.channel == nil && len(m.tried) == 0 {
		x.park(m) // behind the others
		return
	}
	c := x.pick(set, m.tried)
	if c == nil {
		x.park(m)
		return
	}
	m.channel = c
	m.tried = append(m.tried, c)
	if !slices.Contains(m.seenAt, c.xsp) {
		m.seenAt = append(m.seenAt, c.xsp)
	}
	c.waiting = append(c.waiting, m)
	m.timer = x.f.s.Model.After(x.f.opt.AckTimeout, func() { x.unanswered(m) })
	x.f.s.Model.Counts.Sent++
	text := x.envelope(m)
	x.f.channels.write(c, text)
	if x.f.hit("double") {
		x.f.counts.Doubled++
		x.f.channels.write(c, text)
	}
}

// pick chooses a channel: the best priority, and among equals by weight. Those that don't answer come last.
func (x *messages) pick(s *set, not []*channel) *channel {
	rank := func(c *channel) int {
		if x.f.opt.LeastHelpful {
			return 0
		}
		if c.deaf {
			return c.priority + 1<<30
		}
		return c.priority
	}
	best := slices.DeleteFunc(slices.Clone(s.channels), func(c *channel) bool { return slices.Contains(not, c) })
	if len(best) == 0 {
		return nil
	}
	first := rank(slices.MinFunc(best, func(a, b *channel) int { return cmp.Compare(rank(a), rank(b)) }))
	best = slices.DeleteFunc(best, func(c *channel) bool { return rank(c) != first })
	total := 0
	for _, c := range best {
		total += c.weight
	}
	n := x.f.rng.IntN(total)
	return best[slices.IndexFunc(best, func(c *channel) bool { n -= c.weight; return n < 0 })]
}

// park keeps an event that no channel takes, for a time.
func (x *messages) park(m *message) {
	set := m.sub.set
	left := x.f.opt.Hold - x.f.s.Model.Now.Sub(m.born)
	if left <= 0 || x.f.channels.sets[set.id] != set {
		x.drop(m)
		return
	}
	m.channel, m.tried = nil, nil
	set.pending = append(set.pending, m)
	m.timer = x.f.s.Model.After(min(left, retryGap), func() { x.unpark(set) })
}

// unpark tries again what is kept, in its order.
func (x *messages) unpark(s *set) {
	pending := s.pending
	s.pending = nil
	slices.SortStableFunc(pending, func(a, b *message) int {
		return cmp.Or(a.born.Compare(b.born), cmp.Compare(a.seq, b.seq)) // of one moment and one subscription
	})
	for _, m := range pending {
		m.timer.Stop()
		if len(s.channels) == 0 {
			x.park(m)
			continue
		}
		m.channel = x.pick(s, nil) // not behind the others: it is one of them
		x.send(m)
	}
}

// drop gives an event up.
func (x *messages) drop(m *message) {
	m.timer.Stop()
	x.f.counts.Dropped++
	x.settled(m)
}

// take takes an event off the channel that it waits on.
func (x *messages) take(m *message) {
	m.timer.Stop()
	if m.channel != nil {
		m.channel.waiting = model.Without(m.channel.waiting, m)
	}
	m.sub.set.pending = model.Without(m.sub.set.pending, m)
}

// unanswered: a channel didn't answer an event in time. Once no channel of the set does, all of them end.
func (x *messages) unanswered(m *message) {
	if m.ackLost {
		x.take(m)
		m.ackLost, m.tried = false, nil
		x.send(m)
		return
	}
	c := m.channel
	x.f.counts.Unanswered++
	c.xsp.violated("", "event "+m.id+" was not acknowledged")
	c.deaf = true
	if s := c.set; !slices.ContainsFunc(s.channels, func(o *channel) bool { return !o.deaf }) {
		for len(s.channels) > 0 {
			x.f.channels.terminate(s.channels[0], "NonResponsiveChannel")
		}
		return
	}
	x.take(m)
	x.send(m)
}

// envelope is the event as the channel at hand carries it.
func (x *messages) envelope(m *message) string {
	return event("SubscriptionEvent", func(w *writer) {
		w.text("eventID", m.id)
		w.number("sequenceNumber", int64(m.seq))
		w.text("userId", m.sub.owner)
		w.text("externalApplicationId", m.sub.application)
		w.text("subscriptionId", m.sub.id)
		w.text("channelId", m.channel.id)
		w.text("targetId", x.f.book.id(m.target))
		w.WriteString(m.data)
	})
}

// respond takes the response to an event, which came to an XSP.
func (x *messages) respond(at *xsp, id string, status int) error {
	m := x.waiting[id]
	switch {
	case m == nil && x.isAnswered[id]:
		return nil // it came twice, and so does its response
	case m == nil:
		at.violated(id, "unknown event "+id)
		return forbidden("Event not found.")
	case !slices.Contains(m.seenAt, at):
		at.violated(id, "an event response was sent to an XSP that does not hold the channel")
		return errNoChannel
	case x.f.hit("loseacks"):
		m.ackLost = true
		return nil
	}
	c := m.channel
	if status != http.StatusOK && (c == nil || c.xsp != at) {
		return nil // of a channel that the event isn't at any more
	}
	if c != nil {
		c.deaf = false
	}
	if status == http.StatusNotFound {
		x.f.channels.terminate(c, "UnknownChannel") // and all that waits there goes to the next one
		return nil
	}
	x.take(m)
	switch status {
	case http.StatusOK:
		x.f.counts.Delivered++
		x.settled(m)
	case http.StatusBadRequest:
		x.drop(m)
	case 481: // Subscription Does Not Exist
		x.drop(m)
		x.f.subscriptions.remove(m.sub)
	case http.StatusInternalServerError:
		x.f.counts.Refused++
		if x.f.opt.DropsRefused {
			x.drop(m)
		} else {
			x.send(m)
		}
	}
	return nil
}
