package xsi

import (
	"reflect"
	"strings"
)

// A struct states its children once, in the tags of its fields, which stand in
// the schema's order. That serves to read them, to see what is missing, and to
// write them:
//
//	CallID string `xsi:"callId!"`
//
// A "!" behind a name says that the child must be there in what is written, a
// "?" that this depends on the kind of event or endpoint: see kind. "a>b" is
// the child b of a child a that holds nothing else. "a|b" has the one name or
// the other, by the kind. ",unless=F" excludes the child where F is set.

// rule says whether an element may or must have a child.
type rule uint8

const (
	no     rule = iota // the kind at hand doesn't have it
	opt                // minOccurs 0
	req                // must be there in what is written
	byKind             // the kind says which of these
)

// kind has the rules of those children that not all kinds have.
type kind map[string]rule

// kindOf reads names with their marks, separated by blanks.
func kindOf(children string) kind {
	k := kind{}
	for c := range strings.FieldsSeq(children) {
		name, r := cutRule(c)
		k[name] = r
	}
	return k
}

func cutRule(marked string) (name string, r rule) {
	name = strings.TrimRight(marked, "!?")
	switch marked[len(name):] {
	case "!":
		return name, req
	case "?":
		return name, byKind
	}
	return name, opt
}

// layout is what the tags of a struct say.
type layout struct {
	parts      []part
	attributes bool // the struct is attributed
}

// part is one child. It is a group if it has no field of its own: its children are
// the struct's own fields.
type part struct {
	name, other string // other: what some kinds call it
	rule        rule
	field       []int   // index in the struct
	unless      []int   // index of the field that excludes it
	holds       *layout // of the struct in the field, or of the group
	repeated    bool
	always      bool // it is written even if nothing is in it
}

// layouts has those of all documents and events.
var layouts = func() map[reflect.Type]*layout {
	table := map[reflect.Type]*layout{}
	add := func(v any) {
		t := reflect.TypeOf(v).Elem()
		table[t] = layoutOf(t)
	}
	for _, d := range documents {
		add(d)
	}
	for _, d := range requestDocuments {
		add(d)
	}
	for _, d := range eventDocuments {
		add(d)
	}
	for _, f := range families {
		add(f.data)
	}
	return table
}()

var (
	attributedType = reflect.TypeFor[attributed]()
	addressType    = reflect.TypeFor[Address]()
)

func layoutOf(t reflect.Type) *layout {
	l := &layout{attributes: reflect.PointerTo(t).Implements(attributedType)}
	for _, f := range reflect.VisibleFields(t) {
		path, unless, _ := strings.Cut(f.Tag.Get("xsi"), ",unless=")
		if path == "" {
			continue
		}
		p := part{field: f.Index}
		if other, ok := t.FieldByName(unless); ok {
			p.unless = other.Index
		}
		held := f.Type
		if held.Kind() == reflect.Slice {
			p.repeated, held = true, held.Elem()
		}
		if held.Kind() == reflect.Pointer {
			held = held.Elem()
		}
		if held.Kind() == reflect.Struct && held != addressType {
			p.holds = layoutOf(held)
			p.always = held == f.Type
		}
		l.add(strings.Split(path, ">"), p)
	}
	return l
}

// add puts a part where its path says. Neighbours in the same group share it.
func (l *layout) add(path []string, p part) {
	name, r := cutRule(path[0])
	name, other, _ := strings.Cut(name, "|")
	if len(path) == 1 {
		p.name, p.other, p.rule = name, other, r
		l.parts = append(l.parts, p)
		return
	}
	if n := len(l.parts); n == 0 || l.parts[n-1].name != name {
		l.parts = append(l.parts, part{name: name, rule: r, unless: p.unless, holds: &layout{}})
	}
	group := &l.parts[len(l.parts)-1]
	p.unless = nil
	group.holds.add(path[1:], p)
	group.always = r == req && group.holds.parts[0].rule == opt
}
