package cstalink

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// read handles the switch's frames in order until the connection is over. There is no marker by which to find the
// next frame, so wrong framing ends the connection.
func (c *Conn) read() {
	r := bufio.NewReaderSize(&c.reader, 64<<10)
	var buf []byte
	decoder := c.o.newCutter()
	for c.Err() == nil {
		f, now, err := c.readFrame(r, &buf)
		if err != nil {
			c.End(c.readError(err))
			return
		}
		c.understood.Store(true)
		frames := []arrival{{f, now}}
		mayFollowHang := c.hasOverdue.Load() && c.silence.IsSilent()
		c.silence.Responded(now)
		if mayFollowHang {
			frames, err = c.lookAhead(r, frames[0])
		}
		for i := 0; i < len(frames) && c.Err() == nil; i++ {
			buffered := c.handleFrame(frames[i], decoder)
			c.reader.deferred = buffered && r.Buffered() == 0
		}
		if err != nil {
			c.End(c.readError(err))
		}
	}
}

// handleFrame reports whether the frame was an event that the sink has buffered unparsed.
func (c *Conn) handleFrame(f arrival, decoder *relay.Cutter) (buffered bool) {
	ref, sum, isEvent := relay.SumEvent(f.Body)
	if isEvent && c.emitRaw(ref, driver.RawEvent{At: f.at, Sum: sum, Text: f.Body, Parser: &c.late}) {
		return true
	}
	m, info, err := decoder.Decode(f.Body)
	if err == nil && c.acse(m) {
		return false
	}
	c.HandleMessage(func() {
		others := c.cutter
		c.frame, c.cutter = f.Body, decoder // which has parsed this frame
		defer func() { c.cutter = others }()
		if err != nil {
			c.skip(f.InvokeID, info.Root, err)
		} else if !c.vendorsResponse(f.InvokeID, m) && !c.relayOther(f.InvokeID, m, sum) {
			c.dispatch(f.InvokeID, m, info, sum)
		}
	})
	return false
}

// emitRaw offers an unparsed event to the sink, unless the driver itself needs its content.
func (c *Conn) emitRaw(ref string, u driver.RawEvent) (taken bool) {
	c.HandleMessage(func() {
		if devices := c.monitors.Devices(ref); len(devices) == 1 {
			u.Device = devices[0]
			taken = c.EmitRaw(u)
		}
	})
	if taken {
		c.lively.Store(true)
	}
	return taken
}

// lateReader reads events that were taken unread. Its cutter is its own: the sink has them read
// on any goroutine.
type lateReader struct {
	c      *Conn
	cutter *relay.Cutter
}

// Parse implements driver.Reader.
func (r *lateReader) Parse(device string, text []byte) *fsmpb.Fact {
	m, _, err := r.cutter.Decode(text)
	if err != nil {
		return r.c.lostEvent(device, err)
	}
	return r.c.eventFact(r.cutter, m, text, device)
}

func (c *Conn) readError(err error) error {
	var frame *csta.FrameError
	switch {
	case errors.As(err, &frame):
		c.bad("frame")
	case errors.Is(err, io.ErrUnexpectedEOF):
		c.bad("half frame")
	case errors.Is(err, io.EOF):
		return errors.New("the switch closed the connection")
	}
	return fmt.Errorf("read a frame: %w", err)
}

// dispatch deals with one message. The kind of the message decides, not its
// invoke ID: the two directions count for themselves, and some peers mix them up.
func (c *Conn) dispatch(invoke uint16, m csta.Message, info csta.Info, sum uint32) {
	c.edition.observe(info.Edition, m)
	if e, ok := m.(csta.Event); ok {
		c.lively.Store(true)
		c.event(*e.Monitor(), m, sum)
		return
	}
	switch m := m.(type) {
	case *csta.SystemStatus:
		c.reply(invoke, new(csta.SystemStatusResponse))
		c.setStatus(string(m.SystemStatus))
	case *csta.RequestSystemStatus:
		c.reply(invoke, &csta.RequestSystemStatusResponse{SystemStatus: csta.StatusNormal})
	case *csta.SystemRegisterAbort:
		c.registerAgain()
	case *csta.ApplicationSessionTerminated:
		c.End(ErrTerminated)
	case *csta.MonitorStop:
		c.monitors.ended(invoke, m)
	case *csta.SnapshotDeviceData:
		c.segment(m.ServiceCrossRefID, m)
	case *csta.SnapshotCallData:
		c.segment(m.ServiceCrossRefID, m)
	case *csta.RouteRequest:
		c.routers.request(m)
	case *csta.ReRoute:
		again := &fsmpb.RouteEnded{SwitchRoute: strings.Clone(m.CrossRefIdentifier), Reroute: true}
		if m.ReplyTimeout != nil {
			again.ReplyTimeoutMs = cstamap.Small(*m.ReplyTimeout)
		}
		c.Emit(c.verbatim(routeFact(again)))
	case *csta.RouteUsed:
		c.Emit(c.verbatim(routeFact(&fsmpb.RouteEnded{
			SwitchRoute: strings.Clone(m.CrossRefIdentifier), Used: cstamap.Party(m.RouteUsed), IsUsed: true,
		})))
	case *csta.RouteEnd:
		c.routers.end(m)
	case *csta.RouteRegisterAbort:
		c.routers.abort(m)
	default:
		c.answer(invoke, m)
	}
}

// answer deals with what must be an answer to a request of ours, and refuses
// what is a request that nobody knows.
func (c *Conn) answer(invoke uint16, m csta.Message) {
	if isResponse(m.Name()) {
		c.response(invoke, m)
		return
	}
	if !c.needsResponse(m) {
		return
	}
	c.strange(m.Name())
	if invoke != csta.EventInvokeID && (c.ber != nil || isRequest(m.Name())) {
		c.reply(invoke, csta.NewError(csta.ErrorOperation, csta.OpServiceNotSupported))
	}
}

// needsResponse reports whether a request of the switch is rejected if no client responds. An Escape
// that nobody registered for is a heartbeat, a notice or a linked reply.
func (c *Conn) needsResponse(m csta.Message) bool {
	if escape, ok := m.(*csta.Escape); ok && escape.EscapeRegisterID == "" {
		return false
	}
	return c.o.ClientResponses != "optional"
}

// response gives a response to the request that waits for it.
func (c *Conn) response(invoke uint16, m csta.Message) {
	r := c.take(invoke)
	if _, refused := m.(*csta.CSTAErrorCode); refused && r != nil {
		c.sessionDevices.forget(r.devices) // perhaps the switch has dropped them
	}
	if r == nil {
		c.strange(m.Name())
	} else if !r.expired {
		if retried := c.retry(r, m); !retried {
			r.answered(m, nil)
		}
	} else if r.late != nil {
		r.late(m)
	}
	if r != nil && r.collision != nil {
		c.wasRequest(invoke, r.collision)
	}
}

func isResponse(name string) bool {
	return strings.HasSuffix(name, "Response") || strings.HasSuffix(name, "ErrorCode")
}

// isRequest tells requests from answers and events by their element's name.
func isRequest(name string) bool {
	ends := []string{"Response", "Event", "Data", "Info", "ErrorCode"}
	return !slices.ContainsFunc(ends, func(end string) bool { return strings.HasSuffix(name, end) })
}
