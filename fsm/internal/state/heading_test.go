package state

import (
	"cmp"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/reflect/protoreflect"
)

func TestHeadingAgreesWithTheRecord(t *testing.T) {
	kinds := map[protoreflect.Name]RecordKind{
		"call": CallRecord, "unmonitored": UnmonitoredRecord, "agent": AgentRecord, "relayed": RelayedRecord, "reply": ReplyRecord,
	}
	fields := new(fsmpb.Record).ProtoReflect().Descriptor().Oneofs().ByName("kind").Fields()
	for i := range fields.Len() {
		for _, named := range []*fsmpb.CallName{nil, {}} {
			r := &fsmpb.Record{TimeMs: 1 << 40, WallOffsetMs: -7, SteppedMs: 3, Switch: "pbx"}
			r.ProtoReflect().Mutable(fields.Get(i))
			want := Heading{Kind: kinds[fields.Get(i).Name()], WallMS: InstantOf(r).WallMS}
			if c := cmp.Or(r.GetCall(), r.GetUnmonitored()); c != nil {
				c.Call, c.SecondaryCall, c.ResultCall, c.Named, c.Followers = 1<<50, 2, 3, named, []uint64{4}
				want.Calls, want.Named = [3]uint64{1 << 50, 2, 3}, named != nil
			}
			item := FeedItem{k: &storedRecord{encoded: AppendEncoded(nil, r)}}
			if got := item.Heading(); got != want || !item.MayHave([]byte("pbx")) || item.MayHave([]byte("other")) {
				t.Errorf("%s: heading %+v, want %+v", fields.Get(i).Name(), got, want)
			}
		}
	}
}
