package freeswitch

import (
	"cmp"
	"slices"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// loadModel makes a model of the lists, and applies the events since they were requested. It produces no facts.
func loadModel(l lists, span []esl.Event, t *tenant, known callgraph.Known) *pbxModel {
	p := newModel(t)
	p.loadAgents(l.CallCenter)
	for _, r := range l.registrations {
		if r.Domain == t.domain {
			p.registrations.put(r.User, r.CallID, registration{})
		}
	}
	p.takeRegistrations(p.registrations)
	d := loader{pbxModel: p, listing: p.List(), byID: make(map[string]esl.Event), holders: make(map[string]string), heirs: make(map[string]string), lists: l}
	rows := d.selectRows()
	for _, e := range rows {
		d.add(e)
	}
	for _, step := range []func(*callgraph.Channel, esl.Event){d.connect, d.complete} {
		for _, e := range rows {
			step(p.Channels[e[channelID]], e)
		}
	}
	d.listing.Finish(nil, known)
	for _, e := range span {
		p.Take(e)
	}
	p.ReviewAgents()
	p.Adopt(known)
	p.outdated = false
	return p
}

// loader is a model while it is made of dumps.
type loader struct {
	*pbxModel
	listing *callgraph.Listing
	byID    map[string]esl.Event // the dumps of all tenants
	holders map[string]string    // the channel that holds each one while it consults
	heirs   map[string]string    // the transferee that has taken over the dial of each ended channel
	lists
}

// selectRows returns the dumps of the tenant's channels, and of those that are joined to them.
func (d loader) selectRows() []esl.Event {
	all := slices.DeleteFunc(slices.Clone(d.dumps), func(e esl.Event) bool { return e[channelID] == "" || hasEnded(e) })
	for _, e := range all {
		d.byID[e[channelID]], d.holders[heldID(e)], d.heirs[e[variable+"att_xfer_kill_uuid"]] = e, e[channelID], e[channelID]
	}
	own := make(map[string]bool)
	for count := -1; count < len(own); {
		count = len(own)
		for _, e := range all {
			group := []string{e[channelID], d.diallerOf(e), d.peerOf(e), d.otherHalf(e)}
			if slices.ContainsFunc(group, func(id string) bool { return own[id] }) || count == 0 && d.isOwn(e) {
				for _, id := range slices.DeleteFunc(group, func(id string) bool { return id == "" }) {
					own[id] = true
				}
			}
		}
	}
	return slices.DeleteFunc(all, func(e esl.Event) bool { return !own[e[channelID]] })
}

// heldID returns the channel that waits while a dump's consults; empty if there is none.
func heldID(e esl.Event) string { return cmp.Or(e[variable+holds], e[variable+"soft_holding_uuid"]) }

func (d loader) isOwn(e esl.Event) bool {
	_, ownQueue := d.queue(d.queueOf(e))
	return d.calls[e[channelID]] != "" || ownQueue || d.isNamedBy(e)
}

// diallerOf returns the live channel that calls a dump's, or has taken that one's place by a transfer.
func (d loader) diallerOf(e esl.Event) string {
	id := diallerOf(e)
	if id != "" && d.byID[id] == nil {
		if peer := e[variable+"bridge_uuid"]; d.byID[peer][variable+consultsBy] == e[channelID] {
			return peer // it has been transferred to the loopback
		}
		return d.heirs[id]
	}
	return id
}

// isForeignCaller reports whether a dump's channel is another tenant's loopback into the public context.
func (d loader) isForeignCaller(e esl.Event) bool {
	return d.callsPublicNumber(e) && !d.isOwn(d.byID[e[variable+"other_loopback_leg_uuid"]])
}

// otherHalf returns the other channel of a dump's loopback, unless the graph ends between the two.
func (d loader) otherHalf(e esl.Event) string {
	id := e[variable+"other_loopback_leg_uuid"]
	if d.isForeignCaller(e) || d.isForeignCaller(d.byID[id]) {
		return ""
	}
	return id
}

// peerOf returns the answered channel that a dump's is bridged to. The variable outlives a bridge.
func (d loader) peerOf(e esl.Event) string {
	peer := d.byID[e[variable+"bridge_uuid"]]
	talks := func(e esl.Event) bool { return d.rooms[e[channelID]] == "" && (isAnswered(e) || !isOutbound(e)) }
	if peer[variable+"bridge_uuid"] != e[channelID] || !talks(e) || !talks(peer) || d.holders[e[channelID]] != "" || d.holders[peer[channelID]] != "" {
		return ""
	}
	return peer[channelID]
}

// holdsCall reports whether a dump's channel holds its call.
func (d loader) holdsCall(e esl.Event) bool {
	return isHeld(e) || holderOf(d.byID[d.peerOf(e)]) == e[channelID]
}

// queueOf returns the queue in which a dump's channel waits.
func (d loader) queueOf(e esl.Event) string {
	application := e[variable+"current_application"]
	if application == "multiunset" && e[variable+"cc_queue"] != "" { // its answer has ended a loopback's rights
		application = "callcenter"
	}
	if application != "callcenter" || d.peerOf(e) != "" || d.holders[e[channelID]] != "" {
		return ""
	}
	return cmp.Or(e[variable+"cc_queue"], e[variable+"current_application_data"])
}

// bridgeOf returns the bridge of a dump's channel, as the events would have left it.
func (d loader) bridgeOf(e esl.Event) callgraph.Bridge {
	if room := d.rooms[e[channelID]]; room != "" {
		return callgraph.Bridge{ID: room, Kind: callgraph.RoomBridge}
	}
	if host := d.byID[e[variable+"current_application_data"]]; host != nil && e[variable+"current_application"] == "three_way" {
		e = host
	}
	peer := cmp.Or(d.peerOf(e), d.holders[e[channelID]])
	if peer == "" {
		return callgraph.Bridge{}
	}
	return callgraph.Bridge{ID: pairID(e[channelID], peer)}
}

// callOf returns the name that the call of a dump's channel had, or else the ID of its caller.
func (d loader) callOf(e esl.Event) string {
	return cmp.Or(d.calls[e[channelID]], d.calls[d.diallerOf(e)], d.calls[d.peerOf(e)], d.diallerOf(e), e[channelID])
}

func (d loader) add(e esl.Event) {
	outbound, answered := isOutbound(e), isAnswered(e)
	r := callgraph.Row{
		Sighting: d.sighting(e), Linked: d.callOf(e), Exten: e[variable+requestedTo], Bridge: d.bridgeOf(e), Held: d.holdsCall(e),
		Caller: !outbound || answered && diallerOf(e) == "", Dialled: outbound, Answered: outbound && answered, Dialplan: d.dialplanOf(e),
		Ringing: outbound && !answered && (e["Channel-Call-State"] == "RINGING" || e["Channel-Call-State"] == "EARLY"),
	}
	if d.isForeignCaller(e) {
		r.Sighting = asForeignCaller(r.Sighting, e)
	}
	if !outbound {
		r.Exten, r.Runs = dialled(e), r.Bridge.ID == "" && e[variable+"current_application"] != "bridge"
	}
	if answered {
		r.Phase = callgraph.PhaseUp
	} else if r.Ringing {
		r.Phase = callgraph.PhaseRinging
	}
	c := d.listing.Add(r)
	c.SetWithheld(!outbound && withholds(e))
	c.HoldEvent, c.MoveEvent = e.Sequence(), e.Sequence()
	c.Peers = 2
	d.noteLine(c, e)
	if queue := d.queueOf(e); queue != "" {
		queue, _ = d.queue(queue)
		d.listing.Queued(c, queue)
	}
}

// connect joins a channel with its bridge, its other half and its caller.
func (d loader) connect(c *callgraph.Channel, e esl.Event) {
	d.Pair(c, d.Channels[d.otherHalf(e)])
	d.listing.Bridged(c, false)
	switch by := d.Channels[d.diallerOf(e)]; {
	case c.WasDialled() && diallerOf(e) == "":
		if c.IsPhone() && e[variable+requestedTo] == "" {
			c.MarkAlerted()
		}
		if e[variable+requestedBy] != "" {
			d.Fork(c)
		}
		d.listing.Originated(c)
	case by != nil && c.Bridge == "" && (!c.HasAnswered() || by.Queue != ""):
		d.listing.DialledBy(c, by)
	}
}

// complete adds what needs the whole call.
func (d loader) complete(c *callgraph.Channel, e esl.Event) {
	if held := d.Channels[heldID(e)]; held != nil && held.Call != c.Call && !c.IsWire() {
		d.listing.Consults(c, held, held.ID == e[variable+consultsBy])
	}
	if device := d.servedAgent(c, e); d.Graph.Agents[device] != nil {
		d.listing.Serves(c, device)
	}
	d.listing.Data(c, func(name string) string { return e[variable+name] })
}

// servedAgent returns the device of the agent for which a dump's channel has answered a queue's call, or "".
func (d loader) servedAgent(c *callgraph.Channel, e esl.Event) string {
	a := d.agents[e[variable+"cc_agent"]]
	if a == nil || !c.HasAnswered() || c.IsWire() {
		return ""
	}
	device := d.Resolve(a.user)
	if device == c.Device || e[variable+"cc_side"] == "agent" {
		return device
	}
	return ""
}
