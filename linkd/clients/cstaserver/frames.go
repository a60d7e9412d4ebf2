package cstaserver

import (
	"errors"
	"strconv"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// Invoke IDs of our own requests. Some clients look an incoming message up by
// its ID among their own requests first; none of those uses 9000 and above.
const (
	firstInvoke  = 9000
	lastInvoke   = 9998
	invokeAccept = 0 // of a SystemStatus that is sent before the client speaks
	// invokeGreeting is that of SystemStatus in BER up to the first normal, as on Panasonic and HiPath.
	// Their clients compare the bytes, or respond with this ID.
	invokeGreeting = 1
)

// send answers a request. What can't be sent becomes an error.
func (c *conn) send(invoke uint16, m csta.Message) {
	err := c.put(invoke, m)
	if err == nil {
		return
	}
	var long *csta.FrameError
	if errors.As(err, &long) || errors.Is(err, cstaber.ErrTooLong) {
		c.fail(invoke, refuse(csta.ErrorSystemResource, csta.ResourceResourceLimitExceeded))
	} else {
		c.fail(invoke, refuse(csta.ErrorOperation, csta.OpGeneric))
	}
}

// put appends a message's frame.
func (c *conn) put(invoke uint16, m csta.Message) (err error) {
	var buf []byte
	if c.serving {
		toClient(c.View(), m)
	}
	if c.ber != nil {
		buf, err = c.ber.Append(c.Out, invoke, m)
	} else {
		buf, err = c.encoder.AppendMessage(c.Out, invoke, csta.Declaration, m, c.edition)
	}
	if err != nil {
		c.Log.Error("message not sent", "message", m.Name(), "error", err)
		return err
	}
	c.Out = buf
	return nil
}

// sendAlone sends a handshake's message in a write of its own: some clients
// take one read for one message then.
func (c *conn) sendAlone(invoke uint16, m csta.Message) {
	c.Alone(func() { c.send(invoke, m) })
}

// request sends a request of ours.
func (c *conn) request(m csta.Message) { _ = c.put(c.nextInvoke(), m) }

func (c *conn) nextInvoke() uint16 {
	if c.invoke < firstInvoke || c.invoke >= lastInvoke {
		c.invoke = firstInvoke - 1
	}
	c.invoke++
	delete(c.relay.waiting, c.invoke)
	return c.invoke
}

// fail answers a request negatively.
func (c *conn) fail(invoke uint16, why *csta.ErrorCode) {
	c.Count.Errors.WithLabelValues(string(why.Category)).Inc()
	c.noteTrialError(invoke, string(why.Value))
	if c.put(invoke, csta.NewError(why.Category, why.Value)) != nil { // not one of the standard's
		_ = c.put(invoke, csta.NewError(csta.ErrorOperation, csta.OpGeneric))
	}
}

// errorCode is what a client is told of a command that failed.
func errorCode(err error) *csta.ErrorCode {
	var refusal *fsm.Refusal
	if errors.As(err, &refusal) && refusal.Category != "" {
		return refuse(csta.ErrorCategory(refusal.Category), csta.ErrorValue(refusal.Value))
	}
	return refuse(csta.ErrorSystemResource, csta.ResourceNetworkOutOfService)
}

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }
