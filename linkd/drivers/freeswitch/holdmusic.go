package freeswitch

import (
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/esl"
)

// The events of holds. One by request (hold.go) has no CHANNEL_HOLD. Its playback has variables of its own, which
// events and dumps show only while it runs.
const (
	scoped = "scope_variable_"
	// marksMusic is true, because an event filter needs a fixed value.
	marksMusic = "holdline_held"
	// heldBy has the ID of the phone's channel.
	heldBy = "holdline_held_by"
	// bridgeEndHook is an application that unsets itself at the end of the phone's bridge. Its event takes the place
	// of the CHANNEL_UNHOLD that FreeSWITCH sends there.
	bridgeEndHook = "execute_on_post_bridge_holdline"

	// nextState is the state that a channel is in or about to enter.
	nextState                = "Channel-State-Number"
	stateRouting, stateReset = "2", "9"
)

var (
	musicStarts    = esl.Interest{Name: "CHANNEL_EXECUTE", Header: scoped + marksMusic, Values: []string{"true"}}
	musicEnds      = esl.Interest{Name: "CHANNEL_EXECUTE_COMPLETE", Header: scoped + marksMusic, Values: []string{"true"}}
	heldBridgeEnds = esl.Interest{Name: "CHANNEL_EXECUTE", Header: "Application-Data", Values: []string{bridgeEndHook}}
)

// isHeld reports whether an event's channel holds its call by its own key or by uuid_hold.
func isHeld(e esl.Event) bool { return e["Channel-Call-State"] == "HELD" }

// holderOf returns the channel whose request holds an event's; empty if there is none.
func holderOf(e esl.Event) string { return e[scoped+heldBy] }

func isHoldMusic(e esl.Event) bool    { return e["Application"] == "playback" && holderOf(e) != "" }
func endsHeldBridge(e esl.Event) bool { return e["Application-Data"] == bridgeEndHook }

// takeHoldMusic takes the start or the end of a held channel's playback.
func (p *pbxModel) takeHoldMusic(e esl.Event) {
	switch holder := p.Touch(holderOf(e)); {
	case holder == nil:
	case e.Name() == musicStarts.Name:
		p.takeHold(holder, true, e)
	case e[nextState] == stateRouting, e[nextState] == stateReset: // the channel is moved, so bridgeEndHook follows
	default:
		p.takeHold(holder, false, e)
	}
}

// takeHold takes the start or the end of a channel's hold.
func (p *pbxModel) takeHold(c *callgraph.Channel, starts bool, e esl.Event) {
	if !c.Talks() || !advance(&c.HoldEvent, e) {
		return
	}
	if starts {
		p.Hold(c, true, "")
	} else if !p.holdsPeer(c, e) { // a consultation continues the hold
		p.RetrieveSoon(c)
	}
}
