package asterisk

import (
	"slices"
	"strings"

	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
	"github.com/holdline/holdline/transport/ami"
)

// Events carry a caller's number even if it is withheld, and show that only if channelvars in manager.conf
// lists presentationVariable. Otherwise each connection reads a caller's presentation before the first
// event that shows it to another party. The stream waits for the response, for one round trip; the
// heartbeat bounds that by silence.Longest.
const (
	presentationVariable = "CALLERID(num-pres)"
	// savedPresentationVariable has the presentation before FreePBX's inbound route has reset it.
	savedPresentationVariable = "CALLINGNUMPRES_SV"
)

// presentationIn returns the presentation of an event's channel; empty if the event lacks it.
func presentationIn(m *ami.Message) string {
	for _, h := range m.Headers {
		if value, ok := strings.CutPrefix(h.Value, presentationVariable+"="); ok && h.Key == "ChanVariable" {
			return value
		}
	}
	return ""
}

// present takes the presentation that an event shows for its channel, which may be nil.
func (p *pbxModel) present(c *callgraph.Channel, m *ami.Message) {
	if value := p.summaryOf(m).presentation; value != "" {
		p.Present(c, prohibited(value))
	}
}

// mayStartRecord reports whether an event can report a caller although it is no sighting of its channel.
func mayStartRecord(m *ami.Message) bool {
	switch m.Event() {
	case "HangupRequest", "SoftHangupRequest", "Hangup":
		return true
	}
	return m.Event() == "VarSet" && m.Get("Variable") == voicemailVariable
}

func prohibited(presentation string) bool { return strings.HasPrefix(presentation, "prohib") }

// maxKnownChannels bounds callers.known, which Hangup events shrink.
const maxKnownChannels = 1 << 16

// callers finds the events that need a presentation.
type callers struct {
	known map[string]bool // channels whose presentation was requested, or is not needed
}

// presentation is the reading of a channel's presentation.
type presentation struct {
	links []*Conn // that need it
	shown bool    // the event shows the channel to another party

	response *ami.Message // it and err are nil until the reading has ended
	err      error
	saved    *presentation // the reading of savedPresentationVariable; nil if there is none
}

func (p *presentation) isPending() bool {
	return p != nil && (p.response == nil && p.err == nil || p.saved.isPending())
}

// readPresentation requests the presentation of an event's channel; it returns nil if no link needs it.
func (s *server) readPresentation(m *ami.Message, links []*Conn) *presentation {
	shown := s.stream.callers.newCaller(m) != ""
	if !shown {
		links = s.stream.callers.recordedBy(m, links)
	}
	if len(links) == 0 || presentationIn(m) != "" {
		return nil
	}
	p := s.readVariable(m, presentationVariable)
	p.links, p.shown = links, shown
	if !shown { // a route may answer first, and reset it before the reading
		p.saved = s.readVariable(m, savedPresentationVariable)
	}
	return p
}

func (s *server) readVariable(m *ami.Message, name string) *presentation {
	p := new(presentation)
	get := ami.NewAction("Getvar", "Channel", m.Get("Uniqueid"), "Variable", name)
	p.err = s.client.Ask(get, func(a ami.Answer, err error) { p.response, p.err = a.Response, err })
	return p
}

// presentedEvent handles an event with its channel's presentation. The caller must hold the event lock.
func (c *Conn) presentedEvent(m *ami.Message, p *presentation) {
	isNew := m.Event() == "Newchannel"
	if isNew {
		c.event(m) // which produces no fact of an external caller
	}
	switch x := c.Model.Touch(m.Get("Uniqueid")); {
	case x == nil:
	case p.saved != nil && p.saved.err == nil && prohibited(p.saved.response.Get("Value")):
		x.SetWithheld(true)
	case p.err == nil && c.names.Follows(): // the dialplan may have changed an earlier reading
		x.SetWithheld(prohibited(p.response.Get("Value")))
	case p.err == nil:
		x.SetWithheld(x.IsWithheld() || prohibited(p.response.Get("Value")))
	case channelGone(p.err) && (p.shown || isNew) && !x.IsPhone(): // an external caller that has hung up may have withheld it
		x.PresumeWithheld()
	}
	if !isNew {
		c.event(m)
	}
}

// recordedBy returns the links for which an event is the arrival or the answer of a caller that is no DN.
// Such a caller gets a record even if no other party ever sees it.
func (b *callers) recordedBy(m *ami.Message, links []*Conn) []*Conn {
	starts := m.Event() == "Newchannel" && m.Get("Linkedid") == m.Get("Uniqueid")
	answered := m.Event() == "Newstate" && m.Get("ChannelStateDesc") == "Up"
	if !starts && !answered || b.known[m.Get("Uniqueid")] {
		return nil
	}
	endpoint := endpointOf(m.Get("Channel"))
	return slices.DeleteFunc(slices.Clone(links), func(c *Conn) bool { return endpoint == "" || !c.names.Follows() || c.names.DN(endpoint) != "" })
}

// newCaller returns the channel that an event shows to another party for the first time; empty: none.
func (b *callers) newCaller(m *ami.Message) string {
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

func (b *callers) note(id string) {
	if b.known == nil || len(b.known) >= maxKnownChannels {
		b.known = make(map[string]bool)
	}
	b.known[strings.Clone(id)] = true
}
