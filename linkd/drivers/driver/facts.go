package driver

import "github.com/holdline/holdline/fsm/fsmpb"

// MonitorFact reports that a monitor has started, was refused or has ended.
func MonitorFact(m *fsmpb.UpstreamMonitor) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: m}}
}

// RouterFact reports the result of a registration as a router.
func RouterFact(r *fsmpb.RouterUp) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_RouterUp{RouterUp: r}}
}

// OutcomeFact reports the switch's response to a client's request.
func OutcomeFact(o *fsmpb.Outcome) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Outcome{Outcome: o}}
}

// SnapshotFact reports the state of a device.
func SnapshotFact(s *fsmpb.DeviceSnapshot) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_DeviceSnapshot{DeviceSnapshot: s}}
}

// ResyncFact reports that the state of a device may be stale, or that of the whole switch if device is empty.
// Package links then requests a snapshot.
func ResyncFact(device, reason string) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Device: device, Reason: reason}}}
}

// GapFact is a ResyncFact which also reports that events may have been lost. Clients receive messagesLost
// after the snapshot.
func GapFact(device, reason string) *fsmpb.Fact {
	f := ResyncFact(device, reason)
	f.GetLost().Missed = true
	return f
}
