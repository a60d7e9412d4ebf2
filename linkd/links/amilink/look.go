package amilink

import (
	"cmp"
	"errors"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/ami"
)

// reading is one pass over Asterisk's lists. Only one is under way at a time.
type reading struct {
	whole   bool // channels, bridges and devices as well as queues
	revises bool // it follows a revision, so the checkpoint is taken again
	span    []*ami.Message
	waiting []func(error)
}

// look compares the picture with all of Asterisk's lists, then calls done. It must be called in turn.
func (c *Conn) look(done func(error)) {
	r := c.reading
	if r == nil || !r.whole {
		r = c.nextReading()
		r.whole = true
	}
	r.waiting = append(r.waiting, done)
	c.startReading()
}

// lookAtMembers compares the queue members with Asterisk's list. It must be called in turn.
func (c *Conn) lookAtMembers() {
	c.listed = time.Now()
	c.nextReading() // one under way may have read the list before the change
	c.startReading()
}

func (c *Conn) nextReading() *reading {
	if c.next == nil {
		c.next = new(reading)
	}
	return c.next
}

func (c *Conn) startReading() {
	if c.reading != nil || c.next == nil {
		return
	}
	c.reading, c.next = c.next, nil
	whole := c.reading.whole
	c.Go(func() {
		l := lists{wrapUp: c.own.WrapUp}
		var failed error
		for _, q := range []struct {
			action ami.Action
			into   *[]*ami.Message
			must   bool // else an Asterisk may lack the module
		}{
			{ami.NewAction("DeviceStateList"), &l.devices, false},
			{ami.NewAction("QueueStatus"), &l.queues, false},
			{ami.NewAction("Status", "Variables", listedVariables(c.own), "AllVariables", "false"), &l.channels, true},
			{ami.NewAction("BridgeList"), &l.bridges, false},
		} {
			if !whole && q.into != &l.queues {
				continue
			}
			err := c.ask(q.action, func(a ami.Answer, err error) {
				*q.into = a.Rows
				switch {
				case err == nil:
				case q.must || !whole || !errors.Is(err, ami.ErrRefused):
					failed = cmp.Or(failed, err)
				default:
					c.log.Info("Asterisk rejected an AMI list action: that state is unknown until an event reports it", "list", q.action.Name, "error", err)
				}
			})
			if err != nil {
				c.InTurn(func() { c.looked(l, err) })
				return
			}
		}
		if err := c.fence(func(err error) {
			c.looked(l, cmp.Or(failed, err))
		}); err != nil {
			c.InTurn(func() { c.looked(l, err) })
		}
	})
}

// looked takes the lists, behind their fence.
func (c *Conn) looked(l lists, err error) {
	r := c.reading
	c.reading = nil
	if l.span = r.span; err == nil && len(l.span) > maxSpan {
		err = errSpan
	}
	if err == nil {
		if (c.listed.IsZero() || r.revises && c.Sink == nil) && c.notebook != nil {
			c.checkpoint.origin.Store(newOrigin(l))
		}
		c.compare(draw(l, c.picture.Directory, c.o.State.Parts), r.whole)
	}
	for _, done := range r.waiting {
		done(err)
	}
	c.startReading()
}

// compare keeps the picture if one drawn from lists confirms it, and otherwise replaces the calls
// that differ.
func (c *Conn) compare(drawn *picture, whole bool) {
	first := c.listed.IsZero()
	c.listed = time.Now()
	if whole && !first {
		drawn.KeepHolds(c.picture.Graph)
	}
	if !whole || !first && c.picture.AgreesWith(drawn.Graph) {
		c.facts = nil
		c.picture.takeQueues(drawn)
		for _, f := range c.facts { // a standby drops them: the resync after a failover covers agents
			c.Tell(f)
		}
		return
	}
	for id, x := range drawn.Channels { // the lists lack a caller that came while they were read
		x.Withheld = x.Withheld || c.picture.Channels[id] != nil && c.picture.Channels[id].Withheld
	}
	if !first {
		drawn.TakeConfirmedCalls(c.picture.Graph)
	}
	drawn.Emit, drawn.tenantID = c.told, c.picture.tenantID
	c.picture = drawn
	c.wake()
	c.checkpointSoon()
	if !first {
		c.odd("lists")
		c.log.Warn("Asterisk's status lists contradict its events: resyncing all devices")
		if c.Sink != nil {
			c.checkpoint.revised = true
			c.commit([]*fsmpb.Fact{driver.LostFact("", "Asterisk's status lists contradict its events")}, false)
			c.listFollowedCalls()
		}
	}
}

// round is a reading that a resync asked for. A resync asks for its devices one by one, and they
// share one reading.
type round struct {
	at     time.Time
	served map[string]bool
}

// roundFor is how long a reading serves the devices of a resync.
const roundFor = 10 * time.Second

// needsLook reports whether a device's resync must read the lists again.
func (c *Conn) needsLook(device string) bool {
	fresh := time.Since(c.round.at) > roundFor || c.round.served[device]
	if fresh {
		c.round = round{at: time.Now(), served: make(map[string]bool)}
	}
	c.round.served[device] = true
	return fresh || c.reading != nil && c.reading.whole || c.next != nil && c.next.whole
}

// Snapshot implements driver.Conn.
func (c *Conn) Snapshot(device string, ask driver.Ask, done func(ok bool)) {
	c.Ask(driver.Background, func() {
		c.InTurn(func() {
			tell := func(err error) {
				if err == nil {
					s := c.picture.Snapshot(device)
					if s.Began = c.Last(); ask.Continuous {
						c.picture.OmitUnmonitored(s)
					}
					c.Tell(driver.SnapshotFact(s))
					for _, x := range c.picture.WaitingAt(device) {
						c.Tell(x.RouteRequest())
					}
				}
				c.Answered(driver.Background)
				done(err == nil)
			}
			if ask.Again && c.needsLook(device) {
				c.look(tell)
			} else {
				tell(nil)
			}
		})
	}, func(error) { done(false) })
}
