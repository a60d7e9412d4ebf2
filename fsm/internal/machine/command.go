package machine

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/admin"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Apply applies one command. An error means that this build cannot apply the log.
func (t *Layers) Apply(c *fsmpb.Command) (state.Result, error) {
	if t.Txn.WaitingFacts.Len() > 0 && c.GetFact() == nil {
		t.flushBefore(c)
	}
	t.followed = t.Txn.Feed.Last()
	t.Txn.NoteReceipt(c.GetFact())
	r, err := t.dispatch(c)
	t.Gaps.ListLosses(c.GetFact())
	t.follow()
	if r.Err == nil && !r.Again {
		t.Journals.Applied(c)
		t.Gaps.Applied(c)
	}
	return r, err
}

// follow has the journals follow the feed's new records, and the facts that have ended their wait.
func (t *Layers) follow() {
	t.Journals.Follow(t.followed)
	t.followed = t.Txn.Feed.Last()
	for _, f := range t.released {
		c := &fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}}
		t.Journals.Applied(c)
		t.Gaps.Applied(c)
	}
	t.released = nil
}

// flushBefore decides the waiting facts whose epoch a command is about to end. The journals must follow
// their records while the link is still up.
func (t *Layers) flushBefore(c *fsmpb.Command) {
	t.followed = t.Txn.Feed.Last()
	for _, s := range slices.Collect(t.Txn.Switches.Values()) {
		if c.GetBeginIsland() != nil || t.Links.EndsEpoch(c, s) {
			t.Tracks.Flush(s.Name)
		}
	}
	t.Gaps.ListLosses(nil)
	t.follow()
}

func (t *Layers) dispatch(c *fsmpb.Command) (state.Result, error) {
	defer t.Routes.EndDequeued()
	if r := t.Provisioning.RefuseOnIsland(c); r.Err != nil {
		return r, nil
	}
	if admin.IsConfiguration(c) {
		return t.Provisioning.Configure(c), nil
	}
	switch k := c.Kind.(type) {
	case *fsmpb.Command_Fact:
		return t.fact(k.Fact), nil
	case *fsmpb.Command_Client:
		return t.Sessions.Command(k.Client), nil
	case *fsmpb.Command_Expire:
		return t.expire(k.Expire), nil
	case *fsmpb.Command_AdvanceClock:
		return t.advanceClock(k.AdvanceClock), nil
	case *fsmpb.Command_AgentReport:
		return t.Devices.AgentReport(k.AgentReport), nil
	case *fsmpb.Command_SignOns:
		return t.SignOns.Apply(k.SignOns), nil
	case *fsmpb.Command_IntentResolved:
		return t.Intents.Resolved(k.IntentResolved), nil
	case *fsmpb.Command_IntentSent:
		return t.Intents.Sent(k.IntentSent), nil
	case *fsmpb.Command_OpenSession:
		return t.Sessions.Open(k.OpenSession), nil
	case *fsmpb.Command_AttachSession:
		return t.Sessions.Attach(k.AttachSession), nil
	case *fsmpb.Command_DetachSession:
		return t.Sessions.Detach(k.DetachSession), nil
	case *fsmpb.Command_SessionProgress:
		t.Alarms.RecordClientLosses(k.SessionProgress)
		return t.Sessions.Progress(k.SessionProgress), nil
	case *fsmpb.Command_EndSession:
		return t.Sessions.Close(k.EndSession), nil
	case *fsmpb.Command_ClaimLink:
		return t.Links.Claim(k.ClaimLink), nil
	case *fsmpb.Command_LinkReport:
		return t.Links.Report(k.LinkReport), nil
	case *fsmpb.Command_ChangeTrial:
		return t.Links.ChangeTrial(k.ChangeTrial), nil
	case *fsmpb.Command_SwitchReady:
		return t.Links.Ready(k.SwitchReady), nil
	case *fsmpb.Command_RequestResync:
		return t.Links.Resync(k.RequestResync), nil
	case *fsmpb.Command_NodesReached:
		return t.Sites.NodesReached(k.NodesReached), nil
	case *fsmpb.Command_LinkedSites:
		return t.Sites.LinkedSites(k.LinkedSites), nil
	case *fsmpb.Command_BeginIsland:
		return t.beginIsland(k.BeginIsland), nil
	case *fsmpb.Command_IslandPart:
		return t.Islands.Part(k.IslandPart), nil
	case *fsmpb.Command_EndIsland:
		return t.Islands.End(k.EndIsland), nil
	case *fsmpb.Command_RaiseLevel:
		return t.Provisioning.RaiseLevel(k.RaiseLevel)
	case *fsmpb.Command_Bootstrap:
		return t.Provisioning.Bootstrap(k.Bootstrap)
	case *fsmpb.Command_PutNode:
		return t.Provisioning.PutNode(k.PutNode.Node), nil
	case *fsmpb.Command_DeleteNode:
		return t.Provisioning.DeleteNode(k.DeleteNode.Id), nil
	case *fsmpb.Command_DrainNode:
		return t.Provisioning.DrainNode(k.DrainNode), nil
	case *fsmpb.Command_Recover:
		return t.Provisioning.Recover(k.Recover), nil
	case *fsmpb.Command_DraftPlan:
		return t.Provisioning.DraftPlan(k.DraftPlan), nil
	case *fsmpb.Command_AcceptPlan:
		return t.Provisioning.AcceptPlan(k.AcceptPlan), nil
	case *fsmpb.Command_TakeStep:
		return t.Provisioning.TakeStep(k.TakeStep), nil
	case *fsmpb.Command_PutToken:
		return t.Operators.PutToken(k.PutToken.Token), nil
	case *fsmpb.Command_RenewToken:
		return t.Operators.RenewToken(k.RenewToken), nil
	case *fsmpb.Command_RevokeToken:
		return t.Operators.RevokeToken(k.RevokeToken.Name), nil
	case *fsmpb.Command_NoteAction:
		return t.Operators.Note(k.NoteAction.Action), nil
	case *fsmpb.Command_ChangeAlarms:
		return t.Alarms.Change(k.ChangeAlarms), nil
	case *fsmpb.Command_Subscribe:
		return t.Journals.Subscribe(k.Subscribe), nil
	case *fsmpb.Command_WebhookProgress:
		return t.Journals.Progress(k.WebhookProgress), nil
	case *fsmpb.Command_Erase:
		return t.Journals.Erase(k.Erase), nil
	case *fsmpb.Command_Restore:
		return t.restore(k.Restore), nil
	case *fsmpb.Command_ArchiveProgress:
		return t.Journals.ArchiveProgress(k.ArchiveProgress), nil
	case *fsmpb.Command_KeyedRequest:
		return t.Intents.Keyed(k.KeyedRequest), nil
	case *fsmpb.Command_HashCheck: // only in old logs, and ignored: the proposer's hash may be the wrong one
		return state.Result{}, nil
	}
	unknown := c.ProtoReflect().GetUnknown()
	if len(unknown) == 0 {
		return state.Refuse("operation", "invalidParameterValue", "the command is empty"), nil
	}
	return state.Result{}, fmt.Errorf("unknown command (field %d): upgrade this node", unknown[0]>>3)
}

