package callgraph

import (
	"maps"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// Lists hold less than events did, so the active link keeps a checkpoint of its graph in the replicated
// state: the notes (notes.go), and the ID of the last event that they include.

const (
	// PositionKey is the key of the note with the event's ID. It is absent while the notes are incomplete.
	PositionKey = "position"
	// RevisionKey is the key of the note that names the last correction of the graph by lists.
	RevisionKey = "revision"
)

// checkpointBytes is the size at which a checkpoint is continued in another fact.
const checkpointBytes = 64 << 10

// unknownNote equals no note, so a key with this value in written is sent again or deleted.
const unknownNote = "?"

// Writer writes the checkpoints of one connection.
type Writer struct {
	written map[string]string // the state's notes once this link's facts are applied; nil: not read yet
	claim   uint64            // of the switch, when written was last compared with the state
}

// Next returns the notes that bring the state up to a graph at a position, divided among facts. If only
// the position would change, it does so with move. revised makes the position the last revision too.
func (w *Writer) Next(g *Graph, state driver.Store, claim uint64, position string, revised, move bool) (batches [][]*fsmpb.Note) {
	if w.written == nil || claim != w.claim {
		w.claim, g.changed = claim, nil
		w.compare(state.StoredValues())
	}
	notes := g.takeNotes(w.written)
	if revised {
		notes[RevisionKey] = position
	}
	if len(notes) == 0 && !move {
		return nil
	}
	var batch []*fsmpb.Note
	size := 0
	keys := slices.AppendSeq(make([]string, 0, len(notes)), maps.Keys(notes))
	slices.Sort(keys)
	for _, key := range keys {
		note := notes[key]
		if w.written[key] = note; note == "" || len(note) > fsm.MaxNoteBytes {
			note = ""
			delete(w.written, key)
		}
		batch = append(batch, &fsmpb.Note{Key: key, Value: []byte(note)})
		if size += len(key) + len(note); size >= checkpointBytes {
			batches, batch, size = append(batches, append(batch, &fsmpb.Note{Key: PositionKey})), nil, 0
		}
	}
	return append(batches, append(batch, &fsmpb.Note{Key: PositionKey, Value: []byte(position)}))
}

// compare takes the state's notes after a claim. Another link may have written in between, and this
// link's facts may have been rejected or may still be queued, so a note that differs is unknown.
func (w *Writer) compare(stored map[string]string) {
	if w.written == nil {
		w.written = stored
		return
	}
	for _, notes := range []map[string]string{w.written, stored} {
		for key := range notes {
			if w.written[key] != stored[key] {
				w.written[key] = unknownNote
			}
		}
	}
}

// HasChanged reports whether the graph may differ from its last checkpoint.
func (g *Graph) HasChanged() bool { return g.changed.any() }

// takeNotes returns the notes that differ from the written ones. An empty note deletes its key.
func (g *Graph) takeNotes(written map[string]string) (notes map[string]string) {
	if g.changed != nil {
		notes = g.changedNotes(written)
	} else {
		notes, g.noted = g.Notes(), make(map[string]*noteSource)
		for key := range written {
			if _, ok := notes[key]; !ok && key != PositionKey && key != RevisionKey {
				notes[key] = ""
			}
		}
	}
	g.changed = &changes{channels: make(map[*Channel]bool), calls: make(map[*Call]bool)}
	maps.DeleteFunc(notes, func(key, note string) bool { return written[key] == note })
	return notes
}

// TakeUnreplicated completes the channels with what another graph has of them outside the notes.
func (g *Graph) TakeUnreplicated(from *Graph) {
	for id, c := range g.Channels {
		o := from.Channels[id]
		if o == nil {
			continue
		}
		c.presentation = max(c.presentation, o.presentation)
		c.noteName(o.callerName)
		if c.Visit != nil && o.Visit != nil && c.Visit.Playing != "" {
			c.Visit.digits = o.Visit.digits
		}
	}
}

// TakeCheckpoint completes a graph that was loaded from lists with a restored one. exact means that both
// are at the same event, and that the restored one is complete. Otherwise only the calls that the lists
// confirm are taken, and the result reports whether any were not.
func (g *Graph) TakeCheckpoint(known *Graph, exact bool) (revised bool) {
	if exact {
		g.takeCalls(known, func(string) bool { return true })
		return false
	}
	g.takeRetrievals(known)
	g.KeepHolds(known)
	confirmed := g.Confirmed(known)
	revised = slices.ContainsFunc(slices.Collect(maps.Keys(known.Channels)), func(id string) bool { return !confirmed(id) })
	g.takeCalls(known, confirmed)
	return revised
}

// ExpectHangups notes that the active link has already waited for the end of the channels that the
// state's notes lack.
func (g *Graph) ExpectHangups(state driver.Store) {
	for id, c := range g.Channels {
		if state.StoredValue(channelKey+id) == "" {
			c.absence = overdue
		}
	}
}

// Lead prepares the graph of a link that becomes active: calls from lists take what only the state has.
func (g *Graph) Lead(known Known) {
	g.HoldsAs(known)
	g.Adopt(known)
	g.changed = nil
}
