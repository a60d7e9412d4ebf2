package fsm

import "github.com/holdline/holdline/fsm/internal/state"

// Subject identifies something that a feed record concerns. It is a hash, which a later release may compute differently.
type Subject = uint64

// DeviceSubject is the subject of a device's events and gaps.
func DeviceSubject(sw, device string) Subject { return state.DeviceSubject(sw, device) }

// SwitchSubject is the subject of every event that the call model emits for a switch.
func SwitchSubject(sw string) Subject { return state.SwitchSubject(sw) }

// GapSubject is the subject of a device's gaps, or without a device of those of the whole switch.
func GapSubject(sw, device string) Subject { return state.GapSubject(sw, device) }

// AnyGapSubject is the subject of the gaps of a switch and of all its devices.
func AnyGapSubject(sw string) Subject { return state.AnyGapSubject(sw) }

// ConnectionSubject is the subject of the session changes that carry a connection's nonce.
func ConnectionSubject(nonce string) Subject { return state.ConnectionSubject(nonce) }

// SessionSubject is the subject of the records that a session's client can receive in a replay: replies, and
// the ends of monitors and routing dialogues.
func SessionSubject(id uint64) Subject { return state.SessionSubject(id) }

// HolderSubject is the subject of a session's other records: its changes and routing requests.
func HolderSubject(session uint64) Subject { return state.HolderSubject(session) }

// FollowerSubject is the subject of the events for a call-type monitor.
func FollowerSubject(xref uint64) Subject { return state.FollowerSubject(xref) }
