package asterisk

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// A tap follows its target's channel into consultations and conferences, so the right that its client
// had at the start does not last. The leader mutes a tap while its client may not overhear a party.
// Client and muting are channel variables, and so survive a failover.
const (
	clientVariable = "HOLDLINE_CLIENT" // the client that requested the tap
	modeVariable   = "HOLDLINE_MODE"   // silent or active
	mutedVariable  = "HOLDLINE_MUTED"  // yes or no; unset until the tap is first muted
)

var tapVariables = []string{clientVariable, modeVariable, mutedVariable}

// muting is the state that a tap must have.
type muting struct {
	barred bool // its client may not overhear a party
	paused bool // a client has suspended the recording
	ended  bool // its target has hung up, or has left its call
}

// guardedTap is a tap whose muting this link has written since it became active.
type guardedTap struct {
	muting
	refused bool      // it must be written again
	allowed time.Time // since when it is muted without need; zero: it is not
}

// tapVariable takes one of the variables of a tap.
func (p *pbxModel) tapVariable(c *callgraph.Channel, name, value string) {
	switch name {
	case clientVariable:
		c.Tap.Client = value
	case modeVariable:
		c.Tap.Mode = value
	case mutedVariable:
		p.MuteTap(c, value)
	}
}

// audible lists the devices that a tap on a channel can carry: the parties of its call, also those
// that still ring, and of the calls that its phone mixes in.
func (c *Conn) audible(target *callgraph.Channel) (devices []string) {
	p := c.Model
	channels := p.Connected(target)
	for _, part := range c.o.State.Calls(target.Device) {
		for _, x := range p.Calls[part.Tracking[0]].Members() {
			if x.Device == target.Device && x != target && x.Talks() && !x.IsHeld() && !target.IsHeld() {
				channels = append(channels, p.Connected(x)...)
			}
		}
	}
	for _, x := range p.Taps {
		if x.IsListener() && slices.Contains(channels, x.Tap.Target) {
			devices = append(devices, x.Device)
		}
	}
	for _, x := range channels {
		if !x.IsWire() {
			devices = append(devices, x.Device)
		}
	}
	return devices
}

// barred reports whether a tap's client may not overhear its target now.
func (c *Conn) barred(x *callgraph.Channel) bool {
	return x.Tap.Client != "" && !c.o.MayObserve(x.Tap.Client, x.Records == nil, c.audible(x.Tap.Target))
}

// changesAudience has the events after which a tap may carry other parties, or need other muting.
var changesAudience = map[string]bool{
	"DialBegin": true, "BridgeEnter": true, "BridgeLeave": true, "Hangup": true, "Hold": true, "Unhold": true,
	"Pickup": true, "UnParkedCall": true, "AttendedTransfer": true, "BlindTransfer": true,
}

// guardTapsAfter checks the taps that an event may concern. It must be called with the event lock held, on the active
// link.
func (c *Conn) guardTapsAfter(m *ami.Message) {
	c.guardRung()
	if len(c.Model.Taps) == 0 {
		return
	}
	if name := m.Get("Variable"); !changesAudience[m.Event()] && name != recordingVariable && name != listeningVariable {
		return
	}
	near := make(map[string]bool)
	if x := c.Model.Channels[cmp.Or(m.Get("Uniqueid"), m.Get("DestUniqueid"))]; x != nil {
		for _, y := range c.Model.Connected(cmp.Or(x.Tap.Target, x)) {
			near[y.Device] = true
		}
	}
	for id, x := range c.Model.Taps {
		if near[x.Tap.Target.Device] || c.Model.isBetweenCalls(x.Tap.Target) || c.guarded[id] != nil && c.guarded[id].barred {
			c.guardTap(x)
		}
	}
}

// guardTaps checks every tap, because rights change without an event, and repeats refused actions.
// It must be called with the event lock held, on the active link.
func (c *Conn) guardTaps() {
	maps.DeleteFunc(c.guarded, func(id string, g *guardedTap) bool { return c.Model.Taps[id] == nil || g.refused })
	for _, x := range c.Model.Taps {
		c.guardTap(x)
	}
}

