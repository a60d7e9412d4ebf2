package servers

import (
	"cmp"
	"errors"
	"strings"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
)

// orderFunc is the argument order of driver.Conn.Execute.
type orderFunc = func() (*driver.Request, error)

func noServer() *fsmpb.Outcome {
	return &fsmpb.Outcome{Result: fsmpb.OutcomeResult_NOT_DONE, Category: "systemResourceAvailibility", Value: "networkOutOfService"}
}

func twoServers() *fsmpb.Outcome {
	return &fsmpb.Outcome{Result: fsmpb.OutcomeResult_REFUSED, Category: "operation", Value: "requestIncompatibleWithConnection", Reason: "the two calls are on different servers"}
}

// Execute implements driver.Conn.
func (c *Conn) Execute(intent uint64, order orderFunc, done func(error)) {
	v := c.o.View()
	i, _ := v.Intent(intent)
	if i.GetRequest().GetService() == fsmpb.Service_SET_AGENT_STATE {
		c.executeOnAll(intent, order, done)
		return
	}
	m, refusal := c.target(v, i.GetRequest())
	if m == nil {
		c.Go(func() { c.settle(intent, order, refusal, done) })
		return
	}
	a := newAttempt(m, intent, order)
	c.whenRead(m, a.start)
	c.Go(func() {
		err := a.wait(c.o.Limits.RequestTimeout)
		if errors.Is(err, driver.ErrNotSent) {
			c.settle(intent, order, noServer(), done)
		} else {
			done(err)
		}
	})
}

// target returns the member for a request, or else its refusal.
func (c *Conn) target(v *fsm.State, r *fsmpb.Request) (*member, *fsmpb.Outcome) {
	first, _ := v.Call(r.GetFirst().GetCall())
	second, _ := v.Call(r.GetSecond().GetCall())
	if second != nil && v.ServerOf(first) != v.ServerOf(second) {
		return nil, twoServers()
	}
	routing, _, _ := strings.Cut(r.GetSwitchRoute(), fsm.ServerSeparator)
	link, candidates := cmp.Or(routing, v.ServerOf(first)), c.serving()
	for _, m := range candidates {
		if m.link == link || link == "" && m.Registered(r.GetDevice()) {
			return m, nil
		}
	}
	if link != "" || len(candidates) == 0 {
		return nil, noServer()
	}
	return candidates[0], nil
}

// serving returns the members that take requests by priority, but those of returning and silent servers last.
func (c *Conn) serving() []*member {
	var steady, returning []*member
	for _, m := range c.all() {
		switch s := c.server(m.link); {
		case s.GetSameAs() != "", c.isLost(m):
		case s.GetLostMs() != 0, m.isSilent():
			returning = append(returning, m)
		default:
			steady = append(steady, m)
		}
	}
	return append(steady, returning...)
}

// whenRead calls start, which must not wait, once a member's responses would be committed.
func (c *Conn) whenRead(m *member, start func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if m.read.Load() {
		start()
	} else {
		m.waiting = append(m.waiting, start)
	}
}

// settle commits a request's outcome, unless the request has been taken back for another connection.
func (c *Conn) settle(intent uint64, order orderFunc, o *fsmpb.Outcome, done func(error)) {
	_, err := order()
	c.WithEventLock(func() {
		if err == nil {
			o.Intent = intent
			c.Emit(driver.OutcomeFact(o))
		}
		done(err)
	})
}

// attempt is a request on one server. Exactly one of the driver and wait decides whether it is written.
type attempt struct {
	m      *member
	intent uint64
	order  orderFunc
	result chan error
	fate   atomic.Int32
	// outcome is the response, if it is withheld.
	outcome atomic.Pointer[fsmpb.Outcome]
}

// The fates of an attempt.
const (
	undecided int32 = iota
	taken
	withdrawn
)

func newAttempt(m *member, intent uint64, order orderFunc) *attempt {
	return &attempt{m: m, intent: intent, order: order, result: make(chan error, 1)}
}

// decide sets the fate unless there is one, and reports whether it is the given one.
func (a *attempt) decide(fate int32) bool {
	a.fate.CompareAndSwap(undecided, fate)
	return a.fate.Load() == fate
}

func (a *attempt) start() {
	a.m.Execute(a.intent, func() (*driver.Request, error) {
		if !a.decide(taken) {
			return nil, driver.ErrNotSent
		}
		o, err := a.order()
		if err != nil {
			return nil, err
		}
		return PrefixOf(a.m.link).Request(o), nil
	}, func(err error) { a.result <- err })
}

// wait returns the result of driver.Conn.Execute. It withdraws a request that the driver does not take in time.
func (a *attempt) wait(limit time.Duration) error {
	expired := time.After(limit)
	for {
		select {
		case err := <-a.result:
			return err
		case <-expired:
		case <-a.m.Done():
		}
		if a.decide(withdrawn) {
			return driver.ErrNotSent
		}
		if a.m.Err() != nil {
			return driver.ErrTimeout
		}
	}
}

// RegisterRouter implements driver.Conn. A softswitch needs no registration, so one server's check of its dialplan will do.
func (c *Conn) RegisterRouter(device string, done func(up, answered bool), aborted func()) {
	c.Go(func() {
		for _, m := range c.awaitCurrent() {
			var up atomic.Bool
			answered := m.await(func(done func(bool)) {
				m.RegisterRouter(device, func(isUp, answered bool) {
					up.Store(isUp)
					done(answered)
				}, aborted)
			})
			if answered {
				done(up.Load(), true)
				return
			}
		}
		done(false, false)
	})
}
