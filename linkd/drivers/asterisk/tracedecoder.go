package asterisk

import (
	"strings"

	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/ami"
)

// traceDecoder reads traced messages for people.
var traceDecoder = &trace.Protocol{Read: func(message []byte) trace.Message {
	m, err := ami.Parse(string(message))
	if err != nil || len(m.Headers) == 0 {
		return trace.Message{Name: "unreadable"}
	}
	first := m.Headers[0]
	out := trace.Message{Name: first.Value, Answer: first.Key == "Response"}
	for _, h := range m.Headers[1:] {
		is := headers[h.Key]
		if is.Kind == trace.Text && strings.HasSuffix(h.Key, "iqueid") {
			is = trace.Element{Kind: trace.Part}
		}
		if is.Kind == trace.Device && strings.Contains(h.Value, "/") {
			h.Value = endpointOf(h.Value)
		}
		if h.Value != "" && h.Value != "<unknown>" {
			out.Fields = append(out.Fields, trace.Field{Name: h.Key, Label: is.Label, Kind: is.Kind, Value: h.Value})
		}
	}
	return out
}}

// headers are those that aren't hidden, or not as texts are. A variable's value may be a secret.
var headers = trace.Elements{
	"Linkedid": {Kind: trace.Call}, "ActionID": {Kind: trace.Ref}, "Timestamp": {Kind: trace.Plain},
	"Channel": {Kind: trace.Device, Label: "at"}, "DestChannel": {Kind: trace.Device, Label: "to"}, "Exten": {Kind: trace.Device, Label: "dialled"},
	"Extension": {Kind: trace.Device, Label: "to"}, "CallerIDNum": {Kind: trace.Device}, "ConnectedLineNum": {Kind: trace.Device}, "DestCallerIDNum": {Kind: trace.Device},
	"Queue": {Kind: trace.Device, Label: "queue"}, "Interface": {Kind: trace.Device, Label: "member"}, "Device": {Kind: trace.Device},
	"ChannelStateDesc": {Kind: trace.Plain, Label: "state"}, "DialStatus": {Kind: trace.Plain, Label: "status"}, "Cause": {Kind: trace.Plain, Label: "cause"},
	"State": {Kind: trace.Plain, Label: "state"}, "Status": {Kind: trace.Plain}, "Paused": {Kind: trace.Plain, Label: "paused"}, "Result": {Kind: trace.Plain},
	"Position": {Kind: trace.Plain}, "Count": {Kind: trace.Plain}, "Reason": {Kind: trace.Plain}, "DestType": {Kind: trace.Plain}, "Privilege": {Kind: trace.Plain},
	"BridgeNumChannels": {Kind: trace.Plain}, "Digit": {Kind: trace.Digits},
}
