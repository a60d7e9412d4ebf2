package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/calls/callmodel"
	"github.com/holdline/holdline/fsm/internal/calls/streams"
	"github.com/holdline/holdline/fsm/internal/calls/tracks"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Call finds a live call. Like Calls and CallsAfter, it omits the unmonitored ones.
func (s *State) Call(id uint64) (*Call, bool) { return dataOf(s).MonitoredCall(id) }

// IsUnmonitored reports whether a call is live, but at no monitored device. Only its record shows it.
func (s *State) IsUnmonitored(id uint64) bool { return state.IsUnmonitored(dataOf(s).Calls.At(id)) }

func monitored(calls iter.Seq[*Call]) iter.Seq[*Call] {
	return func(yield func(*Call) bool) {
		calls(func(c *Call) bool { return state.IsUnmonitored(c) || yield(c) })
	}
}

// Calls yields the live calls by ID.
func (s *State) Calls() iter.Seq[*Call] { return monitored(dataOf(s).Calls.Values()) }

// CallsAfter yields the live calls with IDs above id, by ID.
func (s *State) CallsAfter(id uint64) iter.Seq[*Call] {
	return monitored(state.Values(dataOf(s).Calls.From(id + 1)))
}

// CallCount is the number of live calls.
//
//go:noinline
func (s *State) CallCount() int { return dataOf(s).Calls.Len() }

// CallByName finds a live call by the switch's call ID on a link.
func (s *State) CallByName(link, name string) (*Call, bool) {
	return s.Call(dataOf(s).CallFor(link, name))
}

// Tombstone finds a call that ended within the tombstone time.
func (s *State) Tombstone(id uint64) (*Tombstone, bool) { return dataOf(s).Tombstones.Get(id) }

// CallingOf is a call's calling party as clients may see it: restricted if the caller withholds
// the number.
func CallingOf(c *Call) *fsmpb.Party { return callmodel.CallingOf(c) }

// MergeData returns base with the keys of over replaced. Neither is changed.
func MergeData(base, over *fsmpb.CallData) *fsmpb.CallData { return callmodel.MergeData(base, over) }

// Unnamed reports whether a device is an external party of a call, and the switch has not yet
// named its connection.
func Unnamed(s *State, c *Call, device string) bool { return callmodel.Unnamed(dataOf(s), c, device) }

// Meant resolves a connection ID that has only a device: it returns the device's only call in one
// of the states, or else its only call. It returns 0 if there is none or several.
func Meant(s *State, sw, device string, states ...fsmpb.ConnectionState) uint64 {
	return requests.Meant(dataOf(s), sw, device, states...)
}

// LeastStuckAfter is a lower bound of StuckAfter for all devices.
func LeastStuckAfter(s *State, state fsmpb.ConnectionState) int64 {
	return StuckAfter(s, nil, state) / callmodel.StuckRange
}

// StuckAfter is how long, in ms, a device's connection may stay in a state without an event before
// the switch is asked about it; 0 means no limit.
func StuckAfter(s *State, d *Device, state fsmpb.ConnectionState) int64 {
	return callmodel.StuckAfter(dataOf(s), d, state)
}

// RelayedCall finds a call of a relayed switch by the clients' call ID.
func (s *State) RelayedCall(id uint64) (*fsmpb.RelayedCall, bool) {
	return dataOf(s).RelayedCalls.Get(id)
}

// Stream yields the calls in which a device has a connection according to its relayed stream, with
// that connection.
//
//go:noinline
func (s *State) Stream(sw, device string) iter.Seq2[*fsmpb.RelayedCall, *fsmpb.RelayedPart] {
	return dataOf(s).Stream(sw, device)
}

// Unmodelled yields a switch's relayed calls that may still get events although the model has no
// live call under their ID.
//
//go:noinline
func (s *State) Unmodelled(sw string) iter.Seq[*fsmpb.RelayedCall] {
	return streams.Unmodelled(dataOf(s), sw)
}

// SwitchCallID is the switch's ID, in the present epoch, for a client's call ID. name is empty
// until a snapshot identifies the call; known is false if there is no such call.
func (s *State) SwitchCallID(sw string, id uint64) (name string, known bool) {
	return streams.SwitchCallID(dataOf(s), sw, id)
}

// Holding yields the devices of a switch for whose snapshots events wait. A device may repeat.
//
//go:noinline
func (s *State) Holding(sw string) iter.Seq[*Device] {
	if dataOf(s).Switches.At(sw).GetRanksCalls() {
		return tracks.Awaited(dataOf(s), sw)
	}
	return streams.Holding(dataOf(s), sw)
}

// SnapshotWaits reports whether a device's snapshot is committed, and waits for those of other devices.
//
//go:noinline
func (s *State) SnapshotWaits(sw, device string) bool { return dataOf(s).SnapshotWaits(sw, device) }

// AwaitsNames reports whether a device is in a relayed call that the resync after a failover has
// yet to identify.
func AwaitsNames(s *State, sw, device string) bool { return streams.AwaitsNames(dataOf(s), sw, device) }

// HasClientCallIDs reports whether CSTA clients know any call by another ID than its number.
//
//go:noinline
func (s *State) HasClientCallIDs() bool { return dataOf(s).ClientCallIDs.Len() > 0 }

// ClientCallID is the ID that CSTA clients have for a call, for as long as the feed has its records.
func (s *State) ClientCallID(call uint64) string { return dataOf(s).ClientCallID(call) }

// CallOfClient is the number of the call that a CSTA client means by an ID; 0 if no call can have it.
// The call may have ended, or may never have existed.
func (s *State) CallOfClient(sw, id string) uint64 { return dataOf(s).CallOfClient(sw, id) }

// PartyID is the ID of the device that the switch means by a name; the name itself if there is none.
func (s *State) PartyID(sw, name string) string { return dataOf(s).PartyID(sw, name) }

// PublicCallID is the ID that applications have for a call. It does not repeat after a restore or a
// recovery. 0 stays 0.
func (s *State) PublicCallID(call uint64) uint64 { return dataOf(s).PublicCallID(call) }

// CallOfPublicID is the inverse of PublicCallID; 0 if no call of this cluster can have the ID.
func (s *State) CallOfPublicID(id uint64) uint64 { return dataOf(s).CallOfPublicID(id) }
