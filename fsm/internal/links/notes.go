package links

import (
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

const (
	// MaxNotes bounds the notes of all switches. A call on Asterisk has about six.
	MaxNotes = 1 << 18
	// MaxNoteBytes bounds the value of a note.
	MaxNoteBytes = 32 << 10
)

// StoreNotes applies the notes of an accepted fact. A note that exceeds a limit is deleted, so that
// its driver never reads an outdated value.
func (t *Links) StoreNotes(sw string, notes []*fsmpb.Note) {
	if t.Level < state.LevelNotes {
		return
	}
	for _, n := range notes {
		key := state.NoteKey(sw, n.Key)
		full := t.Notes.Len() >= MaxNotes && t.Notes.At(key) == nil
		if len(n.Value) == 0 || len(n.Value) > MaxNoteBytes || !state.ValidName(n.Key) || full {
			t.noteTable.Delete(key)
		} else {
			t.noteTable.Put(&fsmpb.Note{Switch: sw, Key: n.Key, Value: n.Value})
		}
	}
}

// DropNotes deletes up to limit notes of a switch, and returns their number.
func (t *Links) DropNotes(sw string, limit int) int {
	var keys []string
	for key := range state.RowsUnder(&t.Notes, state.NoteKey(sw, "")) {
		if len(keys) >= limit {
			break
		}
		keys = append(keys, key)
	}
	for _, key := range keys {
		t.noteTable.Delete(key)
	}
	return len(keys)
}
