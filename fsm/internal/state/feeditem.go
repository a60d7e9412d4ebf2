package state

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

// storedRecord is a record's encoding, which the state hash and Raft snapshots need, and what readers
// select it by.
type storedRecord struct {
	encoded []byte
	recordTraits
}

type recordTraits struct {
	at       Position
	sw       string
	hash     uint64
	replyTo  uint64     // session
	subjects [4]Subject // the first ones
	count    uint32     // of all its subjects

	broadcast, modelOnly, unsynced bool
}

// store must read only fields that an outliner supplies.
func store(r *fsmpb.Record, encoded []byte) storedRecord {
	k := recordTraits{
		at: PositionOf(r.Position), sw: r.Switch, hash: hashOf(kindRecord, encoded),
		replyTo: r.GetReply().GetSession(), modelOnly: r.ModelOnly, unsynced: r.GetUnsynced() != nil,
	}
	subjects, broadcast := appendSubjects(make([]Subject, 0, 8), r)
	copy(k.subjects[:], subjects)
	k.count, k.broadcast = uint32(len(subjects)), broadcast
	return storedRecord{encoded, k}
}

// FeedItem is a record that may not be decoded yet.
type FeedItem struct {
	k      *storedRecord
	record *fsmpb.Record // nil: it is only encoded
}

func (c chunk) item(i int) FeedItem {
	if c.decoded == nil {
		return FeedItem{k: &c.stored[i]}
	}
	return FeedItem{&c.stored[i], c.decoded[i]}
}

// At is the record's position.
func (i FeedItem) At() Position { return i.k.at }

// Of reports whether the record concerns a switch, alone or with all others.
func (i FeedItem) Of(sw string) bool { return i.k.sw == "" || i.k.sw == sw }

// ReplyTo is the session that the record is a reply to; 0 if it is of another kind.
func (i FeedItem) ReplyTo() uint64 { return i.k.replyTo }

// Unsynced reports whether the record is of a party that was not synchronised.
func (i FeedItem) Unsynced() bool { return i.k.unsynced }

// ModelOnly is the record's field of that name.
func (i FeedItem) ModelOnly() bool { return i.k.modelOnly }

// Broadcast reports whether the record may concern every client of its switch, whatever its subjects.
func (i FeedItem) Broadcast() bool { return i.k.broadcast }

// Subjects lists what the record concerns. The list must not be changed.
func (i FeedItem) Subjects() []Subject {
	if int(i.k.count) <= len(i.k.subjects) {
		return i.k.subjects[:i.k.count]
	}
	all, _ := appendSubjects(nil, i.Record())
	return all
}

// MayConcern reports whether the record may concern any of some subjects. It decodes nothing.
func (i FeedItem) MayConcern(subjects []Subject) bool {
	return i.k.broadcast || int(i.k.count) > len(i.k.subjects) ||
		slices.ContainsFunc(i.Subjects(), func(s Subject) bool { return slices.Contains(subjects, s) })
}

// Record decodes the record, which must not be changed.
func (i FeedItem) Record() *fsmpb.Record {
	if i.record != nil {
		return i.record
	}
	r := new(fsmpb.Record)
	_ = proto.Unmarshal(i.k.encoded, r) // the feed encoded it
	return r
}
