package freeswitch

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// pbxModel is a tenant's graph of channels, and translates events into its operations.
type pbxModel struct {
	*callgraph.Graph
	*tenant
	agents        map[string]*agent    // by name
	offers        map[string]time.Time // the start of each agent's open offer, by name; no fact depends on it
	registrations registrations
	ownQueues     []string // as they were last listed; no fact depends on it

	concerned bool // the last event was the tenant's
	outdated  bool // an event has shown that agents or registrations must be listed again
}

func newModel(t *tenant) *pbxModel {
	return &pbxModel{Graph: callgraph.New(t.names), tenant: t, agents: make(map[string]*agent), offers: make(map[string]time.Time), registrations: make(registrations)}
}

// CallGraph implements softswitch.Model.
func (p *pbxModel) CallGraph() *callgraph.Graph { return p.Graph }

// Replace implements softswitch.Model.
func (p *pbxModel) Replace(old *pbxModel) {
	p.Silently(func() { p.takeRegistrations(p.registrations.withRecent(old.registrations, p.Now)) })
}

// TakeQueues implements softswitch.Model.
func (p *pbxModel) TakeQueues(loaded *pbxModel) {
	p.agents, p.ownQueues = loaded.agents, loaded.ownQueues
	p.TakeMembers(loaded.Graph)
	p.takeRegistrations(loaded.registrations.withRecent(p.registrations, p.Now))
}

// Take implements softswitch.Model.
func (p *pbxModel) Take(e esl.Event) {
	p.Apply(e.Time(), func() {
		p.takeRecovered(e)
		c := p.see(e)
		if p.concerned = c != nil; c != nil && hasEnded(e) {
			p.hangUp(c, e)
			c = nil
		}
		switch e.Name() {
		case "callcenter::info":
			p.callCenter(c, e)
		case "sofia::register", "sofia::unregister", "sofia::expire":
			p.registered(e)
		default:
			if c != nil {
				p.change(c, e)
			}
		}
	})
}

// change applies an event of a live channel.
func (p *pbxModel) change(c *callgraph.Channel, e esl.Event) {
	switch e.Name() {
	case "CHANNEL_PROGRESS":
		p.ring(c)
	case "CHANNEL_PROGRESS_MEDIA":
		if c.WasDialled() && c.Phase != callgraph.PhaseUp {
			p.EarlyMedia(c)
		}
	case "CHANNEL_HOLD", "CHANNEL_UNHOLD":
		p.connectOvertaken(c, e)
		p.takeHold(c, e.Name() == "CHANNEL_HOLD", e)
	case "CHANNEL_BRIDGE":
		p.bridged(p.Touch(e["Bridge-A-Unique-ID"]), p.bridgedPeer(c, e["Bridge-B-Unique-ID"]), e)
	case "CHANNEL_EXECUTE", "CHANNEL_EXECUTE_COMPLETE":
		p.takeApplication(c, e)
	case "conference::maintenance":
		p.room(c, e)
	case "valet_parking::info":
		p.park(c, e)
	}
}

// takeApplication takes the start or the end of an application.
func (p *pbxModel) takeApplication(c *callgraph.Channel, e esl.Event) {
	switch {
	case isHoldMusic(e):
		p.takeHoldMusic(e)
	case endsHeldBridge(e):
		p.takeHold(c, false, e)
	case e.Name() == "CHANNEL_EXECUTE":
		p.execute(c, e)
	case isMailboxScript(e):
		advance(&c.MoveEvent, e) // its start may still be on its way
		p.DecideMailbox(c, false)
	case e[variable+"originate_disposition"] == "SUCCESS":
		// att_xfer has connected its consultation. A BRIDGE follows, and a command before it would lose the caller.
	case advance(&c.MoveEvent, e):
		p.endConsultation(c)
	}
}

// advance reports whether an event is later than the last one of its kind, and notes its number.
func advance(last *int64, e esl.Event) bool {
	if e.Sequence() < *last {
		return false
	}
	*last = e.Sequence()
	return true
}

