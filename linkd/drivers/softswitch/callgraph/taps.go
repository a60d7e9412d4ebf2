package callgraph

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// overhearing is a channel's role in recording and listening.
type overhearing struct {
	hearing  hearing
	Tap      Tap
	Records  *Recording // that it makes
	Recorded *Recording // that is made of it
}

// hearing is the way in which a party hears its call.
type hearing uint8

const (
	hearsByBridge hearing = iota
	hearsByTap            // a supervisor
)

// IsListener reports whether the channel is a supervisor's, and hears its call without a bridge.
func (o *overhearing) IsListener() bool { return o.hearing == hearsByTap }

// Tap is the part of a recorder's or a supervisor's channel that overhears another channel.
type Tap struct {
	Target *Channel // nil until it starts to overhear
	Client string   // empty: an earlier release started it
	Mode   string   // of a supervisor: silent or active
	Muted  string   // yes or no; empty until it is first muted
}

// Recording is what a recorder channel records.
type Recording struct {
	Name     string
	Recorder *Channel
	Of       *Channel
	Paused   bool // by a client
	runs     bool // as last reported: neither paused nor muted
}

func (g *Graph) startTap(c, target *Channel) {
	c.Tap.Target, g.Taps[c.ID] = target, c
}

// MuteTap takes the muting of a tap, as tap.muted has it.
func (g *Graph) MuteTap(c *Channel, muted string) {
	if c.Tap.Muted = muted; c.Records != nil {
		g.recordingChanged(c.Records)
	}
}

// Record takes the start of a recorder's recording of another channel, or a client's pause or resumption.
func (g *Graph) Record(c, of *Channel, name string, paused bool) {
	if c.Records == nil {
		c.Records = &Recording{Name: strings.Clone(name), Recorder: c, Of: of}
		of.Recorded = c.Records
		g.startTap(c, of)
	}
	c.Records.Paused = paused
	g.recordingChanged(c.Records)
}

// recordingChanged reports that a recording has started, paused or resumed, if it has.
func (g *Graph) recordingChanged(x *Recording) {
	runs := !x.Paused && x.Recorder.Tap.Muted != "yes"
	if runs == x.runs {
		return
	}
	typ := fsmpb.EventType_SUSPEND_RECORD
	if x.runs = runs; runs {
		typ = fsmpb.EventType_RECORD
	}
	g.reportRecording(x, typ)
}

// endRecording reports the end of the recording that a channel makes, or that is made of it.
func (g *Graph) endRecording(c *Channel) {
	if x := cmp.Or(c.Records, c.Recorded); x != nil && x.Of.Recorded == x {
		x.Of.Recorded = nil
		g.reportRecording(x, fsmpb.EventType_STOP)
	}
}

func (g *Graph) reportRecording(x *Recording, typ fsmpb.EventType) {
	if x.Of.Call.Part(x.Of.Device) != nil {
		g.report(x.Of.Call, typ, x.Of.Device, detail{more: func(e *fsmpb.CallEvent) { e.Message = x.Name }})
	}
}

// Listen makes a supervisor a party of the call of the channel that it listens to.
func (g *Graph) Listen(c, target *Channel) {
	if target == nil || c.IsListener() { // it listens again after it was muted
		return
	}
	if g.startTap(c, target); target.Call == nil || target.Call == c.Call {
		return
	}
	c.hearing, c.standing = hearsByTap, answeringParty
	g.confer(target.Call, c.Call, target.Device)
}
