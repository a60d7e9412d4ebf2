package cstalink

import (
	"bufio"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/csta"
)

// After a silence with overdue probes, the next response shows whether the switch has dropped them. A gap
// must precede the events that follow the hang, or those would reach clients without their repair. So the
// reader looks ahead for that response.

const (
	// lookAheadTime and lookAheadBytes bound that. A later response still reveals the gap.
	lookAheadTime  = 500 * time.Millisecond
	lookAheadBytes = 4 << 20
)

// arrival is a frame with the time of its receipt.
type arrival struct {
	csta.Frame
	at time.Time
}

// lookAhead returns the frames from the first after a silence up to the next response, even with an error.
func (c *Conn) lookAhead(r *bufio.Reader, first arrival) (frames []arrival, err error) {
	c.RequestStatus(nil)
	var buf []byte
	for next, size := first, 0; err == nil; next.Frame, next.at, err = c.readFrame(r, &buf) {
		next.Body = slices.Clone(next.Body)
		frames = append(frames, next)
		size += len(next.Body)
		c.silence.Responded(next.at)
		if answered := c.requestOf(next.Frame); answered != nil {
			c.HandleMessage(answered.probe.reportOvertaken)
			break
		}
		if size >= lookAheadBytes || !c.hasInput(r, first.at.Add(lookAheadTime)) {
			break
		}
	}
	return frames, err
}

// requestOf returns the request to which a frame is the response in its turn, or nil.
func (c *Conn) requestOf(f csta.Frame) *request {
	c.wire.mu.Lock()
	r := c.pending[f.InvokeID]
	c.wire.mu.Unlock()
	if r == nil {
		return nil
	}
	m, _, err := c.o.newCutter().Decode(f.Body)
	if err != nil || !isResponse(m.Name()) || exceedsLimit(m) {
		return nil
	}
	return r
}

// hasInput waits for the start of a frame. It leaves a failure of the connection to the next read.
func (c *Conn) hasInput(r *bufio.Reader, deadline time.Time) bool {
	if c.nc.SetReadDeadline(deadline) != nil {
		return false
	}
	_, err := r.Peek(1)
	_ = c.nc.SetReadDeadline(time.Time{})
	return err == nil
}
