package xsi

import "reflect"

// EventData is what an event tells: a *CallEvent, a *CallSnapshot and so on,
// or an *UnknownEvent. Events that say the same kind of thing share a struct,
// and their Type tells them apart.
type EventData interface {
	// EventType is the event's name in the schema.
	EventType() EventType
}

// kindOfValue has the rules for a struct some of whose children depend on what it
// is about.
func kindOfValue(v any) kind {
	switch v := v.(type) {
	case EventData:
		return eventTypes[v.EventType()].kind
	case *Service:
		return eventTypes[EventType(v.Name+"Event")].kind
	case *Endpoint:
		return v.kind()
	}
	return nil
}

// UnknownEvent is an event that is not known. Its content was not looked at;
// it can be acknowledged like any other.
type UnknownEvent struct{ Type EventType }

// Unreadable is a type that no server sends. A receiver can give it to an UnknownEvent that takes the place of
// malformed content.
const Unreadable EventType = "(unreadable)"

// EventType is the name that it came with, "" if it had none.
func (e *UnknownEvent) EventType() EventType { return e.Type }

// writeEventData writes the child whose type says what it holds.
func (c *coder) writeEventData(name string, d EventData) {
	t := d.EventType()
	if known := eventTypes[t].data; known == nil || reflect.TypeOf(known) != reflect.TypeOf(d) {
		c.fail("event: %T is the wrong data type for %q", d, t)
		return
	}
	c.open(name)
	c.writeType(string(t))
	c.body(name, contentOf(d))
}

func (c *coder) readEventData() EventData {
	t := EventType(c.readType())
	if schemas, ok := eventSpellings[t]; ok {
		c.info.Leniencies |= LenientSpelling
		t = schemas
	}
	known, ok := eventTypes[t]
	if !ok {
		c.scan.Skip()
		return &UnknownEvent{Type: t}
	}
	d := fresh(known.data)
	c.children(contentOf(d))
	return d
}
