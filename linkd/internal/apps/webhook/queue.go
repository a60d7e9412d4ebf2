package webhook

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/apps/appevent"
)

// queue is the leader's window on a webhook's backlog: up to fsm.MaxPending undelivered messages,
// in one lane per call, so that a call whose event is rejected holds up no other.
type queue struct {
	o        *Options
	position uint64  // journal entries up to here are delivered, or in a lane
	lanes    []*lane // oldest first
	size     int
}

// lane has the messages that must arrive in order.
type lane struct {
	key     laneKey
	items   []item
	sending bool
	// Of its first item.
	failures int
	due      time.Time // lanes take turns in this order, so new events do not starve a retry
	since    time.Time // the first failure
	accepted uint64    // what the receiver had accepted at the last failure
	strikes  int       // rejections although the receiver had accepted another message since the failure before
}

// laneKey is a call, an agent's DN, or as the zero value the switch.
type laneKey struct {
	call   uint64
	device string
}

type item struct {
	number uint64 // of the journal entry
	reset  bool
	message
}

// newQueue continues where the last leader's committed progress ends.
func newQueue(o *Options, v *fsm.State, w *fsmpb.Webhook) *queue {
	q := &queue{o: o, position: w.Position}
	j, _ := v.Journal(o.Switch)
	if lost := slices.IndexFunc(w.Pending, func(n uint64) bool { return n <= j.Events.Floor }); lost >= 0 {
		q.overflow(v, j, w.Pending[lost])
	}
	for _, n := range w.Pending {
		for x := range v.JournalAfter(o.Switch, n-1) {
			if x.Number == n {
				q.add(v, x)
			}
			break
		}
	}
	return q
}

// fill takes new entries from the journal, and returns how many the journal has dropped.
func (q *queue) fill(v *fsm.State) (lost uint64) {
	j, ok := v.Journal(q.o.Switch)
	if !ok || q.size >= fsm.MaxPending {
		return 0
	}
	if q.position < j.Events.Floor {
		lost, q.position = j.Events.Floor-q.position, j.Events.Floor
		q.overflow(v, j, q.position)
	}
	for x := range v.JournalAfter(q.o.Switch, q.position) {
		if q.size >= fsm.MaxPending {
			break
		}
		q.add(v, x)
		q.position = x.Number
	}
	return lost
}

// overflow queues the reset for dropped entries. It stays pending under the number of one of them,
// so that the next leader finds the loss too.
func (q *queue) overflow(v *fsm.State, j *fsmpb.Journal, number uint64) {
	id := appevent.Cursor{Origin: appevent.Origin(v, q.o.Switch, j.Epoch), Number: number}.String() + "-lost"
	q.push(v, laneKey{}, number, &appevent.Event{ID: id, Type: appevent.Reset, Time: appevent.Time(v.WallMS(v.TimeMS())), Switch: q.o.Switch, Reason: appevent.ReasonOverflow})
}

func (q *queue) add(v *fsm.State, x *fsmpb.JournalEntry) {
	e := fsm.EventOf(x)
	key := laneKey{call: e.Call.GetId()}
	if e.Agent != nil {
		key.device = e.Device
	}
	viewer := appevent.Viewer{Switch: q.o.Switch, Rights: q.o.DNs}
	for _, event := range viewer.Events(v, appevent.Cursor{Origin: appevent.Origin(v, x.Switch, x.Epoch), Number: x.Number}, e) {
		q.push(v, key, x.Number, event)
	}
}

// push queues an event, if the webhook wants it.
func (q *queue) push(v *fsm.State, key laneKey, number uint64, e *appevent.Event) {
	var body []byte
	if q.o.Format == zammad {
		body = zammadBody(v.ClusterID(), e)
	} else if len(q.o.Events) == 0 || e.Type == appevent.Reset || slices.Contains(q.o.Events, e.Type) {
		body = e.JSON()
	}
	if body == nil {
		return
	}
	i := slices.IndexFunc(q.lanes, func(l *lane) bool { return l.key == key })
	if i < 0 {
		i, q.lanes = len(q.lanes), append(q.lanes, &lane{key: key, due: time.Now()})
	}
	q.lanes[i].items = append(q.lanes[i].items, item{number, e.Type == appevent.Reset, message{e.ID, body}})
	q.size++
}

// waits reports whether a lane's next message is a reset, and another lane has an older one that the
// receiver may accept. The receiver replaces its state at a reset, so no older event should follow it.
func (q *queue) waits(l *lane) bool {
	older := func(o *lane) bool { return o.strikes == 0 && o.items[0].number < l.items[0].number }
	return l.items[0].reset && slices.ContainsFunc(q.lanes, older)
}

// pop removes a lane's first item.
func (q *queue) pop(l *lane) {
	*l = lane{key: l.key, items: l.items[1:], due: time.Now()}
	if q.size--; len(l.items) == 0 {
		q.lanes = slices.DeleteFunc(q.lanes, func(o *lane) bool { return o == l })
	}
}

// progress is what the next leader needs to continue.
func (q *queue) progress() *fsmpb.Webhook {
	w := &fsmpb.Webhook{Name: q.o.Name, Switch: q.o.Switch, Position: q.position}
	for _, l := range q.lanes {
		for _, i := range l.items {
			w.Pending = append(w.Pending, i.number)
		}
	}
	slices.Sort(w.Pending)
	w.Pending = slices.Compact(w.Pending)
	if len(w.Pending) > fsm.MaxPending { // a reset can exceed the window
		w.Position, w.Pending = w.Pending[fsm.MaxPending]-1, w.Pending[:fsm.MaxPending]
	}
	return w
}
