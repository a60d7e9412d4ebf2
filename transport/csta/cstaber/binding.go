package cstaber

import (
	"reflect"
	"strconv"
	"strings"
	"unsafe"

	"github.com/holdline/holdline/transport/csta"
)

// binding converts between the elements of one layout and the values of one Go type.
type binding struct {
	read  func(d *Decoder, i int32, v reflect.Value)
	write func(w *writer, v reflect.Value)
	// members are those of a sequence, or the alternatives of a choice, by the index of their field.
	members []member
}

// member is a field with its place in a struct. Its binding is nil if the struct does not carry it.
type member struct {
	*field
	*binding
	path []int
	// The struct's words that hold the member. Most optional members are absent, and finding
	// that out by reflection would take longer than writing the others.
	offset, words uintptr
}

const word = unsafe.Sizeof(uintptr(0))

// place notes where a struct holds the member. Its embedded structs are no pointers.
func (m *member) place(t reflect.Type, path []int) {
	m.path = path
	for _, i := range path {
		m.offset, t = m.offset+t.Field(i).Offset, t.Field(i).Type
	}
	if uintptr(t.Align()) >= word {
		m.words = t.Size() / word
	}
}

// absent reports whether the member is known to be zero in the struct at base.
func (m *member) absent(base unsafe.Pointer) bool {
	if m.words == 0 {
		return false
	}
	for _, w := range unsafe.Slice((*uintptr)(unsafe.Add(base, m.offset)), m.words) {
		if w != 0 {
			return false
		}
	}
	return true
}

func bindMessage(f *form) *binding {
	m := csta.NewMedia(f.name)
	if m == nil {
		return nil
	}
	return bind(&f.field, reflect.TypeOf(m).Elem())
}

// bind returns nil if the type cannot carry the field.
func bind(f *field, t reflect.Type) *binding {
	if t.Kind() == reflect.Pointer {
		return bindPointer(f, t)
	}
	if f.kind == kindExplicit {
		return bindExplicit(f, t)
	}
	if b, special := bindSpecial(f, t); special {
		return b
	}
	switch k := t.Kind(); {
	case k == reflect.Struct && (f.kind == kindSequence || f.kind == kindChoice):
		return bindStruct(f, t)
	case k == reflect.Slice && f.kind == kindList:
		return bindList(f, t)
	case k == reflect.Slice && t.Elem().Kind() == reflect.Uint8 && f.kind > kindBits:
		return &binding{
			read:  func(d *Decoder, i int32, v reflect.Value) { v.SetBytes([]byte(d.value(i))) },
			write: func(w *writer, v reflect.Value) { w.primitive(f.tag, string(v.Bytes())) },
		}
	case k == reflect.String && (f.kind == kindEnum || f.kind > kindBits):
		return &binding{
			read:  func(d *Decoder, i int32, v reflect.Value) { v.SetString(d.text(i)) },
			write: func(w *writer, v reflect.Value) { w.text(f, v.String()) },
		}
	case k == reflect.Int && f.kind == kindInt:
		return &binding{
			read:  func(d *Decoder, i int32, v reflect.Value) { v.SetInt(d.integer(i)) },
			write: func(w *writer, v reflect.Value) { w.integer(f.tag, v.Int()) },
		}
	case k == reflect.Bool && f.kind == kindBool:
		return &binding{
			read: func(d *Decoder, i int32, v reflect.Value) { v.SetBool(d.integer(i) != 0) },
			write: func(w *writer, v reflect.Value) {
				if v.Bool() {
					w.integer(f.tag, -1)
				} else {
					w.integer(f.tag, 0)
				}
			},
		}
	}
	return nil
}

// text gives a primitive node's value as ECMA-323 writes it. A value that the standard does not
// name becomes the field's default, or else a number.
func (d *Decoder) text(i int32) string {
	switch n := &d.nodes[i]; n.kind {
	case kindID:
		return idText(d.value(i))
	case kindText:
		return ia5Text(d.value(i))
	case kindBool:
		return strconv.FormatBool(d.integer(i) != 0)
	case kindEnum:
		if name := n.nameOf(d.integer(i)); name != "" {
			return name
		}
		if n.fallback != "" && !n.optional {
			return n.fallback
		}
		fallthrough
	case kindInt:
		return strconv.FormatInt(d.integer(i), 10)
	}
	return labelText(d.value(i))
}

// text is the reverse of Decoder.text. An optional enumeration with an unknown value is left out,
// unless leaving it out would select a default.
func (w *writer) text(f *field, s string) {
	switch f.kind {
	case kindID:
		if s == "" {
			w.lacks(f.name)
		}
		at := w.begin(f.tag, false)
		w.b = appendID(w.b, s)
		w.end(at)
	case kindText:
		w.primitive(f.tag, ia5Bytes(s))
	case kindEnum:
		if n, ok := f.numbers[s]; ok {
			w.integer(f.tag, int64(n))
		} else if n, err := strconv.ParseInt(s, 10, 64); err == nil {
			w.integer(f.tag, n)
		} else if f.fallback != "" && !f.optional {
			w.integer(f.tag, int64(f.numbers[f.fallback]))
		} else if f.fallback != "" || !f.optional {
			w.lacks(f.name)
		}
	default:
		w.primitive(f.tag, labelBytes(s))
	}
}

