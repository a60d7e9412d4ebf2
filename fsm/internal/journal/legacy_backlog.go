package journal

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// oldestNeeded reports whether a journal must keep its oldest event, because that is within the backlog of
// a webhook that has not delivered it. It applies below LevelOwnBacklogs.
func (t *Journals) oldestNeeded(sw string, s *fsmpb.Span) bool {
	return t.Level < state.LevelOwnBacklogs && state.Any(t.Webhooks.Values(), func(w *fsmpb.Webhook) bool {
		return w.Switch == sw && Delivered(w) <= s.Floor && !exceeds(s, uint64(w.Backlog))
	})
}

// sizeByNewestFile gives the queues the backlogs of one node's subscriptions. It applies below LevelOwnBacklogs.
func (t *Journals) sizeByNewestFile(c *fsmpb.Subscriptions) {
	for _, x := range c.Items {
		if w := t.Webhooks.At(x.Webhook); w.GetSwitch() == x.Switch && w.Backlog != x.Backlog {
			t.tables.Webhooks.Edit(w, func(w *fsmpb.Webhook) { w.Backlog = x.Backlog })
		}
	}
}
