package callmodel

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// BroadWorks reports in a snapshot whether a connection is being recorded. A call keeps what its
// clients have received of that, so that any leader can reconstruct the events that they missed.

// maxRecordings bounds the recordings that a call keeps.
const maxRecordings = 64

// noteRecording stores the effect of a recording event about a device's connection.
func (d *draft) noteRecording(e *fsmpb.CallEvent, device string) {
	if d.Level < state.LevelRecordings || !d.Sequenced {
		return
	}
	switch e.Type {
	case fsmpb.EventType_RECORD, fsmpb.EventType_SUSPEND_RECORD:
		d.putRecording(device, e.Message, e.Type == fsmpb.EventType_SUSPEND_RECORD)
	case fsmpb.EventType_STOP:
		d.dropRecording(device, e.Message)
	}
}

// putRecording adds or replaces a recording, and reports whether the call keeps it.
func (d *draft) putRecording(device, message string, paused bool) bool {
	d.dropRecording(device, message)
	if !state.ValidName(message) || len(d.c.Recordings) >= maxRecordings {
		return false
	}
	d.c.Recordings = append(d.c.Recordings, &fsmpb.Recording{Device: device, Message: message, Paused: paused})
	return true
}

// dropRecording removes a recording, and those of parties that have left.
func (d *draft) dropRecording(device, message string) {
	d.c.Recordings = slices.DeleteFunc(slices.Clone(d.c.Recordings), func(x *fsmpb.Recording) bool {
		return x.Device == device && x.Message == message || state.ConnOf(d.c, x.Device) == nil
	})
}

// reconcileRecordings emits the events that lead to the snapshot's recordings.
func (r *resync) reconcileRecordings(d *draft, s *snapshotCall) {
	if r.Level < state.LevelRecordings || !s.RecordingsKnown || state.ConnOf(d.c, r.device) == nil {
		return
	}
	emit := func(typ fsmpb.EventType, of *fsmpb.Recording) {
		ch := d.reconstructed(typ, r.device)
		ch.Message = of.Message
		d.emit(ch, d.c.Connections)
	}
	for _, was := range d.c.Recordings {
		listed := slices.ContainsFunc(s.Recordings, func(x *fsmpb.Recording) bool { return x.Message == was.Message })
		if was.Device == r.device && !listed {
			d.dropRecording(r.device, was.Message)
			emit(fsmpb.EventType_STOP, was)
		}
	}
	for _, is := range s.Recordings {
		i := slices.IndexFunc(d.c.Recordings, func(x *fsmpb.Recording) bool { return x.Device == r.device && x.Message == is.Message })
		unchanged := i >= 0 && d.c.Recordings[i].Paused == is.Paused
		if unchanged || !d.putRecording(r.device, is.Message, is.Paused) {
			continue
		}
		if i < 0 || !is.Paused {
			emit(fsmpb.EventType_RECORD, is)
		}
		if is.Paused {
			emit(fsmpb.EventType_SUSPEND_RECORD, is)
		}
	}
}

// mergeRecordings gives a merger's result the recordings of the parties that stay.
func (j *merger) mergeRecordings() {
	for _, c := range j.old() {
		for _, x := range c.Recordings {
			if j.stays[x.Device] {
				j.d.putRecording(x.Device, x.Message, x.Paused)
			}
		}
	}
}
