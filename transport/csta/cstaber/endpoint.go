package cstaber

import (
	"errors"
	"fmt"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/holdline/holdline/transport/csta"
)

// Endpoint is one end of a BER connection. It presents invoke IDs as package csta does: 16 bits,
// and csta.EventInvokeID for events. One goroutine may receive while another one appends.
type Endpoint struct {
	Framing Framing
	// DeviceNumbers names devices by integers, not by dialling digits. Destinations and calling
	// and called parties stay digits, and so do messages that are written from a Template.
	DeviceNumbers bool
	// TypedNumbers is DeviceNumbers for the numbers 0x01000000 to 0x01ffffff only, whose high bytes
	// give the kind of device.
	TypedNumbers bool

	mu       sync.Mutex
	theirs   map[uint16]invocation // the peer's requests, where the 16 bits do not tell enough
	ours     map[uint16]int64      // operations of our requests, for results that do not name them
	unheeded atomic.Int64          // counts the invocations that get no response
}

type invocation struct {
	id       int64
	unknown  bool // the standard does not have its operation
	answered bool
}

// Invocations that get no response take their IDs from above those of package csta, and below 2^15.
const (
	firstUnheeded = csta.EventInvokeID + 1
	unheededIDs   = 1<<15 - firstUnheeded
)

// maxProbes bounds the search for a free 16-bit ID.
const maxProbes = 64

// ErrNotCarried is a message that has no form in the other encoding.
var ErrNotCarried = errors.New("the message cannot be converted between XML and BER")

