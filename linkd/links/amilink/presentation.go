package amilink

import (
	"strings"

	"github.com/holdline/holdline/transport/ami"
)

// Events carry a caller's number even if it is withheld, and do not say that it is. Each connection
// therefore reads a caller's presentation before the first event that shows it to another party.
// The stream waits for the response, for one round trip; the heartbeat bounds that by silent.
const presentationVariable = "CALLERID(num-pres)"

func prohibited(presentation string) bool { return strings.HasPrefix(presentation, "prohib") }

// maxKnownChannels bounds inbox.known, which Hangup events shrink.
const maxKnownChannels = 1 << 16

// inbox keeps Asterisk's messages in order while one of them waits for a presentation. It belongs to
// the reading goroutine.
type inbox struct {
	known   map[string]bool // channels whose presentation was requested, or is not needed
	waiting []*arrival
}

// arrival handles one message; nil until it can.
type arrival struct{ handle func() }

// receive handles a message in turn, after those before it.
func (c *Conn) receive(handle func()) {
	if len(c.inbox.waiting) == 0 {
		c.Hear(handle)
		return
	}
	c.inbox.waiting = append(c.inbox.waiting, &arrival{handle})
}

// receiveEvent is receive for an event, which may need a presentation first.
func (c *Conn) receiveEvent(m *ami.Message) {
	id, shown := c.inbox.newCaller(m), true
	if id == "" && c.mayBeRecorded(m) {
		id, shown = m.Get("Uniqueid"), false
	}
	if id == "" {
		c.receive(func() { c.event(m) })
		return
	}
	a := new(arrival)
	c.inbox.waiting = append(c.inbox.waiting, a)
	answered := func(answer ami.Answer, err error) {
		isNew := m.Event() == "Newchannel"
		unknown := channelGone(err) && (shown || isNew) // an external caller that has hung up may have withheld it
		a.handle = func() {
			if isNew {
				c.event(m) // which produces no fact of an external caller
			}
			if x := c.Picture.Touch(id); x != nil {
				if err == nil && c.names.Follows() {
					x.Withheld = false // the dialplan may have changed an earlier reading
				}
				x.Withheld = x.Withheld || err == nil && prohibited(answer.Response.Get("Value")) || unknown && !x.Phone
			}
			if !isNew {
				c.event(m)
			}
		}
		for len(c.inbox.waiting) > 0 && c.inbox.waiting[0].handle != nil {
			c.Hear(c.inbox.waiting[0].handle)
			c.inbox.waiting = c.inbox.waiting[1:]
		}
	}
	if err := c.client.Ask(ami.NewAction("Getvar", "Channel", id, "Variable", presentationVariable), answered); err != nil {
		answered(ami.Answer{}, err)
	}
}

// mayBeRecorded reports whether an event is the arrival or the answer of a caller that is no DN. Such a
// caller gets a record even if no other party ever sees it.
func (c *Conn) mayBeRecorded(m *ami.Message) bool {
	starts := m.Event() == "Newchannel" && m.Get("Linkedid") == m.Get("Uniqueid")
	answered := m.Event() == "Newstate" && m.Get("ChannelStateDesc") == "Up"
	if !starts && !answered || c.inbox.known[m.Get("Uniqueid")] {
		return false
	}
	endpoint := endpointOf(m.Get("Channel"))
	return endpoint != "" && c.names.Follows() && c.names.DN(endpoint) == ""
}

// newCaller returns the channel that an event shows to another party for the first time; empty: none.
func (b *inbox) newCaller(m *ami.Message) string {
	switch event := m.Event(); {
	case event == "Hangup":
		delete(b.known, m.Get("Uniqueid"))
		return ""
	case event == "DialBegin":
		b.note(m.Get("DestUniqueid"))
	case event != "QueueCallerJoin" && event != "BridgeEnter" && (event != "VarSet" || m.Get("Variable") != stateVariable):
		return ""
	}
	id := m.Get("Uniqueid")
	if b.known[id] || endpointOf(m.Get("Channel")) == "" {
		return ""
	}
	b.note(id)
	return id
}

func (b *inbox) note(id string) {
	if b.known == nil || len(b.known) >= maxKnownChannels {
		b.known = make(map[string]bool)
	}
	b.known[strings.Clone(id)] = true
}
