package erasure

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// A CSTA client that is away may still need a feed record to learn that a call has ended. So the record
// stays an event of its call and its DNs, without the number and the call's data.

// placeholder takes the number's place.
const placeholder = "erased"

// scrub returns the erased copy of a feed record.
func (f *finder) scrub(x *fsm.Record) *fsm.Record {
	x = proto.CloneOf(x)
	x.Erased = true
	for _, ch := range []*fsmpb.CallChange{x.GetCall(), x.GetUnmonitored(), x.GetRelayed().GetRebuilt()} {
		if ch != nil {
			ch.Data, ch.DataPresent, ch.Attached, ch.Private, ch.Digits = nil, false, false, nil, ""
		}
		if ch.GetContext() != nil {
			ch.Context.UserData = nil
		}
	}
	if r := x.GetRoute().GetRoute(); r != nil {
		r.Data = nil
	}
	if r := x.GetReply().GetDone().GetRequest(); r != nil {
		r.Data, r.Private = nil, nil
	}
	longestFirst := slices.SortedFunc(maps.Keys(f.spellings), func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) })
	rewrite(x.ProtoReflect(), func(text string) string {
		for _, number := range longestFirst {
			if _, isDN := f.v.Device(f.sw, number); !isDN {
				text = replaceWhole(text, number)
			}
		}
		return text
	})
	return x
}

// replaceWhole replaces a number wherever it is not part of a longer one.
func replaceWhole(text, number string) string {
	isDigit := func(i int) bool { return 0 <= i && i < len(text) && '0' <= text[i] && text[i] <= '9' }
	var out strings.Builder
	for at := 0; ; {
		i := strings.Index(text[at:], number)
		if i < 0 {
			return out.String() + text[at:]
		}
		start, end := at+i, at+i+len(number)
		if isDigit(start-1) || isDigit(end) {
			out.WriteString(text[at:end])
		} else {
			out.WriteString(text[at:start] + placeholder)
		}
		at = end
	}
}

// identifiers are the fields whose digits are the switch's ID of a call, and no number.
var identifiers = []protoreflect.Name{"switch", "link", "call", "calls", "linkage", "switch_route", "switch_call_ids", "linkage_ids"}

// rewrite passes each string and byte field of a message through change. It writes only those that differ.
func rewrite(m protoreflect.Message, change func(string) string) {
	apply := func(f protoreflect.FieldDescriptor, v protoreflect.Value, set func(protoreflect.Value)) {
		switch kind := f.Kind(); {
		case kind == protoreflect.MessageKind:
			rewrite(v.Message(), change)
		case slices.Contains(identifiers, f.Name()):
		case kind == protoreflect.StringKind:
			if text := change(v.String()); text != v.String() {
				set(protoreflect.ValueOfString(text))
			}
		case kind == protoreflect.BytesKind:
			if text := change(string(v.Bytes())); text != string(v.Bytes()) {
				set(protoreflect.ValueOfBytes([]byte(text)))
			}
		}
	}
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if !f.IsList() {
			apply(f, v, func(changed protoreflect.Value) { m.Set(f, changed) })
			return true
		}
		for i := range v.List().Len() {
			apply(f, v.List().Get(i), func(changed protoreflect.Value) { v.List().Set(i, changed) })
		}
		return true
	})
}
