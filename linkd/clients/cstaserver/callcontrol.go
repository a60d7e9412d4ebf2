package cstaserver

import (
	"errors"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/transport/csta"
	"google.golang.org/protobuf/proto"
)

// callControl puts a request for the switch into the log.
func (c *conn) callControl(invoke uint16, m csta.Message) *csta.ErrorCode {
	read := cstamap.Request
	if c.emulated() {
		read = cstamap.Emulated
	}
	r, s, code := read(m)
	if code != nil {
		return code
	}
	c.aim(r)
	if err := csta.Check(m, csta.Ed6); err != nil {
		return refuse(csta.ErrorOperation, csta.OpAtLeastOneConditionalParameterNotProvided)
	}
	if proto.Size(r) > csta.MaxSend/2 && !c.fits(m) { // else the log would carry it, and no switch take it
		return refuse(csta.ErrorSystemResource, csta.ResourceResourceLimitExceeded)
	}
	c.Session.Control(clients.Request{Invoke: uint32(invoke), Name: m.Name()}, r, s)
	return nil
}

// requestDone answers a request by what became of it at the switch.
func (c *conn) requestDone(invoke uint16, d *fsmpb.RequestDone) {
	if d.Result != fsmpb.OutcomeResult_DONE {
		c.fail(invoke, refuse(csta.ErrorOperation, csta.OpGeneric))
		return
	}
	m := cstamap.Response(d)
	for step := 0; step < 3 && m != nil && len(d.Connections) > 0 && !c.fits(m); step++ {
		// It is done, so that the client must not hear that it failed.
		switch d = proto.CloneOf(d); step {
		case 2:
			d.Connections = nil
		default:
			lean(d.Connections, step > 0)
		}
		m = cstamap.Response(d)
	}
	if m != nil {
		c.send(invoke, m)
	}
}

// fits tells whether a message goes into a frame.
func (c *conn) fits(m csta.Message) bool {
	var long *csta.FrameError
	_, err := csta.AppendMessage(nil, firstInvoke, csta.Declaration, m, c.edition)
	return !errors.As(err, &long)
}
