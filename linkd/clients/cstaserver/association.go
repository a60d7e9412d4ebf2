package cstaserver

import (
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// Begin implements clients.Dialect.
func (c *conn) Begin() {
	c.serving = true
	if c.switchOption("client_responses") == "optional" {
		c.MakeResponsesOptional()
	}
	if interval, err := time.ParseDuration(c.switchOption("status_interval")); err == nil {
		c.SpaceProbes(interval)
	}
	if c.ber != nil && c.switchOption("cross_references") == "two_bytes" {
		c.Session.ShortenMonitorIDs()
	}
	if !c.o.StatusFirst || c.ber != nil {
		return
	}
	c.Hold(func() {
		status := c.Switch.Welcome()
		if c.begun { // it didn't wait for us, and 0 may be its own request's ID
			if c.Switch.Told == "" {
				c.TellStatus(status)
			}
			return
		}
		c.Switch.Told, c.Switch.Quiet = status, true
		c.Alone(func() {
			c.send(invokeAccept, &csta.SystemStatus{SystemStatus: csta.SystemStatusValue(status)})
			c.AwaitResponse(invokeAccept)
		})
	})
}

// Status implements clients.Dialect: it sends a status to the client, if it asked for
// such. After one that makes clients leave nothing counts as delivered until the client
// answers a later one: TCP acknowledges also what it closes the connection on.
func (c *conn) Status(status string) {
	if c.unassociated() {
		return
	}
	for _, r := range c.registrations() {
		if !r.hears(csta.SystemStatusValue(status), c.o.Filter) {
			continue
		}
		invoke := c.sendStatus(r, status)
		switch {
		case clients.Leaves(status):
			c.Leaving, c.proof = true, 0
		case c.Leaving && c.proof == 0:
			c.proof = invoke
		}
	}
}

// sendStatus sends a SystemStatus, whose response confirms the events before it.
func (c *conn) sendStatus(r register, status string) (invoke uint16) {
	if invoke = c.nextInvoke(); c.ber != nil && !c.greeted {
		invoke = invokeGreeting
	}
	c.greeted = c.greeted || status == fsm.StatusNormal
	_ = c.put(invoke, &csta.SystemStatus{SysStatRegisterID: r.id, SystemStatus: csta.SystemStatusValue(status)})
	c.AwaitResponse(uint32(invoke))
	return invoke
}

// unassociated reports whether the client speaks BER and has no association, outside which nothing is sent.
func (c *conn) unassociated() bool { return c.ber != nil && (!c.associated || c.released) }

// answered notes the client's answer to one of our requests.
func (c *conn) answered(invoke uint16) {
	if c.Leaving && c.proof != 0 && invoke == c.proof {
		c.Leaving, c.proof = false, 0
	}
}

// introduce tells the status after an association's answer, as T-Servers expect
// it.
func (c *conn) introduce() {
	if c.Session.Explicit || c.Switch.Told == "" {
		c.TellStatus(c.Switch.Welcome())
	}
}

// Ping implements clients.Dialect: SystemStatus wants an answer, whatever status the client
// wants to hear of.
func (c *conn) Ping() {
	if c.unassociated() {
		return
	}
	if c.Switch.Told == "" {
		c.Switch.Told, _ = c.Switch.Normal()
	}
	c.sendStatus(c.registrations()[0], c.Switch.Told)
}

// Goodbye implements clients.Dialect.
func (c *conn) Goodbye(why error) {
	if c.ber != nil && !c.released {
		defer c.send(0, new(cstaber.Abort))
	}
	if !c.begun && !c.Switch.Quiet {
		return
	}
	if c.Session.Explicit && c.Session.ID != 0 {
		if reason := termReason(why); reason != nil {
			c.request(&csta.ApplicationSessionTerminated{SessionID: decimal(c.Session.ID), SessionTermReason: reason})
			return
		}
	}
	if c.Switch.Told != fsm.StatusDisabled {
		c.TellStatus(fsm.StatusDisabled)
	}
}