// Receive takes a frame and returns the invoke ID to respond with, or that of the request which
// the frame responds to. message is what a Decoder reads; it may share the frame's memory.
// A message whose envelope is malformed passes unchanged, so that the Decoder reports it.
func (e *Endpoint) Receive(frame []byte) (invoke uint16, message []byte) {
	message = frame[e.Framing.Prefix():]
	var v envelope
	if readEnvelope(&v, message) != nil || !v.hasID || v.apdu == apduInvoke && v.code == codeEvent {
		return csta.EventInvokeID, message
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if v.apdu == apduInvoke {
		return e.admit(&v), message
	}
	// A reject of a result or an error refers to the peer's own invoke ID.
	if v.id < 0 || v.id >= csta.EventInvokeID || v.apdu == apduReject && v.code>>8 > 1 {
		return csta.EventInvokeID, message
	}
	invoke = uint16(v.id)
	code, asked := e.ours[invoke]
	if delete(e.ours, invoke); asked && !v.hasCode {
		var w writer
		w.endMessage(w.beginMessage(apduResult, v.id, code))
		message = w.b
	}
	return invoke, message
}

// admit gives a request its 16-bit ID: its own if that is free.
func (e *Endpoint) admit(v *envelope) uint16 {
	local, service := uint16(v.id), standard().services[v.code]
	for range maxProbes {
		if old, used := e.theirs[local]; local != csta.EventInvokeID && (!used || old.answered || old.id == v.id) {
			break
		}
		local += 0x9e37 // odd, so that all values are reached
	}
	if e.theirs == nil {
		e.theirs = make(map[uint16]invocation)
	}
	asked := invocation{id: v.id, unknown: service == nil, answered: service != nil && service.response == nil}
	if e.theirs[local] = asked; asked.answered && v.id == int64(local) {
		delete(e.theirs, local)
	}
	return local
}

// wireID gives the invoke ID for a message that is about to be sent.
func (e *Endpoint) wireID(invoke uint16, apdu byte, code int64) (id int64, unknown bool) {
	if apdu == apduInvoke && (code == codeEvent || invoke >= csta.EventInvokeID || invoke == 0 && !responds(code)) {
		return firstUnheeded + e.unheeded.Add(1)%unheededIDs, false
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if apdu != apduInvoke {
		asked, ok := e.theirs[invoke]
		if !ok {
			return int64(invoke), false
		}
		if asked.answered = true; asked.id == int64(invoke) {
			delete(e.theirs, invoke)
		} else {
			e.theirs[invoke] = asked
		}
		return asked.id, asked.unknown
	}
	if e.ours == nil {
		e.ours = make(map[uint16]int64)
	}
	e.ours[invoke] = code
	return int64(invoke), false
}

func responds(code int64) bool {
	service := standard().services[code]
	return service == nil || service.response != nil
}

func (e *Endpoint) writer(dst []byte) writer {
	return writer{b: append(dst, "\x00\x00\x00"[:e.Framing.Prefix()]...), numbers: e.DeviceNumbers, typed: e.TypedNumbers}
}

// Append appends the frame of a message. On error, which is a *csta.MissingError, ErrNotCarried
// or ErrTooLong, it returns dst unchanged. The error serviceNotSupported for an operation that
// the standard does not have becomes a reject.
func (e *Endpoint) Append(dst []byte, invoke uint16, m csta.Message) ([]byte, error) {
	w := e.writer(dst)
	if w.association(m, e.Framing == FramingHiPath) {
		return e.Framing.end(w.b, len(dst))
	}
	if event, ok := m.(csta.Event); ok {
		shared, err := NewEvent(m, e.DeviceNumbers)
		if err != nil {
			return dst, err
		}
		return e.AppendEvent(dst, shared, *event.Monitor(), shared.state)
	}
	f, b, err := formOf(m)
	if err != nil {
		return dst, err
	}
	id, unknown := e.wireID(invoke, f.apdu, f.code)
	if failure, ok := m.(*csta.CSTAErrorCode); ok && unknown && failure.Value == csta.OpServiceNotSupported {
		w.endMessage(w.beginMessage(apduReject, id, unrecognizedOperation.code()))
		return e.Framing.end(w.b, len(dst))
	}
	outer, inner := w.beginMessage(f.apdu, id, f.code)
	if b.write(&w, reflect.ValueOf(m).Elem()); w.missing != "" {
		return dst, &csta.MissingError{Message: m.Name(), Element: w.missing}
	}
	w.endMessage(outer, inner)
	return e.Framing.end(w.b, len(dst))
}

func formOf(m csta.Message) (*form, *binding, error) {
	f := standard().named[m.Name()]
	if _, unknown := m.(*csta.UnknownMessage); unknown || f == nil || f.binding() == nil {
		return nil, nil, fmt.Errorf("csta %s: %w", m.Name(), ErrNotCarried)
	}
	return f, f.binding(), nil
}

// AppendRefusal appends the answer to a message that a Decoder could not read: a reject, or an
// abort if the message is not ROSE. It reports whether the association goes on.
func (e *Endpoint) AppendRefusal(dst, message []byte) (_ []byte, goesOn bool) {
	var v envelope
	w, why := e.writer(dst), badlyStructured
	if readEnvelope(&v, message) == nil {
		why = map[byte]problem{apduInvoke: mistypedArgument, apduResult: mistypedResult, apduError: mistypedParameter}[v.apdu]
	}
	switch {
	case v.apdu == apduReject: // never rejected in turn
		return dst, true
	case v.apdu == 0:
		w.association(new(Abort), false)
	case v.hasID:
		w.endMessage(w.beginMessage(apduReject, v.id, why.code()))
	default:
		w.nest(func() {
			w.primitive(tagNull, "")
			w.integer(context, int64(why[1]))
		}, context|apduReject&0x1f)
	}
	out, _ := e.Framing.end(w.b, len(dst)) // it is short
	return out, v.apdu != 0
}

// Event is an event that is encoded once for many monitors. It does not change.
type Event struct {
	form       *form
	parameters writer
	room       [176]byte // holds the parameters of most events
	stateAt    int       // where localConnectionInfo belongs; -1: the event has none
	state      csta.LocalConnectionState
}

// NewEvent encodes an event without its cross reference and connection state. The errors are those of Append.
func NewEvent(m csta.Message, deviceNumbers bool) (*Event, error) {
	f, b, err := formOf(m)
	if err != nil || f.code != codeEvent {
		return nil, fmt.Errorf("csta %s: %w", m.Name(), ErrNotCarried)
	}
	event, v := &Event{form: f, stateAt: -1}, reflect.ValueOf(m).Elem()
	w, rest, states := &event.parameters, b.members, standard().state
	w.b, w.numbers = event.room[:0], deviceNumbers
	for i := range rest {
		if m := &rest[i]; m.layout == states && m.binding != nil {
			w.members(rest[:i], v)
			event.stateAt, event.state, rest = len(w.b), csta.LocalConnectionState(v.FieldByIndex(m.path).String()), rest[i+1:]
			break
		}
	}
	if w.members(rest, v); w.missing != "" {
		return nil, &csta.MissingError{Message: m.Name(), Element: w.missing}
	}
	return event, nil
}

// Len is the most bytes that the event's frame takes for a numeric cross reference.
func (e *Event) Len() int { return len(e.parameters.b) + 48 }

// AppendEvent appends an event's frame for one monitor. state may be "".
func (e *Endpoint) AppendEvent(dst []byte, event *Event, monitor string, state csta.LocalConnectionState) ([]byte, error) {
	w, s := e.writer(dst), standard()
	id, _ := e.wireID(csta.EventInvokeID, apduInvoke, codeEvent)
	outer, _ := w.beginMessage(apduInvoke, id, codeEvent)
	report := w.begin(tagSequence, true)
	if w.text(s.monitor, monitor); w.missing != "" {
		return dst, &csta.MissingError{Message: event.form.name, Element: w.missing}
	}
	group := w.begin(event.form.group, true)
	parameters := w.begin(event.form.event, true)
	rest, states := event.parameters.b, s.state
	if n, ok := states.numbers[string(state)]; ok && event.stateAt >= 0 {
		w.b, rest = append(w.b, rest[:event.stateAt]...), rest[event.stateAt:]
		w.integer(states.tag, int64(n))
	}
	w.b = append(w.b, rest...)
	for _, at := range [...]int{parameters, group, report, outer} {
		w.end(at)
	}
	return e.Framing.end(w.b, len(dst))
}
