package cstamap

import (
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/csta"
)

// parts are where a call's event has what most of them say: each has its own names for
// it. What an event doesn't have is nil.
type parts struct {
	kind fsmpb.EventType

	connection      *csta.ConnectionID
	device          *csta.SubjectDeviceID
	local           *csta.LocalConnectionState
	cause           *csta.EventCause
	services        *csta.RawXML
	characteristics *csta.CallCharacteristics
	extensions      **csta.Extensions

	correlator, user *[]byte
	linkage          **csta.CallLinkageData

	calling, called *csta.SubjectDeviceID
	redirected      *csta.RedirectionDeviceID
	network         *csta.NetworkDevices

	secondary   *csta.ConnectionID // of a transfer or a conference, and so on
	other       *csta.SubjectDeviceID
	connections *[]csta.ConnectionListItem

	message *string // of a recording
}

// partsOf finds the parts of a call's event (ECMA-323, reference of each event). It
// reports false for other messages.
func partsOf(m csta.Message) (p parts, ok bool) {
	switch m := m.(type) {
	case *csta.ServiceInitiatedEvent:
		p = partsOfCall(fsmpb.EventType_SERVICE_INITIATED, &m.CallEvent, &m.InitiatedConnection, &m.InitiatingDevice, nil, &m.CallLinkageData)
		p.called, p.network = &m.CalledDevice, &m.NetworkDevices
	case *csta.OriginatedEvent:
		p = partsOfCall(fsmpb.EventType_ORIGINATED, &m.CallEvent, &m.OriginatedConnection, &m.CallingDevice, nil, &m.CallLinkageData)
		p.calling, p.called, p.network = &m.CallingDevice, &m.CalledDevice, &m.NetworkDevices
	case *csta.DigitsDialedEvent:
		p = partsOfCall(fsmpb.EventType_DIGITS_DIALED, &m.CallEvent, &m.DialingConnection, &m.DialingDevice, nil, &m.CallLinkageData)
		p.network = &m.NetworkDevices
	case *csta.NetworkReachedEvent:
		p = partsOfCall(fsmpb.EventType_NETWORK_REACHED, &m.CallEvent, &m.OutboundConnection, &m.NetworkInterfaceUsed, &m.UserData, &m.CallLinkageData)
		p.calling, p.called, p.redirected, p.network = &m.CallingDevice, &m.CalledDevice, &m.LastRedirectionDevice, &m.NetworkDevices
	case *csta.OfferedEvent:
		p = partsOfProgress(fsmpb.EventType_OFFERED, &m.ProgressEvent, &m.OfferedConnection, &m.OfferedDevice)
	case *csta.DeliveredEvent:
		p = partsOfProgress(fsmpb.EventType_DELIVERED, &m.ProgressEvent, &m.Connection, &m.AlertingDevice)
	case *csta.EstablishedEvent:
		p = partsOfProgress(fsmpb.EventType_ESTABLISHED, &m.ProgressEvent, &m.EstablishedConnection, &m.AnsweringDevice)
	case *csta.QueuedEvent:
		p = partsOfProgress(fsmpb.EventType_QUEUED, &m.ProgressEvent, &m.QueuedConnection, &m.Queue)
	case *csta.FailedEvent:
		p = partsOfProgress(fsmpb.EventType_FAILED, &m.ProgressEvent, &m.FailedConnection, &m.FailingDevice)
	case *csta.DivertedEvent:
		p = partsOfProgress(fsmpb.EventType_DIVERTED, &m.ProgressEvent, &m.Connection, &m.DivertingDevice)
	case *csta.BridgedEvent:
		p = partsOfCall(fsmpb.EventType_BRIDGED, &m.CallEvent, &m.BridgedConnection, &m.BridgedAppearance, &m.UserData, &m.CallLinkageData)
	case *csta.HeldEvent:
		p = partsOfCall(fsmpb.EventType_HELD, &m.CallEvent, &m.HeldConnection, &m.HoldingDevice, nil, &m.CallLinkageData)
	case *csta.RetrievedEvent:
		p = partsOfCall(fsmpb.EventType_RETRIEVED, &m.CallEvent, &m.RetrievedConnection, &m.RetrievingDevice, nil, &m.CallLinkageData)
	case *csta.ConnectionClearedEvent:
		p = partsOfCall(fsmpb.EventType_CONNECTION_CLEARED, &m.CallEvent, &m.DroppedConnection, &m.ReleasingDevice, &m.UserData, &m.CallLinkageData)
	case *csta.TransferedEvent:
		p = partsOfCall(fsmpb.EventType_TRANSFERRED, &m.CallEvent, &m.PrimaryOldCall, &m.TransferringDevice, &m.UserData, nil)
		p.secondary, p.other, p.connections = &m.SecondaryOldCall, &m.TransferredToDevice, &m.TransferredConnections
	case *csta.ConferencedEvent:
		p = partsOfCall(fsmpb.EventType_CONFERENCED, &m.CallEvent, &m.PrimaryOldCall, &m.ConferencingDevice, &m.UserData, nil)
		p.secondary, p.other, p.connections = &m.SecondaryOldCall, &m.AddedParty, &m.ConferenceConnections
	case *csta.CallClearedEvent:
		p = parts{
			kind: fsmpb.EventType_CALL_CLEARED, connection: &m.ClearedCall, cause: &m.Cause, characteristics: &m.CallCharacteristics,
			extensions: &m.Extensions, correlator: &m.CorrelatorData, user: &m.UserData, linkage: &m.CallLinkageData,
		}
	case *csta.CallInformationEvent:
		p = parts{
			kind: fsmpb.EventType_CALL_INFORMATION, connection: &m.Connection, device: &m.Device, calling: &m.CallingDevice,
			extensions: &m.Extensions, correlator: &m.CorrelatorData, user: &m.UserData,
		}
	case *csta.DigitsGeneratedEvent:
		p = parts{kind: fsmpb.EventType_DIGITS_GENERATED, connection: &m.Connection, extensions: &m.Extensions}
	case *csta.RecordEvent:
		p = partsOfVoice(fsmpb.EventType_RECORD, &m.VoiceEvent)
	case *csta.PlayEvent:
		p = partsOfVoice(fsmpb.EventType_PLAY, &m.VoiceEvent)
	case *csta.StopEvent:
		p = partsOfVoice(fsmpb.EventType_STOP, &m.VoiceEvent)
	case *csta.SuspendRecordEvent:
		p = partsOfVoice(fsmpb.EventType_SUSPEND_RECORD, &m.VoiceEvent)
	default:
		return p, false
	}
	return p, true
}

