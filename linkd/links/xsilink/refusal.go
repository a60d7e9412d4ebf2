package xsilink

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// An XSP that has lost its Application Server keeps its streams open, and may accept heartbeats. Every
// request that needs the Application Server fails with a server error, and no event arrives. Overload
// can look the same for a moment, so the link is probed by listing the channel set.
const (
	probeEvery = 500 * time.Millisecond
	// A link fails after refusalLimit without an event or a served request. The active link gets
	// lastLinkLimit unless another one is served.
	refusalLimit  = time.Second
	lastLinkLimit = 10 * time.Second
)

// service is the evidence that a link's XSP reaches the Application Server.
type service struct {
	servedAt atomic.Pointer[time.Time] // the last event or successful request; nil: none
	doubts   chan struct{}             // has one slot, and asks for a probe
}

func (s *service) served() { s.servedAt.Store(new(time.Now())) }

func (s *service) servedSince(t time.Time) bool {
	at := s.servedAt.Load()
	return at != nil && at.After(t)
}

func (s *service) doubt() { signal(s.doubts) }

func signal(slot chan<- struct{}) {
	select {
	case slot <- struct{}{}:
	default:
	}
}

// noteResponse takes the result of any request but a heartbeat.
func (s *service) noteResponse(err error) {
	if err == nil {
		s.served()
	} else if isServerError(err) {
		s.doubt()
	}
}

// isServerError is false for an overload with Retry-After, which is a limit.
func isServerError(err error) bool {
	status, ok := errors.AsType[*xsi.StatusError](err)
	return ok && status.Status >= http.StatusInternalServerError && status.RetryAfter == 0
}

func (c *Conn) probe(ctx context.Context) error {
	began := time.Now()
	_, err := c.client.ChannelSet(ctx, c.o.SetID)
	return c.took(began, err)
}

// checkService returns an error if a new connection's XSP refuses work.
func (c *Conn) checkService(ctx context.Context) error {
	_, err := c.client.ChannelSet(xsi.Unthrottled(ctx), c.o.SetID)
	if isServerError(err) {
		return refusal(err)
	}
	return nil
}

func refusal(err error) error {
	return fmt.Errorf("%w: the XSP may have lost its Application Server: %w", driver.ErrRefusesWork, err)
}

// watchService ends the connection once its XSP refuses work.
func (c *Conn) watchService() {
	for {
		select {
		case <-c.service.doubts:
		case <-c.Done():
			return
		}
		if err := c.examine(); err != nil {
			c.End(refusal(err))
			return
		}
		c.Pause(probeEvery)
	}
}

// examine probes until the link is served, or returns the last error of one that has failed.
func (c *Conn) examine() error {
	began := time.Now()
	var last error
	for {
		err := c.probe(c.Context())
		switch {
		case isServerError(err):
			last = err
		case last == nil || !xsi.Withheld(err):
			return nil
		}
		if c.service.servedSince(began) {
			return nil
		}
		if refused := time.Since(began); refused >= lastLinkLimit || refused >= refusalLimit && c.isReplaceable(began) {
			return last
		}
		if !c.Pause(probeEvery) {
			return nil
		}
	}
}

// isReplaceable reports whether the link only stands by, or another has been served since some time.
func (c *Conn) isReplaceable(since time.Time) bool {
	if !c.leads.Load() {
		return true
	}
	return slices.ContainsFunc(c.siblings(), func(other *Conn) bool {
		other.service.doubt()
		return other.service.servedSince(since)
	})
}

// watchActive has the active link probed when this spare receives an event. BroadWorks uses a standby's
// channel only if the leader's fails.
func (c *Conn) watchActive() {
	for {
		select {
		case <-c.inbox.strayed:
		case <-c.Done():
			return
		}
		for _, other := range c.siblings() {
			if other.leads.Load() {
				other.service.doubt()
			}
		}
		c.Pause(probeEvery)
	}
}

// siblings returns this node's other connections to the switch.
func (c *Conn) siblings() (others []*Conn) {
	if c.o.Siblings == nil {
		return nil
	}
	for _, conn := range c.o.Siblings() {
		if other, ok := conn.(*Conn); ok && other.Err() == nil {
			others = append(others, other)
		}
	}
	return others
}
