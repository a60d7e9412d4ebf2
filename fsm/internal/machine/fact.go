package machine

import (
	"cmp"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/state"
)

// fact takes a fact through its stages: links accepts it, and tracks has it applied once its call IDs
// are decided.
func (t *Layers) fact(f *fsmpb.Fact) state.Result {
	l, result := t.Links.Accept(f)
	if l == nil {
		return result
	}
	t.Links.StoreNotes(l.Switch, f.Notes)
	t.src = t.Calls.Source(l.Switch, l, l.Epoch, f.Ordinal)
	t.src.HasEventID, t.src.Sequenced = f.Event != "", f.Subscription != ""
	t.src.Server = t.Links.ServerOfFact(l.Switch, f)
	t.Relay.SetSource(&t.src)
	switch {
	case t.Links.Obsolete(l.Switch, f):
	case t.Txn.Level >= state.LevelRelay:
		t.src.LearnSpelling(f)
		if f.Restarted && f.Part <= 1 { // events are missing, or a new count hides whether they are
			t.src.MissEvents(t.src.DeviceID(l.Switch, f.Target))
		}
		t.Tracks.Receive(&t.src, f)
	default:
		t.dispatchFact(&t.src, f)
	}
	return result
}

// applyFact has a fact's owner apply it, and the relay forward its message.
func (t *Layers) applyFact(src *callmodel.Source, f *fsmpb.Fact) {
	if src != &t.src {
		t.released = append(t.released, f)
	}
	t.Relay.SetSource(src)
	subject := t.Relay.Receive(f)
	verdict := t.dispatchFact(src, f)
	t.Relay.Forward(f, subject, verdict)
	src.ReportLosses()
	if t.FactApplied != nil {
		t.FactApplied(f, verdict)
	}
	if src != &t.src && t.isOwnStep(src, f) {
		t.follow()
	}
}

// isOwnStep reports whether the journals follow a fact that has waited at once. They publish an agent's state
// only when they follow, so one command that releases many events would otherwise hide the states between them.
func (t *Layers) isOwnStep(src *callmodel.Source, f *fsmpb.Fact) bool {
	if t.Txn.Level < state.LevelReleasedSteps || t.Gaps.HasUnlistedLosses() {
		return false
	}
	via := cmp.Or(f.GetCall().GetVia(), f.GetAgent().GetVia(), f.GetFeature().GetVia())
	return via != "" && src.IsContinuous(via)
}

// dispatchFact gives a fact to its owner. Only a call event has a verdict.
func (t *Layers) dispatchFact(src *callmodel.Source, f *fsmpb.Fact) callmodel.Verdict {
	switch k := f.Body.(type) {
	case *fsmpb.Fact_Call:
		return src.CallEvent(k.Call)
	case *fsmpb.Fact_Followed:
		src.FollowedCalls(k.Followed)
	case *fsmpb.Fact_ServerReport:
		t.Links.ServerReport(src, k.ServerReport)
	case *fsmpb.Fact_Recovered:
		src.CallRecovered(k.Recovered)
	case *fsmpb.Fact_Dialog:
		t.Journals.NoteDialog(src, k.Dialog)
	case *fsmpb.Fact_Agent:
		src.AgentEvent(k.Agent)
	case *fsmpb.Fact_Feature:
		src.FeatureEvent(k.Feature)
	case *fsmpb.Fact_Private:
		src.PrivateEvent(k.Private)
	case *fsmpb.Fact_DeviceSnapshot:
		src.DeviceSnapshot(k.DeviceSnapshot)
		t.Links.ServerCompared(src)
	case *fsmpb.Fact_Monitor:
		t.Links.MonitorChanged(src, k.Monitor)
		t.Devices.EndUnwatchedCalls(src.Switch, src.DeviceID(src.Switch, k.Monitor.Device))
	case *fsmpb.Fact_Inheritance:
		t.Links.Inherit(src, k.Inheritance)
	case *fsmpb.Fact_Status:
		t.Links.SystemStatus(src, k.Status.Status)
	case *fsmpb.Fact_Lost:
		t.Links.Lost(src, k.Lost)
	case *fsmpb.Fact_Outcome:
		t.Intents.Outcome(src.Link, k.Outcome)
	case *fsmpb.Fact_RouteRequested:
		t.Routes.Requested(src.Link, k.RouteRequested)
	case *fsmpb.Fact_RouteEnded:
		t.Routes.Ended(src.Link, k.RouteEnded)
	case *fsmpb.Fact_RouterUp:
		t.Routers.SwitchResponded(src.Link, k.RouterUp)
	}
	return callmodel.Verdict{}
}
