package wellformed

import (
	"bytes"
	"errors"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

var schemas = map[proto.Message]*Schema{new(fsmpb.Command): For(new(fsmpb.Command)), new(fsmpb.CallRecord): For(new(fsmpb.CallRecord))}

// samples have strings, bytes, nested messages, packed and fixed numbers, and an unknown group.
func samples() (all [][]byte) {
	record := &fsmpb.CallRecord{
		Id: 1 << 40, Calling: "Zürich", Withheld: []string{"a", ""}, Parties: []*fsmpb.CallParty{{Device: "1000", Joined: 1}, {}},
		Data: &fsmpb.CallData{UserData: bytes.Repeat([]byte{0xff}, 130)}, Legs: []*fsmpb.SipDialog{{Id: 7}}, Continues: 3,
	}
	record.ProtoReflect().SetUnknown([]byte{0xa3, 0x06, 0x08, 0x01, 0xa4, 0x06})
	for _, c := range []proto.Message{
		record,
		&fsmpb.Command{Kind: &fsmpb.Command_Erase{Erase: &fsmpb.Erase{Switch: "pbx", Calls: []uint64{1, 300, 1 << 63}}}},
	} {
		encoded, _ := proto.Marshal(c)
		all = append(all, encoded)
	}
	return all
}

func wantVerdictOfUnmarshal(t *testing.T, encoded []byte) {
	for m, schema := range schemas {
		got, want := schema.Check(encoded), proto.Unmarshal(encoded, m)
		if (got == nil) != (want == nil) && !errors.Is(got, errTooDeep) {
			t.Fatalf("%x as %T: %v, but proto.Unmarshal returns %v", encoded, m, got, want)
		}
	}
}

func TestEveryDamagedByteHasTheVerdictOfUnmarshal(t *testing.T) {
	for _, good := range samples() {
		wantVerdictOfUnmarshal(t, good)
		for i := range good {
			wantVerdictOfUnmarshal(t, good[:i])
			for value := range 256 {
				damaged := bytes.Clone(good)
				damaged[i] = byte(value)
				wantVerdictOfUnmarshal(t, damaged)
			}
		}
	}
}

func FuzzCheck(f *testing.F) {
	for _, good := range samples() {
		f.Add(good)
	}
	f.Add([]byte{0x80, 0x80, 0x80, 0x80, 0x10, 0x01}) // a field number beyond the highest
	f.Fuzz(wantVerdictOfUnmarshal)
}

func TestNestingIsBounded(t *testing.T) {
	record := &fsmpb.CallRecord{Id: 1}
	for depth := 1; depth <= maxDepth+1; depth++ {
		encoded, _ := record.MarshalVT()
		if err := For(record).Check(encoded); (err != nil) != (depth > maxDepth) {
			t.Fatalf("depth %d: %v", depth, err)
		}
		record = &fsmpb.CallRecord{AtGap: record}
	}
}
