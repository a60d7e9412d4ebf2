package xsiface

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// A set is a channel set: the channels and subscriptions of one application of one user.
type set struct {
	id, owner, application string
	channels               []*channel
	pending                []*message              // that no channel takes now, oldest first
	lags                   map[*user]time.Duration // with Options.Spread
}

// A channel is an open event channel: one streamed response of one XSP.
type channel struct {
	id               string
	set              *set
	xsp              *xsp
	priority, weight int
	until            time.Time // it expires
	beaten           time.Time // its last heartbeat
	longest          time.Duration
	out              chan string
	expiry, silence  *model.Timer
	waiting          []*message // sent, and not yet answered
	deaf             bool       // an event wasn't answered in time
	mute             bool       // a fault: nothing is written any more
	ended            bool
	cut              func() // cuts its connection
}

// channels are all open ones, and the sets that they are in.
type channels struct {
	f    *Face
	open map[string]*channel
	sets map[string]*set
}

// add opens a channel in a set. Another set of the same application and user ends with that.
func (x *channels) add(c *channel, setID, application string) error {
	opt, now := &x.f.opt, x.f.s.Model.Now
	s := x.sets[setID]
	if s != nil && s.owner != opt.User {
		return forbidden("Channel set belongs to another user.")
	}
	if s != nil && len(s.channels) >= opt.MaxChannels {
		return forbidden("Too many channels in the channel set.")
	}
	for _, other := range x.sorted() {
		if application != "" && other.application == application && other.owner == opt.User && other.id != setID {
			x.endSet(other, "DuplicateChannelSet")
		}
	}
	if s == nil {
		s = &set{id: setID, owner: opt.User, application: application, lags: make(map[*user]time.Duration)}
		x.sets[setID] = s
	}
	c.id, c.set, c.beaten, c.out = x.f.uuid(), s, now, make(chan string, x.f.s.QueueFrames)
	s.channels = append(s.channels, c)
	x.open[c.id] = c
	x.f.counts.ChannelsOpened++
	x.extend(c)
	x.watch(c)
	return nil
}

func (x *channels) sorted() []*set {
	return slices.SortedFunc(maps.Values(x.sets), func(a, b *set) int { return strings.Compare(a.id, b.id) })
}

// of are the channels of the XSPs that a fault is about.
func (x *channels) of(f host.Fault) []*channel {
	var all []*channel
	for _, s := range x.sorted() {
		for _, c := range s.channels {
			if f.About(c.xsp.Number) {
				all = append(all, c)
			}
		}
	}
	return all
}

// extend grants a channel its time anew.
func (x *channels) extend(c *channel) {
	d := time.Duration(x.f.opt.ChannelExpires) * time.Second
	c.expiry.Stop()
	c.until = x.f.s.Model.Now.Add(d)
	c.expiry = x.f.s.Model.After(d, func() {
		x.f.counts.Expired++
		x.terminate(c, "Expired")
	})
}

// watch ends the stream if no heartbeat comes.
func (x *channels) watch(c *channel) {
	c.silence.Stop()
	c.silence = x.f.s.Model.After(x.f.opt.EventTimeout, func() {
		c.xsp.violated("", "no heartbeat received for "+x.f.opt.EventTimeout.String())
		x.close(c)
	})
}

func (x *channels) beat(c *channel) {
	now := x.f.s.Model.Now
	c.longest = max(c.longest, now.Sub(c.beaten))
	c.beaten = now
	x.f.counts.Heartbeats++
	x.watch(c)
	x.write(c, document("ChannelHeartBeat", func(*writer) {}))
}

// terminate ends a channel with a word.
func (x *channels) terminate(c *channel, reason string) {
	if c.ended {
		return
	}
	x.write(c, event("ChannelTerminatedEvent", func(w *writer) {
		w.text("channelId", c.id)
		w.text("reason", reason)
	}))
	x.f.counts.Terminated++
	x.close(c)
}

// close ends a channel's stream. What it was sent and didn't answer goes to the others of its set.
func (x *channels) close(c *channel) {
	if c.ended {
		return
	}
	c.ended = true
	c.expiry.Stop()
	c.silence.Stop()
	close(c.out)
	delete(x.open, c.id)
	c.set.channels = model.Without(c.set.channels, c)
	x.redeliver(c)
	if len(c.set.channels) == 0 && len(x.open) == 0 {
		x.f.controllers.lose()
	}
}

// redeliver sends the unanswered events of a channel that has left its set again.
func (x *channels) redeliver(c *channel) {
	waiting := c.waiting
	c.waiting = nil
	for _, m := range waiting {
		m.timer.Stop()
		m.channel = nil
		x.f.messages.send(m)
	}
}

// endSet ends all channels of a set, and its subscriptions with it.
func (x *channels) endSet(s *set, reason string) {
	delete(x.sets, s.id)
	x.f.subscriptions.removeOf(s)
	for len(s.channels) > 0 {
		x.terminate(s.channels[0], reason)
	}
	for _, m := range s.pending {
		x.f.messages.drop(m)
	}
	s.pending = nil
}

// write puts a document on a channel's stream. A client that reads too slowly loses the channel.
func (x *channels) write(c *channel, document string) {
	if c.ended || c.mute || x.f.impaired.Loses(c.xsp.Number, x.f.rng) {
		return
	}
	select {
	case c.out <- document:
	default:
		x.f.s.Model.Counts.Overflowed++
		x.close(c)
		c.cut()
	}
}
