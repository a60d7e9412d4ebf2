package centre

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"time"

	"github.com/holdline/holdline/cmd/bench/traffic/wire"
)

// Mark identifies one copy of an event.
type Mark struct {
	Slot int
	N    uint32        // its place among the device's events, from 1
	Call uint64        // the switch's ID of the first call that it names; 0: none
	Sent time.Duration // since Options.Began
}

const (
	markOpen = "<extensions><privateData><string>"
	markSize = 24
)

func (m Mark) append(buf []byte) []byte {
	raw := binary.BigEndian.AppendUint32(make([]byte, 0, markSize), uint32(m.Slot))
	raw = binary.BigEndian.AppendUint32(raw, m.N)
	raw = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(raw, m.Call), uint64(m.Sent))
	return append(hex.AppendEncode(append(buf, markOpen...), raw), "</string></privateData></extensions>"...)
}

// MarkOf finds the mark of an event. An event that Holdline synthesised has none.
func MarkOf(body []byte) (m Mark, ok bool) {
	var raw [markSize]byte
	i := bytes.LastIndex(body, []byte(markOpen))
	if i < 0 || len(body) < i+len(markOpen)+2*markSize {
		return m, false
	}
	if _, err := hex.Decode(raw[:], body[i+len(markOpen):][:2*markSize]); err != nil {
		return m, false
	}
	be := binary.BigEndian
	return Mark{int(be.Uint32(raw[:])), be.Uint32(raw[4:]), be.Uint64(raw[8:]), time.Duration(be.Uint64(raw[16:]))}, true
}

// form is how a call event names its connection and subject, and whether it names the call's ends.
type form struct {
	root, connection, subject string
	ends                      bool
}

var (
	queued      = form{"QueuedEvent", "queuedConnection", "queue", true}
	diverted    = form{"DivertedEvent", "connection", "divertingDevice", true}
	delivered   = form{"DeliveredEvent", "connection", "alertingDevice", true}
	established = form{"EstablishedEvent", "establishedConnection", "answeringDevice", true}
	originated  = form{"OriginatedEvent", "originatedConnection", "", true}
	held        = form{"HeldEvent", "heldConnection", "holdingDevice", false}
	cleared     = form{"ConnectionClearedEvent", "droppedConnection", "releasingDevice", false}
)

func element(buf []byte, name, text string) []byte {
	return append(append(append(append(append(append(append(buf, '<'), name...), '>'), text...), "</"...), name...), '>')
}

func appendDevice(buf []byte, name, number string) []byte {
	return element(buf, name, "<deviceIdentifier>"+number+"</deviceIdentifier>")
}

func appendConnection(buf []byte, name string, c *call, number string) []byte {
	return element(buf, name, "<callID>"+strconv.FormatUint(c.id, 10)+"</callID><deviceID>"+number+"</deviceID>")
}

// callEvent sends a device's copy of an event about subject.
func (s *Switch) callEvent(to *device, c *call, f form, subject string, more []byte) {
	b := appendConnection(make([]byte, 0, 1024), f.connection, c, subject)
	if f.subject != "" {
		b = appendDevice(b, f.subject, subject)
	}
	if b = append(b, more...); f.ends {
		b = appendDevice(appendDevice(b, "callingDevice", c.calling), "calledDevice", c.called)
	}
	if f.ends && f != originated {
		b = append(b, "<lastRedirectionDevice><notRequired/></lastRedirectionDevice>"...)
	}
	b = element(element(b, "localConnectionInfo", c.stateOf(to)), "cause", "normal")
	s.send(to, f.root, c.id, subject == to.number, wire.AppendLinkage(b, c.id))
}

// transferEvent sends a copy of the transfer of call c from a to b, which retires second.
func (s *Switch) transferEvent(to *device, c, second *call, a, b *device) {
	item := func(old *call, number string) string {
		x := appendConnection(appendConnection(nil, "newConnection", c, number), "oldConnection", old, number)
		return string(element(nil, "connectionListItem", string(element(x, "endpoint", "<deviceID>"+number+"</deviceID>"))))
	}
	x := appendConnection(appendConnection(nil, "primaryOldCall", c, a.number), "secondaryOldCall", second, a.number)
	x = appendDevice(appendDevice(x, "transferringDevice", a.number), "transferredToDevice", b.number)
	x = element(x, "transferredConnections", item(c, c.calling)+item(second, b.number))
	s.send(to, "TransferedEvent", c.id, true, element(element(x, "localConnectionInfo", c.stateOf(to)), "cause", "transfer"))
}

func (s *Switch) agentEvent(a *device, root, state string) {
	a.agent = state
	s.send(a, root, 0, true, element(appendDevice(nil, "agentDevice", a.number), "agentID", a.number))
}

// send marks an event and queues it for each monitor of a device.
func (s *Switch) send(to *device, root string, call uint64, own bool, inside []byte) {
	to.events++
	s.events++
	if own && to.slot < s.o.Desks {
		to.desk = append(to.desk, root)
	}
	if len(to.monitors) == 0 {
		return
	}
	text := string(Mark{to.slot, to.events, call, time.Since(s.o.Began)}.append(inside))
	for l, ref := range to.monitors {
		l.say(wire.EventInvoke, root, "<monitorCrossRefID>"+ref+"</monitorCrossRefID>"+text)
	}
}
