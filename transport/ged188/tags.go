package ged188

import "slices"

// Tag tells floating fields apart.
type Tag uint16

// The tags that somebody uses here (guide, Floating Field Tags).
const (
	TagClientID              Tag = 1
	TagClientPassword        Tag = 2
	TagClientSignature       Tag = 3
	TagAgentExtension        Tag = 4
	TagAgentID               Tag = 5
	TagAgentInstrument       Tag = 6
	TagText                  Tag = 7
	TagANI                   Tag = 8
	TagUserToUser            Tag = 9
	TagDNIS                  Tag = 10
	TagDialedNumber          Tag = 11
	TagCallerEnteredDigits   Tag = 12
	TagCallVariable1         Tag = 13 // to 22, which is CallVariable10
	TagCallVariable10        Tag = 22
	TagConnectionDevice      Tag = 25
	TagAlertingDevice        Tag = 26
	TagCallingDevice         Tag = 27
	TagCalledDevice          Tag = 28
	TagLastRedirectDevice    Tag = 29
	TagAnsweringDevice       Tag = 30
	TagHoldingDevice         Tag = 31
	TagRetrievingDevice      Tag = 32
	TagReleasingDevice       Tag = 33
	TagFailingDevice         Tag = 34
	TagPrimaryDevice         Tag = 35
	TagSecondaryDevice       Tag = 36
	TagControllerDevice      Tag = 37
	TagAddedPartyDevice      Tag = 38
	TagPartyCall             Tag = 39
	TagPartyDeviceType       Tag = 40
	TagPartyDevice           Tag = 41
	TagTransferringDevice    Tag = 42
	TagTransferredDevice     Tag = 43
	TagDivertingDevice       Tag = 44
	TagQueueDevice           Tag = 45
	TagCallWrapup            Tag = 46
	TagNewConnectionDevice   Tag = 47
	TagTrunkUsedDevice       Tag = 48
	TagAgentPassword         Tag = 49
	TagActiveConnection      Tag = 50
	TagOtherConnection       Tag = 52
	TagHeldConnection        Tag = 53
	TagSnapshotCall          Tag = 56 // 56 to 61: a connection in a snapshot
	TagSnapshotDeviceIDType  Tag = 57
	TagSnapshotDeviceID      Tag = 58
	TagSnapshotDeviceType    Tag = 59
	TagSnapshotDevice        Tag = 60
	TagSnapshotState         Tag = 61
	TagDTMFString            Tag = 67
	TagCallState             Tag = 75
	TagMonitoredDevice       Tag = 76
	TagNamedVariable         Tag = 82
	TagNamedArray            Tag = 83
	TagNextAgentState        Tag = 123
	TagServiceConfigKey      Tag = 177 // to 180: the keys of services, skill groups, agents and devices
	TagDeviceConfigKey       Tag = 180
	TagAgentIDLong           Tag = 194
	TagEventDevice           Tag = 206
	TagPeripheralID          Tag = 208
	TagMultilineAgentControl Tag = 224
	TagNumPeripherals        Tag = 228
)

// limits are how many octets fields may have, the NUL of a text included. It has all tags that
// the guide lists. It never changes.
var limits = func() map[Tag]int {
	m := map[Tag]int{
		TagClientID: 64, TagClientPassword: 64, TagClientSignature: 64, TagAgentExtension: 16, TagAgentID: 12, TagAgentInstrument: 64, TagText: 255,
		TagANI: 40, TagUserToUser: 131, TagDNIS: 32, TagDialedNumber: 40, TagCallerEnteredDigits: 40, TagCallWrapup: 40, TagAgentPassword: 64,
		TagNamedVariable: 251, TagNamedArray: 252, TagAgentIDLong: 255, TagDTMFString: 32, 74: 255,
		66:  128, // ObjectName
		177: 8, 178: 8, 179: 8, 180: 8,
	}
	for t := TagCallVariable1; t <= TagCallVariable10; t++ {
		m[t] = 41
	}
	for t := Tag(23); t <= 126; t++ { // devices, and numbers
		if _, ok := m[t]; !ok {
			m[t] = 64
		}
	}
	for _, t := range []Tag{150, 202, 206, 208, 210, 215, 216, 217, 223, 224, 226, 227, 228, 229, 230, 231, 232, 243, 244, 266, 294, 303, 309, 310, 311, 312, 313} {
		m[t] = 64
	}
	return m
}()

// limit is how many octets a field may have; 0: nobody knows it.
func (t Tag) limit() int { return limits[t] }

// Fits tells whether a field can hold a text.
func (t Tag) Fits(text string) bool { return len(text) < t.limit() }

// since is the version from which on there is such a field.
func (t Tag) since() Version {
	switch {
	case t >= 294:
		return 24
	case t > 255:
		return 20
	}
	return 0
}

// fieldsOf has the floating fields of those requests of which the guide's list is known.
// It never changes.
var fieldsOf = map[Type][]Tag{
	TypeOpenReq: {
		TagClientID, TagClientPassword, TagClientSignature, TagAgentExtension, TagAgentID, TagAgentInstrument, 97, TagAgentIDLong, 217,
	},
	TypeHeartbeatReq:      {},
	TypeCloseReq:          {},
	TypeSnapshotCallReq:   {TagConnectionDevice},
	TypeSnapshotDeviceReq: {TagAgentInstrument},
	TypeMonitorStartReq:   {TagConnectionDevice, TagMonitoredDevice},
	TypeMonitorStopReq:    {},
}

// takes tells whether a message may have a field.
func (t Type) takes(tag Tag) bool {
	list, known := fieldsOf[t]
	return !known || slices.Contains(list, tag)
}
