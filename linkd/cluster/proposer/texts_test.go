package proposer

import (
	"bytes"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Each text that a command can have is found if it isn't UTF-8, wherever it stands; and
// what is found to be right is encoded as by proto.Marshal.
func TestItems_EveryTextIsChecked(t *testing.T) {
	p := New(Options{Logger: hclog.NewNullLogger()})
	c := new(fsmpb.Command)
	seen := 0
	check := func(where protoreflect.FullName) {
		seen++
		if _, err := p.newItem(c, nil); err == nil {
			t.Errorf("%s may have what isn't UTF-8", where)
		}
	}
	var each func(m protoreflect.Message, within int)
	each = func(m protoreflect.Message, within int) {
		for i := range m.Descriptor().Fields().Len() {
			f := m.Descriptor().Fields().Get(i)
			set := func(v protoreflect.Value) {
				if f.IsList() {
					m.Mutable(f).List().Append(v)
				} else {
					m.Set(f, v)
				}
			}
			switch {
			case f.Kind() == protoreflect.StringKind:
				set(protoreflect.ValueOfString("\xff"))
				check(f.FullName())
				m.Clear(f)
				set(protoreflect.ValueOfString("Zürich"))
			case f.Kind() == protoreflect.BytesKind:
				set(protoreflect.ValueOfBytes([]byte("\xff")))
			case f.Message() != nil && within < 6:
				v := m.NewField(f)
				if f.IsList() {
					v = v.List().NewElement()
				}
				set(v)
				each(v.Message(), within+1)
			}
		}
		it, err := p.newItem(c, nil)
		if err != nil {
			t.Fatal(err)
		}
		if want, _ := proto.Marshal(c); !bytes.Equal(it.data, want) {
			t.Errorf("%v is encoded as %x, want %x", c, it.data, want)
		}
	}
	later := protowire.AppendBytes(protowire.AppendTag(nil, 1000, protowire.BytesType), []byte("\xff"))
	c.ProtoReflect().SetUnknown(later)
	each(c.ProtoReflect(), 0)
	if seen < 200 {
		t.Errorf("%d texts were tried", seen)
	}
}
