package asterisk

import (
	"cmp"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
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

// recorderStep takes a value of recordingVariable.
func (p *pbxModel) recorderStep(c *callgraph.Channel, value string) {
	if f := strings.Split(value, ","); len(f) == 3 && p.Channels[f[1]] != nil {
		p.Record(c, p.Channels[f[1]], f[2], f[0] == "paused")
	}
}

// tapOn returns the variables of a channel that is to overhear c.
func (r *request) tapOn(c *callgraph.Channel, more ami.Header) []ami.Header {
	return []ami.Header{{Key: "HOLDLINE_TARGET", Value: c.Name}, {Key: "HOLDLINE_TARGET_ID", Value: c.ID}, {Key: clientVariable, Value: r.Client}, more}
}

func (r *request) record() error {
	c, err := r.connected()
	if err != nil {
		return err
	}
	if r.WithEventLock(func() {
		if c.Recorded != nil {
			err = errWrongState.Because("the connection is already being recorded")
		}
	}); err != nil {
		return err
	}
	if err := r.inDialplan(c.ID, recordContext, "s", errNoDialplan); err != nil {
		return err
	}
	id, name := r.channelID(), r.intentName()
	r.Result.Option = name
	a := originateAction(id, "Local/s@"+recordContext+"/n", recordContext, "idle", r.tapOn(c, ami.Header{Key: "HOLDLINE_NAME", Value: name}))
	return r.until(a, func() bool {
		if c.Recorded == nil && r.Model.HasEnded(id) {
			r.Result = refuse("systemResourceAvailibility", "resourceOutOfService", "the recorder has ended at once: load app_chanspy and app_mixmonitor")
		}
		return c.Recorded != nil || r.Model.HasEnded(id)
	})
}

// recording finds the recording of the request's connection.
func (r *request) recording() (x *callgraph.Recording, err error) {
	c, err := r.connected()
	if err != nil {
		return nil, err
	}
	if r.WithEventLock(func() { x = c.Recorded }); x == nil {
		return nil, errWrongState.Because("the connection has no recording that a client has started; Holdline cannot control the dialplan's own")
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
	if r.Params.Service == fsmpb.Service_RESUME_RECORDING {
		state = "on"
		r.WithEventLock(func() { mute = r.barred(x.Recorder) })
	}
	return r.do(muteRecorder(x.Recorder, mute), setvar(x.Recorder.ID, recordingVariable, state+","+x.Of.ID+","+x.Name))
}

func muteRecorder(recorder *callgraph.Channel, mute bool) ami.Action {
	state := "0"
	if mute {
		state = "1"
	}
	return ami.NewAction("MixMonitorMute", "Channel", recorder.ID, "Direction", "both", "State", state)
}

func (r *request) stopRecording() error {
	x, err := r.recording()
	if err != nil {
		return err
	}
	return r.until(ami.NewAction("Hangup", "Channel", x.Recorder.ID, "Cause", "16"), func() bool { return x.Of.Recorded != x })
}

// listen is SingleStepConferenceCall: the joining device's phone rings, and then hears the connection.
func (r *request) listen() error {
	c, err := r.connected()
	if err != nil {
		return err
	}
	joins, shows := r.names.Resolve(r.Params.Destination), ""
	if r.WithEventLock(func() {
		if c.Call == nil || !dialable(joins) || r.Model.DialStrings[r.Model.Endpoint(joins)] == "" || c.Call.Part(joins) != nil {
			err = errDestination.Because("the listener must be a phone that is not in the call")
			return
		}
		shows, r.Result.Connection = c.Device, &fsmpb.SwitchConn{Call: c.Call.Name, Device: joins}
	}); err != nil {
		return err
	}
	mode := cmp.Or(r.Params.Option, "active")
	if mode != "active" && mode != "silent" {
		return softswitch.Refused("operation", "invalidParticipationType", "the participation must be silent or active")
	}
	var conference bool
	if r.WithEventLock(func() { conference = c.InRoom() || len(r.Model.Bridges[c.Bridge]) > 2 }); conference && mode == "active" {
		// ChanSpy reaches its target and, in a bridge of two, the other party.
		return softswitch.ErrIncompatible.Because("in a conference only one party would hear the supervisor: listen silently")
	}
	if err := r.inDialplan(c.ID, listenContext, mode, errNoDialplan); err != nil {
		return err
	}
	if !dialable(shows) { // a caller chooses its own number
		shows = ""
	}
	if err := r.ring(joins, shows, listenContext, mode, r.tapOn(c, ami.Header{Key: modeVariable, Value: mode})); err != nil {
		return err
	}
	r.WithEventLock(func() { r.rung[r.channelID()] = c.ID })
	return nil
}
