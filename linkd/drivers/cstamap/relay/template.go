package relay

import (
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf8"

	"github.com/holdline/holdline/transport/csta"
)

// A template is UTF-8 text with marks. Marks are control characters that XML forbids, so no
// message contains them. Templates are stored in the Raft log: a mark never changes its meaning.
const (
	markOpen         = 0x01 // and an index into tags: its start tag
	markClose        = 0x02 // and an index into tags: its end tag
	markNamespace    = 0x03
	markMonitor      = 0x04
	markCall         = 0x05 // and an index into the calls, as a varint
	markSecret       = 0x06 // the next secret value
	markRoute        = 0x07
	markRegistration = 0x08
	markTimeout      = 0x0b
	markName         = 0x0c // and a byte of a non-ASCII name, which no character reference can stand for
)

// tags are frequent element names. Their two-byte marks shrink a typical event to a quarter.
// The indexes are stored in the Raft log: only append, and only with a new feature level.
var tags = [...]string{
	"monitorCrossRefID", "callID", "deviceID", "deviceIdentifier", "numberDialed", "connection", "alertingDevice",
	"answeringDevice", "callingDevice", "calledDevice", "lastRedirectionDevice", "localConnectionInfo", "cause",
	"correlatorData", "userData", "string", "extensions", "privateData", "private", "establishedConnection",
	"droppedConnection", "releasingDevice", "initiatedConnection", "initiatingDevice", "originatedConnection",
	"originatingDevice", "heldConnection", "holdingDevice", "retrievedConnection", "retrievingDevice", "queuedConnection",
	"queue", "numberQueued", "callsInFront", "divertingDevice", "newDestination", "failedConnection", "failingDevice",
	"offeredConnection", "offeredDevice", "outboundConnection", "networkInterfaceUsed", "primaryOldCall",
	"secondaryOldCall", "transferringDevice", "transferredToDevice", "transferredConnections", "conferencingDevice",
	"addedParty", "conferenceConnections", "connectionListItem", "newConnection", "oldConnection", "endpoint",
	"callLinkageData", "callLinkageDataList", "newCallLinkageData", "oldCallLinkageData", "globalCallData",
	"globalCallLinkageID", "globallyUniqueCallLinkageID", "globalCallSwitchingSubDomainName", "subDomainCallLinkageID",
	"callLinkageIDTimestamp", "threadData", "threadLinkageID", "globallyUniqueThreadLinkageID", "networkCallingDevice",
	"networkCalledDevice", "associatedCallingDevice", "associatedCalledDevice", "callCharacteristics", "acdCall",
	"mediaCallCharacteristics", "mediaClass", "voice", "servicesPermitted", "callControlServices", "callAssociatedServices",
	"mediaAttachementServices", "routeingServices", "voiceServices", "answerCall", "clearConnection", "holdCall",
	"retrieveCall", "consultationCall", "deflectCall", "transferCall", "conferenceCall", "singleStepTransfer",
	"singleStepConference", "generateDigits", "agentDevice", "agentID", "acdGroup", "pendingAgentState", "device",
	"deviceHistory", "DeviceHistoryListItem", "oldDeviceID", "eventCause", "crossRefIDorSnapshotData", "snapshotData",
	"snapshotDeviceResponseInfo", "snapshotCallResponseInfo", "connectionIdentifier", "endpointDevice", "localCallState",
	"compoundCallState", "localConnectionState", "deviceOnCall", "callIdentifier",
}

// Values fill the placeholders of a template.
type Values struct {
	Edition csta.Edition
	// The recipient's call IDs: IDs for a client, Calls for the switch.
	IDs   []uint64
	Calls []string
	// Secrets is Message.Secrets. Without it the secret elements are empty.
	Secrets []byte

	Monitor, Route, Registration, Timeout string
}

// Errors of AppendFrame.
var (
	ErrTemplate = errors.New("the stored message is damaged")
	ErrTooLong  = errors.New("the message does not fit into a frame")
)

