package identity

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Withheld stands for a caller whose number is restricted. No device has this name.
const Withheld = "\x00withheld"

// Progress is a stage of a call's set-up. A call never returns to an earlier one.
type Progress uint8

// The stages. Zero is unknown.
const (
	Announced Progress = iota + 1 // by a response, without an event
	Dialling                      // it has reached no other party
	Delivered
)

// Party is one connection of a call.
type Party struct {
	Name  string
	Alias string                // the device in the connection ID, such as a trunk
	State fsmpb.ConnectionState // the one nearest to the gap
	DN    bool                  // one of the switch's devices
}

func (p Party) is(q Party) bool {
	return p.Name == q.Name || p.Name == q.Alias || p.Alias == q.Name
}

// Evidence is what is known of a call on one side of a gap. Empty fields are unknown.
type Evidence struct {
	ID              string // the switch's
	Calling, Called string
	Parties         []Party
	Progress        Progress // when the gap began for an orphan; when it ended for a track
}

func (e *Evidence) find(p Party) (Party, bool) {
	if i := slices.IndexFunc(e.Parties, p.is); i >= 0 {
		return e.Parties[i], true
	}
	return Party{}, false
}

// Has reports whether a call has a party.
func (e *Evidence) Has(name string) bool {
	_, ok := e.find(Party{Name: name})
	return ok && name != ""
}

// namesFarEnd reports whether a call names somebody besides its only party.
func (e *Evidence) namesFarEnd() bool {
	if e.Has(e.Calling) {
		return len(e.Parties) > 1 || e.Called != ""
	}
	return len(e.Parties) > 1 || e.Calling != "" && e.Calling != Withheld
}

// externalCallee returns the state of an outbound call's far end, whose name may be only that of a trunk.
func (e *Evidence) externalCallee() fsmpb.ConnectionState {
	i := slices.IndexFunc(e.Parties, func(p Party) bool { return !p.DN })
	if caller, _ := e.find(Party{Name: e.Calling}); i < 0 || len(e.Parties) != 2 || !caller.DN {
		return fsmpb.ConnectionState_STATE_UNKNOWN
	}
	return e.Parties[i].State
}

// Orphan is a known call without a valid switch's ID.
type Orphan struct {
	Evidence
	Call         uint64
	Linkages     []string // all that it has had
	OtherCallers []string // that the switch may name instead of Calling
	// EarlierParties had left the calls that it has absorbed.
	EarlierParties []string
	Absent         []string // former parties that cannot have returned
	Merged         bool     // by a transfer or conference, after which switches disagree on the callee
	External       bool     // its caller is none of the switch's devices
	SameLink       bool     // its ID is from the track's link
	Continuous     bool     // a monitor without a gap would have shown its end
}

// Track is one life of a switch's call ID that no known call has yet.
type Track struct {
	Evidence
	Linkage    string
	Arrivals   []string // the devices whose own monitors have reported that it begins to ring there
	Continuous bool     // a monitor without a gap has carried it, but not its start
	OnlyExits  bool     // all its events are exits, which suit any call
	Final      bool     // a snapshot has listed it, or none is expected
	Retired    bool     // a merger has ended it, and it waits for no further snapshot

	// Candidates are the orphans with which it shares a device, a party, a linkage ID or its ID.
	Candidates []*Orphan
}