func partsOfCall(kind fsmpb.EventType, e *csta.CallEvent, connection *csta.ConnectionID, device *csta.SubjectDeviceID, user *[]byte, linkage **csta.CallLinkageData) parts {
	return parts{
		kind: kind, connection: connection, device: device, local: &e.LocalConnectionInfo, cause: &e.Cause, services: &e.ServicesPermitted,
		characteristics: &e.CallCharacteristics, extensions: &e.Extensions, correlator: &e.CorrelatorData, user: user, linkage: linkage,
	}
}

func partsOfProgress(kind fsmpb.EventType, e *csta.ProgressEvent, connection *csta.ConnectionID, device *csta.SubjectDeviceID) parts {
	p := partsOfCall(kind, &e.CallEvent, connection, device, &e.UserData, &e.CallLinkageData)
	p.calling, p.called, p.redirected, p.network = &e.CallingDevice, &e.CalledDevice, &e.LastRedirectionDevice, &e.NetworkDevices
	return p
}

func partsOfVoice(kind fsmpb.EventType, e *csta.VoiceEvent) parts {
	return parts{kind: kind, connection: &e.Connection, cause: &e.Cause, extensions: &e.Extensions, message: &e.Message}
}

// callEvents makes an empty event of each type.
var callEvents = map[fsmpb.EventType]func() csta.Message{
	fsmpb.EventType_SERVICE_INITIATED:  empty[csta.ServiceInitiatedEvent],
	fsmpb.EventType_ORIGINATED:         empty[csta.OriginatedEvent],
	fsmpb.EventType_DIGITS_DIALED:      empty[csta.DigitsDialedEvent],
	fsmpb.EventType_NETWORK_REACHED:    empty[csta.NetworkReachedEvent],
	fsmpb.EventType_OFFERED:            empty[csta.OfferedEvent],
	fsmpb.EventType_DELIVERED:          empty[csta.DeliveredEvent],
	fsmpb.EventType_ESTABLISHED:        empty[csta.EstablishedEvent],
	fsmpb.EventType_QUEUED:             empty[csta.QueuedEvent],
	fsmpb.EventType_FAILED:             empty[csta.FailedEvent],
	fsmpb.EventType_DIVERTED:           empty[csta.DivertedEvent],
	fsmpb.EventType_BRIDGED:            empty[csta.BridgedEvent],
	fsmpb.EventType_HELD:               empty[csta.HeldEvent],
	fsmpb.EventType_RETRIEVED:          empty[csta.RetrievedEvent],
	fsmpb.EventType_CONNECTION_CLEARED: empty[csta.ConnectionClearedEvent],
	fsmpb.EventType_CALL_CLEARED:       empty[csta.CallClearedEvent],
	fsmpb.EventType_TRANSFERRED:        empty[csta.TransferedEvent],
	fsmpb.EventType_CONFERENCED:        empty[csta.ConferencedEvent],
	fsmpb.EventType_CALL_INFORMATION:   empty[csta.CallInformationEvent],
	fsmpb.EventType_DIGITS_GENERATED:   empty[csta.DigitsGeneratedEvent],
	fsmpb.EventType_RECORD:             empty[csta.RecordEvent],
	fsmpb.EventType_PLAY:               empty[csta.PlayEvent],
	fsmpb.EventType_STOP:               empty[csta.StopEvent],
	fsmpb.EventType_SUSPEND_RECORD:     empty[csta.SuspendRecordEvent],
}

// empty makes a message.
func empty[M any, P interface {
	*M
	csta.Message
}]() csta.Message {
	return P(new(M))
}

// get is what a message has in a part; nothing if it has no such part.
func get[T any](part *T) (v T) {
	if part != nil {
		v = *part
	}
	return v
}

