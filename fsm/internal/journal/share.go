package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

// CSTA and Cisco clients see each segment as a call of its own, as in a network of switches. All segments
// have the same attached data, and those beyond a wire present the caller, number and queue of the record.

// setData changes the attached data for the call's next event.
func (j *joined) setData(data *fsmpb.CallData) {
	if !proto.Equal(data, j.Data) {
		j.Data, j.DataSequence = data, j.Sequence+1
	}
}

// shareTouched gives the model's calls what the command has changed in their joined calls.
func (t *Journals) shareTouched() {
	slices.Sort(t.touchedJoined)
	for _, id := range slices.Compact(t.touchedJoined) {
		j := t.JoinedCalls.At(id)
		for i, segment := range j.GetSegments() {
			if segment.Ended || segment.Into != 0 {
				continue
			}
			var origin *fsmpb.CallOrigin
			if i > 0 {
				origin = originFor(segment, j.Record)
			}
			t.calls.SetOrigin(segment.Id, origin)
			t.shareData(t.get(segment.Id), j.Record.Data)
		}
	}
	t.touchedJoined = t.touchedJoined[:0]
}

// shareData also updates the segment, whose next change must not be taken for a change of the data.
func (t *Journals) shareData(segment *fsmpb.CallRecord, data *fsmpb.CallData) {
	if proto.Equal(segment.Data, data) {
		return
	}
	t.calls.ReplaceAttached(segment.Id, data)
	r := edit(t.Data, segment, lastChange(segment))
	t.takeData(r)
	t.tables.CallRecords.Put(r.CallRecord)
}

func originFor(segment, whole *fsmpb.CallRecord) *fsmpb.CallOrigin {
	origin := new(fsmpb.CallOrigin)
	switch {
	case withholdsCaller(whole):
		origin.Calling = &fsmpb.Party{Kind: fsmpb.Party_RESTRICTED}
	case whole.Calling != "":
		origin.Calling = state.DeviceParty(whole.Calling)
	}
	if whole.Called != "" && !slices.Contains(whole.Withheld, whole.Called) {
		origin.Called = state.DeviceParty(whole.Called)
	}
	if segment.Queue == "" {
		origin.Queue = whole.Queue
	}
	return origin
}