// see returns the tenant's channel of an event, brought up to the event's state; nil if there is none.
func (p *pbxModel) see(e esl.Event) *callgraph.Channel {
	c := p.Touch(e[channelID])
	if c == nil {
		// Other events than the hang-up can come long after the end.
		if e[channelID] == "" || e["Channel-Name"] == "" || p.HasEnded(e[channelID]) || hasEnded(e) && e.Name() != "CHANNEL_HANGUP" || !p.owns(e) {
			return nil
		}
		c = p.create(e)
	}
	p.Recover(c)
	p.NoteCallID(c, e[variable+"sip_call_id"])
	p.noteLine(c, e)
	if c.Pair == nil && c.IsWire() {
		p.Pair(c, p.Touch(e[variable+"other_loopback_leg_uuid"]))
	}
	c.SetWithheld(c.IsWithheld() || !isOutbound(e) && withholds(e))
	p.locate(c, e)
	if hasCallData(c) {
		for _, name := range p.Variables {
			if value := e[variable+name]; value != "" {
				p.SetData(c, name, value)
			}
		}
	}
	if isAnswered(e) && c.Phase != callgraph.PhaseUp && !p.ringsInVain(c, e) {
		p.answer(c, e)
	}
	return c
}

// owns reports whether a new channel is the tenant's, or is joined to one that is.
func (p *pbxModel) owns(e esl.Event) bool {
	if other := p.Channels[e[variable+"other_loopback_leg_uuid"]]; other != nil && other.IsWire() {
		return true
	}
	for _, id := range []string{diallerOf(e), e["Bridge-B-Unique-ID"]} {
		if p.Channels[id] != nil {
			return true
		}
	}
	if queue := e["CC-Queue"]; queue != "" {
		if _, own := p.queue(queue); own {
			return true
		}
	}
	return p.isNamedBy(e)
}

func (p *pbxModel) create(e esl.Event) *callgraph.Channel {
	s := p.sighting(e)
	if p.callsPublicNumber(e) && p.Channels[e[variable+"other_loopback_leg_uuid"]] == nil {
		s = asForeignCaller(s, e)
	}
	c := p.See(s)
	if !isOutbound(e) {
		c.SetWithheld(withholds(e))
		p.Create(c, e["Caller-Context"], dialled(e), true)
		return c
	}
	to := e[variable+requestedTo]
	p.Create(c, e["Caller-Context"], to, false)
	switch from := p.dialler(e); {
	case from != nil:
		if e[variable+"cc_member_session_uuid"] != from.ID && !hasEnded(e) && advance(&from.MoveEvent, e) {
			p.beforeDial(from, c, e)
			p.Locate(from, p.dialplanOf(e), "") // its EXECUTE may still be on its way
		}
		if c.IsWire() { // any other channel's device is its number
			to = e[destination]
		}
		p.BeginDial(from, c, to)
	case diallerOf(e) != "":
		c.MarkDialled() // for a caller that has gone, or that a bridge will show
	case to != "":
		p.Fork(c)
		p.RequestedFor(c, to)
		p.Originate(c, "")
	default:
		if c.IsPhone() {
			c.MarkAlerted()
		}
		p.Originate(c, "")
	}
	return c
}

// dialler returns the channel that calls an event's, or nil. A caller whose own events have not named the
// tenant is created from the caller ID that it presents.
func (p *pbxModel) dialler(e esl.Event) *callgraph.Channel {
	id := diallerOf(e)
	if c := p.Touch(id); c != nil || id == "" || p.HasEnded(id) || isAnswered(e) || hasEnded(e) {
		return c
	}
	c := p.See(callgraph.Sighting{
		ID: id, Name: partyName(id, external), Number: e["Caller-Caller-ID-Number"], CallerName: callerName(e), Phase: callgraph.PhaseCalling,
	})
	c.SetWithheld(withholds(e))
	p.Create(c, "", "", true)
	return c
}

func (p *pbxModel) setPhase(c *callgraph.Channel, phase string) {
	p.See(callgraph.Sighting{ID: c.ID, Phase: phase})
}

func (p *pbxModel) ring(c *callgraph.Channel) {
	if c.WasDialled() && c.Phase != callgraph.PhaseUp {
		p.setPhase(c, callgraph.PhaseRinging)
		p.EnterPhase(c, "", false)
	}
}

// answer connects a channel. A call that is held or ends at once has no BRIDGE, and early media have one
// before the answer, so a dialled channel is bridged here.
func (p *pbxModel) answer(c *callgraph.Channel, e esl.Event) {
	p.ring(c)
	if p.setPhase(c, callgraph.PhaseUp); !c.WasDialled() {
		p.DecideMailbox(c, true)
		p.EnterPhase(c, e[destination], true)
		return
	}
	from, confirms := c.Dialler, e[variable+"group_confirm_key"] != ""
	wins := from.InCall() && from.Queue == "" && !confirms
	for _, x := range slices.Clone(c.Call.Members()) {
		if wins && x.Dialler == from && x.Phase != callgraph.PhaseUp && x.Device != c.Device && x.IsPhone() { // its HANGUP may come before or after
			p.Hangup(x, causes["LOSE_RACE"])
		}
	}
	if p.EndDial(from, c, callgraph.DialResult{Answered: true, Unconfirmed: confirms}); wins {
		p.bridged(from, c, e)
	}
}

