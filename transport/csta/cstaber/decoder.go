package cstaber

import (
	"reflect"

	"github.com/holdline/holdline/transport/csta"
)

// Decoder reads one message after the other, on one goroutine. The zero Decoder is ready. Its
// methods take a message without its frame's prefix, and fail with a *SyntaxError.
type Decoder struct {
	// PrivateCall, if set, selects the call IDs that Cut also cuts out of private data. It sees those of
	// connections that have their own tag there.
	PrivateCall func(id string) bool
	// Handle names a registration or cross reference that Cut replaces by Values.Registration.
	Handle string

	*schema
	src string
	envelope
	form   *form
	nodes  []node // in document order; the first one is the argument
	root   int32  // the node that the form describes
	strict bool   // required parameters must be present
	out    []byte
}

// node is an element that was matched with its type. A choice has a node of its own, which
// shares the element with its only child.
type node struct {
	*field
	element
	next   int32 // the first node that is not inside this one
	index  int8  // of field in its parent; -1: the tables do not list it there
	marked bool  // it holds something that concerns the relay
}

// Decode reads a message. A reject becomes a *csta.CSTAErrorCode, and a message that package csta
// has no struct for a *csta.UnknownMessage. Strings in the result share one copy of the message.
func (d *Decoder) Decode(message []byte) (csta.Message, error) { return d.decode(message, csta.New) }

// DecodeMedia is Decode that also reads the messages of csta.DecodeMedia.
func (d *Decoder) DecodeMedia(message []byte) (csta.Message, error) {
	return d.decode(message, csta.NewMedia)
}

func (d *Decoder) decode(message []byte, empty func(root string) csta.Message) (csta.Message, error) {
	if err := d.parse(message); err != nil {
		return nil, err
	}
	switch {
	case isACSE(d.apdu):
		return d.association(), nil
	case d.apdu == apduReject:
		return errorOfReject(d.code), nil
	case d.apdu == apduError && (d.code != codeFailure || len(d.nodes) == 0):
		return csta.NewError(csta.ErrorUnspecified, ""), nil
	}
	b, m := d.form.binding(), empty(d.form.name)
	if b == nil || m == nil {
		return &csta.UnknownMessage{Root: d.form.name}, nil
	}
	if len(d.nodes) > 0 && d.nodes[d.root].field != d.unknown {
		b.read(d, d.root, reflect.ValueOf(m).Elem())
	}
	if e, ok := m.(csta.Event); ok {
		*e.Monitor() = idText(d.value(1))
	}
	return m, nil
}

// parse matches a message's elements with the tables.
func (d *Decoder) parse(message []byte) error {
	if d.form != nil && d.src == string(message) { // the relay cuts what it has just decoded
		return nil
	}
	d.schema, d.src, d.envelope, d.nodes, d.root, d.strict = standard(), string(message), envelope{}, d.nodes[:0], 0, false
	if err := d.message(); err != nil {
		d.form = nil
		return err
	}
	return nil
}

func (d *Decoder) message() *SyntaxError {
	if d.src != "" && isACSE(d.src[0]) {
		return d.parseAssociation()
	}
	if err := readEnvelope(&d.envelope, d.src); err != nil {
		return err
	}
	service := d.services[d.code]
	switch {
	case d.apdu == apduInvoke && d.code == codeEvent:
		return d.event()
	case d.apdu == apduInvoke && service != nil:
		d.form, d.strict = service, true
	case d.apdu == apduInvoke:
		d.form = d.vendorsForm(d.apdu, d.code, "Operation%d", uint64(d.code))
	case d.apdu == apduResult && service != nil && service.response != nil:
		d.form = service.response
	case d.apdu == apduResult:
		d.form = d.vendorsForm(d.apdu, d.code, "Operation%dResponse", uint64(d.code))
	default:
		d.form = d.named[errorName]
	}
	switch e := d.argument; {
	case e.tag != 0 && d.form.accepts(e.tag):
		return d.element(&d.form.field, -1, e, 2)
	case d.strict && (e.tag != 0 && e.tag != tagNull || d.form.lacks(0) != nil):
		return &SyntaxError{int(e.start), "the argument does not match " + d.form.name}
	case e.tag != 0: // peers differ in how they write an empty result
		return d.unlisted(e, 2)
	}
	return nil
}

// event reads the cross reference, the group's explicit tag and the event's implicit one, as nodes 1, 2 and 3.
func (d *Decoder) event() *SyntaxError {
	var ref, group, event element
	report := &d.argument
	if report.tag != tagSequence || !report.constructed ||
		ref.read(d.src, report.content, report.stop, 2) != nil || ref.tag != d.monitor.tag ||
		group.read(d.src, ref.end, report.stop, 2) != nil || !group.constructed ||
		event.read(d.src, group.content, group.stop, 3) != nil || event.end != group.stop {
		return &SyntaxError{int(report.start), "the event report does not hold a cross reference and an event"}
	}
	if d.form = d.events[[2]tag{group.tag, event.tag}]; d.form == nil {
		d.form = d.vendorsForm(d.apdu, d.code, "Group%dTag%dEvent", group.tag.number(), event.tag.number())
	}
	d.nodes = append(d.nodes, node{field: d.unknown, element: *report, marked: true})
	if err := d.element(d.monitor, -1, ref, 2); err != nil {
		return err
	}
	d.nodes, d.root = append(d.nodes, node{field: d.unknown, element: group, marked: true}), 3
	err := d.element(&d.form.field, -1, event, 3)
	d.nodes[2].next = int32(len(d.nodes))
	for e := group; err == nil && e.end < report.stop; {
		if err = e.read(d.src, e.end, report.stop, 2); err == nil {
			err = d.unlisted(e, 2)
		}
	}
	d.nodes[0].next = int32(len(d.nodes))
	return err
}

