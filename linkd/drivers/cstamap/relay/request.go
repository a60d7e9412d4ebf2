package relay

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
	"github.com/holdline/holdline/transport/markup"
)

// Kind is what a service does, as far as rights are concerned.
type Kind uint8

// The kinds of service.
const (
	Control Kind = iota
	Query        // changes nothing at the switch
	Record       // records a call
	Listen       // lets a device or a media server listen to a call unannounced
)

// Request is what a client's request acts on.
type Request struct {
	Kind     Kind
	Standard bool // it is one of the services listed here
	// Subjects are the devices and connections that it acts on. None: it cannot be attributed.
	Subjects []Subject
	// AgentStates and Groups are those that a SetAgentState names.
	AgentStates, Groups []string
}

// Subject is a device, a call, or a device's connection to a call.
type Subject struct{ Call, Device string }

type service struct {
	kind     Kind
	subjects []string // child elements; destinations are not among them
}

// services are those of ECMA-269 that act on devices or connections.
var services = func() map[string]service {
	all := make(map[string]service)
	add := func(kind Kind, subjects, names string) {
		for name := range strings.FieldsSeq(names) {
			all[name] = service{kind, strings.Fields(subjects)}
		}
	}
	add(Control, "callingDevice", "MakeCall MakePredictiveCall SendMessage")
	add(Control, "callToBeAccepted", "AcceptCall")
	add(Control, "callToBeAnswered", "AnswerCall")
	add(Control, "connectionToBeCleared", "ClearConnection")
	add(Control, "callToBeCleared", "ClearCall")
	add(Control, "callToBeHeld", "HoldCall")
	add(Control, "callToBeRetrieved", "RetrieveCall")
	add(Control, "callToBeDiverted", "DeflectCall")
	add(Control, "existingCall", "ConsultationCall AssociateData")
	add(Control, "activeCall heldCall", "AlternateCall ReconnectCall TransferCall ConferenceCall SingleStepTransferCall SingleStepConferenceCall")
	add(Control, "callback callbackConnection callbackMessageConnection", "CallBack CallBackMessage")
	add(Control, "originatingDevice", "CallBackNonCall CallBackMessageNonCall CancelCallBack CancelCallBackMessage")
	add(Control, "camponConnection", "CamponCall")
	add(Control, "diallingConnection dialingConnection", "DialDigits")
	add(Control, "callToBePickedUp requestingDevice", "DirectedPickupCall")
	add(Control, "newDestination pickGroup", "GroupPickupCall")
	add(Control, "parking", "ParkCall")
	add(Control, "connectionToSendDigits", "GenerateDigits")
	add(Control, "connectionToSendTone", "GenerateTelephonyTones")
	add(Control, "connectionToStopTone", "CancelTelephonyTones")
	add(Control, "existingCall connection", "SendUserInformation ChangeConnectionInformation DetachMediaService")
	add(Control, "connection overConnection", "PlayMessage Stop Suspend Resume Reposition Review SetVoiceAttribute")
	add(Control, "device", `SetAgentState SetAutoAnswer SetAutoWorkMode SetCallerIDStatus SetDoNotDisturb SetForwarding SetPresenceState
		SetRouteingMode ButtonPress SetButtonInformation SetDisplay SetHookswitchStatus SetLampMode SetMessageWaitingIndicator
		SetMicrophoneGain SetMicrophoneMute SetRingerStatus SetSpeakerMute SetSpeakerVolume`)
	add(Query, "device", `GetAgentState GetAutoAnswer GetAutoWorkMode GetCallBack GetCallerIDStatus GetDoNotDisturb GetForwarding
		GetLastNumberDialed GetPresenceState GetRouteingMode GetAuditoryApparatusInformation GetButtonInformation GetDisplay
		GetHookswitchStatus GetLampInformation GetLampMode GetMessageWaitingIndicator GetMicrophoneGain GetMicrophoneMute
		GetRingerStatus GetSpeakerMute GetSpeakerVolume GetLogicalDeviceInformation GetPhysicalDeviceInformation`)
	add(Query, "snapshotObject", "SnapshotDevice SnapshotCall")
	add(Query, "", "GetCSTAFeatures GetSwitchingFunctionCapabilities GetSwitchingFunctionDevices")
	add(Control, "", "Escape EscapeRegister EscapeRegisterCancel IORegister IORegisterCancel")
	add(Record, "callToBeRecorded", "RecordMessage")
	add(Listen, "activeCall joiningDevice", "JoinCall")
	add(Listen, "intrude", "IntrudeCall")
	add(Listen, "connection", "AttachMediaService")
	return all
}()

