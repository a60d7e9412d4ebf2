package cstaber

import (
	"embed"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
)

// The tables use this notation:
//
//	Name = TYPE          defines a type; a lower-case name is also the type of parameters of that name
//	{ PARAMETER... }     SEQUENCE; a final "..." stands for parameters that need no treatment
//	< PARAMETER... >     CHOICE
//	[ PARAMETER ]        SEQUENCE OF
//	enum( a b 7 c )      ENUMERATED, counting from 0 or from the last number
//	bits( a b c )        BIT STRING
//	3/ TYPE, 3! TYPE     implicit and explicit context tag; @3/ and @3! are application tags
//	%role TYPE           what the value means to the relay; see roles
//	3/name?=value:TYPE   a parameter with its tag, optional, with a default and a type; only the name is required
//
// Connections and extensions are found by their application tags also where no table lists them.
//
//go:embed layouts/*.txt
var tables embed.FS

type kind uint8

const (
	kindAny    kind = iota // an element of any type, searched for connections and extensions
	kindOpaque             // an element that is never looked into
	kindSequence
	kindChoice
	kindList
	kindExplicit
	kindNull
	kindBool
	kindInt
	kindEnum
	kindBits // this and the following kinds are strings, which may arrive in pieces
	kindOctets
	kindText  // IA5String
	kindLabel // OCTET STRING that usually holds text
	kindID    // OCTET STRING that identifies something; see idText
)

type role uint8

const (
	roleNone role = iota
	roleDevice
	roleDestination
	roleCall // this and the following roles concern the relay
	roleMonitor
	roleRoute
	roleRegistration
	roleTimeout
	roleHandle
	roleLast
	roleSecret
	roleDialled
)

var roles = map[string]role{
	"%device": roleDevice, "%destination": roleDestination, "%call": roleCall, "%monitor": roleMonitor, "%route": roleRoute,
	"%registration": roleRegistration, "%timeout": roleTimeout, "%handle": roleHandle, "%last": roleLast,
	"%secret": roleSecret, "%dialled": roleDialled,
}

// layout is a type. It does not change once the tables are read.
type layout struct {
	kind    kind
	role    role
	tag     tag      // 0: that of the chosen alternative, or any
	partial bool     // the sequence has parameters that are not listed
	fields  []*field // one for a list or an explicit tag
	names   []string // of an enumeration's values or of bits, by number
	numbers map[string]int
}

// field is a parameter or an alternative.
type field struct {
	*layout
	name     string
	optional bool
	fallback string // value of an enumeration that is absent or has no name
}

// accepts reports whether an element with the tag can be of this type.
func (l *layout) accepts(t tag) bool {
	if l.tag != 0 {
		return l.tag == t
	}
	return l.kind != kindChoice || l.alternative(t) != nil
}

func (l *layout) alternative(t tag) *field {
	for _, f := range l.fields {
		if f.accepts(t) {
			return f
		}
	}
	return nil
}

func (l *layout) field(name string) *field {
	for _, f := range l.fields {
		if f.name == name {
			return f
		}
	}
	return nil
}

// name gives the name of an enumeration's value; "" if it has none.
func (l *layout) nameOf(n int64) string {
	if n < 0 || n >= int64(len(l.names)) {
		return ""
	}
	return l.names[n]
}

// form is one kind of message: a request, a response or an event.
type form struct {
	field         // its name is that of the message in ECMA-323
	apdu     byte // first byte of the envelope
	code     int64
	group    tag // of an event
	event    tag
	response *form
	binding  func() *binding // to the struct of package csta; it returns nil if there is none
}

// schema is the content of the tables.
type schema struct {
	types    map[string]*layout
	named    map[string]*form
	services map[int64]*form
	events   map[[2]tag]*form

	unknown, connection, extensions, monitor *field
	state                                    *layout
}

var standard = sync.OnceValue(func() *schema {
	p := notation{schema: &schema{
		named: map[string]*form{}, services: map[int64]*form{}, events: map[[2]tag]*form{},
		types: map[string]*layout{
			"any": {kind: kindAny}, "opaque": {kind: kindOpaque}, "struct": {kind: kindOpaque, tag: tagSequence},
			"null": {kind: kindNull, tag: tagNull}, "bool": {kind: kindBool, tag: tagBoolean}, "int": {kind: kindInt, tag: tagInteger},
			"octets": {kind: kindOctets, tag: tagOctetString}, "text": {kind: kindText, tag: tagIA5String},
			"time": {kind: kindText, tag: tagTime}, "label": {kind: kindLabel, tag: tagOctetString}, "id": {kind: kindID, tag: tagOctetString},
		},
	}}
	comment, token := regexp.MustCompile(`(?m)^#.*`), regexp.MustCompile(`@?\d+[/!]|\.\.\.|%?\w+|\S`)
	for _, name := range []string{"values", "types", "events", "services"} {
		text, _ := tables.ReadFile("layouts/" + name + ".txt") // embedded
		p.tokens = token.FindAllString(comment.ReplaceAllString(string(text), ""), -1)
		for len(p.tokens) > 0 {
			p.statement()
		}
	}
	p.add(&form{layout: p.types["Failure"], name: errorName, apdu: apduError, code: codeFailure})
	p.unknown = &field{layout: p.types["any"], name: "unknown"}
	p.connection = &field{layout: p.types["Connection"], name: "connection"}
	p.extensions = &field{layout: p.types["extensions"], name: "extensions"}
	p.monitor = &field{layout: p.types["monitorCrossRefID"], name: "monitorCrossRefID"}
	p.state = p.types["State"]
	return p.schema
})

