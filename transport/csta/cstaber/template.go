package cstaber

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/transport/csta"
)

// A template is a zero byte, which no template of XML starts with, the envelope's first byte, its
// code as a varint, and instructions that write the argument. Templates are stored in the Raft
// log: an instruction never changes its meaning.
const (
	opCopy         = 1 // and a length as a varint, and that many bytes
	opBegin        = 2 // and a varint of the tag: number<<3 | class<<1 | constructed
	opEnd          = 3
	opCall         = 4 // and an index into the calls as a varint
	opMonitor      = 5
	opRoute        = 6
	opRegistration = 7
	opTimeout      = 8
	opSecret       = 9  // the next secret value, or nothing
	opSecretNumber = 10 // the next secret value, or 0
)

// Template is a message with the values cut out that differ between the two sides of a relay.
// Everything else keeps its bytes.
type Template struct {
	Name    string
	Text    []byte
	Calls   []string // distinct call IDs, in the order of their placeholders
	Secrets []byte   // nil: nothing was cut out as secret
	Monitor string   // monitorCrossRefID
	// Handles are the registrations and cross references that pass unchanged, as "parameter=value".
	Handles []string
	Last    bool // it is the last segment
}

// Values fill the placeholders of a template.
type Values struct {
	IDs     []uint64 // call IDs as numbers, or
	Calls   []string // as text
	Secrets []byte   // Template.Secrets; without it the secret values are empty

	Monitor, Route, Registration, Timeout string
}

// ErrTemplate is a template that is damaged or lacks a value.
var ErrTemplate = errors.New("the stored BER message is damaged")

// IsTemplate reports whether text is that of a Template.
func IsTemplate(text []byte) bool { return len(text) > 0 && text[0] == 0 }

// cutter writes a template.
type cutter struct {
	*Decoder
	Template
	secrets, dialled bool
	cutCalls         int
	depth            int // of the node being cut
}

// Cut makes the template of a ROSE message. secrets cuts out passwords, authorisation codes, DTMF and
// collected digits; dialled cuts out dialled digits.
func (d *Decoder) Cut(message []byte, secrets, dialled bool) (Template, error) {
	if err := d.parse(message); err != nil {
		return Template{}, err
	}
	if isACSE(d.apdu) {
		return Template{}, &SyntaxError{0, "an ACSE message cannot be relayed"}
	}
	c := cutter{Decoder: d, Name: d.form.name, secrets: secrets, dialled: dialled}
	d.out = binary.AppendVarint(append(d.out[:0], 0, d.apdu), d.code)
	if len(d.nodes) > 0 {
		c.node(0, false)
	}
	c.Text = bytes.Clone(d.out)
	return c.Template, nil
}

func (c *cutter) node(i int32, secret bool) {
	n := &c.nodes[i]
	switch n.role {
	case roleSecret:
		secret = secret || c.secrets
	case roleDialled:
		secret = secret || c.dialled
	case roleLast:
		c.Last = c.integer(i) != 0
	case roleHandle:
		c.Handles = append(c.Handles, n.name+"="+c.text(c.leaf(i)))
	}
	switch {
	case n.kind == kindChoice:
		c.node(i+1, secret)
	case n.role == roleCall && c.value(i) != "":
		c.call(n.element.tag, c.text(i))
	case n.role == roleMonitor:
		c.Monitor = c.text(i)
		c.placeholder(n, opMonitor)
	case n.role == roleRoute:
		c.placeholder(n, opRoute)
	case n.role == roleRegistration, n.role == roleHandle && n.name == c.Handle:
		c.placeholder(n, opRegistration)
	case n.role == roleTimeout:
		c.placeholder(n, opTimeout)
	case secret && n.next == i+1:
		value := c.value(i)
		c.Secrets = append(binary.AppendUvarint(c.Secrets, uint64(len(value))), value...)
		if n.kind == kindInt {
			c.placeholder(n, opSecretNumber)
		} else {
			c.placeholder(n, opSecret)
		}
	case (secret || n.marked || c.mayHoldConnection(n.element)) && n.next > i+1:
		c.begin(n.element.tag, true)
		c.depth++
		for j := i + 1; j < n.next; j = c.nodes[j].next {
			c.node(j, secret)
		}
		c.depth--
		c.out = append(c.out, opEnd)
	case n.kind == kindOpaque:
		c.private(n.element, c.depth+2, false)
	default:
		c.copy(n.element)
	}
}

func (c *cutter) copy(e element) {
	c.out = append(binary.AppendUvarint(append(c.out, opCopy), uint64(e.end-e.start)), c.src[e.start:e.end]...)
}

func (c *cutter) call(t tag, id string) {
	index := slices.Index(c.Calls, id)
	if index < 0 {
		index, c.Calls = len(c.Calls), append(c.Calls, id)
	}
	c.cutCalls++
	c.begin(t, false)
	c.out = append(binary.AppendUvarint(append(c.out, opCall), uint64(index)), opEnd)
}

// connectionByte is the tag of a ConnectionID, [APPLICATION 11].
const connectionByte = 0x6b

func (c *cutter) mayHoldConnection(e element) bool {
	return c.PrivateCall != nil && e.constructed && strings.IndexByte(c.src[e.start:e.end], connectionByte) >= 0
}

