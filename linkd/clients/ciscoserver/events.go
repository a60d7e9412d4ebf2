package ciscoserver

import (
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/ged188"
)

// send tells the client something, if it wants it.
func (s *scene) send(mask uint32, t ged188.Type, fixed any, fields ...ged188.Field) {
	if s.wants.calls&mask != 0 {
		s.c.send(t, fixed, fields...)
	}
}

func (s *scene) head(call uint64) ged188.Call {
	return ged188.Call{
		MonitorID: s.monitorID(), PeripheralID: s.c.peripheral, PeripheralType: peripheralType,
		ConnectionDeviceIDType: s.idType(), ConnectionCallID: number(call),
	}
}

// idType says what kind of device the client knows its calls by.
func (s *scene) idType() uint16 {
	if s.monitor.Device == "" && !s.perParty() {
		return ged188.ConnectionDynamic
	}
	return ged188.ConnectionStatic
}

// What a switch doesn't tell.
var (
	noLine    = ged188.Line{LineHandle: ged188.None16, LineType: ged188.None16}
	noService = ged188.Service{ServiceNumber: ged188.None, ServiceID: ged188.None}
	noGroup   = ged188.SkillGroup{SkillGroupNumber: ged188.None, SkillGroupID: ged188.None}
)

func connection(device string) ged188.Field { return deviceField(ged188.TagConnectionDevice, device) }

// deviceField names a device.
func deviceField(t ged188.Tag, device string) ged188.Field { return ged188.Text(t, short(device)) }

// longest is the longest name that a device has in GED-188, in octets.
const longest = 63

// short is what clients call a device: some addresses of SIP are longer than they may be.
func short(device string) string {
	if len(device) > longest {
		return strings.ToValidUTF8(device[:longest], "")
	}
	return device
}

// text makes a field of a text that is there and fits.
func text(t ged188.Tag, value string) []ged188.Field {
	if value == "" || !t.Fits(value) {
		return nil
	}
	return []ged188.Field{ged188.Text(t, value)}
}

// parties gathers the devices that an event names.
type parties []ged188.Field

// add gives a device's type, and keeps its field.
func (p *parties) add(t ged188.Tag, who *fsmpb.Party, otherwise string) uint16 {
	id := who.GetId()
	if who.GetKind() == fsmpb.Party_ABSENT {
		id = otherwise
	}
	if id == "" {
		return ged188.None16
	}
	*p = append(*p, deviceField(t, id))
	return ged188.DeviceIdentifier
}

