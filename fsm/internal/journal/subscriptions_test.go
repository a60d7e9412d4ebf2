package journal_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

const endedAtA = answeredByA + "A: ConnectionCleared x/A"

func crmWebhook() *fsmpb.Subscription {
	return &fsmpb.Subscription{Switch: "pbx", Webhook: "crm", Backlog: 50_000}
}

func TestRecordsLastAsLongAsTheirSwitch(t *testing.T) {
	for name, commands := range map[string][]*fsmpb.Command{
		"a start without the listener":         fsmtest.Subscribe("n1"),
		"the removal of the only node with it": {{Kind: &fsmpb.Command_DeleteNode{DeleteNode: &fsmpb.DeleteNode{Id: "n1"}}}},
		"a recovery from a node without it":    append(fsmtest.Subscribe("n2"), &fsmpb.Command{Kind: &fsmpb.Command_Recover{Recover: &fsmpb.Recover{Node: "n2"}}}),
	} {
		r := subscribed(t, crmWebhook())
		say(r, endedAtA)
		r.Apply(commands...)
		s := fsmtest.Data(r.M)
		if !s.HasJournal("pbx") || s.EndedCalls.Len() != 1 || s.Webhooks.Len() != 1 {
			t.Errorf("after %s: %d records and %d webhook queues, want one each", name, s.EndedCalls.Len(), s.Webhooks.Len())
		}
		r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_DeleteSwitch{DeleteSwitch: &fsmpb.DeleteSwitch{Name: "pbx"}}})
		if n := s.Journals.Len() + s.EndedCalls.Len() + s.JournalEntries.Len() + s.Webhooks.Len(); n != 0 {
			t.Errorf("after %s: %d rows outlast the switch", name, n)
		}
	}
}

func TestWebhookQueueOutlastsItsSubscriptionByADay(t *testing.T) {
	r := subscribed(t, crmWebhook())
	s := fsmtest.Data(r.M)
	queueAfter := func(hours int64) *fsmpb.Webhook {
		r.Now += hours * 60 * state.Minute
		if d := s.Deadlines.At(state.DeadlineKey(fsmpb.DeadlineKind_UNUSED_WEBHOOK, "crm")); d != nil {
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_Expire{Expire: &fsmpb.Expire{Kind: d.Kind, Key: d.Key, DueMs: d.DueMs}}})
		}
		return s.Webhooks.At("crm")
	}
	r.Apply(fsmtest.Subscribe("n1")...)
	say(r, endedAtA)
	queueAfter(23)
	r.Apply(fsmtest.Subscribe("n1", crmWebhook())...)
	if w := queueAfter(48); w == nil || w.Position != 0 || s.EndedCalls.Len() != 1 {
		t.Fatalf("the returning webhook has the queue %v, want one with the call of its absence", w)
	}
	r.Apply(fsmtest.Subscribe("n1")...)
	if w := queueAfter(25); w != nil {
		t.Errorf("the removed webhook still has the queue %v", w)
	}
}
