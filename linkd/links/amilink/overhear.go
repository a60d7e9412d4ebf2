package amilink

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ami"
)

// Recording and listening are ChanSpy in the shipped dialplan. AMI's own MixMonitor action would
// need the system permission.
const (
	recordContext     = "holdline-record"
	listenContext     = "holdline-listen"
	recordingVariable = "HOLDLINE_RECORDING" // on or paused, the recorded channel, the recording's name
	listeningVariable = "HOLDLINE_LISTENING" // the channel that is listened to
)

// recording is what a recorder channel records.
type recording struct {
	name     string
	recorder *channel
	of       *channel
	paused   bool // by a client
	runs     bool // as last reported: neither paused nor muted
}

func (p *picture) recorderStep(c *channel, value string) {
	f := strings.Split(value, ",")
	if len(f) != 3 || p.channels[f[1]] == nil {
		return
	}
	if c.records == nil {
		of := p.channels[f[1]]
		c.records = &recording{name: strings.Clone(f[2]), recorder: c, of: of}
		of.recorded = c.records
		p.startTap(c, of)
	}
	c.records.paused = f[0] == "paused"
	p.recordingChanged(c.records)
}

// recordingChanged reports that a recording has started, paused or resumed, if it has.
func (p *picture) recordingChanged(x *recording) {
	runs := !x.paused && x.recorder.tap.muted != "yes"
	if runs == x.runs {
		return
	}
	typ := fsmpb.EventType_SUSPEND_RECORD
	if x.runs = runs; runs {
		typ = fsmpb.EventType_RECORD
	}
	p.tellRecording(x, typ)
}

// endRecording reports the end of the recording that a channel makes, or that is made of it.
func (p *picture) endRecording(c *channel) {
	if x := cmp.Or(c.records, c.recorded); x != nil && x.of.recorded == x {
		x.of.recorded = nil
		p.tellRecording(x, fsmpb.EventType_STOP)
	}
}

func (p *picture) tellRecording(x *recording, typ fsmpb.EventType) {
	if x.of.call.part(x.of.device) != nil {
		p.tellCall(x.of.call, typ, x.of.device, why{more: func(e *fsmpb.CallEvent) { e.Message = x.name }})
	}
}

// listens makes a supervisor a party of the call of the channel that it listens to.
func (p *picture) listens(c *channel, id string) {
	target := p.channels[id]
	if target == nil || c.listens { // it returns to ChanSpy after it was muted
		return
	}
	if p.startTap(c, target); target.call == nil || target.call == c.call {
		return
	}
	c.listens, c.caller, c.answered = true, false, true
	p.confer(target.call, c.call, target.device)
}

// tapOn returns the variables of a channel that is to overhear c.
func (r *request) tapOn(c *channel, more ami.Header) []ami.Header {
	return []ami.Header{{Key: "HOLDLINE_TARGET", Value: c.name}, {Key: "HOLDLINE_TARGET_ID", Value: c.id}, {Key: clientVariable, Value: r.Client}, more}
}

func (r *request) record() error {
	c, err := r.connected()
	if err != nil {
		return err
	}
	if r.InTurn(func() {
		if c.recorded != nil {
			err = errWrongState
		}
	}); err != nil {
		return err
	}
	if err := r.inDialplan(c.id, recordContext, "s", errNoDialplan); err != nil {
		return err
	}
	name := r.channelID()
	r.result.Option = name
	a := originateAction(name, "Local/s@"+recordContext+"/n", recordContext, "idle", r.tapOn(c, ami.Header{Key: "HOLDLINE_NAME", Value: name}))
	return r.until(a, func() bool {
		if c.recorded == nil && r.picture.over[name] {
			r.result = refuse("systemResourceAvailibility", "resourceOutOfService") // a module is missing
		}
		return c.recorded != nil || r.picture.over[name]
	})
}

// recording finds the recording of the request's connection.
func (r *request) recording() (x *recording, err error) {
	c, err := r.connected()
	if err != nil {
		return nil, err
	}
	if r.InTurn(func() { x = c.recorded }); x == nil {
		return nil, errWrongState
	}
	return x, nil
}

// muteRecording suspends or resumes a recording. Its file has silence meanwhile.
func (r *request) muteRecording() error {
	x, err := r.recording()
	if err != nil {
		return err
	}
	mute, state := true, "paused"
	if r.Request.Service == fsmpb.Service_RESUME_RECORDING {
		state = "on"
		r.InTurn(func() { mute = r.barred(x.recorder) })
	}
	return r.do(muteRecorder(x.recorder, mute), setvar(x.recorder.id, recordingVariable, state+","+x.of.id+","+x.name))
}

func muteRecorder(recorder *channel, mute bool) ami.Action {
	state := "0"
	if mute {
		state = "1"
	}
	return ami.NewAction("MixMonitorMute", "Channel", recorder.id, "Direction", "both", "State", state)
}

func (r *request) stopRecording() error {
	x, err := r.recording()
	if err != nil {
		return err
	}
	return r.until(ami.NewAction("Hangup", "Channel", x.recorder.id, "Cause", "16"), func() bool { return x.of.recorded != x })
}

// listen is SingleStepConferenceCall: the joining device's phone rings, and then hears the connection.
func (r *request) listen() error {
	c, err := r.connected()
	if err != nil {
		return err
	}
	joins, shows := r.names.resolve(r.Request.Destination), ""
	if r.InTurn(func() {
		if c.call == nil || !dialable(joins) || r.picture.dial[r.picture.endpoint(joins)] == "" || c.call.part(joins) != nil {
			err = errDestination
			return
		}
		shows, r.result.Connection = c.device, &fsmpb.SwitchConn{Call: c.call.name, Device: joins}
	}); err != nil {
		return err
	}
	mode := cmp.Or(r.Request.Option, "active")
	if mode != "active" && mode != "silent" {
		return refused("operation", "invalidParticipationType")
	}
	var conference bool
	if r.InTurn(func() { conference = c.room || len(r.picture.bridges[c.bridge]) > 2 }); conference && mode == "active" {
		r.log.Warn("barge-in refused: in a conference only one party would hear the supervisor; use participationType silent", "intent", r.intent)
		return errNoFeature // ChanSpy reaches its target and, in a bridge of two, the other party
	}
	if err := r.inDialplan(c.id, listenContext, mode, errNoDialplan); err != nil {
		return err
	}
	if !dialable(shows) { // a caller chooses its own number
		shows = ""
	}
	return r.ring(joins, shows, listenContext, mode, r.tapOn(c, ami.Header{Key: modeVariable, Value: mode}))
}
