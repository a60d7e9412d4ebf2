package cstalink

import (
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/csta"
)

// longestGrant bounds a granted session duration, in seconds, so that it cannot overflow.
const longestGrant = 365 * 24 * 60 * 60

// keepSession resets the timer of an explicit association at a third of its duration. Each
// response may grant another duration, which applies from that reset on (ECMA-354).
func (c *Conn) keepSession() {
	requested := int(c.o.Session / time.Second)
	life, reset := c.o.Session, time.Now()
	granted := make(chan time.Duration, 1)
	for {
		select {
		case <-c.Done():
			return
		case life = <-granted:
			continue
		case reset = <-time.After(time.Until(reset.Add(life / 3))):
		}
		c.ask(&request{
			class: driver.PriorityUrgent,
			build: just(&csta.ResetApplicationSessionTimer{SessionID: c.session, RequestedSessionDuration: new(requested)}),
			answered: func(m csta.Message, _ error) {
				switch m := m.(type) {
				case *csta.ResetApplicationSessionTimerNegResponse:
					c.End(ErrTerminated)
				case *csta.ResetApplicationSessionTimerPosResponse:
					if n := m.ActualSessionDuration; n != nil && *n > 0 {
						select { // the newest grant counts
						case <-granted:
						default:
						}
						granted <- time.Duration(min(*n, longestGrant)) * time.Second
					}
				}
			},
		})
	}
}
