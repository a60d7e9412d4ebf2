package ciscoserver

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/ged188"
)

// New makes a listener whose clients speak GED-188. They know two addresses, and the cluster has
// three: so each node with a quorum serves.
func New(o Options, d clients.Deps) (*clients.Listener, error) {
	return clients.New("cisco", o.Place, clients.ServeAny, o.Options, d, said, func(c *clients.Conn) clients.Dialect { return newConn(c, &o) })
}

// conn is GED-188's side of a client's connection.
type conn struct {
	*clients.Conn
	reader
	o *Options

	version    ged188.Version // the session's
	phase      phase
	opens      *ged188.OpenReq      // what the client asked for
	since      time.Time            // when that came
	services   uint32               // granted
	peripheral uint32               // the switch's ID
	device     string               // the client's own, if it asked for its events
	online     bool                 // what the client was told of the switch
	own        uint64               // the session's monitor; 0: it has none
	monitors   map[uint64]*monitor  // by cross reference ID
	calls      map[part]begun       // that the client has to do with
	over       map[uint64]*fsm.Call // that were over before the client heard of them
	used       map[uint32]bool      // InvokeIDs of this connection, as long as old answers may come
}

// phase is how far a session has come.
type phase int

const (
	closed  phase = iota
	opening       // OPEN_REQ waits for its answer
	open
	standby // another connection of the client is open, and this one is to take its place
	over    // the client was told to go
)

func newConn(k *clients.Conn, o *Options) *conn {
	k.Unasking, k.Session.Late = true, true // only clients send heartbeats
	k.Resets, k.ReplayMargin = true, o.ReplayMargin
	return &conn{Conn: k, k: k, o: o, monitors: make(map[uint64]*monitor), calls: make(map[part]begun), used: make(map[uint32]bool)}
}

// reader reads the client's messages.
type reader struct {
	k       *clients.Conn
	body    []byte
	version ged188.Version // 0: the client hasn't said it yet
}

// unread is a message that can't be read.
type unread struct {
	t      ged188.Type
	invoke uint32
	err    *ged188.Error
}

// Read implements clients.Dialect.
func (r *reader) Read(from *bufio.Reader) (any, error) {
	t, body, err := ged188.ReadFrame(from, r.body[:0])
	var bad *ged188.Error
	switch {
	case errors.As(err, &bad):
		r.k.Bad("frame", err)
		return nil, fmt.Errorf("%w: %w", clients.ErrBad, err)
	case errors.Is(err, io.ErrUnexpectedEOF):
		r.k.Bad("half a frame", err)
		return nil, clients.ErrGone
	case err != nil:
		return nil, err
	}
	r.body = body
	r.k.Trace.Heard(time.Now(), head(t, body), body)
	if r.version == 0 && t != ged188.TypeOpenReq {
		return unread{t, ged188.InvokeID(body), &ged188.Error{Status: ged188.SessionNotOpen, Text: t.String() + " before OPEN_REQ"}}, nil
	}
	m, err := ged188.Decode(t, body, r.version)
	if errors.As(err, &bad) {
		r.k.Bad(bad.Status.String(), err)
		return unread{t, ged188.InvokeID(body), bad}, nil
	}
	if o, ok := m.Fixed.(*ged188.OpenReq); ok && r.version == 0 {
		r.version = o.VersionNumber
	}
	return m, nil
}

// send tells the client something.
func (c *conn) send(t ged188.Type, fixed any, fields ...ged188.Field) {
	version := c.version
	if version == 0 {
		version = ged188.MinVersion
	}
	out, err := ged188.Append(c.Out, version, t, fixed, fields...)
	if err != nil {
		c.Log.Error("message not sent", "message", t, "error", err)
		return
	}
	c.Out = out
}

// refuse answers a request negatively.
func (c *conn) refuse(invoke uint32, s ged188.Status) {
	c.Count.Errors.WithLabelValues(s.String()).Inc()
	c.send(ged188.TypeFailureConf, &ged188.FailureConf{InvokeID: invoke, Status: s})
}

// statusOf is the status for a request that the kernel or the state refuses.
func statusOf(err error) ged188.Status {
	var refusal *fsm.Refusal
	if !errors.As(err, &refusal) {
		return ged188.ServerOffline
	}
	switch refusal.Value {
	case "securityViolation", "privilegeViolationSpecifiedDevice":
		return ged188.FunctionNotAvailable
	case "invalidDeviceID", "invalidMonitorObject":
		return ged188.InvalidDevice
	case "invalidCallID", "invalidConnectionID":
		return ged188.InvalidCallID
	case "invalidMonitorCrossRefID":
		return ged188.InvalidMonitorID
	case "networkOutOfService":
		return ged188.ServerOffline
	}
	return ged188.UnspecifiedFailure
}
