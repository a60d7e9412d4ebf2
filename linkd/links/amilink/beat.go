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
		c.Tick()
		limit := quiet
		if c.Sink == nil {
			limit += silent
		} else {
			c.guardTaps()
		}
		c.missing.check(time.Now())
		c.advice.check(c.Picture)
		stalled = time.Since(c.Heard) >= limit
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
