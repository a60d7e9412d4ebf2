package fsm

import (
	"iter"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// systemStatus values (ECMA-323; ECMA-269 12.2.28 defines them).
const (
	StatusDisabled          = state.StatusDisabled
	StatusPartiallyDisabled = state.StatusPartiallyDisabled
	StatusEnabled           = state.StatusEnabled
	StatusInitializing      = state.StatusInitializing
	StatusMessagesLost      = state.StatusMessagesLost
	StatusNormal            = state.StatusNormal
	StatusOverloadImminent  = state.StatusOverloadImminent
	StatusOverloadReached   = state.StatusOverloadReached
	StatusOverloadRelieved  = state.StatusOverloadRelieved
)

// Switch finds a switch.
func (s *State) Switch(name string) (*Switch, bool) { return dataOf(s).Switches.Get(name) }

// Switches yields the switches by name.
func (s *State) Switches() iter.Seq[*Switch] { return dataOf(s).Switches.Values() }

// Link finds a link.
func (s *State) Link(name string) (*Link, bool) { return dataOf(s).Links.Get(name) }

// Links yields the links by name.
func (s *State) Links() iter.Seq[*Link] { return dataOf(s).Links.Values() }

// Emulates reports whether Holdline itself provides attached data, treatments and recording for a
// switch, because the switch does not speak CSTA.
func (s *State) Emulates(sw string) bool { return dataOf(s).Emulates(sw) }

// MonitorsAll reports whether a switch's monitor_all setting is in force.
func (s *State) MonitorsAll(sw *Switch) bool { return dataOf(s).MonitorsAll(sw) }

// MonitorEpoch is the MonitoredEpoch of the devices that a switch reports on now, or 0.
func MonitorEpoch(sw *Switch) uint64 { return state.MonitorEpoch(sw) }

// NameEpoch is the epoch of the switch's call IDs that are valid now, or 0.
func NameEpoch(sw *Switch) uint64 { return state.NameEpoch(sw) }

// Inherits reports whether the fact with an ordinal carries monitors or call IDs into its epoch.
func Inherits(h *fsmpb.Inheritance, ordinal uint64) bool { return links.Inherits(h, ordinal) }

// Heard returns how many facts of a switch's event have been applied, and whether that is all of them.
func (s *State) Heard(sw, event string) (parts uint32, whole bool) {
	h := dataOf(s).SeenEvents.At(dataOf(s).SeenByID.At(state.EventKey(sw, event))) // no event has number 0
	return h.GetParts(), h.GetWhole()
}

// MaxNoteBytes bounds the value of a note. A longer one deletes the note.
const MaxNoteBytes = links.MaxNoteBytes

// Note returns the value that a switch's link driver has stored under a key; nil if there is none.
func (s *State) Note(sw, key string) []byte {
	return dataOf(s).Notes.At(state.NoteKey(sw, key)).GetValue()
}

// Notes yields the notes of a switch's link driver by key.
func (s *State) Notes(sw string) iter.Seq[*fsmpb.Note] {
	return state.Values(state.RowsUnder(&dataOf(s).Notes, state.NoteKey(sw, "")))
}

// Ahead is how far a subscription's sequence number b is ahead of a, or negative if it is behind.
// The numbers wrap from 2147483647 to 1.
func Ahead(a, b uint32) int { return links.Ahead(a, b) }

// LingerForever keeps the calls until a link returns.
const LingerForever = links.LingerForever

// Linger is how long a switch's calls are kept without a link, in ms.
func Linger(s *Switch) int64 { return links.Linger(s) }

// ParseLinger reads the option "linger": 0, forever, or whole numbers of h, m, s and ms, as in 1m30s.
func ParseLinger(text string) (ms int64, ok bool) { return links.ParseLinger(text) }