// notation reads the tables. It panics on a mistake in them, which any test of the package reveals.
type notation struct {
	*schema
	tokens []string
}

func (p *notation) next() string {
	t := p.tokens[0]
	p.tokens = p.tokens[1:]
	return t
}

func (p *notation) skip(token string) bool {
	found := len(p.tokens) > 0 && p.tokens[0] == token
	if found {
		p.next()
	}
	return found
}

func (p *notation) number(token string) int {
	n, err := strconv.Atoi(token)
	if err != nil {
		panic(fmt.Sprintf("cstaber: %q in the tables is not a number", token))
	}
	return n
}

func (p *notation) add(f *form) *form {
	f.binding = sync.OnceValue(func() *binding { return bindMessage(f) })
	p.named[f.name] = f
	return f
}

func (p *notation) statement() {
	switch first := p.next(); first {
	case "event":
		f := &form{apdu: apduInvoke, code: codeEvent, group: context | tag(p.number(p.next())), event: context | tag(p.number(p.next()))}
		f.name, f.layout = p.next(), p.layout()
		p.events[[2]tag{f.group, f.event}] = p.add(f)
	case "service":
		f := &form{apdu: apduInvoke, code: int64(p.number(p.next()))}
		f.name, f.layout = p.next(), p.layout()
		if !p.skip("-") {
			f.response = p.add(&form{layout: p.layout(), name: f.name + "Response", apdu: apduResult, code: f.code})
		}
		p.services[f.code] = p.add(f)
	default:
		p.skip("=")
		p.types[first] = p.layout()
	}
}

func isTag(token string) bool { return strings.HasSuffix(token, "/") || strings.HasSuffix(token, "!") }

func (p *notation) tagged(token string, inner *layout) *layout {
	class, number := context, token[:len(token)-1]
	if token[0] == '@' {
		class, number = application, number[1:]
	}
	l := *inner
	if strings.HasSuffix(token, "!") {
		l = layout{kind: kindExplicit, fields: []*field{{layout: inner}}}
	}
	l.tag = class | tag(p.number(number))
	return &l
}

func (p *notation) layout() *layout {
	switch t := p.next(); {
	case isTag(t):
		return p.tagged(t, p.layout())
	case roles[t] != roleNone:
		l := *p.layout()
		l.role = roles[t]
		return &l
	case t == "{":
		return p.fields(&layout{kind: kindSequence, tag: tagSequence}, "}")
	case t == "<":
		return p.fields(&layout{kind: kindChoice}, ">")
	case t == "[":
		return p.fields(&layout{kind: kindList, tag: tagSequence}, "]")
	case t == "enum":
		return p.names(&layout{kind: kindEnum, tag: tagEnumerated})
	case t == "bits":
		return p.names(&layout{kind: kindBits, tag: tagBitString})
	default:
		return p.defined(t)
	}
}

func (p *notation) defined(name string) *layout {
	if p.types[name] == nil {
		panic(fmt.Sprintf("cstaber: the tables do not define %q", name))
	}
	return p.types[name]
}

func (p *notation) fields(l *layout, end string) *layout {
	for !p.skip(end) {
		if p.skip("...") {
			l.partial = true
			continue
		}
		prefix := ""
		if isTag(p.tokens[0]) {
			prefix = p.next()
		}
		f := &field{name: p.next(), optional: p.skip("?")}
		if p.skip("=") {
			f.fallback = p.next()
		}
		if p.skip(":") {
			f.layout = p.layout()
		} else {
			f.layout = p.defined(f.name)
		}
		if prefix != "" {
			f.layout = p.tagged(prefix, f.layout)
		}
		l.fields = append(l.fields, f)
	}
	return l
}

func (p *notation) names(l *layout) *layout {
	l.numbers = map[string]int{}
	for p.skip("("); !p.skip(")"); {
		t := p.next()
		if t[0] <= '9' {
			l.names = append(l.names, make([]string, p.number(t)-len(l.names))...)
			continue
		}
		l.numbers[t], l.names = len(l.names), append(l.names, t)
	}
	return l
}