// node is an element of a request.
type node struct {
	name, text string
	children   []node
}

// Inspect finds what a request acts on. Every occurrence of a subject counts, because the switch
// may read another one than Holdline's decoder does. namespace is that of the root element.
func Inspect(body []byte, namespace string) Request {
	if cstaber.Is(body) {
		body, _ = new(cstaber.Decoder).Outline(body) // nothing is no standard service
	}
	var s markup.Scanner
	text, _ := csta.Text(body)
	s.Begin(text, csta.MaxElements)
	s.Prolog()
	root := parse(&s)
	known, ok := services[root.name]
	var r Request
	if r.Standard = ok && s.Err == nil; r.Standard {
		r.Kind = known.kind
	}
	for _, n := range root.children {
		if n.name == "participationType" && n.text != "active" && r.Kind == Control {
			r.Kind = Listen
		}
	}
	if !r.Standard {
		return r
	}
	if IsVendors(namespace) { // the name may mean anything there
		if r.Standard = false; r.Kind == Query {
			r.Kind = Control
		}
		return r
	}
	subjects := known.subjects
	if root.name == "GetAgentState" && !slices.ContainsFunc(root.children, func(n node) bool { return n.name == "device" }) {
		subjects = []string{"acdGroup"}
	}
	for _, n := range root.children {
		if slices.Contains(subjects, n.name) {
			r.Subjects = append(r.Subjects, n.subjects()...)
		}
		switch {
		case root.name != "SetAgentState":
		case n.name == "requestedAgentState" && !slices.Contains(r.AgentStates, n.text):
			r.AgentStates = append(r.AgentStates, n.text)
		case n.name == "group":
			r.Groups = append(r.Groups, n.texts()...)
		}
	}
	return r
}

// IsStandard reports whether a request is one of the services that Inspect knows.
func IsStandard(name string) bool {
	_, ok := services[name]
	return ok
}

// IsVendors reports whether a namespace is none of Ecma's.
func IsVendors(namespace string) bool {
	return namespace != "" && !strings.Contains(namespace, "/standards/ecma-")
}

func parse(s *markup.Scanner) node {
	n := node{name: s.LocalName()}
	n.text = s.MixedText(func(bool) { n.children = append(n.children, parse(s)) })
	return n
}

// texts lists the texts in an element, at any depth.
func (n node) texts() (all []string) {
	if n.text != "" {
		all = append(all, n.text)
	}
	for _, child := range n.children {
		all = append(all, child.texts()...)
	}
	return all
}

// maxSubjects bounds the subjects of one element. A valid request has one.
const maxSubjects = 16

// subjects pairs each call ID in an element with each device in it.
func (n node) subjects() (all []Subject) {
	var calls, devices []string
	var walk func(n node, inCall bool)
	walk = func(n node, inCall bool) {
		switch inCall = inCall || n.name == "callID"; {
		case n.text == "":
		case inCall:
			calls = append(calls, n.text)
		default:
			devices = append(devices, n.text)
		}
		for _, child := range n.children {
			walk(child, inCall)
		}
	}
	walk(n, false)
	if len(calls)*len(devices) > maxSubjects {
		return []Subject{{}}
	}
	for _, call := range orEmpty(calls) {
		for _, device := range orEmpty(devices) {
			all = append(all, Subject{call, device})
		}
	}
	return all
}

func orEmpty(list []string) []string {
	if len(list) == 0 {
		return []string{""}
	}
	return list
}