func set[T any](part *T, v T) {
	if part != nil {
		*part = v
	}
}

// readCallEvent reads a call's event; nil if m is none.
func readCallEvent(m csta.Message) *fsmpb.CallEvent {
	p, ok := partsOf(m)
	if !ok {
		return nil
	}
	device := get(p.device)
	e := &fsmpb.CallEvent{
		Type: p.kind, Subject: subjectOf(*p.connection, device), Device: Party(device), Cause: strings.Clone(string(get(p.cause))), Private: Pack(*p.extensions),
		Calling: Party(get(p.calling)), Called: Party(get(p.called)), LastRedirection: choice(get(p.redirected).Kind, get(p.redirected).Device),
		NetworkCalling: Party(get(p.network).NetworkCallingDevice), NetworkCalled: Party(get(p.network).NetworkCalledDevice),
		Message: strings.Clone(get(p.message)), Services: strings.Clone(string(get(p.services))), Linkage: ReadLinkage(get(p.linkage)),
		SecondaryOld: ReadConnection(get(p.secondary)), Other: Party(get(p.other)), Connections: readConnections(get(p.connections)),
	}
	if local := get(p.local); local != "" {
		e.Local, e.HasLocal = State(local), true
	}
	if c := get(p.characteristics); c.Present != 0 {
		e.Characteristics = &fsmpb.Characteristics{Present: uint32(c.Present), Set: uint32(c.Set)}
	}
	account := []byte(nil)
	switch m := m.(type) {
	case *csta.OriginatedEvent:
		e.Originating = named(m.OriginatingDevice)
	case *csta.DigitsDialedEvent:
		e.Digits = Number(m.DialingSequence)
	case *csta.DivertedEvent:
		e.NewDestination = Party(m.NewDestination)
	case *csta.QueuedEvent:
		e.NumberQueued, e.CallsInFront = readCount(m.NumberQueued), readCount(m.CallsInFront)
	case *csta.CallInformationEvent:
		account = m.AccountInfo
	}
	e.Data = ReadData(get(p.correlator), get(p.user), account)
	e.DataPresent = e.Data != nil
	return e
}

// onlyVariables tells whether nothing but variables changed on a call. CSTA doesn't have them.
func onlyVariables(d *fsmpb.CallData) bool {
	return (len(d.GetVariables()) > 0 || d.GetNamed() != nil) && len(d.Correlator)+len(d.UserData)+len(d.AccountCode) == 0
}

// CallEvent gives a change of a call as its event, without cross reference ID; nil if CSTA
// has none for it. Which digits were sent into a call stays secret.
func CallEvent(c *fsmpb.CallChange) csta.Message {
	made := callEvents[c.Type]
	if made == nil || c.Type == fsmpb.EventType_CALL_INFORMATION && onlyVariables(c.Data) && !c.Attached {
		return nil
	}
	m := made()
	p, _ := partsOf(m)
	*p.connection, *p.extensions = Connection(c.Call, c.Device), Extensions(c.Private)
	if c.Attached {
		*p.extensions = WithVariables(*p.extensions, c.Data)
	}
	set(p.device, Subject(c.Subject, c.Device))
	set(p.local, csta.StateNull) // each receiver gets its own
	set(p.cause, csta.EventCause(c.Cause))
	if c.Cause == "" && p.characteristics != nil { // else it may be absent
		set(p.cause, csta.CauseNormal)
	}
	set(p.calling, Subject(c.Calling, ""))
	set(p.called, Subject(c.Called, ""))
	set(p.redirected, redirection(c.LastRedirection))
	set(p.network, csta.NetworkDevices{NetworkCallingDevice: Subject(c.NetworkCalling, ""), NetworkCalledDevice: Subject(c.NetworkCalled, "")})
	set(p.correlator, c.Data.GetCorrelator())
	set(p.user, c.Data.GetUserData())
	set(p.linkage, Linkage(c.Linkage))
	set(p.services, csta.RawXML(c.Services))
	set(p.characteristics, csta.CallCharacteristics{Present: csta.CharacteristicBits(c.Characteristics.GetPresent()), Set: csta.CharacteristicBits(c.Characteristics.GetSet())})
	set(p.secondary, Connection(c.SecondaryCall, c.SecondaryDevice))
	set(p.other, Subject(c.Other, ""))
	set(p.message, c.Message)
	if p.connections != nil {
		*p.connections = Connections(c.Connections)
	}
	switch m := m.(type) {
	case *csta.OriginatedEvent:
		m.CallingDevice, m.OriginatingDevice = Subject(c.Calling, c.Device), Subject(c.Originating, "").Device
	case *csta.DigitsDialedEvent:
		m.DialingSequence = csta.DeviceID{Value: c.Digits}
	case *csta.DivertedEvent:
		m.NewDestination = Subject(c.NewDestination, "")
	case *csta.QueuedEvent:
		m.NumberQueued, m.CallsInFront = count(c.NumberQueued), count(c.CallsInFront)
	case *csta.CallInformationEvent:
		m.AccountInfo = c.Data.GetAccountCode()
	}
	return m
}
