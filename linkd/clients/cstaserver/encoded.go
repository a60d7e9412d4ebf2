package cstaserver

import (
	"cmp"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
	"google.golang.org/protobuf/proto"
)

// How much an Events keeps: clients that keep up are a few milliseconds apart.
const (
	eventsKept = 4096    // events
	octetsKept = 8 << 20 // octets
	eventCosts = 256     // octets, more than an event takes beside its XML
)

// Events keeps BER as two further editions: with devices named by digits, and by numbers.
const (
	berDigits = csta.Ed6 + 1 + iota
	berNumbers
)

// editionOf gives the edition under which a connection's events are kept.
func editionOf(ed csta.Edition, ber *cstaber.Endpoint) csta.Edition {
	switch {
	case ber == nil:
		return ed
	case ber.DeviceNumbers:
		return berNumbers
	}
	return berDigits
}

// Events has the newest events as they go out, for all clients of a node: an
// event is encoded once for each edition, when the first client hears it, and
// copied for the others. A client that lags so far that its events are no longer
// kept encodes them for itself and takes nothing from the others.
type Events struct {
	mu       sync.RWMutex // held while an event is encoded, never while one is sent
	editions [berNumbers - csta.Ed3 + 1]map[*fsm.Record]*encoded
	encoder  csta.Encoder
	kept     []*encoded // the one that was encoded first in front
	octets   int
	view     atomic.Pointer[func() *fsm.State] // gives the clients' call IDs
	floor    fsm.Position                      // of the newest record that was dropped
}

// encoded is an event of one edition.
type encoded struct {
	record  *fsm.Record
	edition csta.Edition
	view    *func() *fsm.State // see Events
	name    string             // of the event
	xml     *csta.EventXML     // nil: CSTA has no event for it, or it can't be sent
	ber     *cstaber.Event     // in place of xml
	err     error              // why it can't be sent, or not with all that it carries
}

// of gives a record's event, and whether it was encoded for this call.
func (s *Events) of(r *fsm.Record, ed csta.Edition) (e *encoded, first bool) {
	s.mu.RLock()
	e = s.editions[ed-csta.Ed3][r]
	s.mu.RUnlock()
	if e != nil {
		return e, false
	}
	if e, first = s.share(r, ed); e == nil {
		return s.encode(new(csta.Encoder), r, ed), true
	}
	return e, first
}

// share encodes an event for all; nil if it is too old for that.
func (s *Events) share(r *fsm.Record, ed csta.Edition) (e *encoded, first bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	events := &s.editions[ed-csta.Ed3]
	if e := (*events)[r]; e != nil {
		return e, false
	}
	if !s.floor.Before(fsm.PositionOf(r.Position)) {
		return nil, false
	}
	e = s.encode(&s.encoder, r, ed)
	s.octets += e.size()
	for len(s.kept) == eventsKept || s.octets > octetsKept && len(s.kept) > 0 {
		s.drop()
	}
	s.kept = append(s.kept, e)
	if *events == nil {
		*events = make(map[*fsm.Record]*encoded)
	}
	(*events)[r] = e
	return e, true
}

// drop forgets the event that was encoded first.
func (s *Events) drop() {
	e := s.kept[0]
	s.kept[0], s.kept = nil, s.kept[1:]
	s.octets -= e.size()
	delete(s.editions[e.edition-csta.Ed3], e.record)
	if at := fsm.PositionOf(e.record.Position); s.floor.Before(at) {
		s.floor = at
	}
}

// size is what an event takes, in octets.
func (e *encoded) size() int {
	switch {
	case e.ber != nil:
		return eventCosts + e.ber.Len()
	case e.xml != nil:
		return eventCosts + e.xml.Len("", "")
	}
	return eventCosts
}

func (e *encoded) sendable() bool { return e.xml != nil || e.ber != nil }

// appendFrame appends one monitor's copy of a sendable event.
func (e *encoded) appendFrame(dst []byte, ber *cstaber.Endpoint, monitor string, state csta.LocalConnectionState, own bool) ([]byte, error) {
	if ber != nil {
		return ber.AppendEvent(dst, e.ber, monitor, state)
	}
	return e.xml.AppendFrame(dst, monitor, state, own)
}

// Tell implements clients.Dialect.
func (c *conn) Tell(r *fsm.Record, to []clients.Hearer) (n int) {
	if k := r.GetRelayed(); k.GetVerbatim() != nil {
		return c.relayEvent(k, to)
	}
	if k := r.GetCall(); k.GetCollected() != nil {
		return c.tellCollected(k, to)
	}
	e := c.encode(r)
	if !e.sendable() {
		c.reportUnsent(e.err)
		return 0
	}
	for _, h := range to {
		own := h.Monitor.Device != "" && h.Monitor.Device == r.GetCall().GetServicesOf()
		out, err := e.appendFrame(c.Out, c.ber, h.Monitor.ID, cstamap.LocalState(h.State), own)
		if err != nil {
			c.Log.Error("event not sent", "position", fsm.PositionOf(r.Position), "monitor", h.Monitor.Xref, "error", err)
			c.reportUnsent(err)
			continue
		}
		c.Out = out
		n++
	}
	return n
}

