package fsm

import (
	"fmt"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// txn is the application of one entry: the state as it changes, and the records
// that it emits.
type txn struct {
	*State

	// The nouns. Each has its table, and what an entry does to it.
	provisioning provisioning
	links        links
	devices      devices
	calls        calls
	sessions     sessions
	monitors     monitors
	intents      intents
	effects      effects
	routes       routes
	routers      routers
	operators    operators
	alarms       alarms
	signOns      signOns
	relay        relay

	offset uint32
	copied *Link  // copied by this entry
	src    source // of the present fact
	audit  bool   // a snapshot is applied that the stuck-call watch asked for
	step   bool   // a step of the plan is applied

	lastNamed, lastBound lookup

	relaying bool // a relayed message is applied: what the model makes of it is not for relayed streams
	ownEvent bool // a client changes a call without the switch: relayed streams get the model's event
	dequeued bool // a queued connection has changed: see routes.follow
}

// newTxn prepares the changes of a state.
func newTxn(s *State) *txn {
	t := &txn{State: s}
	t.provisioning, t.links, t.devices = provisioning{t}, links{t, &s.links}, devices{t, &s.devices}
	t.calls = calls{t, &s.calls}
	t.sessions, t.monitors = sessions{t, &s.sessions}, monitors{t, &s.monitors}
	t.intents, t.effects = intents{t, &s.intents}, effects{t}
	t.routes, t.routers = routes{t, &s.routes}, routers{t, &s.registrations}
	t.operators, t.relay = operators{t}, relay{t, &s.relayed}
	t.alarms, t.signOns = alarms{t, &s.alarms}, signOns{t, &s.signOns}
	return t
}

// next is the position that the next record will have.
func (t *txn) next() *fsmpb.Position {
	return &fsmpb.Position{Index: t.index, Offset: t.offset + 1}
}

// emit appends a record to the feed. Neither it nor what it points to may be
// changed afterwards.
func (t *txn) emit(r *fsmpb.Record) { t.emitAt(r, new(fsmpb.Position)) }

// emitAt is emit with room for the position.
func (t *txn) emitAt(r *fsmpb.Record, at *fsmpb.Position) {
	t.offset++
	at.Index, at.Offset = t.index, t.offset
	r.Position = at
	r.TimeMs = t.timeMS
	r.ModelOnly = t.level >= levelRelay && t.relay.replaces(r)
	t.feed.append(r)
}

func (t *txn) end() { t.feed.trim(t.settings.FeedRecords, t.settings.FeedBytes) }

// apply applies one command. What operators set up changes by the plan alone, while there is
// one that was accepted.
func (t *txn) apply(c *fsmpb.Command) (Result, error) {
	defer t.routes.follow()
	if t.island != nil && lasting(c) {
		return refuse("operation", "requestIncompatibleWithObject", "node %s is cut off, and what is changed here would be forgotten: change it where the cluster's majority is, or once the node hears the others again", t.island.Node), nil
	}
	if t.level < LevelOperators || !setsUp(c) {
		return t.dispatch(c)
	}
	if p, ok := t.Plan(); ok && p.Steps > 0 && !t.step {
		return refuse("operation", "requestIncompatibleWithObject", "other changes of the configuration are being carried out: try again in a moment"), nil
	}
	r, err := t.dispatch(c)
	if r.Err == nil {
		t.counters.Provisioned++
	}
	return r, err
}

// dispatch gives one command to the file of its noun.
func (t *txn) dispatch(c *fsmpb.Command) (Result, error) {
	switch k := c.Kind.(type) {
	case *fsmpb.Command_Fact:
		return t.fact(k.Fact), nil
	case *fsmpb.Command_Client:
		return t.client(k.Client), nil
	case *fsmpb.Command_ClaimLink:
		return t.links.claim(k.ClaimLink), nil
	case *fsmpb.Command_LinkReport:
		return t.links.report(k.LinkReport), nil
	case *fsmpb.Command_SwitchReady:
		return t.links.ready(k.SwitchReady), nil
	case *fsmpb.Command_IntentResolved:
		return t.intents.resolved(k.IntentResolved), nil
	case *fsmpb.Command_IntentSent:
		return t.intents.sent(k.IntentSent), nil
	case *fsmpb.Command_RequestResync:
		return t.links.resync(k.RequestResync), nil
	case *fsmpb.Command_OpenSession:
		return t.sessions.open(k.OpenSession), nil
	case *fsmpb.Command_AttachSession:
		return t.sessions.attach(k.AttachSession), nil
	case *fsmpb.Command_DetachSession:
		return t.sessions.detach(k.DetachSession), nil
	case *fsmpb.Command_SessionProgress:
		return t.sessions.progress(k.SessionProgress), nil
	case *fsmpb.Command_EndSession:
		return t.sessions.end(k.EndSession.Session, k.EndSession.Reason), nil
	case *fsmpb.Command_Expire:
		return t.expire(k.Expire), nil
	case *fsmpb.Command_HashCheck: // of older releases; its hash may be the odd one
		return Result{}, nil
	case *fsmpb.Command_AdvanceClock:
		return t.advanceClock(k.AdvanceClock), nil
	case *fsmpb.Command_RaiseLevel:
		return t.provisioning.raiseLevel(k.RaiseLevel)
	case *fsmpb.Command_Bootstrap:
		return t.provisioning.bootstrap(k.Bootstrap)
	case *fsmpb.Command_PutSwitch:
		return t.provisioning.putSwitch(k.PutSwitch), nil
	case *fsmpb.Command_DeleteSwitch:
		return t.provisioning.deleteSwitch(k.DeleteSwitch.Name), nil
	case *fsmpb.Command_PutLink:
		return t.provisioning.putLink(k.PutLink), nil
	case *fsmpb.Command_DeleteLink:
		return t.provisioning.deleteLink(k.DeleteLink.Name), nil
	case *fsmpb.Command_PutDevices:
		return t.provisioning.putDevices(k.PutDevices), nil
	case *fsmpb.Command_DeleteDevices:
		return t.provisioning.deleteDevices(k.DeleteDevices), nil
	case *fsmpb.Command_PutClient:
		return t.provisioning.putClient(k.PutClient), nil
	case *fsmpb.Command_DeleteClient:
		return t.provisioning.deleteClient(k.DeleteClient.Name), nil
	case *fsmpb.Command_PutNode:
		return t.provisioning.putNode(k.PutNode.Node), nil
	case *fsmpb.Command_DeleteNode:
		return t.provisioning.deleteNode(k.DeleteNode.Id), nil
	case *fsmpb.Command_DrainNode:
		return t.provisioning.drainNode(k.DrainNode), nil
	case *fsmpb.Command_Recover:
		return t.provisioning.recovered(k.Recover), nil
	case *fsmpb.Command_PutSettings:
		return t.provisioning.putSettings(k.PutSettings.Settings), nil
	case *fsmpb.Command_PutToken:
		return t.operators.putToken(k.PutToken.Token), nil
	case *fsmpb.Command_RevokeToken:
		return t.operators.revokeToken(k.RevokeToken.Name), nil
	case *fsmpb.Command_NoteAction:
		return t.operators.note(k.NoteAction.Action), nil
	case *fsmpb.Command_DraftPlan:
		return t.provisioning.draft(k.DraftPlan), nil
	case *fsmpb.Command_AcceptPlan:
		return t.provisioning.accept(k.AcceptPlan), nil
	case *fsmpb.Command_TakeStep:
		return t.provisioning.takeStep(k.TakeStep)
	case *fsmpb.Command_SignOns:
		return t.signOns.change(k.SignOns), nil
	case *fsmpb.Command_NodesReached:
		return t.nodesReached(k.NodesReached), nil
	case *fsmpb.Command_AgentReport:
		return t.agentReport(k.AgentReport), nil
	case *fsmpb.Command_BeginIsland:
		return t.beginIsland(k.BeginIsland), nil
	case *fsmpb.Command_IslandPart:
		return t.islandPart(k.IslandPart), nil
	case *fsmpb.Command_EndIsland:
		return t.endIsland(k.EndIsland), nil
	case *fsmpb.Command_ChangeAlarms:
		return t.alarms.change(k.ChangeAlarms), nil
	default:
		b := c.ProtoReflect().GetUnknown()
		if len(b) == 0 { // no release knows more of it
			return refuse("operation", "invalidParameterValue", "the command is empty"), nil
		}
		return Result{}, fmt.Errorf("unknown command (field %d): install the newer release on this node", b[0]>>3)
	}
}

func refuse(category, value, format string, args ...any) Result {
	return Result{Err: &Refusal{Category: category, Value: value, Text: fmt.Sprintf(format, args...)}}
}