// advanceClock ends an outage of the whole cluster. The cluster cannot tell a power cut from a restore of all
// its disks, so it avoids the identifiers that a lost history may have used in that time.
func (t *Layers) advanceClock(c *fsmpb.AdvanceClock) state.Result {
	before := t.Txn.TimeMS
	r := t.Txn.AdvanceClock(c)
	downMS := t.Txn.TimeMS - before
	if downMS > 0 && t.Txn.Level >= state.LevelOutageEpochs && !state.OfIsland(t.Txn.Index) {
		t.Txn.SkipCallsOfOutage(downMS)
		t.Journals.ContinueAfterOutage()
	}
	return r
}

// beginIsland also drops the plan, because an island cannot change the configuration.
func (t *Layers) beginIsland(c *fsmpb.BeginIsland) state.Result {
	r := t.Islands.Begin(c)
	if r.Err == nil {
		t.Provisioning.DropPlan()
	}
	return r
}

// restore applies a part of a backup, whole or not at all.
func (t *Layers) restore(c *fsmpb.Restore) state.Result {
	switch {
	case t.Txn.Level < state.LevelRestore:
		return state.Refuse("operation", "serviceNotSupported", "restore: it needs feature level %d; upgrade all nodes first", state.LevelRestore)
	case c.Switch != "" && t.Txn.Switches.At(c.Switch) == nil:
		return state.Refuse("operation", "objectNotKnown", "restore call records: the cluster has no switch %.40q", c.Switch)
	case t.Txn.HasDeadline(fsmpb.DeadlineKind_JOURNAL_SWEEP, c.Switch): // their numbers are those that it would take
		return state.Refuse("operation", "requestIncompatibleWithObject", "restore call records: the earlier ones of switch %s are still being deleted", c.Switch)
	}
	r := t.Operators.RestoreTokens(c.Tokens)
	if r.Err != nil {
		return r
	}
	t.Txn.SkipCallIDs(c.LastCallId)
	if c.Switch != "" {
		t.Journals.Restore(c)
	}
	return r
}