// reportUnsent sends messagesLost in the place of an event that could not be written. err may be nil. An event that
// the client's encoding does not have is no loss.
func (c *conn) reportUnsent(err error) {
	if err != nil && !errors.Is(err, cstaber.ErrNotCarried) {
		c.TellStatus(fsm.StatusMessagesLost)
	}
}

// encode gives a record as an event, which was encoded for the first client that received it.
func (c *conn) encode(r *fsm.Record) *encoded {
	e, first := c.events.of(r, editionOf(c.edition, c.ber))
	if !first {
		return e
	}
	c.Count.Encoded.Inc()
	switch {
	case e.err == nil:
	case !e.sendable():
		c.Log.Error("event not sent", "position", fsm.PositionOf(r.Position), "event", e.name, "error", e.err)
	default:
		c.Count.Cut.Inc()
		c.Log.Warn("event too long for a frame: sent without some of its data", "position", fsm.PositionOf(r.Position), "event", e.name, "error", e.err)
	}
	return e
}

// encode gives a record as an event. A call's event leaves out what makes it too
// long for a frame, or can't be written.
func (s *Events) encode(enc *csta.Encoder, r *fsm.Record, ed csta.Edition) *encoded {
	e := &encoded{record: r, edition: ed, view: s.view.Load()}
	if k := cmp.Or(r.GetCall(), r.GetRelayed().GetRebuilt()); k != nil {
		e.call(enc, k)
	} else if k := r.GetRelayed().GetAgent(); k != nil {
		e.err = e.message(enc, cstamap.Event(&fsm.Record{Kind: &fsmpb.Record_Agent{Agent: k}}))
	} else {
		e.err = e.message(enc, cstamap.Event(r))
	}
	return e
}

func (e *encoded) message(enc *csta.Encoder, m csta.Message) (err error) {
	if m == nil {
		return nil
	}
	if e.view != nil {
		toClient((*e.view)(), m)
	}
	if e.name = m.Name(); e.edition >= berDigits {
		e.ber, err = cstaber.NewEvent(m, e.edition == berNumbers)
	} else {
		e.xml, err = enc.EventXML(csta.Declaration, m, e.edition)
	}
	return err
}

// call tries until the event can be sent. The first error is the one to tell: it
// says what was wrong with the event as it was.
func (e *encoded) call(enc *csta.Encoder, change *fsmpb.CallChange) {
	for try := 0; ; try++ {
		err := e.message(enc, cstamap.CallEvent(change))
		if xml := e.xml; xml != nil && csta.HeaderLen+xml.Len(longestXref, csta.StateConnected) > csta.MaxSend {
			err = &csta.FrameError{Reason: csta.FrameLong, Length: csta.HeaderLen + xml.Len(longestXref, csta.StateConnected)}
		}
		if e.ber != nil && e.ber.Len() > csta.MaxSend {
			err = cstaber.ErrTooLong
		}
		if err == nil {
			return
		}
		e.xml, e.ber = nil, nil
		if try == 0 {
			e.err = err
			change = proto.CloneOf(change)
		}
		if !shorter(change) {
			return
		}
	}
}

// longestXref is the longest monitorCrossRefID.
const longestXref = "18446744073709551615"

// shorter takes from an event what is too much for a frame: first what says
// nothing new, then what is private, user data, correlator data, and at last the
// endpoints of a connection list. It reports whether there was something.
func shorter(c *fsmpb.CallChange) bool {
	switch {
	case lean(c.Connections, false):
	case c.Private != nil || c.Linkage != "" || c.Services != "":
		c.Private, c.Linkage, c.Services = nil, "", ""
	case c.Attached:
		c.Attached = false
	case c.Data.GetUserData() != nil:
		c.Data.UserData = nil
	case c.Data.GetCorrelator() != nil:
		c.Data.Correlator = nil
	case lean(c.Connections, true):
	default:
		return false
	}
	return true
}

// lean takes from a connection list the old connections whose name stays, and
// also the endpoints if these are to go. It reports whether there were some.
func lean(list []*fsmpb.NewConnection, endpoints bool) (some bool) {
	for _, n := range list {
		if n.OldCall != 0 && n.OldCall == n.Call && n.OldDevice == n.Device {
			n.OldCall, n.OldDevice, some = 0, "", true
		}
		if endpoints && n.Endpoint != nil {
			n.Endpoint, some = nil, true
		}
	}
	return some
}
