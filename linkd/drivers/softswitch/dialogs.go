package softswitch

import (
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// A call between two of a switch's separate servers has the same SIP Call-ID on both. Every connection takes
// the Call-IDs that events show, and queries the others, because a channel can end during a failover.
// No event waits for a query.

// dialog is what a connection knows of one leg.
type dialog struct {
	channel  string
	leg      uint64
	id       uint64    // a hash of the Call-ID, which can contain a number or an address; 0: unknown
	declared bool      // it leads to another server of the switch
	queried  bool      // the query has been sent
	reported bool      // a fact of this link has had the leg since the link became active
	seen     time.Time // when the channel was last known to exist
}

// dialogs implements callgraph.Dialogs.
type dialogs struct {
	server       string
	byLeg        map[uint64]*dialog
	read, learnt func(*dialog)
}

func hashOf(text string) uint64 {
	sum := sha256.Sum256([]byte(text))
	return binary.BigEndian.Uint64(sum[:])
}

func (s *dialogs) of(channel string) *dialog {
	leg := hashOf(s.server + " " + channel)
	if s.byLeg[leg] == nil {
		s.byLeg[leg] = &dialog{channel: channel, leg: leg, seen: time.Now()}
	}
	return s.byLeg[leg]
}

func (s *dialogs) Leg(channel string) uint64 { return s.of(channel).leg }

func (s *dialogs) Expect(channel string) { s.read(s.of(channel)) }

func (s *dialogs) Declare(channel string) { s.of(channel).declared = true }

func (s *dialogs) Learn(channel, callID string) {
	if d := s.of(channel); d.id == 0 && callID != "" {
		d.id = hashOf(callID)
		s.learnt(d)
	}
}

// readDialog queries the Call-ID of a live channel, once.
func (c *Conn[E, L, P]) readDialog(d *dialog) {
	if d.id != 0 || d.queried || c.graph().Channels[d.channel] == nil {
		return
	}
	d.queried = true
	c.Go(func() {
		callID := c.pbx.ReadCallID(d.channel)
		c.WithEventLock(func() { c.dialogs.Learn(d.channel, callID) })
	})
}

// reportDialog sends a dialog that has become known, if its leg was sent without it.
func (c *Conn[E, L, P]) reportDialog(d *dialog) {
	if c.Sink != nil && d.reported {
		c.Emit(dialogFact(&fsmpb.SipDialog{Channel: d.leg, Id: d.id}))
	}
}

func dialogFact(d *fsmpb.SipDialog) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Dialog{Dialog: d}}
}

// completeLegs adds the known dialogs to the legs of a fact that is about to be sent, and queries the others.
func (c *Conn[E, L, P]) completeLegs(f *fsmpb.Fact) {
	legs := f.GetCall().GetCourse().GetLegs()
	if leg := f.GetDialog(); leg != nil {
		legs = []*fsmpb.SipDialog{leg}
	}
	for _, leg := range legs {
		if d := c.dialogs.byLeg[leg.Channel]; d != nil {
			leg.Id, leg.Declared = d.id, d.declared
			d.reported = true
			c.readDialog(d)
		}
	}
}

// restartDialogs follows the backlog of a link that has become active. Its predecessor may have committed a
// leg without the dialog, so the legs of all live calls are sent again.
func (c *Conn[E, L, P]) restartDialogs() {
	if c.dialogs == nil {
		return
	}
	for _, d := range c.dialogs.byLeg {
		d.reported = false
	}
	c.reviewDialogs()
}

// reviewDialogs sends the legs that no event has brought, and forgets those that no kept fact can have.
func (c *Conn[E, L, P]) reviewDialogs() {
	if c.dialogs == nil {
		return
	}
	g, now := c.graph(), time.Now()
	for leg, d := range c.dialogs.byLeg {
		if g.Channels[d.channel] != nil {
			d.seen = now
		} else if now.Sub(d.seen) > keepFor {
			delete(c.dialogs.byLeg, leg)
		}
	}
	if c.Sink == nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(g.Calls)) {
		for _, leg := range g.RecordedLegs(g.Calls[name]) {
			if !c.dialogs.byLeg[leg.Channel].reported {
				c.Forward([]*fsmpb.Fact{dialogFact(leg)})
			}
		}
	}
}
