package freeswitch

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/esl"
)

// A link's trace has its requests, and the headers that the driver keeps of its tenant's events.

func traceEvent(t *trace.Source, e esl.Event) {
	if t != nil {
		text, _ := json.Marshal(e) // a map of strings does not fail
		t.Heard(time.Now(), text)
	}
}

func traceCommand(t *trace.Source, c esl.Command) {
	if t != nil {
		t.Said([]byte(c.String()))
	}
}

var traced = &trace.Protocol{Read: func(message []byte) trace.Message {
	var e esl.Event
	if json.Unmarshal(message, &e) != nil {
		name, arguments, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(string(message), "bg"), "api "), " ")
		kind := trace.Text
		if strings.HasSuffix(name, "_dtmf") {
			kind = trace.Digits
		}
		return trace.Message{Name: name, Fields: []trace.Field{{Name: "arguments", Kind: kind, Value: arguments}}}
	}
	m := trace.Message{Name: e.Name()}
	for _, name := range slices.Sorted(maps.Keys(e)) {
		m.Fields = append(m.Fields, trace.Field{Name: name, Label: shown[name].Label, Kind: shown[name].Kind, Value: e[name]})
	}
	return m
}}

// shown are the headers that are not hidden as text.
var shown = trace.Elements{
	channelID: {Kind: trace.Part}, "Bridge-A-Unique-ID": {Kind: trace.Part}, "Bridge-B-Unique-ID": {Kind: trace.Part}, variable + "originator": {Kind: trace.Part},
	"Caller-Caller-ID-Number": {Kind: trace.Device, Label: "from"}, destination: {Kind: trace.Device, Label: "to"}, "from-user": {Kind: trace.Device, Label: "at"},
	"Event-Name": {Kind: trace.Plain}, "Event-Subclass": {Kind: trace.Plain}, "Event-Sequence": {Kind: trace.Plain}, "Event-Date-Timestamp": {Kind: trace.Plain},
	"Call-Direction": {Kind: trace.Plain, Label: "direction"}, "Answer-State": {Kind: trace.Plain}, "Hangup-Cause": {Kind: trace.Plain, Label: "cause"},
	"Application": {Kind: trace.Plain, Label: "application"}, "Action": {Kind: trace.Plain, Label: "action"}, "CC-Action": {Kind: trace.Plain, Label: "action"},
	"CC-Agent-Status": {Kind: trace.Plain, Label: "status"}, "CC-Agent-State": {Kind: trace.Plain, Label: "state"}, "CC-Cancel-Reason": {Kind: trace.Plain},
}
