package state

import (
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/testing/protocmp"
)

// fillAll sets every field of a message.
func fillAll(m protoreflect.Message, depth int) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		one := func() protoreflect.Value {
			switch f.Kind() {
			case protoreflect.MessageKind:
				v := m.NewField(f)
				if f.IsList() {
					v = v.List().NewElement()
				}
				if depth > 0 {
					fillAll(v.Message(), depth-1)
				}
				return v
			case protoreflect.StringKind:
				return protoreflect.ValueOfString(string(f.Name()))
			case protoreflect.BytesKind:
				return protoreflect.ValueOfBytes([]byte(f.Name()))
			case protoreflect.BoolKind:
				return protoreflect.ValueOfBool(true)
			case protoreflect.EnumKind:
				return protoreflect.ValueOfEnum(1)
			case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
				return protoreflect.ValueOfUint64(uint64(f.Number()))
			case protoreflect.Int64Kind, protoreflect.Sint64Kind:
				return protoreflect.ValueOfInt64(int64(f.Number()))
			case protoreflect.Uint32Kind:
				return protoreflect.ValueOfUint32(uint32(f.Number()))
			case protoreflect.Int32Kind:
				return protoreflect.ValueOfInt32(int32(f.Number()))
			}
			panic(f.FullName())
		}
		if f.IsList() {
			m.Mutable(f).List().Append(one())
		} else {
			m.Set(f, one())
		}
	}
}

// checkCopy fails if a hand-written copy function drops a field.
func checkCopy[M proto.Message](t *testing.T, empty M, copyOf func(M) M) {
	t.Helper()
	fillAll(empty.ProtoReflect(), 2)
	if d := gocmp.Diff(empty, copyOf(empty), protocmp.Transform()); d != "" {
		t.Error(d)
	}
}

func TestCopiesKeepEveryField(t *testing.T) {
	checkCopy(t, new(fsmpb.Call), CopyCall)
	checkCopy(t, new(fsmpb.Connection), CopyConnection)
	checkCopy(t, new(fsmpb.Counters), copyCounters)
	checkCopy(t, new(fsmpb.Device), CopyDevice)
	checkCopy(t, new(fsmpb.Link), CopyLink)
	checkCopy(t, new(fsmpb.RelayedCall), CopyRelayed)
	checkCopy(t, new(fsmpb.Session), copySession)
	checkCopy(t, new(fsmpb.Monitor), copyMonitor)
}
