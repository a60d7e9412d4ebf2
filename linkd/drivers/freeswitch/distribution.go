package freeswitch

import (
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// mod_callcenter reports bridge-agent-start before its announcement to the agent. Either party can still
// hang up, so the caller leaves the queue only with the bridge.

// agentChosen takes bridge-agent-start for an agent's live channel.
func (p *pbxModel) agentChosen(caller, c *callgraph.Channel, e esl.Event) {
	caller.MoveEvent = max(caller.MoveEvent, e.Sequence())
	if caller.Queue != "" {
		p.OfferToLine(caller, c)
	}
}

// ringsInVain reports whether a queue rings a channel for a caller who has hung up. An answer then connects
// nobody, and the queue clears the channel.
func (p *pbxModel) ringsInVain(c *callgraph.Channel, e esl.Event) bool {
	caller := e[variable+"cc_member_session_uuid"]
	if caller == "" {
		return false
	}
	return c.Phase == callgraph.PhaseRinging && !c.Dialler.InCall() && p.HasEnded(caller)
}

// connectQueued precedes the bridge of two channels, of which one may wait in a queue.
func (p *pbxModel) connectQueued(a, b *callgraph.Channel) {
	if a.Queue == "" {
		a, b = b, a
	}
	if a.Queue != "" && a.InCall() {
		p.OfferToLine(a, b) // the bridge may have overtaken bridge-agent-start
		p.answerQueued(a, b)
	}
}

func (p *pbxModel) answerQueued(caller, c *callgraph.Channel) {
	p.EndDial(caller, c, callgraph.DialResult{Answered: true})
	p.LeaveQueue(caller)
}

// connectOvertaken takes a queue's bridge from the variables of a later event. A call that is held or ends
// at once may have no BRIDGE.
func (p *pbxModel) connectOvertaken(c *callgraph.Channel, e esl.Event) {
	if e[bridgedAt] == "0" { // uuid_bridge sets the variables first, and fails if a party hangs up then
		return
	}
	peer := p.Channels[e[variable+"bridge_uuid"]]
	if !peer.InCall() || peer.Call != c.Call {
		return
	}
	if c.Queue != "" && peer.Dialler == c || peer.Queue != "" && c.Dialler == peer {
		p.bridged(c, peer, e)
	}
}

// noteLine recognises the channel of an agent that stays on the line.
func (p *pbxModel) noteLine(c *callgraph.Channel, e esl.Event) {
	if isStandby(e) {
		p.KeepLine(c)
	}
}
