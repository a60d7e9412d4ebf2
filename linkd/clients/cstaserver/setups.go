package cstaserver

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/drivers/cstamap/relay"
	"google.golang.org/protobuf/proto"
)

// What a client sets up at the switch ends with the link's association. The connection therefore keeps
// each such request, and on a new link either repeats it or tells the client that it has ended.
// relay.Setup says which.

const (
	// maxSetups and maxSetupBytes bound what one connection keeps. Beyond them, a change of the link ends it.
	maxSetups     = 8192
	maxSetupBytes = 8 << 20
	// repeatWindow is how many repeated requests await their responses at once.
	repeatWindow = 64
)

// setup is one request of the client that has set something up.
type setup struct {
	kind    *relay.Setup
	request *fsmpb.Request
	body    []byte
	device  string

	started bool   // the client has had its positive response
	ref     string // the client's value of kind.Ref
	now     string // the switch's
	pending bool   // a request waits for its response
	lost    bool   // the link has changed since the last request
}

// stopping is a request that ends set-ups, if it succeeds.
type stopping struct {
	setups []*setup
	ref    string // that it has for the switch
}

// noteSetup follows a relayed request that starts or stops a set-up. in is the request as the client wrote it.
func (c *conn) noteSetup(in inbound, asked *clients.Request, r *fsmpb.Request, body []byte) {
	kind := relay.SetupOf(asked.Name)
	if kind == nil || kind.Renewal == relay.ByLink || kind.Option != "" && c.switchOption(kind.Option) != "true" {
		return
	}
	s := &setup{kind: kind, device: kind.Device(in.body), pending: true}
	if asked.Name == kind.Stop {
		ref := relay.HandleOf(r.Relay.Handles, kind.Ref)
		other := func(o *setup) bool { return o.kind != kind || o.device != s.device || o.now != ref }
		asked.Asked = &stopping{slices.DeleteFunc(slices.Clone(c.relay.setups), other), ref}
		return
	}
	if kind.Renewal == relay.Repeated {
		s.request, s.body = proto.CloneOf(r), body
	}
	size := len(s.body)
	for _, o := range c.relay.setups {
		size += len(o.body)
	}
	if len(c.relay.setups) >= maxSetups || size > maxSetupBytes {
		c.relay.forgotten = kind
		return
	}
	asked.Asked, c.relay.setups = s, append(c.relay.setups, s)
}

func (c *conn) dropSetups(which func(*setup) bool) {
	c.relay.setups = slices.DeleteFunc(c.relay.setups, which)
}

// noteSetupEvent forgets a set-up that the switch has ended with an event, so that it is not repeated.
func (c *conn) noteSetupEvent(e *fsmpb.RelayedEvent) {
	c.dropSetups(func(s *setup) bool {
		return s.started && s.kind.Ended != "" && s.kind.Ended == e.Name && strings.EqualFold(s.device, e.Device)
	})
}

// LinkChanged implements clients.Relayer.
func (c *conn) LinkChanged() {
	if c.relay.waiting = nil; c.relay.forgotten != nil {
		c.endSetup(&setup{kind: c.relay.forgotten})
	}
	for _, s := range slices.Clone(c.relay.setups) {
		if s.lost = true; s.started && s.kind.Renewal == relay.Never {
			c.endSetup(s)
		}
	}
	c.repeatSetups()
}

// repeatSetups repeats the requests of lost set-ups, in their order, if there is a link.
func (c *conn) repeatSetups() {
	if sw, _ := c.View().Switch(c.o.Switch); !sw.GetLinkUp() {
		return
	}
	var due []*setup
	room := repeatWindow
	for _, s := range c.relay.setups {
		if s.pending && s.started {
			room--
		} else if s.lost && s.started {
			due = append(due, s)
		}
	}
	due = due[:max(0, min(room, len(due)))]
	for _, s := range due { // first, because a rejection comes back at once
		s.pending, s.lost = true, false
	}
	for _, s := range due {
		c.Session.Relay(clients.Command{
			Name: s.kind.Start, Asked: s,
			Ask: &fsmpb.ClientCommand{Body: &fsmpb.ClientCommand_Request{Request: proto.CloneOf(s.request)}},
		}, s.body)
	}
}

// setupAnswered takes the outcome of a request that starts or stops a set-up; k is nil if it was never committed.
// It reports whether the request was a repetition, whose response the client does not expect.
func (c *conn) setupAnswered(r clients.Request, k *fsmpb.Reply) (repetition bool) {
	if stop, ok := r.Asked.(*stopping); ok && k != nil && k.Category == "" {
		c.stopped(stop)
	}
	s, ok := r.Asked.(*setup)
	if !ok {
		return false
	}
	var ref string
	var accepted bool
	if v := k.GetDone().GetVerbatim(); v != nil && k.Category == "" {
		ref, accepted = s.kind.Accepted(v.Text, c.valuesOf(v, relay.Values{}))
	}
	repetition, s.pending = s.started, false
	switch {
	case !slices.Contains(c.relay.setups, s): // the client has stopped it
		if s.kind.Ref == relay.RecordsRef {
			c.stopSuperseded(ref)
		}
	case accepted && repetition: // responses and changes of the link come in log order
		s.now, s.lost = ref, false
	case accepted:
		c.dropSetups(func(o *setup) bool { return o.started && o.kind == s.kind && o.device == s.device && o.now == ref })
		s.started, s.ref, s.now, s.lost = true, ref, ref, false
	case !repetition:
		c.dropSetups(func(o *setup) bool { return o == s })
	case !s.lost:
		c.endSetup(s)
	}
	if repetition {
		c.repeatSetups()
	}
	return repetition
}

// stopped forgets the set-ups that the client has ended.
func (c *conn) stopped(stop *stopping) {
	c.dropSetups(func(o *setup) bool { return slices.Contains(stop.setups, o) })
	for _, s := range stop.setups {
		if s.kind.Ref == relay.RecordsRef && s.now != stop.ref { // it was repeated meanwhile
			c.stopSuperseded(s.now)
		}
	}
}

// endSetup tells the client that a set-up has ended.
func (c *conn) endSetup(s *setup) {
	if s.kind.Notice == "" || s.ref == "" {
		c.relay.setups = nil
		c.End(fmt.Errorf("%w: %s", clients.ErrSetupEnded, s.kind.Start))
		return
	}
	c.dropSetups(func(o *setup) bool { return o == s })
	_ = c.putTemplate(c.nextInvoke(), c.relay.writer.Notice(s.kind.Notice, s.kind.Ref), relay.Values{Edition: c.edition, Registration: s.ref}) // it logs a failure
}
