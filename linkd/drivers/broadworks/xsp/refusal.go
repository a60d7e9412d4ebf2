package xsp

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// An XSP that has lost its Application Server keeps its streams open, and may accept heartbeats. Every
// request that needs the Application Server fails with a server error, and no event arrives. Overload
// can look the same for a moment, so the link is probed by listing the channel set.
const (
	// ProbeEvery is the least time between two probes.
	ProbeEvery = 500 * time.Millisecond
	// A link fails after refusalLimit without an event or a served request. The active link gets
	// lastLinkLimit unless another one is served.
	refusalLimit  = time.Second
	lastLinkLimit = 10 * time.Second
)

// service is the evidence that a link's XSP reaches the Application Server.
type service struct {
	servedAt atomic.Pointer[time.Time] // the last event or successful request; nil: none
	doubts   work.Signal               // requests a probe
}

func (s *service) servedSince(t time.Time) bool {
	at := s.servedAt.Load()
	return at != nil && at.After(t)
}

// NoteServed takes evidence that the XSP reaches the Application Server.
func (c *Conn) NoteServed() { c.service.servedAt.Store(new(time.Now())) }

// Suspect has the XSP probed.
func (c *Conn) Suspect() { c.service.doubts.Raise() }

// NoteResponse takes the result of any request but a heartbeat.
func (c *Conn) NoteResponse(err error) {
	if err == nil {
		c.NoteServed()
	} else if isServerError(err) {
		c.Suspect()
	}
}

// CheckService tests a new connection's XSP. The error is a driver.ErrRefusesWork if that has lost its Application
// Server. A missing channel set is no error, because its first channel makes it.
func (c *Conn) CheckService(ctx context.Context) error {
	_, err := c.Client.ChannelSet(xsi.Unthrottled(ctx), c.o.SetID)
	switch {
	case isServerError(err):
		return refusal(err)
	case Refused(err), errors.Is(err, xsi.ErrChannelSetGone), errors.Is(err, xsi.ErrOverload):
		return nil
	}
	return c.OpenError(err)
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
		c.Sleep(ProbeEvery)
	}
}

// examine probes until the link is served, or returns the last error of one that has failed.
func (c *Conn) examine() error {
	began := time.Now()
	var last error
	for {
		_, err := c.ListChannels(c.Context())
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
		if !c.Sleep(ProbeEvery) {
			return nil
		}
	}
}

// isReplaceable reports whether the link only stands by, or another has been served since some time.
func (c *Conn) isReplaceable(since time.Time) bool {
	if !c.IsActive() {
		return true
	}
	return slices.ContainsFunc(c.siblings(), func(other *Conn) bool {
		other.Suspect()
		return other.service.servedSince(since)
	})
}

// SuspectActive has the active link probed, if it is one of this node's other connections.
func (c *Conn) SuspectActive() {
	for _, other := range c.siblings() {
		if other.IsActive() {
			other.Suspect()
		}
	}
}
