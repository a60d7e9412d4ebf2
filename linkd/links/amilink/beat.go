package amilink

import (
	"errors"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/ami"
)

// Asterisk writes a line to its verbose log for every fence, so the heartbeat is a Ping. A fence is
// set only where an event is needed: behind lists, for a timer that is due, and to prove that a
// quiet stream still delivers events. Every node receives every fence.
const (
	beat   = time.Second
	silent = 5 * time.Second  // the link is closed if a heartbeat is unanswered for this long
	quiet  = 30 * time.Second // without an event for this long, the leader's heartbeat is a fence
	// membersEvery is how often queue members are listed. "queue reload members" and realtime
	// changes produce no event.
	membersEvery = 5 * time.Minute
)

func (c *Conn) fence(passed func(error)) error {
	return c.client.Fence(func(err error) { c.receive(func() { passed(err) }) })
}

// heartbeat sends a Ping, or a fence if the stream has been quiet. Standbys wait longer, so that the
// leader's fence serves them too.
func (c *Conn) heartbeat(passed func(error)) error {
	stalled := false
	c.InTurn(func() {
		limit := quiet
		if c.Sink == nil {
			limit += silent
			c.catchUp()
			c.followRevision(func() {})
			c.Uncommitted() // notes what is committed while the state still has its ID
		} else {
			c.guardTaps()
		}
		c.missing.check(time.Now())
		c.advice.check(c.picture)
		stalled = time.Since(c.heard) >= limit
		if time.Since(c.listed) >= membersEvery {
			c.lookAtMembers()
		}
	})
	if stalled {
		return c.fence(passed)
	}
	return c.client.Ask(ami.NewAction("Ping"), func(_ ami.Answer, err error) {
		if errors.Is(err, ami.ErrRefused) {
			err = nil // any response shows that Asterisk is alive
		}
		c.receive(func() { passed(err) })
	})
}

func (c *Conn) beat() {
	passed := make(chan struct{}, 1)
	for range c.Every(beat) {
		began := time.Now()
		if err := c.heartbeat(func(error) { passed <- struct{}{} }); err != nil {
			c.End(err)
			return
		}
		limit := time.After(silent)
		for waits := true; waits; {
			select {
			case <-passed:
				c.Took(time.Since(began))
				waits = false
			case <-limit:
				if busy := c.Busy(); busy == 0 { // else it is we who are slow
					c.End(driver.ErrSilent)
					return
				}
				limit = time.After(beat)
			case <-c.Done():
				return
			}
		}
	}
}

// minWake spaces the fences for one timer if Asterisk's clock runs slower than this node's.
const minWake = 50 * time.Millisecond

// wake has the leader set a fence when the picture's next timer is due, unless an event runs the
// timer first. It must be called in turn.
func (c *Conn) wake() {
	at, after := c.picture.NextDue()
	if c.Sink == nil {
		at = time.Time{}
	}
	if at.Equal(c.wakeAt) {
		return
	}
	c.waker.Stop()
	if c.wakeAt, c.waker = at, nil; at.IsZero() {
		return
	}
	c.waker = c.After(max(after-time.Since(c.heard), minWake), func() {
		_ = c.fence(func(error) { // a failure ends the connection
			c.wakeAt = time.Time{}
			c.wake()
		})
	})
}