// AppendFrame appends the frame of a message to dst; on error it returns dst unchanged. head
// precedes the message: csta.Declaration or "".
//
// The message is written in ASCII, because some peers count characters instead of bytes. If
// character references would make it too long, it is written in UTF-8.
func AppendFrame(dst []byte, invoke uint16, head string, template []byte, v *Values) ([]byte, error) {
	start := len(dst)
	for _, ascii := range [...]bool{true, false} {
		w := writer{Values: v, secrets: v.Secrets, ascii: ascii}
		out, ok := w.fill(append(append(dst[:start], "\x00\x00\x00\x000000"...), head...), template)
		if !ok {
			return dst, ErrTemplate
		}
		if len(out)-start <= csta.MaxFrame {
			header := csta.Frame{InvokeID: invoke, Body: out[start+csta.HeaderLen:]}.Header()
			copy(out[start:], header[:])
			return out, nil
		}
	}
	return dst, ErrTooLong
}

type writer struct {
	*Values
	secrets []byte // not written yet
	ascii   bool
}

// fill appends a template. It reports false if a mark is incomplete.
func (w *writer) fill(out, t []byte) ([]byte, bool) {
	for len(t) > 0 {
		n := 0
		for n < len(t) && t[n]-' ' < utf8.RuneSelf-' ' {
			n++
		}
		if out, t = append(out, t[:n]...), t[n:]; len(t) == 0 {
			break
		}
		size := 1
		switch mark := t[0]; mark {
		case markOpen, markClose:
			if size = 2; len(t) < size || int(t[1]) >= len(tags) {
				return out, false
			}
			if out = append(out, '<'); mark == markClose {
				out = append(out, '/')
			}
			out = append(append(out, tags[t[1]]...), '>')
		case markName:
			if size = 2; len(t) < size {
				return out, false
			}
			out = append(out, t[1])
		case markCall:
			i, n := binary.Uvarint(t[1:])
			switch size += n; {
			case n > 0 && i < uint64(len(w.IDs)):
				out = strconv.AppendUint(out, w.IDs[i], 10)
			case n > 0 && i < uint64(len(w.Calls)):
				out = w.text(out, w.Calls[i])
			default:
				return out, false
			}
		case markSecret:
			out = w.secret(out)
		case markNamespace:
			out = append(out, w.Edition.Namespace()...)
		case markMonitor:
			out = w.text(out, w.Monitor)
		case markRoute:
			out = w.text(out, w.Route)
		case markRegistration:
			out = w.text(out, w.Registration)
		case markTimeout:
			out = w.text(out, w.Timeout)
		default:
			var r rune
			r, size = utf8.DecodeRune(t)
			out = w.char(out, r)
		}
		t = t[size:]
	}
	return out, true
}

// secret appends the next secret value, if the node has it.
func (w *writer) secret(out []byte) []byte {
	size, n := binary.Uvarint(w.secrets)
	if n <= 0 || size > uint64(len(w.secrets)-n) {
		return out
	}
	value := w.secrets[n : n+int(size)]
	w.secrets = w.secrets[n+int(size):]
	if filled, ok := w.fill(out, value); ok {
		return filled
	}
	return out
}

// text appends a value as character data.
func (w *writer) text(out []byte, value string) []byte {
	for _, r := range value {
		if r == '<' || r == '>' || r == '&' {
			out = reference(out, r)
		} else {
			out = w.char(out, r)
		}
	}
	return out
}

func (w *writer) char(out []byte, r rune) []byte {
	if r >= utf8.RuneSelf && w.ascii {
		return reference(out, r)
	}
	return utf8.AppendRune(out, r)
}

func reference(out []byte, r rune) []byte {
	return append(strconv.AppendInt(append(out, "&#"...), int64(r), 10), ';')
}

// Notice is the template of a message whose only child holds Values.Registration.
func Notice(name, child string) []byte {
	return fmt.Appendf(nil, `<%s xmlns="%c"><%s>%c</%[3]s></%[1]s>`, name, markNamespace, child, markRegistration)
}