// causes has the Q.850 numbers of the hang-up causes that the graph interprets.
var causes = map[string]int{
	"UNALLOCATED_NUMBER": 1, "NO_ROUTE_TRANSIT_NET": 3, "NO_ROUTE_DESTINATION": 3, "USER_BUSY": 17, "CALL_REJECTED": 17, "NO_USER_RESPONSE": 18,
	"NO_ANSWER": 19, "ALLOTTED_TIMEOUT": 19, "SUBSCRIBER_ABSENT": 20, "USER_NOT_REGISTERED": 20, "LOSE_RACE": 26, "PICKED_OFF": 26,
	"DESTINATION_OUT_OF_ORDER": 27, "GATEWAY_DOWN": 27, "INVALID_NUMBER_FORMAT": 28, "NORMAL_CIRCUIT_CONGESTION": 34,
	"NETWORK_OUT_OF_ORDER": 38, "NORMAL_TEMPORARY_FAILURE": 38, "SWITCH_CONGESTION": 42,
}

// endedByParty reports whether the phone or the carrier has hung up, rather than the server.
func endedByParty(e esl.Event) bool {
	return e[variable+"sip_term_status"] != "" || strings.HasPrefix(e[variable+"sip_hangup_disposition"], "recv_")
}

// dialResult returns the end of a dial that a hang-up shows.
func dialResult(e esl.Event) callgraph.DialResult {
	cause := causes[e["Hangup-Cause"]]
	return callgraph.DialResult{PickedUp: e["Hangup-Cause"] == "PICKED_OFF", TimedOut: cause == 18 || cause == 19, Failure: callgraph.Failure(cause)}
}

// overtaken returns the channel whose hang-up has caused c's, but has yet to be reported; nil if there is none.
// A channel that hangs up first leaves its cause in a variable of its peer, or of the channel that it dials.
// The variable stays, so it proves nothing for a channel that has had another peer.
func (p *pbxModel) overtaken(c *callgraph.Channel, e esl.Event) *callgraph.Channel {
	first, dialler := p.peer(c), e[variable+"originator"]
	if !c.Talks() {
		first = c.Dialler
	}
	follows := e[variable+"last_bridge_hangup_cause"] == e["Hangup-Cause"] || !c.Talks() && e[variable+"last_bridge_hangup_cause"] != ""
	if !follows || endedByParty(e) || c.Peers > 1 || !first.InCall() || first.IsWire() || cmp.Or(dialler, first.ID) != first.ID {
		return nil
	}
	return p.Touch(first.ID)
}

func (p *pbxModel) hangUp(c *callgraph.Channel, e esl.Event) {
	p.connectOvertaken(c, e)
	p.DecideMailbox(c, isAnswered(e))
	p.transferOnHangup(c, e)
	if endedByParty(e) || e[variable+clearedByClient] != "" {
		p.PartyHangsUp(c)
	}
	p.RequestHangup(p.overtaken(c, e), 0, true)
	cause, up := causes[e["Hangup-Cause"]], c.Phase == callgraph.PhaseUp
	if r := dialResult(e); c.Queue == "" && !c.IsWire() && (r.TimedOut || r.Failure != "") { // it has the cause of its dial, whose HANGUP it has overtaken
		for _, x := range slices.Clone(c.Call.Members()) {
			if x.Dialler == c && !x.Talks() && !x.IsWire() {
				p.EndDial(c, x, r)
				p.Hangup(x, cause)
			}
		}
	}
	p.FailConsultation(c, cause)
	switch {
	case c.WasDialled() && !c.Talks() && cause == 0 && (e["Hangup-Cause"] == "NORMAL_CLEARING" || !c.Dialler.InCall()):
		p.RequestHangup(c, 0, false) // a command has ended it, or its caller has gone: the call is not diverted
	case c.WasDialled() && !c.Talks():
		p.EndDial(c.Dialler, c, dialResult(e))
	case c.InCall() && len(c.Call.Channels) == 1 && !c.IsPhone() && c.Queue == "" && cause == 0 && !endedByParty(e):
		// The dialplan has ended a call that reached no party.
	default:
		p.RequestHangup(c, cause, up && !c.WasDialled())
	}
	p.GiveUpQueue(c)
	p.LeaveQueue(c)
	p.unbridge(c)
	p.Hangup(c, cause)
}
