package cstaber

import (
	"fmt"
	"hash/crc32"

	"github.com/holdline/holdline/transport/csta"
)

// First bytes of the messages of ROSE (X.880).
const (
	apduInvoke = 0xa1
	apduResult = 0xa2
	apduError  = 0xa3
	apduReject = 0xa4
)

const (
	codeEvent   = 21 // the operation of all events
	codeFailure = 1  // the error of all operations
	errorName   = "CSTAErrorCode"
)

// problem is the reason of a reject: its class and its value.
type problem [2]byte

var (
	badlyStructured       = problem{0, 2}
	unrecognizedOperation = problem{1, 1}
	mistypedArgument      = problem{1, 2}
	resourceLimitation    = problem{1, 3}
	mistypedResult        = problem{2, 2}
	mistypedParameter     = problem{3, 4}
)

// Is reports whether a message, without its frame's prefix, is BER rather than XML.
func Is(message []byte) bool { return len(message) > 0 && (isROSE(message[0]) || isACSE(message[0])) }

// NameOf returns as much of a malformed ROSE message's name as its envelope shows: the name of a request,
// "Event", "Response" or "CSTAErrorCode". It is empty if a request cannot be distinguished from an event.
func NameOf(message []byte) string {
	var v envelope
	_ = readEnvelope(&v, message) // the fault can lie behind the operation code
	switch service := standard().services[v.code]; {
	case v.apdu == apduResult:
		return "Response"
	case v.apdu == apduError, v.apdu == apduReject:
		return errorName
	case !v.hasCode:
		return ""
	case v.code == codeEvent:
		return "Event"
	case service != nil:
		return service.name
	}
	return fmt.Sprintf("Operation%d", uint64(v.code))
}

func isROSE(first byte) bool { return first >= apduInvoke && first <= apduReject }

// envelope is the ROSE part of a message.
type envelope struct {
	apdu     byte
	id       int64
	hasID    bool
	code     int64 // of the operation or the error; of a reject, its problem's class<<8 and value
	hasCode  bool
	argument element // its tag is 0 if there is none
}

// readEnvelope fills in as much as it can read, also if it fails.
func readEnvelope[S bytestring](v *envelope, s S) (err *SyntaxError) {
	if len(s) == 0 || len(s) > MaxMessage || !isROSE(s[0]) {
		return &SyntaxError{0, "the message is neither ROSE nor ACSE, or too long"}
	}
	v.apdu = s[0]
	var e element
	if err = readElement(&e, s, 0, int32(len(s)), 0); err != nil {
		return err
	}
	if int(e.end) != len(s) {
		return &SyntaxError{int(e.end), "unexpected data after the message"}
	}
	at, stop := e.content, e.stop
	next := func() bool {
		if e.tag = 0; at < stop && err == nil {
			err = readElement(&e, s, at, stop, 1)
			at = e.end
		}
		return e.tag != 0 && err == nil
	}
	integer := func(t tag) (int64, bool) {
		if e.tag != t || e.constructed || err != nil {
			return 0, false
		}
		return integerOf(s[e.content:e.stop])
	}
	next()
	if v.id, v.hasID = integer(tagInteger); !v.hasID && (v.apdu != apduReject || e.tag != tagNull) {
		return &SyntaxError{int(at), "the invoke ID is missing"}
	}
	more := next()
	switch {
	case v.apdu == apduResult && !more:
		return err
	case v.apdu == apduResult && e.tag == tagSequence && e.constructed && at == stop:
		at, stop = e.content, e.stop
		next()
	case v.apdu == apduInvoke && (e.tag == context || e.tag == context|1): // linked ID
		next()
	}
	if v.apdu == apduReject && e.tag&^3 == context {
		v.code, v.hasCode = integer(e.tag)
		v.code = int64(e.tag.number())<<8 | v.code&0xff
	} else if v.apdu != apduReject {
		v.code, v.hasCode = integer(tagInteger)
	}
	if !v.hasCode {
		return &SyntaxError{int(at), "the operation code, error code or problem is missing"}
	}
	if next() {
		v.argument = e
	}
	if err == nil && at != stop {
		return &SyntaxError{int(at), "the message has more than one argument"}
	}
	return err
}

// beginMessage writes the envelope up to the argument, and returns the positions that endMessage needs.
func (w *writer) beginMessage(apdu byte, id, code int64) (outer, inner int) {
	outer = w.begin(context|tag(apdu&0x1f), true)
	w.integer(tagInteger, id)
	if apdu == apduResult {
		inner = w.begin(tagSequence, true)
	}
	if apdu == apduReject {
		w.integer(context|tag(code>>8&3), code&0xff)
	} else {
		w.integer(tagInteger, code)
	}
	return outer, inner
}

func (w *writer) endMessage(outer, inner int) {
	if inner != 0 {
		w.end(inner)
	}
	w.end(outer)
}

func (p problem) code() int64 { return int64(p[0])<<8 | int64(p[1]) }

// errorOfReject is the CSTA error that comes closest to a reject.
func errorOfReject(code int64) *csta.CSTAErrorCode {
	switch code {
	case unrecognizedOperation.code():
		return csta.NewError(csta.ErrorOperation, csta.OpServiceNotSupported)
	case mistypedArgument.code():
		return csta.NewError(csta.ErrorOperation, csta.OpInvalidParameterValue)
	case resourceLimitation.code():
		return csta.NewError(csta.ErrorSystemResource, csta.ResourceResourceLimitExceeded)
	}
	return csta.NewError(csta.ErrorOperation, csta.OpGeneric)
}

// vendorsForm describes an operation or an event that the standard does not have.
func (s *schema) vendorsForm(apdu byte, code int64, name string, args ...any) *form {
	return &form{
		layout: s.unknown.layout, name: fmt.Sprintf(name, args...),
		apdu: apdu, code: code, binding: func() *binding { return nil },
	}
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// SumEvent is csta.SumEvent for BER: it gives an event's monitor and a checksum of the rest,
// which does not depend on the invoke ID.
func SumEvent(message []byte) (monitor string, sum uint32, ok bool) {
	var v envelope
	var ref element
	if readEnvelope(&v, message) != nil || v.apdu != apduInvoke || v.code != codeEvent || v.argument.tag != tagSequence ||
		readElement(&ref, message, v.argument.content, v.argument.stop, 2) != nil || ref.tag != standard().monitor.tag || ref.constructed {
		return "", 0, false
	}
	return idText(string(message[ref.content:ref.stop])), crc32.Checksum(message[ref.end:v.argument.stop], castagnoli), true
}
