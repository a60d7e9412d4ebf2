package daemon

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/cluster/survival"
	"github.com/holdline/holdline/linkd/cluster/survival/succession"
	"golang.org/x/time/rate"
)

const (
	// coverTime bounds the wait of a start or a stop for a standby whose coverage keeps growing.
	coverTime = 5 * time.Minute
	// transferTime bounds the transfer of leadership.
	transferTime = 10 * time.Second
	// leaveTime also includes the successor's claim, before which a warm standby starts its monitors.
	leaveTime = 25 * time.Second
	// stopTime is how long each step of a stop may exceed its bound before the process exits at once.
	stopTime = 10 * time.Second
)

// shutdown carries out the planned switchover of a stopping node, and bounds the time of every stop.
// Only the goroutine of daemon.run uses it.
type shutdown struct {
	env       *environment
	node      *node.Node
	serving   *serving
	readiness *readiness
	layout    layoutFunc
	deadline  *time.Timer // exits the process; nil until the stop begins
}

// allow replaces the deadline with one for a step that has the given bound.
func (s *shutdown) allow(bound time.Duration) {
	if s.deadline != nil {
		s.deadline.Stop()
	}
	s.deadline = time.AfterFunc(bound+stopTime, func() { s.env.exit.fatal(errors.New("shutdown did not finish in time")) })
}

// disarm cancels the deadline once all other parts have stopped.
func (s *shutdown) disarm() error {
	if s.deadline != nil {
		s.deadline.Stop()
	}
	return nil
}

// switchOver passes this node's work on before it stops. A leader keeps serving until a successor covers
// its devices. ctx must outlive the request to stop.
func (s *shutdown) switchOver(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() {
		s.node.WaitAlone(ctx)
		cancel()
	})
	s.env.Logger.Info("shutting down: transferring leadership and clients first")
	successors := s.awaitSuccessors(ctx)

	s.readiness.enter(stopping)
	s.allow(transferTime)
	extendStopTimeout(s.env, leaveTime+stopTime)
	leaving, left := context.WithTimeout(ctx, leaveTime)
	defer left()
	if err := s.transferLeadership(leaving, successors); err != nil {
		s.env.Logger.Warn("shutting down without a planned switchover", "error", err)
		return
	}
	s.allow(leaveTime)
	s.serving.links().WaitHandedOver(leaving)
}

// awaitSuccessors returns the best successors of a leader, once they cover its devices or make no more progress.
func (s *shutdown) awaitSuccessors(ctx context.Context) []string {
	if !s.node.Role().Leading() {
		return nil
	}
	s.allow(coverTime)
	ctx, cancel := context.WithTimeout(ctx, coverTime)
	defer cancel()
	sometimes := rate.Sometimes{Interval: succession.Patience}
	r := succession.AwaitStop(ctx, func(ctx context.Context) *survival.Layout {
		layout := s.layout(ctx)
		if _, uncovered := layout.Successors(); uncovered > 0 {
			sometimes.Do(func() {
				s.env.Logger.Info("shutdown waits for a successor's standby", "uncovered_devices", uncovered)
				extendStopTimeout(s.env, leaveTime+stopTime)
			})
		}
		return layout
	}, s.env.id)
	if r.Uncovered > 0 {
		s.env.Logger.Warn("no standby covers all devices: the switchover can cause a gap", "uncovered_devices", r.Uncovered)
	}
	return r.Successors
}

// transferLeadership tries the given successors in turn, and then any voter. It does nothing on a follower.
func (s *shutdown) transferLeadership(ctx context.Context, successors []string) error {
	ctx, cancel := context.WithTimeout(ctx, transferTime)
	defer cancel()
	return s.node.LeaveTo(ctx, successors)
}
