package state

import (
	"cmp"
	"fmt"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

const (
	Second = 1000 // ms
	Minute = 60 * Second
	Hour   = 60 * Minute
)

// setting describes one replicated limit or time-out: its name, default and range. Zero selects the
// default.
type setting struct {
	name            string
	at              any // a field of Settings
	def, least, top int64
}

func settings(s *fsmpb.Settings) []setting {
	return []setting{
		{"feed_records", &s.FeedRecords, 131_072, 1024, 4 << 20},               // records kept in the feed
		{"feed_bytes", &s.FeedBytes, 128 << 20, 1 << 20, 4 << 30},              // encoded bytes kept in the feed
		{"sessions", &s.Sessions, 1024, 1, 65_536},                             // sessions in the cluster
		{"monitors_per_session", &s.MonitorsPerSession, 50_000, 1, 1_000_000},  // monitors and route registrations of one session
		{"intents", &s.Intents, 4096, 1, 1_000_000},                            // requests without an outcome, in the cluster
		{"call_data_bytes", &s.CallDataBytes, 16 << 10, 256, 128 << 10},        // of one call: correlator, user data and variables
		{"tombstone_ms", &s.TombstoneMs, Minute, Second, Hour},                 // an ended call's identifiers are remembered
		{"unclaimed_ms", &s.UnclaimedMs, 30 * Second, Second, Hour},            // after an attachment, until unclaimed monitors end
		{"intent_ms", &s.IntentMs, 10 * Second, 100, 5 * Minute},               // a request's deadline, from its commit
		{"monitor_release_ms", &s.MonitorReleaseMs, 30 * Second, 1, 24 * Hour}, // an upstream monitor outlives its last client
		{"route_ms", &s.RouteMs, 10 * Second, 100, 5 * Minute},                 // reply time of a routing dialogue if the switch names none
		{"twin_ms", &s.TwinMs, 5 * Second, 10, Minute},                         // how long a later copy of an event may take
		{"stuck_alerting_ms", &s.StuckAlertingMs, Minute, Second, 24 * Hour},   // in this state without an event, until the switch is asked
		{"stuck_queued_ms", &s.StuckQueuedMs, 10 * Minute, Second, 24 * Hour},
		{"stuck_held_ms", &s.StuckHeldMs, 10 * Minute, Second, 24 * Hour},
		{"stuck_connected_ms", &s.StuckConnectedMs, Hour, Second, 7 * 24 * Hour},
		{"call_retention_ms", &s.CallRetentionMs, 0, 0, 10 * 365 * 24 * Hour},
		{"call_records", &s.CallRecords, 0, 0, 2_000_000},
		{"snapshot_tries", &s.SnapshotTries, 3, 1, 100}, // snapshots that may fail to settle a device before messagesLost
	}
}

func (s setting) get() int64 {
	switch at := s.at.(type) {
	case *uint32:
		return int64(*at)
	case *uint64:
		return int64(min(*at, 1<<63-1))
	}
	return *s.at.(*int64)
}

func (s setting) set(v int64) {
	switch at := s.at.(type) {
	case *uint32:
		*at = uint32(v)
	case *uint64:
		*at = uint64(v)
	case *int64:
		*at = v
	}
}

// DefaultSettings are the settings of a new cluster.
func DefaultSettings() *fsmpb.Settings {
	s, _ := WithDefaults(nil)
	return s
}

// WithDefaults copies settings with each zero replaced by its default.
func WithDefaults(s *fsmpb.Settings) (*fsmpb.Settings, error) {
	out := new(fsmpb.Settings)
	if s != nil {
		out = proto.CloneOf(s)
		out.ProtoReflect().SetUnknown(nil)
	}
	for _, f := range settings(out) {
		v := cmp.Or(f.get(), f.def)
		if v < f.least || v > f.top {
			return nil, fmt.Errorf("setting %s is %d: choose %d to %d, or 0 for the default of %d", f.name, v, f.least, f.top, f.def)
		}
		f.set(v)
	}
	return out, nil
}
