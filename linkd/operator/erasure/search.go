package erasure

import (
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/encoding/protowire"
)

// No index has every place where a number can be, so a search reads all of a switch's bytes. It decodes only
// the rows that contain a mark: some bytes that each wanted row has, and that others may have too.

// consultationMark is the tag of CallRecord.consulted_from.
var consultationMark = protowire.AppendTag(nil, new(fsmpb.CallRecord).ProtoReflect().Descriptor().Fields().ByName("consulted_from").Number(), protowire.VarintType)

// maxCallMarks is the number of calls above which it is quicker to decode every row.
const maxCallMarks = 16

// callMarks returns the marks of the rows that refer to the calls that were found.
func (f *finder) callMarks() (marks [][]byte) {
	if len(f.calls) > maxCallMarks {
		return [][]byte{nil} // every row contains it
	}
	for id := range f.calls {
		marks = append(marks, protowire.AppendVarint(nil, id))
	}
	return marks
}

// endedCalls yields the journal's ended calls that have a mark.
func (f *finder) endedCalls(mark []byte) iter.Seq[*fsmpb.EndedCall] {
	return func(yield func(*fsmpb.EndedCall) bool) {
		for c := range f.v.EndedCallsContaining(f.sw, mark) {
			if f.ctx.Err() != nil || !yield(c) {
				return
			}
		}
	}
}

// entries yields the entries that have a mark: the journal's, and the older ones of each webhook's backlog.
func (f *finder) entries(mark []byte) iter.Seq[*fsmpb.JournalEntry] {
	journals := []string{f.sw}
	for w := range f.v.Webhooks() {
		if w.Switch == f.sw && w.Kept != nil {
			journals = append(journals, w.Kept.Key)
		}
	}
	return func(yield func(*fsmpb.JournalEntry) bool) {
		for _, key := range journals {
			for x := range f.v.JournalContaining(key, mark) {
				if f.ctx.Err() != nil || !yield(x) {
					return
				}
			}
		}
	}
}

// eachFeedRecord visits the switch's records that have any of some marks, and are not erased yet.
func (f *finder) eachFeedRecord(marks [][]byte, visit func(*fsm.Record)) {
	feed := f.v.Feed()
	_ = feed.Scan(feed.Floor(), func(i fsm.FeedItem) bool { // the floor is always valid
		if !i.Of(f.sw) || !slices.ContainsFunc(marks, i.MayHave) {
			return true
		}
		if x := i.Record(); x.Switch == f.sw && !x.Erased {
			visit(x)
		}
		return f.ctx.Err() == nil
	})
}