// event tells an event of one call. local is the state of the client's part in it.
func (s *scene) event(k *fsmpb.CallChange, local fsmpb.ConnectionState) {
	device, _ := s.part(k.Call)
	if s.perParty() && k.Device != "" {
		device = k.Device
	}
	head, end, p := s.head(k.Call), ending(local, k.Cause), parties{connection(device)}
	subject := func(t ged188.Tag) uint16 { return p.add(t, k.Subject, k.Device) }
	calling := func() uint16 { return p.add(ged188.TagCallingDevice, k.Calling, "") }
	called := func() uint16 { return p.add(ged188.TagCalledDevice, k.Called, "") }
	redirected := func() uint16 { return p.add(ged188.TagLastRedirectDevice, k.LastRedirection, "") }
	one := func(mask uint32, t ged188.Type, who ged188.Tag) {
		fixed := &ged188.CallOfDevice{Call: head, DeviceType: subject(who), Ending: end}
		s.send(mask, t, fixed, p...)
	}
	switch k.Type {
	case fsmpb.EventType_SERVICE_INITIATED:
		fixed := &ged188.CallServiceInitiated{Call: head, Line: noLine, Service: noService, SkillGroup: noGroup, CallingDeviceType: subject(ged188.TagCallingDevice), Ending: end}
		s.send(ged188.MaskServiceInitiated, ged188.TypeCallServiceInitiatedEvent, fixed, p...)
	case fsmpb.EventType_ORIGINATED:
		fixed := &ged188.CallOriginated{Call: head, Line: noLine, Service: noService, SkillGroup: noGroup, CallingDeviceType: subject(ged188.TagCallingDevice), CalledDeviceType: called(), Ending: end}
		s.send(ged188.MaskOriginated, ged188.TypeCallOriginatedEvent, fixed, p...)
	case fsmpb.EventType_DELIVERED:
		fixed := &ged188.CallDelivered{
			Call: head, Line: noLine, Service: noService, SkillGroup: noGroup, AlertingDeviceType: subject(ged188.TagAlertingDevice),
			CallingDeviceType: calling(), CalledDeviceType: called(), LastRedirectDeviceType: redirected(), Ending: end,
		}
		s.send(ged188.MaskDelivered, ged188.TypeCallDeliveredEvent, fixed, p...)
	case fsmpb.EventType_ESTABLISHED:
		fixed := &ged188.CallEstablished{
			Call: head, Line: noLine, Service: noService, SkillGroup: noGroup, AnsweringDeviceType: subject(ged188.TagAnsweringDevice),
			CallingDeviceType: calling(), CalledDeviceType: called(), LastRedirectDeviceType: redirected(), Ending: end,
		}
		s.send(ged188.MaskEstablished, ged188.TypeCallEstablishedEvent, fixed, p...)
	case fsmpb.EventType_HELD:
		one(ged188.MaskHeld, ged188.TypeCallHeldEvent, ged188.TagHoldingDevice)
	case fsmpb.EventType_RETRIEVED:
		one(ged188.MaskRetrieved, ged188.TypeCallRetrievedEvent, ged188.TagRetrievingDevice)
	case fsmpb.EventType_CONNECTION_CLEARED:
		fixed := &ged188.CallOfDevice{Call: head, DeviceType: p.add(ged188.TagReleasingDevice, s.releasing(k), k.Device), Ending: end}
		s.send(ged188.MaskConnectionCleared, ged188.TypeCallConnectionClearedEvent, fixed, p...)
	case fsmpb.EventType_FAILED:
		fixed := &ged188.CallFailed{Call: head, FailingDeviceType: subject(ged188.TagFailingDevice), CalledDeviceType: called(), Ending: end}
		s.send(ged188.MaskFailed, ged188.TypeCallFailedEvent, fixed, p...)
	case fsmpb.EventType_DIVERTED:
		fixed := &ged188.CallDiverted{
			Call: head, Service: noService, DivertingDeviceType: subject(ged188.TagDivertingDevice),
			CalledDeviceType: p.add(ged188.TagCalledDevice, k.NewDestination, ""), Ending: end,
		}
		s.send(ged188.MaskDiverted, ged188.TypeCallDivertedEvent, fixed, p...)
	case fsmpb.EventType_QUEUED:
		fixed := &ged188.CallQueued{
			Call: head, Service: noService, QueueDeviceType: subject(ged188.TagQueueDevice), CallingDeviceType: calling(), CalledDeviceType: called(),
			LastRedirectDeviceType: redirected(), NumQueued: uint16(k.GetNumberQueued()), Ending: end,
		}
		s.send(ged188.MaskQueued, ged188.TypeCallQueuedEvent, fixed, p...)
	case fsmpb.EventType_NETWORK_REACHED:
		fixed := &ged188.CallReachedNetwork{Call: head, Line: noLine, TrunkUsedDeviceType: subject(ged188.TagTrunkUsedDevice), CalledDeviceType: called(), Ending: end}
		s.send(ged188.MaskReachedNetwork, ged188.TypeCallReachedNetworkEvent, fixed, p...)
	}
}

// releasing returns the party for ReleasingDeviceID. BroadWorks names the party that hung up, also when
// it clears another's connection. Unless ConnectionDeviceID names that connection, this field must.
func (s *scene) releasing(k *fsmpb.CallChange) *fsmpb.Party {
	v := s.c.View()
	if _, own := v.Device(s.c.o.Switch, k.Device); own && !s.perParty() && v.Emulates(s.c.o.Switch) && k.Subject.GetId() != "" {
		return &fsmpb.Party{Kind: k.Subject.Kind, Id: k.Device}
	}
	return k.Subject
}

