package journal

import (
	"bytes"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// fill sets every field of a message, and of the messages in it down to a depth.
func fill(m protoreflect.Message, depth int) {
	for i := range m.Descriptor().Fields().Len() {
		f := m.Descriptor().Fields().Get(i)
		v := m.NewField(f)
		if f.IsList() {
			v = v.List().NewElement()
		}
		switch v.Interface().(type) {
		case protoreflect.Message:
			if depth == 0 {
				continue
			}
			fill(v.Message(), depth-1)
		case bool:
			v = protoreflect.ValueOf(true)
		case string:
			v = protoreflect.ValueOf("é")
		case []byte:
			v = protoreflect.ValueOf([]byte{0xff})
		case protoreflect.EnumNumber:
			v = protoreflect.ValueOfEnum(1)
		case uint32:
			v = protoreflect.ValueOf(uint32(1<<31 - 1))
		case uint64:
			v = protoreflect.ValueOf(uint64(i) + 200)
		case int64:
			v = protoreflect.ValueOf(int64(i) - 21)
		}
		if f.IsList() {
			m.Mutable(f).List().Append(v)
		} else {
			m.Set(f, v)
		}
	}
}

func usualRecord() *fsmpb.CallRecord {
	c := new(fsmpb.CallRecord)
	fill(c.ProtoReflect(), 1)
	c.AtGap, c.Dialogs, c.Legs = nil, nil, nil // only a live call has them
	return c
}

func savedSamples() (all [][]byte) {
	nested, unknown := &fsmpb.CallRecord{Id: 1, AtGap: &fsmpb.CallRecord{Id: 2}, Legs: []*fsmpb.SipDialog{{Id: 7}}}, &fsmpb.CallRecord{Id: 1}
	unknown.ProtoReflect().SetUnknown([]byte{0x10, 0x05, 0xa3, 0x06, 0x08, 0x01, 0xa4, 0x06}) // switch as a number, and a group
	for _, c := range []*fsmpb.CallRecord{usualRecord(), nested, unknown, {}, {Withheld: []string{"", ""}, Parties: []*fsmpb.CallParty{{}}}} {
		all = append(all, state.AppendEncoded(nil, c))
	}
	return append(all, bytes.Repeat(all[1], 2))
}

// wantResultOfDecoding compares a restore of an encoding with one that decodes it, as release 0.18 does.
func wantResultOfDecoding(t *testing.T, encoded []byte) {
	readSavedCall(nil, encoded, "pbx") // even unchecked bytes must cause no panic
	part, want := &fsmpb.Restore{Calls: [][]byte{encoded}}, new(fsmpb.CallRecord)
	err, wantErr := CheckRecords(part), proto.Unmarshal(encoded, want)
	if (err == nil) != (wantErr == nil) {
		t.Fatalf("%x: %v, but proto.Unmarshal returns %v", encoded, err, wantErr)
	}
	if err != nil {
		return
	}
	got, id := readSavedCall(nil, part.Calls[0], "pbx"), want.Id
	want.Switch, want.Ended = "pbx", true
	for _, call := range []*uint64{&want.Id, &want.Into, &want.ConsultedFrom, &want.Continues} {
		*call = state.RestoredCall(*call)
	}
	if stored := state.AppendEncoded(nil, want); !bytes.Equal(got.record, stored) {
		t.Fatalf("%x is stored as %x, want %x", encoded, got.record, stored)
	}
	if got.publicID != id || got.endedMS != want.ChangedMs || got.uncounted != uncountedOf(want) {
		t.Fatalf("%x gives %+v, want the values of %v", encoded, got, want)
	}
}

func TestDamagedRecordsAreStoredAsIfDecoded(t *testing.T) {
	for _, good := range savedSamples() {
		wantResultOfDecoding(t, good)
		for i := range good {
			wantResultOfDecoding(t, good[:i])
			for value := range 256 {
				damaged := bytes.Clone(good)
				damaged[i] = byte(value)
				wantResultOfDecoding(t, damaged)
			}
		}
	}
}

func FuzzSavedRecord(f *testing.F) {
	for _, good := range savedSamples() {
		f.Add(good)
	}
	f.Fuzz(wantResultOfDecoding)
}

func TestUsualRecordIsNotDecoded(t *testing.T) {
	part := &fsmpb.Restore{Calls: [][]byte{state.AppendEncoded(nil, usualRecord())}}
	if n := testing.AllocsPerRun(1, func() { _ = CheckRecords(part) }); n != 0 {
		t.Errorf("%v allocations, want none", n)
	}
}
