package cstaserver

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// New makes a listener whose clients speak CSTA. The events are those of all of the node's
// listeners.
func New(o Options, d clients.Deps, events *Events) (*clients.Listener, error) {
	events.view.Store(new(func() *fsm.State { return d.Replica.View() }))
	return clients.New("csta", o.Place, o.Serve, o.Options, d, said(&o, events), func(c *clients.Conn) clients.Dialect { return newConn(c, &o, events) })
}

// conn is CSTA's side of a client's connection.
type conn struct {
	*clients.Conn
	reader
	o       *Options
	events  *Events
	encoder csta.Encoder

	edition csta.Edition
	fixed   bool   // edition comes from the client
	begun   bool   // a message of the client came
	asked   bool   // one that asks for an association came
	proof   uint16 // its answer to this request shows that it stayed; 0 = not asked yet
	invoke  uint16 // of our last request
	minted  uint64 // sysStatRegisterIDs and serviceCrossRefIDs

	associated bool // with ACSE; only for BER
	greeted    bool // it has had the status normal
	serving    bool // Begin has run, so there is a state to read
	released   bool // that association has had its last message

	register    []register
	application application
	relay       relaying
	// onTrial has the service of each request that was sent during a trial, by invoke ID.
	onTrial map[uint16]string
}

func newConn(k *clients.Conn, o *Options, events *Events) *conn {
	c := &conn{Conn: k, k: k, o: o, events: events}
	c.application.c = c
	c.speak(o.Edition)
	if c.ber = relay.Endpoint(o.Encoding, o.Framing, o.DeviceIDs); c.ber != nil {
		c.relay.writer.BER = c.ber
		c.speak(csta.Ed6) // it has all that ECMA-285 has
	}
	return c
}

// speak sets the edition in which the client is spoken to.
func (c *conn) speak(ed csta.Edition) { c.edition, c.Session.Edition = ed, uint32(ed) }

// inbound is a message of the client.
type inbound struct {
	invoke uint16
	msg    csta.Message
	info   csta.Info
	body   []byte
	// longestText is the length of the longest decoded text in XML, and 0 in BER.
	longestText int
}

// reader reads the client's frames.
type reader struct {
	k       *clients.Conn
	body    []byte
	decoder relay.Decoder
	ber     *cstaber.Endpoint // nil: the client speaks XML
	hasRead bool
}

// Read implements clients.Dialect.
func (r *reader) Read(from *bufio.Reader) (any, error) {
	if !r.hasRead {
		r.hasRead = true
		return r.readFirst(from)
	}
	if r.ber != nil {
		return r.readBER(from)
	}
	f, err := csta.ReadFrame(from, r.body[:0], csta.MaxFrame)
	if err != nil && !csta.IsNotXML(err) {
		return nil, r.failure(err)
	}
	r.body = f.Body
	head := f.Header()
	r.k.Trace.Heard(time.Now(), head[:], f.Body)
	if err != nil {
		r.k.Bad("not XML", err)
		return malformedXML{invoke: f.InvokeID}, nil
	}
	m, info, err := r.decoder.Decode(f.Body)
	if err != nil {
		r.k.Bad("not well-formed", err)
		return malformedXML{f.InvokeID, info.Root}, nil
	}
	return r.received(inbound{f.InvokeID, m, info, bytes.Clone(f.Body), r.decoder.LongestText()}), nil
}

// malformedXML is a message that could not be read. root is its name, if that is known.
type malformedXML struct {
	invoke uint16
	root   string
}

// reject responds to a malformed request. The association continues.
func (c *conn) reject(m malformedXML) {
	if m.invoke != csta.EventInvokeID && !isResponse(&csta.UnknownMessage{Root: m.root}) && m.root != "CSTAErrorCode" {
		c.fail(m.invoke, refuse(csta.ErrorOperation, csta.OpInvalidParameterValue))
	}
}

// received reports a response to SystemStatus. A negative one also shows that the client read it.
func (r *reader) received(in inbound) inbound {
	switch in.msg.(type) {
	case *csta.SystemStatusResponse, *csta.CSTAErrorCode:
		r.k.Responded(uint32(in.invoke))
	}
	return in
}

// failure sorts why no frame came.
func (r *reader) failure(err error) error {
	var bad *csta.FrameError
	switch {
	case errors.As(err, &bad):
		reason := map[csta.FrameReason]string{
			csta.FrameFormat: "format indicator", csta.FrameShort: "short length", csta.FrameLong: "long frame",
			csta.FrameInvokeID: "invoke ID",
		}[bad.Reason]
		r.k.Bad(reason, relay.ExplainFrame(err))
		return fmt.Errorf("%w: %w", clients.ErrBad, err)
	case errors.Is(err, io.ErrUnexpectedEOF):
		r.k.Bad("half a frame", err)
		return clients.ErrGone
	}
	return err
}
