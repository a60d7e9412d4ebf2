package xsp

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// Every Xsi request is a login, and BroadWorks can lock an account after a few failed ones. So the first
// 401 on an open connection suspends its requests, and test logins find the cause:
//
//	The test login                          Cause                     Result
//	succeeds with a changed password file   a rotation                the connection uses that password
//	is rejected by another XSP              an expired password       the node's connections end
//	is rejected only by this XSP            this XSP                  this connection ends
//	is not rejected                         that request              the connection goes on
//
// A follower's only connection ends without a test, because the follower logs in at the next XSP anyway.
// Package links paces the logins after driver.ErrDenied. None of this applies to a token, which locks no account.

// testLoginWait bounds a test login, for which acknowledgements wait too.
const testLoginWait = time.Second

// password provides a connection's Basic credentials. It is safe for concurrent use.
type password struct {
	user string
	// doubts requests test logins.
	doubts work.Signal

	mu   sync.Mutex
	text string
	// resumed is closed when the present suspension ends; nil: there is none.
	resumed chan struct{}
}

func newPassword(user, text string) *password {
	return &password{user: user, text: text, doubts: work.NewSignal()}
}

func (p *password) state() (text string, resumed <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text, p.resumed
}

func (p *password) isSuspended() bool {
	_, resumed := p.state()
	return resumed != nil
}

// credentials implements xsi.Credentials. It waits while requests are suspended.
func (p *password) credentials(ctx context.Context) (string, error) {
	for {
		text, resumed := p.state()
		if resumed == nil {
			return xsi.Basic(p.user, text)(ctx)
		}
		select {
		case <-resumed:
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

func (p *password) suspend() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.resumed == nil {
		p.resumed = make(chan struct{})
		p.doubts.Raise()
	}
}

func (p *password) resume(text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.resumed)
	p.text, p.resumed = text, nil
}

// noteRejection implements xsi.Options.Unauthorized. A rejection before Start needs no test.
func (c *Conn) noteRejection() {
	if c.started.Load() {
		c.password.suspend()
	}
}

// loginError turns the rejection of a password into driver.ErrDenied.
func (c *Conn) loginError(err error) error {
	if c.o.Credentials != nil || !errors.Is(err, xsi.ErrUnauthorized) {
		return err
	}
	return c.denied()
}

func (c *Conn) denied() error {
	return fmt.Errorf("%w of user %s (401 Unauthorized): check user and password_file, and that the account is neither expired nor locked", driver.ErrDenied, c.o.User)
}

// watchPassword resolves each suspension, until the connection ends.
func (c *Conn) watchPassword() {
	for {
		select {
		case <-c.password.doubts:
			c.resolveRejection()
		case <-c.Done():
			return
		}
	}
}

func (c *Conn) resolveRejection() {
	present, _ := c.password.state()
	if changed, ok := c.rotatedPassword(present); ok {
		c.Log.Info("password rejected: using the changed password file")
		c.password.resume(changed)
		return
	}
	others := slices.DeleteFunc(c.siblings(), func(other *Conn) bool {
		text, _ := other.password.state()
		return text != present
	})
	if len(others) > 0 && (others[0].password.isSuspended() || others[0].rejects(present)) {
		for _, conn := range append(others, c) {
			conn.End(c.denied())
		}
		return
	}
	isLoneStandby := len(others) == 0 && !c.IsActive()
	if isLoneStandby || c.rejects(present) {
		c.End(c.denied())
		return
	}
	c.password.resume(present)
}

// rotatedPassword returns the node's password, if it has changed and the XSP does not reject it.
func (c *Conn) rotatedPassword(present string) (string, bool) {
	if c.o.ReadPassword == nil {
		return "", false
	}
	text, err := c.o.ReadPassword()
	return text, err == nil && text != present && !c.rejects(text)
}

// rejects makes a test login at the connection's XSP.
func (c *Conn) rejects(password string) bool {
	ctx, cancel := context.WithTimeout(c.Context(), testLoginWait)
	defer cancel()
	return errors.Is(TestLogin(ctx, &c.o, password), driver.ErrDenied)
}