// private cuts an element of private data. inConnection: it is a ConnectionID's call ID, or the
// SEQUENCE of that and the device. An element that is not well-formed is copied.
func (c *cutter) private(e element, depth int, inConnection bool) {
	if id := c.src[e.content:e.stop]; inConnection && e.tag == context && !e.constructed && id != "" && c.PrivateCall(idText(id)) {
		c.call(e.tag, idText(id))
		return
	}
	both := inConnection && e.tag == tagSequence && e.constructed
	if !both && !c.mayHoldConnection(e) {
		c.copy(e)
		return
	}
	var children []element
	for child := (element{end: e.content}); child.end < e.stop; children = append(children, child) {
		if child.read(c.src, child.end, e.stop, depth+1) != nil {
			c.copy(e)
			return
		}
	}
	start, cut := len(c.out), c.cutCalls
	c.begin(e.tag, true)
	for i, child := range children {
		c.private(child, depth+1, i == 0 && (both || e.tag == c.connection.tag))
	}
	if c.out = append(c.out, opEnd); c.cutCalls == cut { // keep its lengths as they were written
		c.out = c.out[:start]
		c.copy(e)
	}
}

func (c *cutter) begin(t tag, constructed bool) {
	v := uint64(t.number())<<3 | uint64(t>>30)<<1
	if constructed {
		v |= 1
	}
	c.out = binary.AppendUvarint(append(c.out, opBegin), v)
}

func (c *cutter) placeholder(n *node, op byte) {
	c.begin(n.element.tag, n.constructed && n.kind < kindBits)
	c.out = append(c.out, op, opEnd)
}

// AppendTemplate appends the frame of a template. On error, ErrTemplate or ErrTooLong, it returns dst unchanged.
func (e *Endpoint) AppendTemplate(dst []byte, invoke uint16, text []byte, v *Values) ([]byte, error) {
	if len(text) < 3 || !IsTemplate(text) || !isROSE(text[1]) {
		return dst, ErrTemplate
	}
	code, n := binary.Varint(text[2:])
	if n <= 0 {
		return dst, ErrTemplate
	}
	w := e.writer(dst)
	id, _ := e.wireID(invoke, text[1], code)
	outer, inner := w.beginMessage(text[1], id, code)
	switch ops := text[2+n:]; {
	case !w.fill(ops, v):
		return dst, ErrTemplate
	case len(ops) == 0 && inner != 0: // a result without a value names no operation
		w.b, inner = w.b[:inner-2], 0
	}
	w.endMessage(outer, inner)
	return e.Framing.end(w.b, len(dst))
}

// DecodeTemplate reads the message that a template and its values stand for.
func (d *Decoder) DecodeTemplate(text []byte, v *Values) (csta.Message, error) {
	e := Endpoint{Framing: FramingNone}
	frame, err := e.AppendTemplate(d.out[:0], 0, text, v)
	if err != nil {
		return nil, err
	}
	if d.out = frame; text[1] == apduResult { // it may name no operation
		code, _ := binary.Varint(text[2:])
		e.wireID(0, apduInvoke, code)
	}
	_, message := e.Receive(frame)
	return d.Decode(message)
}

func (w *writer) fill(ops []byte, v *Values) bool {
	var open [MaxDepth + 2]int
	depth, secrets := 0, v.Secrets
	for len(ops) > 0 {
		op, argument := ops[0], uint64(0)
		if ops = ops[1:]; op == opCopy || op == opBegin || op == opCall {
			var n int
			if argument, n = binary.Uvarint(ops); n <= 0 {
				return false
			}
			ops = ops[n:]
		}
		switch {
		case op == opCopy && argument <= uint64(len(ops)):
			w.b, ops = append(w.b, ops[:argument]...), ops[argument:]
		case op == opBegin && depth < len(open):
			open[depth] = w.begin(tag(argument>>1)<<30|tag(argument>>3), argument&1 != 0)
			depth++
		case op == opEnd && depth > 0:
			depth--
			w.end(open[depth])
		case op == opCall && argument < uint64(len(v.IDs)):
			w.b = appendIDNumber(w.b, v.IDs[argument])
		case op == opCall && argument < uint64(len(v.Calls)):
			w.b = appendID(w.b, v.Calls[argument])
		case op == opMonitor:
			w.b = appendID(w.b, v.Monitor)
		case op == opRoute:
			w.b = appendID(w.b, v.Route)
		case op == opRegistration:
			w.b = appendID(w.b, v.Registration)
		case op == opTimeout:
			ms, _ := strconv.ParseInt(v.Timeout, 10, 64)
			w.b = appendInteger(w.b, ms)
		case op == opSecret || op == opSecretNumber:
			if size, n := binary.Uvarint(secrets); n > 0 && size <= uint64(len(secrets)-n) {
				w.b, secrets = append(w.b, secrets[n:n+int(size)]...), secrets[n+int(size):]
			} else if op == opSecretNumber {
				w.b = append(w.b, 0)
			}
		default:
			return false
		}
	}
	return depth == 0
}

// Notice is the template of a request whose only parameter holds Values.Registration; nil if
// the standard has no such service.
func Notice(name string) []byte {
	f := standard().named[name]
	if f == nil || f.apdu != apduInvoke || f.kind != kindSequence || len(f.fields) == 0 {
		return nil
	}
	c := cutter{Decoder: &Decoder{out: binary.AppendVarint([]byte{0, f.apdu}, f.code)}}
	depth := 0
	for l := f.layout; ; l = l.fields[0].layout {
		c.begin(l.tag, len(l.fields) > 0)
		if depth++; len(l.fields) == 0 {
			return append(append(c.out, opRegistration), bytes.Repeat([]byte{opEnd}, depth)...)
		}
	}
}

// Acknowledgement is the template of a service's empty result; nil if the standard has no such service.
func Acknowledgement(service string) []byte {
	if !IsService(service) {
		return nil
	}
	return append(binary.AppendVarint([]byte{0, apduResult}, standard().named[service].code), opCopy, 2, byte(tagNull), 0)
}

// IsService reports whether a name is that of a request of the standard.
func IsService(name string) bool {
	f := standard().named[name]
	return f != nil && f.apdu == apduInvoke && f.code != codeEvent
}
