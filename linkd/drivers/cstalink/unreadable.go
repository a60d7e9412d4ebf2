package cstalink

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// A message that is well framed but cannot be read costs only itself:
//
//	event            a gap of its monitor's devices, or of all devices if its monitor is not known
//	routing message  a gap of all devices, unless it is a RouteRequest that can be rejected
//	segment          every segmented response that is under way fails
//	response         its request fails, with an unknown outcome
//	request          it is rejected
//
// The exceptions are the messages that can end the association or its monitors, and the responses that name a new
// monitor or route registration.

// unreadableEvent is the reason for such a gap.
const unreadableEvent = "the switch sent an event that cannot be read"

// skip handles the message that is being dispatched, which cannot be read. name is its root element in XML, if
// that is known. It must be called in turn.
func (c *Conn) skip(invoke uint16, name string, err error) {
	c.noteUnreadable(err)
	if c.ber != nil {
		if !c.rejectBER(err) {
			return
		}
		name = cstaber.NameOf(c.frame)
	}
	unnumbered := invoke == csta.EventInvokeID
	switch {
	case canEndMonitors(name) && (c.ber == nil || unnumbered): // in BER, the switch receives a reject of its request
		c.End(fmt.Errorf("read a %s: %w", name, err))
	case relay.IsNegative(name):
		c.failRequest(invoke)
	case isResponse(name), name == "" && !unnumbered && c.awaitsReference(invoke):
		c.skipResponse(invoke, name, err)
	case name == "SnapshotDeviceData", name == "SnapshotCallData":
		c.failSegmented()
	case name == "":
		c.failSegmented()
		c.reportLostEvent()
	case name == "RouteRequest" && !unnumbered:
		c.rejectXML(invoke)
	case strings.HasSuffix(name, "Event"), relay.IsRouting(name), unnumbered && !relay.IsStandard(name):
		c.reportLostEvent()
	case !unnumbered && isRequest(name):
		c.rejectXML(invoke)
	}
}

// canEndMonitors reports whether a message's loss can leave monitors or registrations dead without a sign. Only a
// new association repairs that.
func canEndMonitors(name string) bool {
	switch name {
	case "SystemStatus", "MonitorStop", "RouteRegisterAbort", "SystemRegisterAbort", "ApplicationSessionTerminated":
		return true
	}
	return false
}

// rejectBER sends the reject that ROSE requires, and reports whether the association continues.
func (c *Conn) rejectBER(err error) bool {
	reject, isROSE := c.ber.AppendRefusal(nil, c.frame)
	if !isROSE {
		c.abort()
		c.End(fmt.Errorf("read an ACSE message: %w", err))
		return false
	}
	if c.Enqueue(driver.PriorityResponse, func() { c.writeFrame("reject", reject) }, nil) > maxControl {
		c.End(fmt.Errorf("the switch is not reading responses: %d are queued", maxControl))
	}
	return true
}

// rejectXML rejects a request, unless rejectBER has done so.
func (c *Conn) rejectXML(invoke uint16) {
	if c.ber == nil {
		c.reply(invoke, csta.NewError(csta.ErrorOperation, csta.OpInvalidParameterValue))
	}
}

// skipResponse handles a response that may be positive. A monitor or route registration whose reference is lost
// cannot be stopped, and each retry would add one. Only the end of the association frees it.
func (c *Conn) skipResponse(invoke uint16, name string, err error) {
	if !c.awaitsReference(invoke) {
		c.failRequest(invoke)
		return
	}
	monitor := c.cutter.MonitorOf(c.frame)
	if name != "MonitorStartResponse" || monitor == "" || invoke == csta.EventInvokeID {
		c.End(fmt.Errorf("read the reference of a new monitor or route registration: %w", err))
		return
	}
	c.frame = nil
	c.response(invoke, &csta.MonitorStartResponse{MonitorCrossRefID: strings.Clone(monitor)})
}

// awaitsReference reports whether the request with an invoke ID starts a monitor or a route registration.
// csta.EventInvokeID stands for an ID that cannot be read, and matches every request.
func (w *wire) awaitsReference(invoke uint16) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	for id, r := range w.pending {
		if id != invoke && invoke != csta.EventInvokeID {
			continue
		}
		if r.service == "MonitorStart" || r.service == "RouteRegister" {
			return true
		}
	}
	return false
}

// failSegmented keeps every segmented response from completing, because any of them may lack a segment. Segments
// need not be numbered. A client receives no further segment, and the link's own snapshots fail.
func (c *Conn) failSegmented() {
	c.handles.releaseAll("serviceCrossRefID")
	for _, take := range c.segments {
		take(&csta.UnknownMessage{Root: "UnreadableSegment"})
	}
}

// failRequest gives a request a response that belongs to no service, and that cannot be relayed.
func (c *Conn) failRequest(invoke uint16) {
	c.frame = nil
	c.response(invoke, &csta.UnknownMessage{Root: "UnreadableResponse"})
}

// reportLostEvent begins the gap for the message that is being dispatched. A monitor that has yet to start, or has
// ended, has no devices and needs none.
func (c *Conn) reportLostEvent() {
	c.lively.Store(true)
	c.snapshots.doubt()
	monitor := c.cutter.MonitorOf(c.frame)
	if monitor == "" {
		c.Emit(driver.ResyncFact("", unreadableEvent))
		return
	}
	for _, device := range c.monitors.Devices(monitor) {
		c.Emit(driver.ResyncFact(device, unreadableEvent))
	}
}

// lostEvent returns the fact that takes the place of a device's unreadable event.
func (w *wire) lostEvent(device string, err error) *fsmpb.Fact {
	w.noteUnreadable(err)
	return driver.ResyncFact(device, unreadableEvent)
}

func (w *wire) noteUnreadable(err error) {
	w.bad(cmp.Or(w.o.Encoding, relay.XML))
	w.unreadableLog.Do(func() { w.log.Warn("skipped an unreadable message from the switch", "error", err) })
}

func (w *wire) bad(reason string) {
	if w.o.BadFrame != nil {
		w.o.BadFrame(reason)
	}
}
