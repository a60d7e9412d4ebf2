package journal

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Limits of a webhook's queue. The held lanes must fit into one object of a Raft snapshot.
const (
	MaxPending   = 1000
	MaxHeldLanes = 500_000
)

// Delivered is the number up to which a webhook has delivered every event.
func Delivered(w *fsmpb.Webhook) uint64 {
	n := w.Position
	if len(w.Pending) > 0 {
		n = w.Pending[0] - 1
	}
	if w.HeldFrom > 0 {
		n = min(n, w.HeldFrom-1)
	}
	return n
}

// Progress stores what the present leader has delivered to a webhook.
func (t *Journals) Progress(c *fsmpb.Webhook) state.Result {
	w, ok := t.Webhooks.Get(c.Name)
	inOrder := len(c.Pending) == 0 || slices.IsSorted(c.Pending) && c.Pending[0] > 0 && c.Pending[len(c.Pending)-1] <= c.Position
	switch {
	case !ok || w.Switch != c.Switch:
		return state.Refuse("operation", "objectNotKnown", "progress of webhook %.40q: it has no queue", c.Name)
	case c.Term != t.Term:
		return state.Refuse(state.FactStale, "term", "progress of webhook %s: term %d is over", c.Name, c.Term)
	case len(c.Pending) > MaxPending || !inOrder || c.Position > t.Journals.At(w.Switch).Events.Last:
		return state.Refuse("operation", "valueOutOfRange", "progress of webhook %s: invalid position", c.Name)
	}
	next := copyQueue(w)
	next.Position, next.Pending, next.HeldEvents = c.Position, slices.Clone(c.Pending), 0
	if t.Level >= state.LevelHeldLanes {
		next.HeldEvents = c.HeldEvents
		if !changeHeld(next, c.Held) {
			return state.Refuse("operation", "valueOutOfRange", "progress of webhook %s: invalid held lanes", c.Name)
		}
	}
	t.trimBacklog(next)
	return state.Result{}
}

// changeHeld replaces w's list of held lanes with a changed copy, and reports whether the changes
// were valid. Applying them twice has the same result.
func changeHeld(w *fsmpb.Webhook, changes []*fsmpb.HeldLane) bool {
	if len(changes) == 0 {
		return true
	}
	rest, held := w.Held, make([]*fsmpb.HeldLane, 0, len(w.Held)+len(changes))
	for i, c := range changes {
		if c.From > w.Position || i > 0 && c.Lane <= changes[i-1].Lane {
			return false
		}
		at, found := slices.BinarySearchFunc(rest, c.Lane, func(h *fsmpb.HeldLane, lane uint64) int { return cmp.Compare(h.Lane, lane) })
		if held = append(held, rest[:at]...); found {
			at++
		}
		if rest = rest[at:]; c.From > 0 {
			held = append(held, &fsmpb.HeldLane{Lane: c.Lane, From: c.From})
		}
	}
	w.Held, w.HeldFrom = append(held, rest...), 0
	for _, h := range w.Held {
		w.HeldFrom = min(cmp.Or(w.HeldFrom, h.From), h.From)
	}
	return len(w.Held) <= MaxHeldLanes
}
