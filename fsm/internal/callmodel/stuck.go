package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// What the stuck-call watch goes by. A switch tells nothing more of a call whose
// end it lost, so a call that has been quiet for too long is asked about. How long
// that is differs from device to device: a support desk holds longer than a
// switchboard. Each device learns how long its connections stay in a state.

const (
	typicalWeight = 8   // one sample's share of the average is 1/8
	TypicalEnough = 8   // samples before an average counts
	typicalMost   = 255 // samples are counted up to here
	stuckFactor   = 4   // so many times the average is too long,
	StuckRange    = 8   // but no less than an eighth of the setting, and no more than 8 times it
)

// StuckAfter is how long a connection of a device may be in a state, without an
// event of its call, before the switch is asked whether it is still there. In ms;
// 0: for ever.
func StuckAfter(s *state.Data, d *fsmpb.Device, st fsmpb.ConnectionState) int64 {
	limit, typical := int64(0), (*fsmpb.Typical)(nil)
	switch st {
	case fsmpb.ConnectionState_INITIATED, fsmpb.ConnectionState_ALERTING, fsmpb.ConnectionState_FAIL:
		limit, typical = s.Settings.StuckAlertingMs, d.GetAlerting()
	case fsmpb.ConnectionState_QUEUED_STATE:
		limit, typical = s.Settings.StuckQueuedMs, d.GetQueued()
	case fsmpb.ConnectionState_HOLD:
		limit, typical = s.Settings.StuckHeldMs, d.GetHeld()
	case fsmpb.ConnectionState_CONNECTED:
		limit, typical = s.Settings.StuckConnectedMs, d.GetConnected()
	}
	if typical.GetSamples() < TypicalEnough {
		return limit
	}
	return min(max(stuckFactor*typical.Ms, limit/StuckRange), StuckRange*limit)
}

// carryDurations carries over what a connection knows of its states to its next state.
func carryDurations(next, old *fsmpb.Connection, now int64) {
	next.AlertingMs, next.QueuedMs, next.HeldMs, next.ConnectedMs = old.AlertingMs, old.QueuedMs, old.HeldMs, old.ConnectedMs
	spent := now - old.SinceMs
	switch old.State {
	case fsmpb.ConnectionState_ALERTING:
		next.AlertingMs = max(next.AlertingMs, spent)
	case fsmpb.ConnectionState_QUEUED_STATE:
		next.QueuedMs = max(next.QueuedMs, spent)
	case fsmpb.ConnectionState_HOLD:
		next.HeldMs = max(next.HeldMs, spent)
	case fsmpb.ConnectionState_CONNECTED:
		next.ConnectedMs = max(next.ConnectedMs, spent)
	}
}

// recordDurations takes a connection that has ended into its device's averages. What nobody
// saw end teaches nothing.
func (t *Devices) recordDurations(d *fsmpb.Device, x *fsmpb.Connection) {
	var all fsmpb.Connection
	carryDurations(&all, x, t.TimeMS)
	d.Alerting = average(d.Alerting, all.AlertingMs)
	d.Queued = average(d.Queued, all.QueuedMs)
	d.Held = average(d.Held, all.HeldMs)
	d.Connected = average(d.Connected, all.ConnectedMs)
}

func average(a *fsmpb.Typical, ms int64) *fsmpb.Typical {
	switch {
	case ms <= 0:
		return a
	case a == nil:
		return &fsmpb.Typical{Ms: ms, Samples: 1}
	}
	return &fsmpb.Typical{Ms: a.Ms + (ms-a.Ms)/typicalWeight, Samples: min(a.Samples+1, typicalMost)}
}
