package machine

import (
	"strconv"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// expire gives a deadline to its owner, if the deadline is unchanged and due in log time.
func (t *Layers) expire(c *fsmpb.Expire) state.Result {
	d, ok := t.Txn.Deadlines.Get(state.DeadlineKey(c.Kind, c.Key))
	if !ok || d.DueMs != c.DueMs || t.Txn.TimeMS < d.DueMs {
		return state.Result{}
	}
	if c.Stalled && t.Txn.Level >= state.LevelStalledLog {
		t.Sessions.ExtendDeadlines()
		return state.Result{}
	}
	t.Txn.ClearDeadline(c.Kind, c.Key)
	id, _ := strconv.ParseUint(c.Key, 10, 64)
	switch c.Kind {
	case fsmpb.DeadlineKind_SESSION:
		t.Sessions.End(id, "no sign of life")
	case fsmpb.DeadlineKind_UNCLAIMED_MONITORS:
		t.Sessions.EndUnclaimed(id)
	case fsmpb.DeadlineKind_INTENT:
		t.Tracks.ReleaseResponse(id)
		t.Intents.Expire(id)
	case fsmpb.DeadlineKind_ROUTE:
		t.Routes.Expire(id)
	case fsmpb.DeadlineKind_TOMBSTONE:
		if t.Links.PostponeEnd(id) {
			break
		}
		t.Calls.Expire(id)
		t.Relay.Expire(id)
	case fsmpb.DeadlineKind_DEFERRED_RECORDS:
		t.Calls.ExpireDeferred(id)
	case fsmpb.DeadlineKind_LINGER:
		t.Links.LingerExpired(c.Key)
	case fsmpb.DeadlineKind_SERVER_LINGER:
		t.Links.ServerLingerExpired(c.Key)
	case fsmpb.DeadlineKind_FAILOVER:
		t.Links.FailoverExpired(c.Key)
		t.Journals.NoteLink(c.Key, t.Txn.LinkUp(c.Key))
	case fsmpb.DeadlineKind_MONITOR_RELEASE:
		t.Devices.Release(c.Key)
	case fsmpb.DeadlineKind_SIGN_ON:
		t.SignOns.Expire(c.Key)
	case fsmpb.DeadlineKind_CLIENT_GONE:
		t.SignOns.ClientExpired(c.Key)
	case fsmpb.DeadlineKind_SITE:
		t.Sites.UpdateService(c.Key)
	case fsmpb.DeadlineKind_ISLAND:
		t.Islands.Import(c.Key)
	case fsmpb.DeadlineKind_RECHECK:
		t.Devices.Recheck(c.Key)
	case fsmpb.DeadlineKind_GAP_RESYNC:
		t.Gaps.ResyncDue(c.Key)
	case fsmpb.DeadlineKind_JOURNAL_GAP:
		t.Journals.GapDue(c.Key)
	case fsmpb.DeadlineKind_SUSPENDED_RECORD:
		t.Journals.SuspensionExpired(id)
	case fsmpb.DeadlineKind_TRUNK_JOIN:
		t.Journals.JoinExpired(id)
	case fsmpb.DeadlineKind_WRAP_UP:
		t.Journals.WrapUpDue(c.Key)
	case fsmpb.DeadlineKind_UNUSED_WEBHOOK:
		t.Journals.DeleteWebhook(c.Key)
	case fsmpb.DeadlineKind_JOURNAL_SWEEP:
		t.Journals.Sweep(c.Key)
	case fsmpb.DeadlineKind_RETENTION:
		t.Journals.DeleteOld()
	case fsmpb.DeadlineKind_WAITING_FACTS:
		t.Tracks.Expire(c.Key)
	case fsmpb.DeadlineKind_STREAM:
		t.Relay.ResyncDue(c.Key)
	case fsmpb.DeadlineKind_COMPARISON:
		if d, ok := t.Txn.Devices.Get(c.Key); ok {
			t.Monitors.AnswerPending(d, true)
		}
	}
	return state.Result{}
}
