package sharedset

import (
	"context"
	"errors"
	"time"

	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiintake"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsisubs"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsiusers"
	"github.com/holdline/holdline/linkd/drivers/broadworks/xsp"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/work"
	"github.com/holdline/holdline/transport/xsi"
)

// Options describe a Set. All must be set.
type Options struct {
	Conn   *xsp.Conn
	Users  *xsiusers.Directory
	State  driver.State
	Subs   *xsisubs.Table
	Intake *xsiintake.Intake

	// Hold is how long a follower may keep an event.
	Hold time.Duration
	// Hoteling is the setting hoteling.
	Hoteling bool
	// Reopened is called when the leader's channel has been replaced.
	Reopened func()
}

// Set is one connection's part in the shared channel set.
type Set struct {
	o         Options
	conn      *xsp.Conn
	channels  *channels
	responses *responses
	extras    *extras
	// strayed is raised by an event that comes while the connection stands by.
	strayed work.Signal

	// The other fields need the connection's event lock.

	// held has the events that came while the connection stood by, oldest first.
	held      []*arrival
	sequencer *sequencer
}

// New returns a Set without channels.
func New(o Options) *Set {
	s := &Set{o: o, conn: o.Conn, responses: newResponses(), extras: newExtras(o), strayed: work.NewSignal()}
	s.channels = newChannels(s)
	s.sequencer = newSequencer(o, s.responses, s.extras)
	return s
}

// Open opens the channel with which the connection stands by, and starts the connection.
func (s *Set) Open(ctx context.Context) error {
	first, err := s.channels.open(ctx, standbyPriority)
	if err != nil {
		return s.conn.OpenError(err)
	}
	if err := s.conn.CheckService(ctx); errors.Is(err, driver.ErrRefusesWork) {
		first.Close()
		return err
	}
	s.conn.Start()
	s.conn.Go(s.watchStrays)
	s.conn.Go(s.channels.watchSet)
	s.channels.keep(standbyPriority, first)
	s.conn.Go(func() { s.conn.WatchSilence(s.channels.preferred) })
	return nil
}

// Claim continues each stream where the last leader left off. It must be called with the event lock held, after the
// Intake's Claim.
func (s *Set) Claim() {
	s.sequencer.restore(s.o.Intake.Positions())
	s.Reclaim()
}

// Reclaim passes on the events that came while the connection had no sink, which is only before its first claim.
// The caller must hold the event lock.
func (s *Set) Reclaim() {
	held := s.held
	s.held = nil
	for _, a := range held {
		s.sequencer.enter(a)
	}
	s.o.Intake.Unblock()
}

// TakeOver makes the server send the events to this connection. It returns false if that has ended.
func (s *Set) TakeOver() bool {
	s.conn.Go(s.extras.renew)
	return s.channels.takeOver()
}

// Exclusive is closed once no earlier leader's channel takes a share of the events, or that has taken too long.
func (s *Set) Exclusive() <-chan struct{} { return s.channels.exclusive }

// Probe calls passed with the event lock held, once the connection has taken over and knows the server's subscriptions.
func (s *Set) Probe(passed func()) {
	select {
	case <-s.o.Subs.Learnt():
		s.conn.WithEventLock(passed)
	case <-s.conn.Done():
	}
}

// Silent is driver.Info.Silent.
func (s *Set) Silent() time.Duration { return s.conn.Info().Silent }

// Leave deletes the connection's channels, so that the server delivers its unacknowledged events elsewhere.
func (s *Set) Leave() { s.conn.Leave(s.channels.alive()...) }

// repair follows the replacement of the leader's channel. Events and subscriptions may have vanished with it.
func (s *Set) repair(why error) {
	// A deleted channel's events go to the next one. After any other end they may have been dropped.
	if ended, ok := errors.AsType[*xsi.TerminatedError](why); !ok || ended.Reason != xsi.ExplicitDelete {
		s.conn.WithEventLock(func() { s.conn.Emit(driver.ResyncFact("", "the event channel was reopened: "+why.Error())) })
	}
	s.o.Subs.Audit()
	s.o.Reopened()
}
