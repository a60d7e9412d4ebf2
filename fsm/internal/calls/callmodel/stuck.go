package callmodel

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Stuck-call detection. A call whose end was lost has no more events, so the leader requests a
// snapshot for one that has been silent too long. That time depends on the device: a support desk
// holds longer than a switchboard. So each device keeps the average duration of each connection
// state.

const (
	typicalWeight = 8   // one sample's share of the average is 1/8
	TypicalEnough = 8   // samples before an average is used
	typicalMost   = 255 // samples are counted up to here
	stuckFactor   = 4   // the limit is this multiple of the average,
	StuckRange    = 8   // within this factor of the setting
)

// StuckAfter is how long, in ms, a device's connection may stay in a state without an event before
// the switch is asked about it; 0 means no limit.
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

// carryDurations copies a connection's longest time in each state to its successor, including the
// state that ends now.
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

// recordDurations adds an ended connection to its device's averages.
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