func bindPointer(f *field, t reflect.Type) *binding {
	inner := bind(f, t.Elem())
	if inner == nil {
		return nil
	}
	return &binding{
		read: func(d *Decoder, i int32, v reflect.Value) {
			v.Set(reflect.New(t.Elem()))
			inner.read(d, i, v.Elem())
		},
		write: func(w *writer, v reflect.Value) {
			if v.IsNil() {
				w.lacks(f.name)
			} else {
				inner.write(w, v.Elem())
			}
		},
	}
}

func bindExplicit(f *field, t reflect.Type) *binding {
	inner := bind(&field{layout: f.fields[0].layout, name: f.name, optional: f.optional}, t)
	if inner == nil {
		return nil
	}
	return &binding{
		read: func(d *Decoder, i int32, v reflect.Value) {
			if child, ok := d.inside(i); ok {
				inner.read(d, child, v)
			}
		},
		write: func(w *writer, v reflect.Value) {
			start := len(w.b)
			at := w.begin(f.tag, true)
			if inner.write(w, v); len(w.b) == at {
				w.b = w.b[:start]
			} else {
				w.end(at)
			}
		},
	}
}

func bindList(f *field, t reflect.Type) *binding {
	item := bind(f.fields[0], t.Elem())
	if item == nil {
		return nil
	}
	return &binding{
		read: func(d *Decoder, i int32, v reflect.Value) {
			v.Set(reflect.MakeSlice(t, 0, 2))
			for j := i + 1; j < d.nodes[i].next; j = d.nodes[j].next {
				if n := v.Len(); d.nodes[j].index >= 0 {
					v.Grow(1)
					v.SetLen(n + 1)
					item.read(d, j, v.Index(n))
				}
			}
		},
		write: func(w *writer, v reflect.Value) {
			at := w.begin(f.tag, true)
			for i := range v.Len() {
				item.write(w, v.Index(i))
			}
			w.end(at)
		},
	}
}

func bindStruct(f *field, t reflect.Type) *binding {
	b := &binding{members: make([]member, len(f.fields))}
	var defaults []member
	for i, child := range f.fields {
		m, name := member{field: child}, strings.ToUpper(child.name[:1])+child.name[1:]
		if name == "MoreDestinations" { // ECMA-323 has one list
			name = "NewDestination"
		}
		if place, ok := t.FieldByName(name); ok {
			m.binding = bind(child, place.Type)
			m.place(t, place.Index)
		}
		if b.members[i] = m; m.binding != nil && child.fallback != "" {
			defaults = append(defaults, m)
		}
	}
	b.read = func(d *Decoder, i int32, v reflect.Value) {
		for _, m := range defaults {
			v.FieldByIndex(m.path).SetString(m.fallback)
		}
		var seen uint64
		for j := i + 1; j < d.nodes[i].next; j = d.nodes[j].next {
			if k := d.nodes[j].index; k >= 0 && seen>>k&1 == 0 && b.members[k].binding != nil {
				seen |= 1 << k
				b.members[k].read(d, j, v.FieldByIndex(b.members[k].path))
			}
		}
	}
	b.write = func(w *writer, v reflect.Value) {
		if f.kind == kindChoice {
			w.choice(b.members, v)
			return
		}
		at := w.begin(f.tag, true)
		w.members(b.members, v)
		w.end(at)
	}
	return b
}

func (w *writer) members(members []member, v reflect.Value) {
	base := unsafe.Pointer(v.UnsafeAddr())
	for i := range members {
		switch m := &members[i]; {
		case m.optional && (m.binding == nil || m.absent(base)):
		case m.binding != nil:
			if value := v.FieldByIndex(m.path); !m.optional || !value.IsZero() {
				m.write(w, value)
			}
		case !m.optional:
			w.empty(m.field)
		}
	}
}

// choice writes the first alternative that has a value, or else the last one.
func (w *writer) choice(members []member, v reflect.Value) {
	for i := range members {
		if m := &members[i]; m.binding != nil {
			start, value := len(w.b), v.FieldByIndex(m.path)
			if !value.IsZero() && (value.Kind() != reflect.Slice || value.Len() > 0) {
				if m.write(w, value); len(w.b) > start {
					return
				}
			}
		}
	}
	w.empty(members[len(members)-1].field)
}

// empty writes a required parameter that has no value, if its type allows that.
func (w *writer) empty(f *field) {
	switch {
	case f.kind == kindNull, f.kind == kindList, f.kind == kindOpaque && f.tag != 0:
		w.end(w.begin(f.tag, f.kind != kindNull))
	case f.kind == kindBool:
		w.integer(f.tag, 0)
	default:
		w.lacks(f.name)
	}
}
