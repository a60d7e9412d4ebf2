package cstalink

import (
	"context"
	"fmt"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// statusWait is how long the switch may take to speak first.
const statusWait = 500 * time.Millisecond

// associate opens the association and waits for the switch's status: by
// StartApplicationSession (ECMA-354) if it is explicit, else by what the switch
// says first, or else by asking it.
func (c *Conn) associate(ctx context.Context) error {
	if c.ber != nil {
		if err := c.associateBER(ctx); err != nil {
			return err
		}
	} else if c.o.Association == "explicit" {
		if err := c.startSession(ctx); err != nil {
			return err
		}
	}
	if err := c.awaitStatus(ctx); err != nil {
		return err
	}
	if c.o.Register {
		c.register()
	}
	return nil
}

func (c *Conn) startSession(ctx context.Context) error {
	var offer csta.ProtocolVersions
	for e := csta.Ed6; e >= csta.Ed3; e-- {
		if c.o.Edition == 0 || c.o.Edition == e {
			offer.ProtocolVersion = append(offer.ProtocolVersion, e.Namespace())
		}
	}
	if c.o.ProtocolVersion != "" {
		offer.ProtocolVersion = []string{c.o.ProtocolVersion}
	}
	m, err := c.call(ctx, &csta.StartApplicationSession{
		ApplicationInfo:           &csta.ApplicationInfo{ApplicationID: c.o.ApplicationID, ApplicationSpecificInfo: csta.RawXML(c.o.Login)},
		RequestedProtocolVersions: offer,
		RequestedSessionDuration:  new(int(c.o.Session / time.Second)),
	})
	if err != nil {
		return err
	}
	switch m := m.(type) {
	case *csta.StartApplicationSessionPosResponse:
		c.session = m.SessionID
		if e, ok := csta.NearestEdition(m.ActualProtocolVersion); ok && c.o.Edition == 0 {
			c.edition.agree(e)
		}
		if m.ActualSessionDuration != nil && *m.ActualSessionDuration > 0 {
			c.o.Session = time.Duration(*m.ActualSessionDuration) * time.Second
		}
		return nil
	case *csta.StartApplicationSessionNegResponse:
		if m.ErrorCode == nil {
			return c.refused("")
		}
		return c.refused(string(m.ErrorCode.DefinedError) + m.ErrorCode.ApplError)
	case *csta.CSTAErrorCode:
		return c.refused(string(m.Category) + "/" + string(m.Value))
	default:
		return fmt.Errorf("StartApplicationSession: %w: %s", ErrUnexpectedResponse, m.Name())
	}
}

// awaitStatus waits for the switch's first status, and requests it if the switch sends none.
func (c *Conn) awaitStatus(ctx context.Context) error {
	ask := time.After(statusWait)
	var response <-chan struct{}
	for {
		select {
		case <-c.spoke:
			return c.awaitEdition(ctx, response)
		case <-ask:
			response = c.edition.expectResponse()
			c.RequestStatus(nil)
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-c.Done():
			return c.Err()
		}
	}
}

// awaitEdition waits for the response that decides the edition, unless that is nil. The wait is short, because some
// switches ignore RequestSystemStatus.
func (c *Conn) awaitEdition(ctx context.Context, response <-chan struct{}) error {
	if response == nil {
		return nil
	}
	defer c.edition.keep()
	select {
	case <-response:
	case <-time.After(statusWait):
	case <-ctx.Done():
	case <-c.Done():
		return c.Err()
	}
	return nil
}

// register asks to be told of status changes. Switches that don't know the
// service refuse or say nothing; both are fine.
func (c *Conn) register() {
	const want = csta.RegisterSystemStatus
	c.ask(&request{
		class:    driver.PriorityUrgent,
		build:    just(&csta.SystemRegister{RequestTypes: csta.RequestTypes{Present: want | csta.RegisterRequestSystemStatus, Set: want}}),
		answered: func(csta.Message, error) {},
	})
}

// registerPause keeps a switch that ends our registrations from being asked for
// the next one in a hurry.
const registerPause = time.Second

// registerAgain makes good that the switch ended our registration. What it told
// nobody meanwhile is asked for.
func (c *Conn) registerAgain() {
	if !c.o.Register || c.again {
		return
	}
	c.again = true
	c.After(registerPause, func() {
		c.WithEventLock(func() { c.again = false })
		c.register()
		c.RequestStatus(nil)
	})
}
