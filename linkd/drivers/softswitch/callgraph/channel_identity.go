package callgraph

// identity is the party behind a channel. devices.go derives it.
type identity struct {
	Endpoint string // the phone or trunk; empty for wire
	Device   string // the DN or external number under which it is reported; empty for wire
	Context  string // the endpoint's dialplan context; empty if the channel was first seen in a list
	parsed   NameParts
	naming   naming
	rights   transferRights
}

// naming is the source of a party's Device.
type naming uint8

const (
	namedByNumber   naming = iota // an external party behind a trunk
	namedByEndpoint               // a phone
)

type transferRights uint8

const (
	transfersAllowed transferRights = iota // as far as the dialplan allows them
	transfersBarred                        // by the driver
)

// IsWire reports whether a channel only connects others.
func (i *identity) IsWire() bool { return i.Device == "" }

// IsPhone reports whether Device is the endpoint's own, and not the number of an external party.
func (i *identity) IsPhone() bool { return i.naming == namedByEndpoint }

// IsRestricted reports whether the driver has barred the party from transferring calls.
func (i *identity) IsRestricted() bool { return i.rights == transfersBarred }

// SetRestricted takes the start or the end of that restriction.
func (i *identity) SetRestricted(barred bool) { i.rights = stateIf(barred, transfersBarred) }

// callerID is the way in which a party presents itself to others.
type callerID struct {
	callerName   string
	presentation presentation
	privacy      privacy
	firstNumber  firstNumber
	shownID      shownID
}

type presentation uint8

const (
	presentationAllowed presentation = iota
	presentationWithheld
	presentationUnread // counts as withheld, also in a checkpoint
)

// privacy is the request with which a caller has arrived. Checkpoints contain these values.
type privacy int32

const (
	privacyAsPresented privacy = iota
	privacySaved               // it withholds its number, although the dialplan resets the presentation
)

// firstNumber is the caller ID number with which a channel was first seen.
type firstNumber uint8

const (
	numberMissing firstNumber = iota
	numberPreset
)

// shownID is the caller ID that a channel's events show now.
type shownID uint8

const (
	ownID      shownID = iota
	replacedID         // the dialplan has set another party's, so callerName is final
)

// IsWithheld reports whether the caller ID must not be presented.
func (id *callerID) IsWithheld() bool { return id.presentation != presentationAllowed }

// SetWithheld takes the presentation that the PBX has for the caller ID.
func (id *callerID) SetWithheld(withheld bool) {
	id.presentation = stateIf(withheld || id.privacy == privacySaved, presentationWithheld)
}

// PresumeWithheld withholds a caller ID whose presentation can no longer be read.
func (id *callerID) PresumeWithheld() {
	if !id.IsWithheld() {
		id.presentation = presentationUnread
	}
}

// HasPresetNumber reports whether the channel had a number when it was first seen.
func (id *callerID) HasPresetNumber() bool { return id.firstNumber == numberPreset }
