package xsp

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// An XSP that loses power or its network closes no connection, and the server goes on sending events to
// it. Regular heartbeats would show that after half a minute. So a switch with several XSPs pings each
// connection that has received nothing for a second.
//
// Silence alone ends no connection: the whole server may be paused, and TCP then delivers every event
// later. A connection ends only if it stays silent while another XSP responds to this node.

const (
	// quietLimit is how long a connection may receive nothing before it is pinged.
	quietLimit = time.Second
	// pingWait is how long the ping may take before other XSPs are compared.
	pingWait = 500 * time.Millisecond
	// silenceRound is the pause between two comparisons with the other XSPs.
	silenceRound = 250 * time.Millisecond
	// silenceLimit is how long only other XSPs must have responded.
	silenceLimit = 3 * silenceRound
)

var errSilentXSP = fmt.Errorf("%w, while another XSP responds", driver.ErrSilent)

// silence is the state of a connection's pings. Only WatchSilence and its pings write it.
type silence struct {
	// channel is the argument of WatchSilence.
	channel func() *Channel
	// pingedAt is the time of the first ping of the present silence; nil: there is none.
	pingedAt atomic.Pointer[time.Time]
	// respondedAt is the time of the last response that no stream could echo; nil: there was none.
	respondedAt atomic.Pointer[time.Time]
}

// reported is driver.Info.Silent.
func (s *silence) reported() time.Duration {
	at := s.pingedAt.Load()
	if at == nil || time.Since(*at) <= pingWait+silenceLimit {
		return 0
	}
	return time.Since(*at)
}

// PingedAt returns the time of the first ping of the present silence, or nil if there is none.
func (c *Conn) PingedAt() *time.Time { return c.silence.pingedAt.Load() }

// WatchSilence ends the connection once only its own XSP is silent. channel returns the one that should receive the
// connection's events, or nil.
func (c *Conn) WatchSilence(channel func() *Channel) {
	c.silence.channel = channel
	for c.Err() == nil && c.Sleep(quietLimit-c.quiet()) {
		switch {
		case len(c.alternatives()) == 0:
			c.Sleep(quietLimit)
		case c.quiet() >= quietLimit && c.staysSilent():
			c.End(errSilentXSP)
		}
	}
}

// quiet returns how long the connection has received nothing. If it has a channel, the stream counts,
// because that can be dead while requests succeed.
func (c *Conn) quiet() time.Duration {
	quiet := time.Since(c.created)
	if channel := c.silence.channel(); channel != nil {
		quiet = channel.Quiet()
	}
	if at := c.silence.respondedAt.Load(); at != nil {
		quiet = min(quiet, time.Since(*at))
	}
	return quiet
}

// staysSilent pings the XSP until the connection receives something, or until other XSPs have responded
// for silenceLimit. The time in which they were silent too is added to that limit, because TCP's next
// retransmission can take as long again.
func (c *Conn) staysSilent() bool {
	began := time.Now()
	c.silence.pingedAt.Store(&began)
	defer c.silence.pingedAt.Store(nil)
	isSilent := func() bool { return c.quiet() > time.Since(began)+quietLimit/2 }

	c.Go(c.ping)
	if !c.Sleep(pingWait) || !isSilent() {
		return false
	}
	others := c.newWitnesses()
	defer others.close()
	for left := silenceLimit; left > 0; {
		round := time.Now()
		served := others.anyServes(c.Context(), c.o.SetID)
		if !served {
			c.Sleep(witnessWait - time.Since(round)) // limits the rate of requests during an outage
		}
		c.Go(c.ping) // the earlier ping's own TCP connection may have been dead
		if !c.Sleep(silenceRound) || !isSilent() {
			return false
		}
		if served {
			left -= min(time.Since(round), 2*silenceRound) // a pause of this process is no evidence
		} else {
			left += time.Since(round)
		}
	}
	return true
}

// ping makes a working XSP end the connection's silence. The XSP echoes a heartbeat on the channel's
// stream. A connection without a channel requests the XSP's versions instead.
func (c *Conn) ping() {
	var err error
	responded := false
	if channel := c.silence.channel(); channel != nil {
		err = channel.Heartbeat(c.Context())
	} else {
		_, err = c.Client.Versions(c.Context())
		responded = err == nil || Refused(err)
	}
	if isServerError(err) {
		c.Suspect()
	}
	if responded || errors.Is(err, xsi.ErrOverload) {
		c.silence.respondedAt.Store(new(time.Now()))
	}
}