// join tells a transfer or a conference.
func (s *scene) join(k *fsmpb.CallChange, local fsmpb.ConnectionState) {
	first, second := k.Call, k.SecondaryCall
	if _, known := s.part(first); !known && second != 0 { // it was in the other one alone
		first, second = second, 0
	}
	primary, known := s.part(first)
	if !known {
		primary = s.name(first, k)
	}
	if s.perParty() {
		primary = k.Device // the connections of the party that joins the calls
	}
	p := parties{deviceField(ged188.TagPrimaryDevice, primary)}
	fixed := &ged188.CallJoined{
		MonitorID: s.monitorID(), PeripheralID: s.c.peripheral, PeripheralType: peripheralType, PrimaryDeviceIDType: s.idType(), PrimaryCallID: number(first),
		Line: noLine, SkillGroup: noGroup, SecondaryDeviceIDType: ged188.None16, SecondaryCallID: ged188.None, Ending: ending(local, k.Cause),
	}
	if secondary, known := s.part(second); known {
		if s.perParty() {
			secondary = k.Device
		}
		p = append(p, deviceField(ged188.TagSecondaryDevice, secondary))
		fixed.SecondaryDeviceIDType, fixed.SecondaryCallID = s.idType(), number(second)
	}
	mask, t, by, to := uint32(ged188.MaskTransferred), ged188.TypeCallTransferredEvent, ged188.TagTransferringDevice, ged188.TagTransferredDevice
	if k.Type == fsmpb.EventType_CONFERENCED {
		mask, t, by, to = ged188.MaskConferenced, ged188.TypeCallConferencedEvent, ged188.TagControllerDevice, ged188.TagAddedPartyDevice
	}
	fixed.ControllerDeviceType, fixed.OtherDeviceType = p.add(by, k.Subject, k.Device), p.add(to, k.Other, "")
	for _, h := range k.Heard {
		if h.State != fsmpb.ConnectionState_NULL && fixed.NumParties < mostParties {
			fixed.NumParties++
			p = append(p, partyFields(k.ResultCall, h.Device)...)
		}
	}
	s.send(mask, t, fixed, p...)
}

// mostParties is how many parties a message may list.
const mostParties = 16

func partyFields(call uint64, device string) []ged188.Field {
	return []ged188.Field{
		ged188.Long(ged188.TagPartyCall, number(call)), ged188.Short(ged188.TagPartyDeviceType, ged188.ConnectionStatic), deviceField(ged188.TagPartyDevice, device),
	}
}

// localState is the guide's LocalConnectionState.
func localState(s fsmpb.ConnectionState) uint16 {
	if s == fsmpb.ConnectionState_STATE_UNKNOWN {
		return ged188.None16
	}
	return uint16(s) // they are ECMA-269's, in its order
}

func ending(state fsmpb.ConnectionState, cause string) ged188.Ending {
	c, ok := causes[cause]
	if !ok {
		c = ged188.None16
	}
	return ged188.Ending{LocalConnectionState: localState(state), EventCause: c}
}

// snapshot is the cause of an event that tells what was so before.
const snapshot = "snapshot"

// causes are the guide's EventCause values for ECMA-269's.
var causes = map[string]uint16{
	"alternate": 2, "busy": 3, "callBack": 4, "callCancelled": 5, "callForwardImmediate": 6, "callForwardBusy": 7, "callForwardNoAnswer": 8,
	"callForward": 9, "callNotAnswered": 10, "callPickup": 11, "campOn": 12, "destNotObtainable": 13, "doNotDisturb": 14,
	"incompatibleDestination": 15, "invalidAccountCode": 16, "lockout": 18, "maintenance": 19, "networkCongestion": 20,
	"networkNotObtainable": 21, "newCall": 22, "makeCall": 22, "noAvailableAgents": 23, "override": 24, "park": 25, "overflow": 26, "recall": 27,
	"redirected": 28, "reorderTone": 29, "resourcesNotAvailable": 30, "silentParticipation": 31, "transfer": 32, "singleStepTransfer": 32,
	"trunksBusy": 33, "timeout": 35, "remainsInQueue": 42, "consultation": 51, snapshot: ged188.CauseSnapshot,
}
