package ciscoserver

import (
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"strings"
	"unicode"

	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/ged188"
)

// said reads what clients said and were told, for people.
var said = &trace.Protocol{Cut: cut, Read: readSaid}

// head is the header of a message that came.
func head(t ged188.Type, body []byte) []byte {
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(len(body))), uint32(t))
}

func cut(octets []byte) (message []byte, number uint32, rest []byte) {
	if len(octets) < ged188.HeaderLen {
		return octets, 0, nil
	}
	end := min(ged188.HeaderLen+int(binary.BigEndian.Uint32(octets)), len(octets))
	if name := typeOf(octets).String(); strings.HasSuffix(name, "_REQ") || strings.HasSuffix(name, "_CONF") {
		number = ged188.InvokeID(octets[ged188.HeaderLen:end])
	}
	return octets[:end], number, octets[end:]
}

func typeOf(message []byte) ged188.Type { return ged188.Type(binary.BigEndian.Uint32(message[4:])) }

// readSaid tries the versions that write differently: a message doesn't say its own.
func readSaid(message []byte) trace.Message {
	if len(message) < ged188.HeaderLen {
		return trace.Message{Name: "malformed message"}
	}
	t := typeOf(message)
	out := trace.Message{Name: t.String(), Answer: strings.HasSuffix(t.String(), "_CONF")}
	for _, v := range []ged188.Version{ged188.MaxVersion, 23, 19, ged188.MinVersion} {
		m, err := ged188.Decode(t, message[ged188.HeaderLen:], v)
		if err != nil {
			continue
		}
		for _, f := range m.Fields {
			out.Fields = append(out.Fields, fieldSaid(f))
		}
		for name, n := range m.Numbers(v) {
			out.Fields = append(out.Fields, numberSaid(name, n))
		}
		break
	}
	return out
}

func fieldSaid(f ged188.Field) trace.Field {
	out := trace.Field{Name: "field " + strconv.Itoa(int(f.Tag)), Value: strings.TrimRight(string(f.Data), "\x00")}
	switch t := f.Tag; {
	case t == ged188.TagConnectionDevice, t >= ged188.TagAlertingDevice && t <= ged188.TagAddedPartyDevice, t >= ged188.TagTransferringDevice && t <= ged188.TagQueueDevice,
		t == ged188.TagANI, t == ged188.TagDNIS, t == ged188.TagDialedNumber, t == ged188.TagAgentExtension, t == ged188.TagAgentInstrument,
		t == ged188.TagPartyDevice, t == ged188.TagSnapshotDevice, t == ged188.TagMonitoredDevice, t == ged188.TagEventDevice:
		out.Kind = trace.Device
	case t == ged188.TagClientPassword, t == ged188.TagAgentPassword:
		out.Kind = trace.Secret
	case t == ged188.TagDTMFString, t == ged188.TagCallerEnteredDigits:
		out.Kind = trace.Digits
	case t == ged188.TagClientID:
		out.Kind, out.Label = trace.Plain, "of"
	case t == ged188.TagUserToUser, t == ged188.TagCallWrapup, t >= ged188.TagCallVariable1 && t <= ged188.TagCallVariable10, t == ged188.TagNamedVariable, t == ged188.TagNamedArray:
		out.Kind, out.Value = trace.Data, hex.EncodeToString([]byte(out.Value))
	case strings.ContainsFunc(out.Value, unicode.IsControl), out.Value == "" && len(f.Data) > 1: // a number
		out.Value = hex.EncodeToString(f.Data)
	}
	return out
}

func numberSaid(name string, n uint64) trace.Field {
	f := trace.Field{Name: name, Kind: trace.Plain, Value: strconv.FormatUint(n, 10)}
	switch name {
	case "ConnectionCallID", "PrimaryCallID", "ActiveConnectionCallID", "NewConnectionCallID":
		f.Kind = trace.Call
	case "MonitorID":
		f.Kind = trace.Monitor
	case "Status", "FailureCode":
		f.Label = "status"
	case "AgentState":
		f.Label = "state"
	}
	return f
}
