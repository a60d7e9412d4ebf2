package xsi

import (
	"fmt"
	"reflect"

	"github.com/holdline/holdline/transport/markup"
)

// Document is one XML document of the interface: a *Channel, a *SubscriptionEvent,
// a *Calls and so on, as documents and eventDocuments list them.
type Document any

// rootOf is the local name of a document's root element: that of its struct, but for
// a few.
func rootOf(d Document) string {
	switch d := d.(type) {
	case *SubscriptionEvent, *ChannelTerminatedEvent, *ErrorEvent:
		return eventRoot
	case *Service:
		return string(d.Name)
	case *UnknownDocument:
		return d.Name
	}
	return reflect.TypeOf(d).Elem().Name()
}

// documents are the roots that are read, but for "Event", whose type decides.
var documents = byRoot(
	new(Channel), new(ChannelSet), new(ChannelHeartBeat), new(Subscription), new(SubscriptionList), new(EventResponse),
	new(ErrorInfo), new(Versions), new(Call), new(Calls), new(CallStartInfo), new(Conference), new(HookStatus),
	new(ApplicationController), new(CallCenter), new(RoutePointQueue), new(ACDQueue),
	&Service{Name: ServiceDoNotDisturb}, &Service{Name: ServiceCallForwardingAlways},
	&Service{Name: ServiceCallForwardingBusy}, &Service{Name: ServiceCallForwardingNoAnswer},
)

func byRoot(all ...Document) map[string]Document {
	table := map[string]Document{}
	for _, d := range all {
		table[rootOf(d)] = d
	}
	return table
}

// spellings are roots that the field spells otherwise.
var spellings = map[string]string{"ChannelHeartbeat": "ChannelHeartBeat"}

const eventRoot = "Event"

// Timestamp is a time in milliseconds since 1970 UTC; 0 is absent.
type Timestamp int64

// UnknownDocument is a document whose root is not known. Its content was not
// looked at.
type UnknownDocument struct{ Name string }

// Limits on one document. The snapshot of a queue with 525 calls, the most
// that a queue can hold, stays far below them.
const (
	MaxDepth      = markup.MaxDepth      // open elements
	MaxElements   = 65536                // elements in each MaxDocument octets of a document
	MaxAttributes = markup.MaxAttributes // attributes of one element
)

// SyntaxError is a document that is not well-formed enough to be read, or that
// goes beyond a limit.
type SyntaxError struct {
	Offset int    // octets from the start of the document
	Reason string // what is wrong there
	// EventID is the event's if it could be read before the error: such an
	// event can still be answered, with StatusDropEvent.
	EventID string
	// Envelope is the event if the error is in its content or after it, and otherwise nil. Its
	// Data has only the type: it is an *UnknownEvent.
	Envelope *SubscriptionEvent
}

func (e *SyntaxError) Error() string {
	return fmt.Sprintf("xsi document at offset %d: %s", e.Offset, e.Reason)
}

// syntaxError describes an error in a document. d has the fields before it, and may be nil.
func syntaxError(e *markup.SyntaxError, d Document) *SyntaxError {
	bad := &SyntaxError{Offset: e.Offset, Reason: e.Reason}
	event, ok := d.(*SubscriptionEvent)
	if !ok {
		return bad
	}
	bad.EventID = event.EventID
	if event.Data != nil {
		event.Data = &UnknownEvent{Type: event.Data.EventType()}
		bad.Envelope = event
	}
	return bad
}

// Decode reads one document. The strings in the result are parts of one copy
// of doc: whoever keeps a few for long should clone them.
//
// The error is a *SyntaxError.
func Decode(doc []byte) (Document, Info, error) {
	src, latin := markup.UTF8(doc)
	var info Info
	if latin {
		info.Leniencies |= LenientEncoding
	}
	c := &coder{scan: new(scanner), info: &info}
	c.scan.Begin(src, MaxElements*(1+len(src)/MaxDocument))
	c.scan.Prolog()
	c.scan.scope()
	if c.scan.Err != nil {
		return nil, info, syntaxError(c.scan.Err, nil)
	}
	d := c.root()
	if _, unknown := d.(*UnknownDocument); unknown {
		c.scan.Skip()
	} else {
		c.children(contentOf(d))
	}
	c.scan.Epilog()
	if err := c.scan.Err; err != nil {
		return nil, info, syntaxError(err, d)
	}
	if e, ok := d.(*SubscriptionEvent); ok && e.Data == nil {
		e.Data = &UnknownEvent{}
	}
	return d, info, nil
}

// root makes the document that the root element names.
func (c *coder) root() Document {
	name := c.scan.LocalName()
	c.info.Root = name
	switch c.scan.space() {
	case spaceXsi:
	case spaceOther, spaceInstance:
		return &UnknownDocument{Name: name}
	default:
		c.info.Leniencies |= LenientNamespace
	}
	if name == eventRoot {
		return c.eventRoot()
	}
	if right, ok := spellings[name]; ok {
		c.info.Leniencies |= LenientSpelling
		name = right
	}
	if known, ok := documents[name]; ok {
		return fresh(known)
	}
	return &UnknownDocument{Name: name}
}

// Append appends the document in XML, with an XML declaration. Events are
// written with the prefixes that BroadWorks uses, everything else in the
// default namespace. The error says what the schema requires and d lacks, or what is
// set and has no place.
func Append(dst []byte, d Document) ([]byte, error) {
	in, root := contentOf(d), rootOf(d)
	if in.layout == nil {
		return dst, fmt.Errorf("write xsi document: unknown root element %q", root)
	}
	c := &coder{mode: writing, out: append(dst, declaration...), document: root}
	if root == eventRoot {
		c.prefix = "xsi:"
		c.open(eventRoot)
		c.attribute("xmlns:xsi", Namespace)
		c.attribute("xmlns:xsi1", instanceNamespace)
		c.writeType(reflect.TypeOf(d).Elem().Name())
	} else {
		c.open(root)
		c.attribute("xmlns", Namespace)
	}
	if c.body(root, in); c.err != nil {
		return dst, c.err
	}
	return c.out, nil
}

const declaration = `<?xml version="1.0" encoding="UTF-8"?>` + "\n"
