package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/daemon/listeners"
)

// part is one entry in the daemon's list. Either function may be nil.
type part struct {
	name string
	// start returns once the next part may start. ctx ends when the daemon begins to stop its parts.
	start func(ctx context.Context) error
	// stop returns once the part has stopped. It is not called if start failed or was not reached.
	stop func() error
}

// resource is a part that its constructor has opened. It must precede every part whose start can fail.
func resource(name string, release func() error) part { return part{name: name, stop: release} }

// step is a part that needs no stop.
func step(name string, do func()) part {
	return part{name: name, start: func(context.Context) error {
		do()
		return nil
	}}
}

// service is a part that keeps working until its turn to stop.
func service(name string, start func() (stop func())) part {
	var stop func()
	p := step(name, func() { stop = start() })
	p.stop = func() error {
		stop()
		return nil
	}
	return p
}

// goroutine is a part that runs until its context ends, or its work is done.
func goroutine(name string, run func(context.Context)) part {
	var running sync.WaitGroup
	return part{
		name: name,
		start: func(ctx context.Context) error {
			running.Go(func() { run(ctx) })
			return nil
		},
		stop: func() error {
			running.Wait()
			return nil
		},
	}
}

// supervisor starts a list of parts in order, and stops them in reverse. It is used once.
type supervisor struct {
	log  hclog.Logger
	fail func(error)
	// work is the context of all parts. It outlives the request to stop, because a leader keeps
	// serving until its switchover is complete.
	work   context.Context
	cancel context.CancelFunc
	// tasks counts the goroutines that come and go with a listener or a data plane.
	tasks sync.WaitGroup
}

func newSupervisor(ctx context.Context, log hclog.Logger, fail func(error)) *supervisor {
	work, cancel := context.WithCancel(context.WithoutCancel(ctx))
	return &supervisor{log: log, fail: fail, work: work, cancel: cancel}
}

// run starts the parts, and calls serve if all have started. It then stops those that have started.
func (s *supervisor) run(parts []part, serve func(work context.Context) error) error {
	for i, p := range parts {
		if p.start == nil {
			continue
		}
		s.log.Trace("starting", "part", p.name)
		if err := p.start(s.work); err != nil {
			return errors.Join(err, s.stop(parts[:i]))
		}
	}
	err := serve(s.work)
	return errors.Join(err, s.stop(parts))
}

// stop cancels all goroutines at once, so that their grace periods overlap and no link stays open
// while a server waits for a slow client. It then stops each part, even if another returns an error.
func (s *supervisor) stop(started []part) (err error) {
	s.cancel()
	for _, p := range slices.Backward(started) {
		if p.stop != nil {
			s.log.Trace("stopping", "part", p.name)
			err = errors.Join(err, p.stop())
		}
	}
	return err
}

// report makes the daemon stop with an error. It ignores nil, and the errors that a stop causes.
func (s *supervisor) report(what string, err error) {
	if err != nil && s.work.Err() == nil {
		s.fail(fmt.Errorf("%s: %w", what, err))
	}
}

// serve runs a factory's servers as tasks, until ctx ends or stop is called.
func (s *supervisor) serve(ctx context.Context, set *listeners.Set, build listeners.Factory) (stop func()) {
	return set.Serve(ctx, build, &s.tasks, s.report)
}

func (s *supervisor) awaitTasks() error {
	s.tasks.Wait()
	return nil
}
