package broadworks

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/xsi"
)

// traceMessage passes a message to the trace: a line, and the document below it.
func (o *Options) traceMessage(sent bool, line string, document []byte) {
	if isRoutineHeartbeat(line, document) {
		return
	}
	line += "\n"
	if sent {
		o.Trace.Said([]byte(line), document)
	} else {
		o.Trace.Heard(time.Now(), []byte(line), document)
	}
}

// isRoutineHeartbeat is true for a heartbeat, its acceptance and its echo. One of each per second would
// fill the trace.
func isRoutineHeartbeat(line string, document []byte) bool {
	if strings.HasSuffix(line, "/heartbeat") {
		return strings.HasPrefix(strings.TrimPrefix(line, "200 "), "PUT ")
	}
	return line == "" && bytes.Contains(document, []byte("<ChannelHeartBeat"))
}

// said decodes those messages for linkctl trace.
var traceDecoder = &trace.Protocol{Read: func(message []byte) trace.Message {
	line, document, _ := bytes.Cut(message, []byte("\n"))
	var m trace.Message
	if len(bytes.TrimSpace(document)) > 0 {
		m = elements.Read(document)
	}
	forOther := slices.ContainsFunc(m.Fields, func(f trace.Field) bool { return f.Name == "targetId" })
	for i := range m.Fields {
		f := &m.Fields[i]
		switch {
		case f.Name == "userId" && forOther:
			f.Kind = trace.Ref // the subscriber
		case f.Name == "type" || f.Name == "eventData.type":
			m.Name = f.Value
		case f.Kind == trace.Device:
			f.Value = xsiusers.Number(xsi.Address{URI: f.Value})
		}
	}
	if len(line) > 0 {
		m.Answer = line[0] >= '0' && line[0] <= '9'
		var asked []trace.Field
		m.Name, asked = readLine(string(line))
		m.Fields = append(asked, m.Fields...)
	}
	return m
}}

// namesIn has the parts of a path that an ID follows, with the kind of that ID.
var namesIn = map[string]trace.Kind{
	"user": trace.Device, "routepoint": trace.Device, "callcenter": trace.Device, "calls": trace.Part, "ConsultTransfer": trace.Part, "channel": trace.Ref, "channelset": trace.Ref,
	"subscription": trace.Monitor, "ApplicationController": trace.Plain,
}

// actions can follow calls and channel in the place of an ID.
var actions = []string{"new", "DirectedCallPickupBargeIn", "SilentMonitor", "Conference", "HookStatus", "eventresponse"}

// readLine reads a request's method and path. In a response, they follow the status.
func readLine(line string) (name string, fields []trace.Field) {
	words := strings.Fields(line)
	u, err := url.Parse(words[len(words)-1])
	if err != nil {
		return "unreadable", nil
	}
	path := strings.Trim(u.EscapedPath(), "/")
	if _, below, ok := strings.Cut(path, "/v2.0/"); ok {
		path = below
	}
	parts, last := strings.Split(path, "/"), ""
	for i := 0; i < len(parts); i++ {
		last = parts[i]
		kind, ok := namesIn[last]
		if !ok || i+1 == len(parts) || slices.Contains(actions, parts[i+1]) {
			continue
		}
		i++
		value, _ := url.PathUnescape(parts[i])
		fields = append(fields, trace.Field{Name: last, Kind: kind, Value: value})
	}
	for key, values := range u.Query() {
		own := queries[key]
		f := trace.Field{Name: key, Label: own.Label, Kind: own.Kind, Value: strings.Join(values, " ")}
		if f.Kind == trace.Device {
			f.Value = xsiusers.Number(xsi.Address{URI: f.Value})
		}
		fields = append(fields, f)
	}
	return strings.Join(append(words[:len(words)-1], last), " "), fields
}

var queries = trace.Elements{
	"address": {Kind: trace.Device, Label: "to"}, "phoneno": {Kind: trace.Device, Label: "to"}, "playdtmf": {Kind: trace.Digits, Label: "digits"}, "targetId": {Kind: trace.Device},
	"decline": {Kind: trace.Plain}, "declineReason": {Kind: trace.Plain, Label: "reason"}, "allowDetached": {Kind: trace.Plain}, "event": {Kind: trace.Plain},
	"extAppId": {Kind: trace.Plain},
}

func party(label string) trace.Element { return trace.Element{Kind: trace.Device, Label: label} }

func plain(label string) trace.Element { return trace.Element{Kind: trace.Plain, Label: label} }

// elements classifies the elements of Xsi. The trace hides any other as text, such as a person's name.
var elements = trace.Elements{
	"extTrackingId": {Kind: trace.Call}, "externalTrackingId": {Kind: trace.Call},
	"callId": {Kind: trace.Part}, "networkCallId": {Kind: trace.Ref}, "answeringCallId": {Kind: trace.Part}, "wrapUpCallId": {Kind: trace.Part},
	"eventID": {Kind: trace.Ref}, "sequenceNumber": {Kind: trace.Ref}, "subscriptionId": {Kind: trace.Monitor}, "sharedSubscriptionId": {Kind: trace.Ref},
	"channelId": {Kind: trace.Ref}, "channelSetId": {Kind: trace.Ref},

	"targetId": party(""), "address": party(""), "userId": party(""), "userDN": party(""), "acdUserId": party(""), "acdNumber": party("queue"),
	"routePointNumber": party("at"), "remoteParty": {Label: "with"}, "callingPartyInfo": {Label: "calling"}, "redirect": {Label: "to"},
	"forwardToPhoneNumber": party("to"), "addressOfRecord": party(""), "answeringUserId": party("answered by"), "huntGroupUserId": party(""),
	"findMeFollowMeUserId": party(""), "executiveUserId": party(""), "wrapUpCallCenterUserId": party(""),

	"digits": {Kind: trace.Digits, Label: "digits"}, "clientSessionInfo": {Kind: trace.Data},

	"personality": plain("as"), "state": plain("state"), "hookStatus": plain("phone"), "internalReleaseCause": plain("cause"), "releasingParty": plain("by"),
	"reason": plain("reason"), "unavailableCode": plain("code"), "statusCode": plain("status"), "errorCode": plain("error"),
	"agentACDState": plain("agent"), "agentUnavailableCode": plain("code"), "active": plain("on"),

	"callType": plain(""), "q850Cause": plain(""), "sipStatus": plain(""), "cdrTerminationCause": plain(""), "appearance": plain(""), "counter": plain(""),
	"startTime": plain(""), "answerTime": plain(""), "heldTime": plain(""), "totalHeldTime": plain(""), "detachedTime": plain(""), "releaseTime": plain(""),
	"addTime": plain(""), "removeTime": plain(""), "redirectTime": plain(""), "expires": plain(""), "priority": plain(""), "weight": plain(""),
	"applicationId": plain(""), "externalApplicationId": plain(""), "event": plain(""), "targetIdType": plain(""), "position": plain(""),
	"numCallsInQueue": plain(""), "waitTime": plain(""), "longestWaitTime": plain(""), "recordingState": plain(""), "numberOfRings": plain(""),
	"stateTimestamp": plain(""), "value": plain(""), "severity": plain(""), "prevSeverity": plain(""), "threshold": plain(""),
}