// element adds the nodes of an element that has the field's type.
func (d *Decoder) element(f *field, index int, e element, depth int) (err *SyntaxError) {
	i := len(d.nodes)
	if i >= MaxElements {
		return &SyntaxError{int(e.start), "the message has too many elements"}
	}
	d.nodes = append(d.nodes, node{field: f, element: e, index: int8(index)})
	switch k, size := f.kind, e.stop-e.content; {
	case k == kindChoice:
		for j, alternative := range f.fields {
			if alternative.accepts(e.tag) {
				err = d.element(alternative, j, e, depth)
				break
			}
		}
	case k == kindOpaque, k == kindAny && !e.constructed:
	case k <= kindExplicit && e.constructed:
		err = d.children(f.layout, e, depth+1)
	case k >= kindBits && e.constructed:
		_, err = d.pieces(nil, e, k == kindBits, depth+1)
	case k >= kindBits:
	case k <= kindExplicit, e.constructed, (k == kindNull) != (size == 0), size > 8:
		err = &SyntaxError{int(e.start), "a value does not have the type of its parameter"}
	}
	n := &d.nodes[i]
	n.next, n.marked = int32(len(d.nodes)), f.role >= roleCall
	for j := int32(i + 1); j < n.next && !n.marked; j = d.nodes[j].next {
		n.marked = d.nodes[j].marked
	}
	return err
}

// children adds the nodes of a constructed element's content.
func (d *Decoder) children(l *layout, parent element, depth int) *SyntaxError {
	var seen uint64
	from := 0
	for e := (element{end: parent.content}); e.end < parent.stop; {
		err := e.read(d.src, e.end, parent.stop, depth)
		if err != nil {
			return err
		}
		if l.kind == kindExplicit && e.end != parent.stop {
			return &SyntaxError{int(e.start), "an explicit tag holds more than one element"}
		}
		if i := l.match(e.tag, from, seen, e.end == parent.stop); i < 0 {
			err = d.unlisted(e, depth)
		} else {
			err, seen = d.element(l.fields[i], i, e, depth), seen|1<<i
			if l.kind == kindSequence {
				from = max(from, i+1)
			}
		}
		if err != nil {
			return err
		}
	}
	if d.strict {
		if f := l.lacks(seen); f != nil {
			return &SyntaxError{int(parent.start), "a required parameter is missing or mistyped: " + f.name}
		}
	}
	return nil
}

// match finds the field of a child element; -1 if it has none. Parameters of one type differ only
// by position, so the search starts after the last match. A parameter that is out of order or
// repeated still matches: its identifiers must be translated in case the peer reads it.
func (l *layout) match(t tag, from int, seen uint64, last bool) int {
	if n := len(l.fields) - 1; last && n > 0 && l.fields[n].kind == kindOpaque && l.fields[n].tag == 0 && !l.fields[n].optional {
		return n // private data, which may look like any earlier parameter
	}
	for i := from; i < len(l.fields); i++ {
		if l.fields[i].accepts(t) {
			return i
		}
	}
	repeated := -1
	for i := 0; i < from && !l.partial; i++ {
		if l.fields[i].accepts(t) {
			if repeated = i; seen>>i&1 == 0 {
				break
			}
		}
	}
	return repeated
}

// lacks finds a required field that was not seen.
func (l *layout) lacks(seen uint64) *field {
	if l.kind != kindSequence && l.kind != kindExplicit {
		return nil
	}
	for i, f := range l.fields {
		if !f.optional && seen>>i&1 == 0 {
			return f
		}
	}
	return nil
}

// unlisted adds the nodes of an element that the tables do not list.
func (d *Decoder) unlisted(e element, depth int) *SyntaxError {
	f := d.unknown
	switch {
	case e.constructed && e.tag == d.connection.tag:
		f = d.connection
	case e.constructed && e.tag == d.extensions.tag:
		f = d.extensions
	}
	return d.element(f, -1, e, depth)
}

// pieces appends the content of a constructed string. Each piece of a BIT STRING starts with
// its number of unused bits, of which the last one counts.
func (d *Decoder) pieces(to []byte, parent element, bits bool, depth int) (_ []byte, err *SyntaxError) {
	for e := (element{end: parent.content}); e.end < parent.stop && err == nil; {
		switch err = e.read(d.src, e.end, parent.stop, depth); {
		case err != nil:
		case e.constructed:
			to, err = d.pieces(to, e, bits, depth+1)
		case bits && len(to) > 0 && e.content < e.stop:
			to[0] = d.src[e.content]
			to = append(to, d.src[e.content+1:e.stop]...)
		default:
			to = append(to, d.src[e.content:e.stop]...)
		}
	}
	return to, err
}

// value is the content of a node.
func (d *Decoder) value(i int32) string {
	n := &d.nodes[i]
	if n.constructed && n.kind >= kindBits {
		whole, _ := d.pieces(nil, n.element, n.kind == kindBits, 0) // checked by parse
		return string(whole)
	}
	return d.src[n.content:n.stop]
}

func (d *Decoder) raw(i int32) string { return d.src[d.nodes[i].start:d.nodes[i].end] }

func (d *Decoder) integer(i int32) int64 {
	n, _ := integerOf(d.value(i))
	return n
}

// inside returns a node's first child, if the tables list it.
func (d *Decoder) inside(i int32) (int32, bool) {
	return i + 1, i+1 < d.nodes[i].next && d.nodes[i+1].index >= 0
}

// leaf follows first children to the end.
func (d *Decoder) leaf(i int32) int32 {
	for i+1 < d.nodes[i].next {
		i++
	}
	return i
}
