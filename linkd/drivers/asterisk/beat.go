package asterisk

import (
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/drivers/softswitch"
	"github.com/holdline/holdline/transport/ami"
)

// Asterisk writes a line to its verbose log for every barrier, so the heartbeat is a Ping. A barrier is
// set only where an event is needed: behind lists, for a timer that is due, and to prove that a
// quiet stream still delivers events. Every node receives every barrier.
const (
	beat  = time.Second
	quiet = 30 * time.Second // without an event for this long, the leader's heartbeat is a barrier
	// standbyLag is how much longer a standby waits.
	standbyLag = 5 * time.Second
	// maxListing is how long lists that arrive ahead of a heartbeat's response excuse it.
	maxListing = 30 * time.Second
	// membersEvery is how often queue members are listed. "queue reload members" and realtime
	// changes produce no event.
	membersEvery = 5 * time.Minute
)

// tagSeparator precedes the switch in the value of a barrier.
const tagSeparator = "@"

func barrierTagOf(sw string) string {
	return fmt.Sprintf("%s%08x", tagSeparator, crc32.ChecksumIEEE([]byte(sw)))
}

func (c *Conn) barrier(passed func(error)) error {
	write := func(done func(ami.Answer, error)) error {
		return c.server.client.TaggedFence(c.barrierTag, func(err error) { done(ami.Answer{}, err) })
	}
	return c.exchange(write, func(_ ami.Answer, err error) { passed(err) })
}

// RequestStatus implements driver.Conn. A rejected barrier ends the link, because its model may be out of
// date, and a resync from that would invent events.
func (c *Conn) RequestStatus(passed func()) {
	c.Go(func() {
		_ = c.barrier(func(err error) { // it fails only on a connection that has ended
			if errors.Is(err, ami.ErrRefused) {
				c.End(fmt.Errorf("%w: %w", driver.ErrRefusesWork, err))
			}
			if passed != nil {
				passed()
			}
		})
	})
}

// movesCheckpoint reports whether an event is a barrier that a connection of this switch may have set.
// Each move is a Raft entry.
func (c *Conn) movesCheckpoint(m *ami.Message) bool {
	value, isBarrier := ami.Tick(m)
	if strings.Contains(value, tagSeparator) {
		return strings.HasSuffix(value, c.barrierTag)
	}
	return isBarrier
}

// heartbeat sends a Ping, or a barrier if the stream has been quiet. Standbys wait longer, so that the
// leader's barrier serves them too.
func (c *Conn) heartbeat(passed func(error)) error {
	stalled := false
	c.WithEventLock(func() {
		if !c.IsLoaded() {
			return
		}
		c.Tick()
		limit := quiet
		if c.Sink == nil {
			limit += standbyLag
		} else {
			c.guardTaps()
		}
		c.missing.check(time.Now())
		c.advice.check(c.Model)
		stalled = time.Since(c.Heard) >= limit
	})
	if stalled {
		return c.barrier(passed)
	}
	sent := time.Now()
	return c.send(ami.NewAction("Ping"), func(a ami.Answer, err error) {
		if err == nil {
			c.Clock.Probed(a.Response.Time(), sent)
		}
		if errors.Is(err, ami.ErrRefused) {
			c.checkRefusal(passed)
			return
		}
		passed(err)
	})
}

// checkRefusal follows a rejected Ping. Asterisk rejects every action while it shuts down, and so does a proxy
// that has lost it. The link still works as long as events arrive, and a barrier shows whether they would.
func (c *Conn) checkRefusal(passed func(error)) {
	if c.barrierDespitePing || time.Since(c.Heard) < beat {
		passed(nil)
		return
	}
	c.Go(func() {
		err := c.barrier(func(err error) {
			c.barrierDespitePing = err == nil
			passed(err)
		})
		if err != nil {
			passed(err)
		}
	})
}

// beat closes the connection, for all of its links, when a heartbeat fails.
func (c *Conn) beat() {
	for range c.Every(beat) {
		passed := make(chan error, 1)
		sent := time.Now()
		err := c.heartbeat(func(err error) { passed <- err })
		if err == nil {
			err = c.awaitHeartbeat(sent, passed)
		}
		if errors.Is(err, ami.ErrClosed) {
			return // the link ends after the messages in its inbox
		}
		if err != nil {
			c.server.disconnect(err)
			return
		}
	}
}

func (c *Conn) awaitHeartbeat(sent time.Time, passed <-chan error) error {
	watch, began := softswitch.SilenceOf(c.link), time.Now()
	watch.Probed()
	select {
	case err := <-passed:
		if errors.Is(err, ami.ErrRefused) {
			return fmt.Errorf("%w: %w", driver.ErrRefusesWork, err)
		}
		if err == nil {
			c.RecordRTT(time.Since(began))
			watch.Responded(time.Now())
			watch.Delivered(sent)
		}
		return nil
	case <-c.Done():
		return ami.ErrClosed
	}
}

func (c *Conn) watchSilence() {
	process := silence.Instance{Started: c.server.client.Started}
	softswitch.WatchSilence(c.link, softswitch.SharedSocket{
		Conn: c.server.socket, Instance: process, Behind: c.isBehind,
		Retire: c.server.retire,
	})
}

// isBehind is silence.Socket.Behind.
func (c *Conn) isBehind() bool {
	if c.inbox.size.Load() > 0 || c.server.throttled.isRecent() {
		return true
	}
	return c.server.listed.isRecent() && time.Since(softswitch.SilenceOf(c.link).State().Heard) < maxListing
}

// moment is the last time at which something has delayed the connection's responses.
type moment struct{ at atomic.Pointer[time.Time] }

func (m *moment) note() { m.at.Store(new(time.Now())) }

func (m *moment) isRecent() bool {
	at := m.at.Load()
	return at != nil && time.Since(*at) < beat
}
