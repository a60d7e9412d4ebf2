package cstamap

import (
	"encoding/binary"
	"strconv"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// TraceDecoder reads frames for people: what switches and clients said, and were told.
var TraceDecoder = &trace.Protocol{Cut: cutFrame, Read: readFrame}

func cutFrame(octets []byte) (frame []byte, invoke uint32, rest []byte) {
	if message, rest := cstaber.Split(octets); message != nil {
		id, ok := cstaber.InvokeID(message)
		if !ok {
			id = 0
		}
		return octets[:len(octets)-len(rest)], uint32(id), rest
	}
	if len(octets) < csta.HeaderLen {
		return octets, 0, nil
	}
	n := min(max(int(binary.BigEndian.Uint16(octets[2:])), csta.HeaderLen), len(octets))
	id, _ := strconv.ParseUint(string(octets[4:csta.HeaderLen]), 10, 32)
	if id == csta.EventInvokeID {
		id = 0
	}
	return octets[:n], uint32(id), octets[n:]
}

func readFrame(frame []byte) trace.Message {
	body := frame[min(csta.HeaderLen, len(frame)):]
	if message, _ := cstaber.Split(frame); message != nil {
		var err error
		if body, err = new(cstaber.Decoder).Outline(message); err != nil {
			return trace.Message{Name: "malformed BER"}
		}
	}
	m := elements.Read(body)
	m.Answer = strings.HasSuffix(m.Name, "Response") || strings.HasSuffix(m.Name, "ErrorCode")
	for i := range m.Fields {
		switch f := &m.Fields[i]; {
		case f.Kind == trace.Device:
			f.Value = Number(csta.DeviceID{Value: f.Value})
		case f.Value == "notRequired" || f.Value == "notSpecified":
			f.Label = "" // which nobody needs to read in a line
		}
	}
	return m
}

func device(label string) trace.Element { return trace.Element{Kind: trace.Device, Label: label} }

func plain(label string) trace.Element { return trace.Element{Kind: trace.Plain, Label: label} }

// elements are those of ECMA-323 and ECMA-354 that aren't hidden, or not as texts are.
var elements = withSecrets(trace.Elements{
	"callID":             {Kind: trace.Call},
	"monitorCrossRefID":  {Kind: trace.Monitor},
	"serviceCrossRefID":  {Kind: trace.Ref},
	"crossRefIdentifier": {Kind: trace.Ref},
	"routeRegisterReqID": {Kind: trace.Ref},
	"sysStatRegisterID":  {Kind: trace.Ref},
	"escapeRegisterID":   {Kind: trace.Ref},
	"sessionID":          {Kind: trace.Ref},

	// Who a message is about stands in front of the line; these say who else.
	"callingDevice":         device("calling"),
	"calledDevice":          device("called"),
	"calledDirectoryNumber": device("called"),
	"lastRedirectionDevice": device("redirected from"),
	"newDestination":        device("to"),
	"consultedDevice":       device("to"),
	"transferredTo":         device("to"),
	"transferredToDevice":   device("to"),
	"deviceToJoin":          device("joins"),
	"addedParty":            device("joins"),
	"forwardDN":             device("to"),
	"forwardTo":             device("to"),
	"routeSelected":         device("to"),
	"routeUsed":             device("to"),
	"currentRoute":          device("called"),

	"deviceID": device(""), "deviceIdentifier": device(""), "numberDialed": device(""), "deviceObject": device(""), "device": device(""),
	"snapshotObject": device(""), "monitorObject": device(""), "routeingDevice": device(""), "group": device(""), "acdGroup": device(""),
	"agentDevice": device(""), "alertingDevice": device(""), "answeringDevice": device(""), "bridgedAppearance": device(""),
	"conferencingDevice": device(""), "dialingDevice": device(""), "divertingDevice": device(""), "failingDevice": device(""),
	"holdingDevice": device(""), "initiatingDevice": device(""), "networkInterfaceUsed": device(""), "queue": device(""), "offeredDevice": device(""),
	"originatingDevice": device(""), "releasingDevice": device(""), "retrievingDevice": device(""), "transferringDevice": device(""),
	"associatedCalledDevice": device(""), "associatedCallingDevice": device(""), "networkCalledDevice": device(""),
	"networkCallingDevice": device(""), "deviceOnCall": device(""), "endpointDevice": device(""),

	"dialingSequence": {Kind: trace.Digits}, "charactersToSend": {Label: "digits"}, "digitGeneratedList": {Label: "digits"},
	"correlatorData": {Kind: trace.Data}, "userData": {Kind: trace.Data, Label: "user data"}, "extensions": {Kind: trace.Data}, "privateData": {Kind: trace.Data, Label: "private"},
	"accountInfo": {Kind: trace.Data}, "callQualifyingData": {Kind: trace.Data}, "applicationSpecificInfo": {Kind: trace.Secret},
	"accountCode": {Kind: trace.Secret},

	"localConnectionInfo": plain("state"), "localConnectionState": plain("state"), "localCallState": plain("state"), "cause": plain("cause"), "systemStatus": plain("status"),
	"requestedAgentState": plain("agent"), "agentState": plain("agent"), "pendingAgentState": plain("then"), "agentID": plain("agent ID"),
	"doNotDisturbOn": plain("do not disturb"), "forwardingType": plain("forwarding"), "forwardStatus": plain("on"), "activateForward": plain("on"),
	"rejectCause": plain("cause"), "messageToBePlayed": plain("message"), "duration": plain(""), "participationType": plain("as"), "numberQueued": plain("queued"), "callsInFront": plain("calls ahead"),
	"operation": plain("refused:"), "security": plain("refused:"), "stateIncompatibility": plain("refused:"), "performanceManagement": plain("refused:"),
	"systemResourceAvailibility": plain("refused:"), "systemResourceAvailability": plain("refused:"), "subscribedResourceAvailability": plain("refused:"),
	"privateErrorCode": {Label: "refused:"}, "applError": {Label: "refused:"}, "definedError": plain("refused:"), "definedEndReason": plain("reason"), "definedTermReason": plain("reason"),

	"applicationID": plain("application"), "protocolVersion": plain(""), "actualProtocolVersion": plain(""), "requestedSessionDuration": plain(""),
	"actualSessionDuration": plain(""), "monitorType": plain(""), "autoOriginate": plain(""), "consultOptions": plain(""), "digitMode": plain(""),
	"toneDuration": plain(""), "pulseRate": plain(""), "pauseDuration": plain(""), "ringCount": plain(""), "ringDuration": plain(""),
	"forwardDefault": plain(""), "agentStateCondition": plain(""), "replyTimeout": plain(""), "retryCount": plain(""), "segmentID": plain(""),
	"messageSequenceNumber": plain(""), "timeStamp": plain(""), "globalCallSwitchingSubDomainName": plain(""), "subDomainCallLinkageID": plain(""), "globallyUniqueCallLinkageID": plain(""), "callLinkageIDTimestamp": plain(""),
})

// withSecrets marks the elements that the relay keeps out of the Raft log as never shown.
func withSecrets(all trace.Elements) trace.Elements {
	for _, name := range relay.SecretElements {
		all[name] = trace.Element{Kind: trace.Secret, Label: all[name].Label}
	}
	return all
}
