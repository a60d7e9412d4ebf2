package softswitch

import (
	"errors"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// maxSpan bounds the events that may come while the lists are read.
const maxSpan = 1 << 16

var errSpan = errors.New("the event buffer overflowed while the channel and queue lists were read")

// reading is one pass over the PBX's lists. Only one is under way at a time.
type reading[E any] struct {
	whole   bool // channels, bridges and devices as well as queues
	revises bool // it follows a revision, so the checkpoint is taken again
	span    []E
	waiting []func(error)
}

// Look compares the model with all of the PBX's lists, then calls done.
func (c *Conn[E, L, P]) Look(done func(error)) {
	r := c.reading
	if r == nil || !r.whole {
		r = c.nextReading()
		r.whole = true
	}
	r.waiting = append(r.waiting, done)
	c.startReading()
}

// LookAtMembers compares the queue members with the PBX's list.
func (c *Conn[E, L, P]) LookAtMembers() {
	c.listed = time.Now()
	c.nextReading() // one under way may have read the list before the change
	c.startReading()
}

func (c *Conn[E, L, P]) nextReading() *reading[E] {
	if c.next == nil {
		c.next = new(reading[E])
	}
	return c.next
}

func (c *Conn[E, L, P]) startReading() {
	if c.reading != nil || c.next == nil {
		return
	}
	c.reading, c.next = c.next, nil
	whole := c.reading.whole
	c.Go(func() { c.pbx.Read(whole, c.looked) })
}

// looked takes the lists, behind their barrier.
func (c *Conn[E, L, P]) looked(l L, err error) {
	r := c.reading
	c.reading = nil
	if err == nil && len(r.span) > maxSpan {
		err = errSpan
	}
	switch {
	case err != nil:
	case r.whole:
		c.TakeLists(l, r.span, r.revises)
	default:
		c.takeQueues(c.pbx.LoadModel(l, r.span))
	}
	for _, done := range r.waiting {
		done(err)
	}
	c.startReading()
}

// IsLoaded reports whether the model has been loaded from the lists.
func (c *Conn[E, L, P]) IsLoaded() bool { return c.loaded }

func (c *Conn[E, L, P]) takeQueues(loaded P) {
	c.listed = time.Now()
	c.ChangeAgents(func() { c.Model.TakeQueues(loaded) })
}

// IsReading reports whether lists are being read, which will replace the model's agents.
func (c *Conn[E, L, P]) IsReading() bool { return c.reading != nil }

// ChangeAgents runs a change of the model that no event has reported, and sends its facts.
func (c *Conn[E, L, P]) ChangeAgents(change func()) {
	c.facts = nil
	change()
	c.wake()
	for _, f := range c.facts { // a standby drops them: the resync after a failover covers agents
		c.Emit(f)
	}
}

// TakeLists keeps the model if all lists confirm it, and otherwise replaces the calls that differ. span
// has the events from their request to their barrier. With revises, a standby takes the checkpoint again.
func (c *Conn[E, L, P]) TakeLists(l L, span []E, revises bool) {
	first := !c.IsLoaded()
	if first || revises && c.Sink == nil {
		c.checkpoint.origin.Store(c.newOrigin(l, span))
	}
	loaded := c.pbx.LoadModel(l, span)
	g, own := loaded.CallGraph(), c.graph()
	if !first {
		if g.KeepHolds(own); c.traits.RacingLists {
			var changing []string
			for _, event := range span {
				changing = append(changing, c.pbx.ChannelID(event))
			}
			g.TakeCallsOf(own, changing)
		}
		if own.AgreesWith(g) {
			c.takeQueues(loaded)
			return
		}
	}
	for id, x := range g.Channels { // the lists lack a caller that came while they were read
		x.SetWithheld(x.IsWithheld() || own.Channels[id] != nil && own.Channels[id].IsWithheld())
	}
	if !first {
		g.TakeConfirmedCalls(own)
	}
	c.listed, c.loaded = time.Now(), true
	loaded.Replace(c.Model)
	c.use(loaded)
	c.wake()
	c.checkpointSoon()
	if !first {
		c.reportContradiction()
	}
}

func (c *Conn[E, L, P]) reportContradiction() {
	if c.o.CountAnomaly != nil {
		c.o.CountAnomaly("lists")
	}
	c.log.Warn(c.traits.Contradiction + ": resyncing all devices")
	if c.Sink != nil {
		c.checkpoint.revised = true
		c.commit([]*fsmpb.Fact{driver.ResyncFact("", c.traits.Contradiction)}, false)
		c.listFollowedCalls()
	}
}

// round is a reading that a resync asked for. A resync asks for its devices one by one, and they
// share one reading.
type round struct {
	ended  time.Time // zero while the lists are read
	served map[string]bool
}

// roundFor is how long after its end a reading serves the devices of a resync.
const roundFor = 10 * time.Second

// resync calls done once the model has been compared with recent lists for a device.
func (c *Conn[E, L, P]) resync(device string, done func(error)) {
	if c.round.isOver() || c.round.served[device] {
		c.round = round{served: make(map[string]bool)}
	}
	c.round.served[device] = true
	isReading := c.reading != nil && c.reading.whole || c.next != nil && c.next.whole
	if !isReading && !c.round.ended.IsZero() {
		done(nil)
		return
	}
	c.Look(func(err error) {
		c.round.ended = time.Now()
		done(err)
	})
}

func (r round) isOver() bool {
	return r.served == nil || !r.ended.IsZero() && time.Since(r.ended) > roundFor
}

// Snapshot implements driver.Conn.
func (c *Conn[E, L, P]) Snapshot(device string, ask driver.SnapshotOptions, done func(ok bool)) {
	c.Enqueue(driver.PrioritySnapshot, func() {
		c.WithEventLock(func() {
			tell := func(err error) {
				if err == nil {
					s := c.graph().Snapshot(device)
					if s.Began = c.LastOrdinal(); ask.Continuous {
						c.graph().OmitUnmonitored(s)
					}
					c.Emit(driver.SnapshotFact(s))
					for _, x := range c.graph().WaitingAt(device) {
						c.Emit(x.RouteRequest())
					}
				}
				c.Release(driver.PrioritySnapshot)
				done(err == nil)
			}
			if ask.Fresh {
				c.resync(device, tell)
			} else {
				tell(nil)
			}
		})
	}, func(error) { done(false) })
}
