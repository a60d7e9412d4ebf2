package eslface

import (
	"time"

	"github.com/holdline/holdline/transport/switchsim/model"
)

const (
	// bowOutHook is the variable by which Holdline lets a loopback leave a call that is not billed.
	bowOutHook = "api_before_bridge_holdline_bowout"
	// bowOutTime is the audio that mod_loopback passes before it leaves.
	bowOutTime = 2 * time.Second
)

// setOnBoth sets a variable on both halves of a loopback.
func (x *channel) setOnBoth(name, value string) {
	x.set("variable_"+name, value)
	x.loop.set("variable_"+name, value)
}

// mayBowOut reports whether a loopback's b leg connects a phone, outside a consultation.
func (x *channel) mayBowOut() bool {
	for _, peer := range []*channel{x.peer, x.loop.peer} {
		if peer == nil || peer.consults != nil || peer.loop != nil || peer.answer != "answered" {
			return false
		}
	}
	return !model.IsOutside(x.peer.device)
}

// planBowOut runs bowOutHook at a channel's new bridge.
func (t *tenant) planBowOut(x *channel) {
	if x.headers["variable_"+bowOutHook] == "" {
		return
	}
	if x.headers["variable_loopback_leg"] == "A" {
		x = x.loop
	}
	if !x.mayBowOut() {
		return
	}
	x.setOnBoth("loopback_bowout", "true")
	t.m.After(bowOutTime, func() {
		const agrees = "variable_loopback_bowout"
		if x.headers[agrees] != "true" || x.loop.headers[agrees] != "true" || !x.mayBowOut() {
			return
		}
		for _, c := range t.calls {
			if c.at("") == x {
				t.bowOut(c)
				t.f.deliver()
			}
		}
	})
}

// bowOut replaces a call's loopback channel by a direct bridge.
func (t *tenant) bowOut(c *call) {
	if b := c.at(""); b != nil && b.peer != nil && b.loop.peer != nil {
		one, two := b.loop.peer, b.peer
		t.detach(b)
		t.detach(b.loop)
		t.cutWire(c)
		t.bridge(one, two)
	}
}
