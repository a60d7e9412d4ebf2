package cstaber

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"

	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/lib/iolock"
)

// Bridge is a BER connection that is read and written in the frames of CSTA XML, for simulators
// and test clients. It handles the association itself, and drops messages that the other
// encoding lacks. Bytes that are not an XML message are written unchanged.
type Bridge struct {
	net.Conn
	endpoint *Endpoint
	login    AssociateRequest
	accepts  bool
	rejects  bool

	in      *bufio.Reader
	decoder Decoder
	unread  []byte

	mu         iolock.Mutex
	associated bool
	unwritten  []byte // XML that is incomplete, or waits for the association
	xml        csta.Decoder
}

// Connect makes a Bridge that requests an association on nc.
func Connect(nc net.Conn, e *Endpoint, request AssociateRequest) (*Bridge, error) {
	b := &Bridge{Conn: nc, endpoint: e, in: bufio.NewReader(nc), associated: true}
	request.Versions = cmp.Or(request.Versions, Edition2)
	return b, b.send(&request)
}

// Accept makes a Bridge that waits for an association on nc. If user or password is set, the peer must send both.
func Accept(nc net.Conn, e *Endpoint, user, password string) *Bridge {
	return &Bridge{Conn: nc, endpoint: e, in: bufio.NewReader(nc), accepts: true, login: AssociateRequest{User: user, Password: password}}
}

// Reject makes the Bridge reject the association without a reason. It must precede the first Read.
func (b *Bridge) Reject() { b.rejects = true }

// NetConn returns the underlying connection.
func (b *Bridge) NetConn() net.Conn { return b.Conn }

func (b *Bridge) send(m csta.Message) error {
	frame, err := b.endpoint.Append(nil, 0, m)
	if err == nil {
		_, err = b.Conn.Write(frame)
	}
	return err
}

// Read implements net.Conn.
func (b *Bridge) Read(p []byte) (int, error) {
	for len(b.unread) == 0 {
		if err := b.receive(); err != nil {
			return 0, err
		}
	}
	n := copy(p, b.unread)
	b.unread = b.unread[n:]
	return n, nil
}

func (b *Bridge) receive() error {
	frame, err := b.endpoint.Framing.ReadFrame(b.in, nil)
	if errors.As(err, new(*FrameError)) {
		_ = b.send(new(Abort)) // the connection is over in any case
	}
	if err != nil {
		return err
	}
	invoke, message := b.endpoint.Receive(frame)
	m, err := b.decoder.Decode(message)
	if err != nil {
		refusal, goesOn := b.endpoint.AppendRefusal(nil, message)
		if _, failed := b.Conn.Write(refusal); failed != nil || !goesOn {
			return err
		}
		return nil
	}
	switch m := m.(type) {
	case *AssociateRequest:
		return b.associate(m)
	case *AssociateResponse:
		if m.Result != Accepted {
			return fmt.Errorf("the association was rejected: %s", m.Reason())
		}
		return nil
	case *ReleaseRequest:
		return cmp.Or(b.send(new(ReleaseResponse)), io.EOF)
	case *ReleaseResponse, *Abort:
		return io.EOF
	}
	if b.accepts && !b.associated { // only this goroutine sets it
		_ = b.send(new(Abort))
		return errors.New("the peer sent a request without an association")
	}
	if invoke > csta.EventInvokeID { // an invocation without a response, such as RouteSelect; XML has four digits
		invoke %= csta.EventInvokeID
	}
	if b.unread, err = csta.AppendMessage(nil, invoke, "", m, csta.Ed6); err != nil && b.decoder.strict {
		refusal, _ := b.endpoint.Append(nil, invoke, csta.NewError(csta.ErrorOperation, csta.OpServiceNotSupported))
		_, err = b.Conn.Write(refusal)
		return err
	}
	return nil
}

func (b *Bridge) associate(m *AssociateRequest) error {
	response := &AssociateResponse{Versions: m.Versions.Select(), OldForm: m.OldForm}
	if response.Versions == 0 {
		response.Result, response.Diagnostic = RejectedPermanent, ContextNotSupported
	} else if b.rejects {
		response.Result, response.Diagnostic = RejectedPermanent, NoReason
	} else if b.login.User+b.login.Password != "" && (m.User != b.login.User || m.Password != b.login.Password) {
		response.Result, response.Diagnostic = RejectedPermanent, AuthenticationFailure
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.send(response); err != nil || response.Result != Accepted {
		return cmp.Or(err, fmt.Errorf("association rejected: %s", response.Reason()))
	}
	b.associated = true
	return b.flush()
}

// Write implements net.Conn.
func (b *Bridge) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.unwritten = append(b.unwritten, p...)
	if err := b.flush(); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (b *Bridge) flush() error {
	var out []byte
	for b.associated && len(b.unwritten) >= csta.HeaderLen {
		size := int(binary.BigEndian.Uint16(b.unwritten[2:]))
		if b.unwritten[0]|b.unwritten[1] != 0 || size < csta.HeaderLen {
			size = len(b.unwritten)
		} else if size > len(b.unwritten) {
			break
		}
		out = b.convert(out, b.unwritten[:size])
		b.unwritten = b.unwritten[size:]
	}
	if len(out) == 0 {
		return nil
	}
	_, err := b.Conn.Write(out)
	return err
}

func (b *Bridge) convert(out, frame []byte) []byte {
	f, err := csta.ReadFrame(bufio.NewReaderSize(bytes.NewReader(frame), csta.HeaderLen), nil, 0)
	if err != nil {
		return append(out, frame...)
	}
	m, _, err := b.xml.Decode(f.Body)
	if err != nil {
		return append(out, frame...)
	}
	out, _ = b.endpoint.Append(out, f.InvokeID, m)
	return out
}
