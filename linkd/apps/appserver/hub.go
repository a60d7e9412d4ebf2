package appserver

import (
	"context"
	"sync"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/appevent"
)

// tapSize is how many entries may wait for one stream. Beyond that it reads the journal itself.
const tapSize = 256

// hub decodes each new journal entry once, and passes it to the streams that it may concern. So an
// event costs nothing for the streams of other agents.
type hub struct {
	sw      string
	replica Replica

	mu    sync.Mutex
	at    appevent.Cursor // entries up to here have been passed on
	epoch uint64          // of the journal
	taps  map[topic]map[*tap]struct{}
}

// topic is a DN, an agent, or as the zero value everything.
type topic struct{ device, agent string }

// tap receives the entries of some topics. Its channel is closed when it has missed one.
type tap struct {
	topics  []topic
	entries chan *entry
	last    *entry // an entry may have several of its topics
	closed  bool
}

// entry is a decoded journal entry.
type entry struct {
	at    appevent.Cursor
	event *fsmpb.JournalEvent

	once sync.Once
	text []byte // as every unrestricted stream sends it
}

func newHub(sw string, r Replica) *hub {
	return &hub{sw: sw, replica: r, taps: make(map[topic]map[*tap]struct{})}
}

func (h *hub) run(ctx context.Context) {
	for {
		changed := h.replica.Changed()
		h.mu.Lock()
		h.advance(h.replica.View())
		h.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (h *hub) advance(v *fsm.State) {
	j, _ := v.Journal(h.sw)
	end := appevent.Cursor{Number: j.GetEvents().GetLast()}
	if end.Number == h.at.Number && j.GetEpoch() == h.epoch {
		return
	}
	end.Origin = appevent.Origin(v, h.sw, j.GetEpoch())
	if end.Origin != h.at.Origin || h.at.Number < j.GetEvents().GetFloor() || len(h.taps) == 0 {
		h.each(h.close)
	} else {
		for x := range v.JournalAfter(h.sw, h.at.Number) {
			h.pass(&entry{at: appevent.Cursor{Origin: end.Origin, Number: x.Number}, event: fsm.EventOf(x)})
		}
	}
	h.at, h.epoch = end, j.GetEpoch()
}

func (h *hub) pass(e *entry) {
	send := func(t *tap) {
		if t.last == e {
			return
		}
		select {
		case t.entries <- e:
			t.last = e
		default:
			h.close(t)
		}
	}
	to := func(topics ...topic) {
		for _, topic := range topics {
			for t := range h.taps[topic] {
				send(t)
			}
		}
	}
	switch x := e.event; {
	case x.Call != nil:
		to(topic{})
		for _, p := range x.Call.Parties {
			to(topic{device: p.Device}, topic{agent: p.Agent})
		}
	case x.Agent != nil:
		to(topic{}, topic{device: x.Device}, topic{agent: x.Agent.AgentId})
	default:
		h.each(send)
	}
}

func (h *hub) each(f func(*tap)) {
	for _, taps := range h.taps {
		for t := range taps {
			f(t)
		}
	}
}

// open returns a tap, and a view after which it gets every entry of its topics.
func (h *hub) open(topics []topic) (*tap, *fsm.State) {
	h.mu.Lock()
	defer h.mu.Unlock()
	v := h.replica.View()
	h.advance(v)
	t := &tap{topics: topics, entries: make(chan *entry, tapSize)}
	for _, topic := range topics {
		if h.taps[topic] == nil {
			h.taps[topic] = make(map[*tap]struct{})
		}
		h.taps[topic][t] = struct{}{}
	}
	return t, v
}

func (h *hub) leave(t *tap) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.close(t)
}

func (h *hub) close(t *tap) {
	if t.closed {
		return
	}
	t.closed = true
	close(t.entries)
	for _, topic := range t.topics {
		if delete(h.taps[topic], t); len(h.taps[topic]) == 0 {
			delete(h.taps, topic)
		}
	}
}

// passed returns the place up to which a tap has had all its entries read.
func (h *hub) passed(t *tap) (at appevent.Cursor, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.at, !t.closed && len(t.entries) == 0
}

// waiting counts the unread entries of a tap. ok is false if the tap is nil, or has missed an entry.
func (h *hub) waiting(t *tap) (entries int, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if t == nil || t.closed {
		return 0, false
	}
	return len(t.entries), true
}