// guardRung stops the ringing of each supervisor whose call has ended.
func (c *Conn) guardRung() {
	for id, target := range c.rung {
		switch x := c.Model.Channels[id]; {
		case x == nil || x.Tap.Target != nil:
			delete(c.rung, id)
		case c.Model.hasLeftCall(target):
			delete(c.rung, id)
			c.enforce(func(err error) {
				c.log.Warn("cannot stop the ringing of a listen-in whose call has ended", "channel", id, "error", err)
			}, ami.NewAction("Hangup", "Channel", id, "Cause", "16"))
		}
	}
}

// hasLeftCall reports whether the channel with an ID has hung up, or is between calls.
func (p *pbxModel) hasLeftCall(id string) bool {
	c := p.Channels[id]
	return c == nil || p.isBetweenCalls(c)
}

// isBetweenCalls reports whether an agent's channel has left its call and stays off hook, as in a dialler's room.
// A tap on it would carry the next customers, whom its request did not name.
func (p *pbxModel) isBetweenCalls(c *callgraph.Channel) bool {
	return p.Channels[c.ID] != nil && !c.IsHangingUp() && !c.IsWire() && !c.Talks()
}

// guardTap gives a tap the muting that it must have, unless this link has done so already.
func (c *Conn) guardTap(x *callgraph.Channel) {
	want := muting{ended: c.Model.hasLeftCall(x.Tap.Target.ID)}
	if !want.ended {
		want.barred, want.paused = c.barred(x), x.Records != nil && x.Records.Paused
	}
	g := c.guarded[x.ID]
	switch {
	case g == nil && !want.barred && !want.ended && x.Tap.Muted == "":
		return
	case g == nil:
	case g.muting == want:
		g.allowed = time.Time{}
		return
	case g.barred && !want.barred && !want.ended && !c.drained(g):
		return
	}
	if (g != nil && g.barred) != want.barred && !want.ended {
		c.log.Info("listen-in or recording muted or resumed to match its client's rights", "client", x.Tap.Client, "channel", x.ID, "muted", want.barred)
	}
	g = &guardedTap{muting: want}
	c.guarded[x.ID] = g
	c.enforce(func(err error) {
		g.refused = true
		c.log.Warn("cannot mute or resume a listen-in or recording", "channel", x.ID, "error", err)
	}, muteActions(x, want)...)
}

// drainTime is how long ChanSpy's queue may still hold the audio of a party that has left.
const drainTime = 250 * time.Millisecond

// drained reports whether a muted tap has been allowed for drainTime, and has it checked again then.
func (c *Conn) drained(g *guardedTap) bool {
	if g.allowed.IsZero() {
		g.allowed = time.Now()
		c.After(drainTime, func() {
			c.WithEventLock(func() {
				if c.Sink != nil {
					c.guardTaps()
				}
			})
		})
	}
	return time.Since(g.allowed) >= drainTime
}

// muteActions returns the actions that give a tap a muting. A supervisor leaves ChanSpy for the recorders'
// idle extension, because MuteAudio needs a module and a permission that Holdline does not have.
func muteActions(c *callgraph.Channel, to muting) []ami.Action {
	mark := setvar(c.ID, mutedVariable, "no")
	if to.barred {
		mark = setvar(c.ID, mutedVariable, "yes")
	}
	switch {
	case to.ended: // only ChanSpy ends with its target, and it can miss that while its own channel is silent
		return []ami.Action{ami.NewAction("Hangup", "Channel", c.ID, "Cause", "16")}
	case c.Records != nil:
		return []ami.Action{muteRecorder(c, to.barred || to.paused), mark}
	case to.barred:
		return []ami.Action{mark, ami.NewAction("Redirect", "Channel", c.ID, "Context", recordContext, "Exten", "idle", "Priority", "1")}
	}
	return []ami.Action{mark, ami.NewAction("Redirect", "Channel", c.ID, "Context", listenContext, "Exten", c.Tap.Mode, "Priority", "1")}
}
