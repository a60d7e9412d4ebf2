package admin

import (
	"cmp"
	"fmt"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// ClientLostEvents is the alarm for a loss that only one client has. It is cleared from the start.
const ClientLostEvents = "client_lost_events"

// maxClientLosses bounds those entries, so that a client that keeps reconnecting does not evict other alarms.
const maxClientLosses = 100

// RecordClientLosses adds the losses that connections report with their positions, once per attachment.
func (t *Alarms) RecordClientLosses(c *fsmpb.SessionProgress) {
	for _, i := range c.Items {
		if i.GetLoss() == "" || t.Level < state.LevelClientLosses {
			continue
		}
		if s, ok := t.Sessions.Get(i.Session); ok {
			t.recordClientLoss(s, i)
		}
	}
}

func (t *Alarms) recordClientLoss(s *fsmpb.Session, i *fsmpb.SessionProgress_Item) {
	var recorded []uint64
	for id, a := range t.Alarms.All() {
		if a.Name != ClientLostEvents {
			continue
		}
		if a.Attachment == i.Attachment {
			return
		}
		recorded = append(recorded, id)
	}
	if len(recorded) >= maxClientLosses {
		t.table.Delete(recorded[0])
	}
	client := cmp.Or(s.Name, s.Identity)
	t.add(&fsmpb.Alarm{
		Name: ClientLostEvents, Object: client, Health: "degraded", Count: 1, ClearedMs: t.TimeMS, Attachment: i.Attachment,
		Text: truncateAlarmText(fmt.Sprintf("client %s may have lost events of switch %s: %s", client, s.Switch, i.Loss)),
		Todo: "find out why the client was disconnected; it has received messagesLost",
	})
}
