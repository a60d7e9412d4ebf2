package broadworks

import (
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiviews"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// A recording or a supervisor stays in a call through transfers and conferences. While its client
// may not overhear a party, the leader pauses the recording, or holds the supervisor's connection.
const (
	tapInterval = 200 * time.Millisecond // between two checks of every tap
	tapRetry    = 2 * time.Second        // after a refusal
)

// tap is a recording of a device's connection, or a supervisor's connection.
type tap struct {
	client, device, call string
	listens              bool
	paused               bool      // by a client
	muted                bool      // by this link
	next                 time.Time // it is not checked before
}

// noteTap takes a request to record or listen that BroadWorks has obeyed. The caller must hold the event lock.
func (q *requests) noteTap(o *driver.Request) {
	if o.Client == "" {
		return
	}
	i := slices.IndexFunc(q.taps, func(t *tap) bool {
		return !t.listens && t.device == o.First.Device && (t.call == o.First.Call || slices.Contains(q.partOf(t).Tracking, o.First.Call))
	})
	switch service := o.Params.Service; {
	case service == fsmpb.Service_SINGLE_STEP_CONFERENCE: // its connection appears with a later snapshot
		q.taps = append(q.taps, &tap{client: o.Client, device: o.Params.Destination, call: o.First.Call, listens: true, next: time.Now().Add(time.Second)})
	case service == fsmpb.Service_RECORD_MESSAGE:
		q.taps = append(q.taps, &tap{client: o.Client, device: o.First.Device, call: o.First.Call})
	case i < 0:
	case service == fsmpb.Service_STOP_RECORDING:
		q.taps = slices.Delete(q.taps, i, i+1)
	default:
		t := q.taps[i]
		t.paused, t.muted = service == fsmpb.Service_SUSPEND_RECORDING, false
		if t.paused {
			t.next = time.Now().Add(2 * tapInterval) // the event is still on its way
		}
	}
}

// partOf returns a tap's connection; its Tracking is empty if there is none.
func (q *requests) partOf(t *tap) driver.Call {
	parts := q.state.Calls(t.device)
	if i := slices.IndexFunc(parts, func(p driver.Call) bool { return slices.Contains(p.Tracking, t.call) }); i >= 0 {
		return parts[i]
	}
	return driver.Call{}
}

// guardTaps mutes and resumes taps until the connection ends.
func (q *requests) guardTaps() {
	if q.o.MayObserve == nil {
		return
	}
	earlier := q.o.Observations()
	q.conn.WithEventLock(func() {
		for _, o := range earlier {
			q.noteTap(o)
		}
	})
	for now := range q.conn.Every(tapInterval) {
		orders := make(map[*tap]*driver.Request)
		q.conn.WithEventLock(func() {
			q.taps = slices.DeleteFunc(q.taps, func(t *tap) bool {
				part := q.partOf(t)
				if len(part.Tracking) == 0 {
					return now.Sub(t.next) > q.o.RequestTimeout
				}
				if service := q.correction(t, part); service != fsmpb.Service_SERVICE_NONE && q.conn.Sink != nil && !now.Before(t.next) {
					orders[t] = &driver.Request{Params: &fsmpb.Request{Service: service}, First: &fsmpb.SwitchConn{Call: part.Tracking[0], Device: t.device}}
				}
				return false
			})
		})
		for t, o := range orders {
			q.correct(t, o)
		}
	}
}

// correction is the service that gives a tap the muting that it must have, if it lacks that.
func (q *requests) correction(t *tap, part driver.Call) fsmpb.Service {
	var devices []string
	for _, x := range part.Connections {
		devices = append(devices, x.Device)
	}
	allowed := q.o.MayObserve(t.client, t.listens, devices)
	if !t.listens && !time.Now().Before(t.next) {
		q.followRecording(t, part, allowed)
	}
	switch {
	case t.listens && !allowed && !part.Holds: // also if the supervisor has retrieved the call
		return fsmpb.Service_HOLD_CALL
	case t.listens && allowed && t.muted && part.Holds:
		return fsmpb.Service_RETRIEVE_CALL
	case t.listens || t.paused:
	case !allowed && !t.muted:
		return fsmpb.Service_SUSPEND_RECORDING
	case allowed && t.muted:
		return fsmpb.Service_RESUME_RECORDING
	}
	return fsmpb.Service_SERVICE_NONE
}

// followRecording corrects a tap by the recording's state: an earlier leader may have paused it, and
// the user can resume it at the phone.
func (q *requests) followRecording(t *tap, part driver.Call, allowed bool) {
	for _, h := range q.views.Live(t.device) {
		switch {
		case !h.GoesBy(part.Tracking...):
		case h.Recording == xsiviews.RecordingStarted:
			t.paused, t.muted = false, false
		case h.Recording == xsiviews.RecordingPaused && !allowed:
			t.muted = !t.paused
		}
	}
}

func (q *requests) correct(t *tap, o *driver.Request) {
	result, err := q.carryOut(q.conn.Context(), 0, q.resends.numbers.Add(1), func() (*driver.Request, error) { return o, nil })
	q.conn.WithEventLock(func() {
		if result.GetResult() != fsmpb.OutcomeResult_DONE {
			t.next = time.Now().Add(tapRetry)
			q.conn.Log.Warn("cannot mute or resume a listen-in or recording", "device", t.device, "refusal", result.GetValue(), "error", err)
			return
		}
		t.next = time.Now().Add(2 * tapInterval) // the event is still on its way
		t.muted = o.Params.Service == fsmpb.Service_HOLD_CALL || o.Params.Service == fsmpb.Service_SUSPEND_RECORDING
		q.conn.Log.Info("listen-in or recording muted or resumed to match its client's rights", "client", t.client, "device", t.device, "muted", t.muted)
	})
}
