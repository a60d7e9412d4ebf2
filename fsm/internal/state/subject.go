package state

import "github.com/holdline/holdline/fsm/fsmpb"

// Subject identifies something that a record concerns. The feed keeps its records' subjects, so that
// readers decode only their own. It is a hash: in theory, a reader can also find a record of another subject.
type Subject = uint64

type subjectKind byte

const (
	ofDevice subjectKind = iota
	ofSwitch
	ofGap
	ofAnyGap
	ofConnection
	ofSession
	ofHolder
	ofFollower
)

func namedSubject(kind subjectKind, sw, name string) Subject {
	return extendHash(extendHash(hashStart(byte(kind)), sw), name)
}

func numberedSubject(kind subjectKind, n uint64) Subject { return hashStart(byte(kind)) ^ n }

// DeviceSubject is the subject of a device's events and gaps.
func DeviceSubject(sw, device string) Subject { return namedSubject(ofDevice, sw, device) }

// SwitchSubject is the subject of every event that the call model emits for a switch.
func SwitchSubject(sw string) Subject { return namedSubject(ofSwitch, sw, "") }

// GapSubject is the subject of a device's gaps, or without a device of those of the whole switch.
func GapSubject(sw, device string) Subject { return namedSubject(ofGap, sw, device) }

// AnyGapSubject is the subject of the gaps of a switch and of all its devices.
func AnyGapSubject(sw string) Subject { return namedSubject(ofAnyGap, sw, "") }

// ConnectionSubject is the subject of the session changes that carry a connection's nonce.
func ConnectionSubject(nonce string) Subject { return namedSubject(ofConnection, "", nonce) }

// SessionSubject is the subject of the records that a session's client can receive in a replay: replies, and
// the ends of monitors and routing dialogues.
func SessionSubject(id uint64) Subject { return numberedSubject(ofSession, id) }

// HolderSubject is the subject of a session's other records: its changes and routing requests.
func HolderSubject(session uint64) Subject { return numberedSubject(ofHolder, session) }

// FollowerSubject is the subject of the events for a call-type monitor.
func FollowerSubject(xref uint64) Subject { return numberedSubject(ofFollower, xref) }

// appendSubjects appends a record's subjects. broadcast means that it may concern every client of its switch.
func appendSubjects(to []Subject, r *fsmpb.Record) (_ []Subject, broadcast bool) {
	sw := r.Switch
	switch k := r.Kind.(type) {
	case *fsmpb.Record_Call:
		for _, h := range k.Call.GetHeard() {
			to = append(to, DeviceSubject(sw, h.GetDevice()))
		}
		for _, xref := range k.Call.GetFollowers() {
			to = append(to, FollowerSubject(xref))
		}
		return append(to, SwitchSubject(sw)), false
	case *fsmpb.Record_Agent:
		return append(to, DeviceSubject(sw, k.Agent.GetDevice()), SwitchSubject(sw)), false
	case *fsmpb.Record_Feature:
		return append(to, DeviceSubject(sw, k.Feature.GetDevice()), SwitchSubject(sw)), false
	case *fsmpb.Record_Private:
		return append(to, DeviceSubject(sw, k.Private.GetVia()), SwitchSubject(sw)), false
	case *fsmpb.Record_Relayed:
		return append(to, DeviceSubject(sw, k.Relayed.GetDevice())), false
	case *fsmpb.Record_Reply:
		return append(to, SessionSubject(k.Reply.GetSession())), false
	case *fsmpb.Record_MonitorEnded:
		return append(to, SessionSubject(k.MonitorEnded.GetSession())), false
	case *fsmpb.Record_Route:
		return append(to, HolderSubject(k.Route.GetSession())), false
	case *fsmpb.Record_RouteOver:
		return append(to, SessionSubject(k.RouteOver.GetSession())), false
	case *fsmpb.Record_Session:
		return append(to, HolderSubject(k.Session.GetSession()), ConnectionSubject(k.Session.GetNonce())), false
	case *fsmpb.Record_Status:
		if k.Status.GetStatus() != StatusMessagesLost {
			return to, true
		}
		device := k.Status.Device
		return append(to, GapSubject(sw, device), AnyGapSubject(sw), DeviceSubject(sw, device)), device == ""
	case *fsmpb.Record_Unsynced, *fsmpb.Record_Renamed, *fsmpb.Record_UnseenMerger:
		return to, false
	}
	return to, true
}
