package clients

import (
	"context"
	"sync"
	"time"
)

// tasks are a connection's short-lived goroutines. A task never changes the loop's state: it returns a
// function, which the loop calls.
type tasks struct {
	// ctx ends with the connection, or when the listener stops.
	ctx     context.Context
	cancel  context.CancelFunc
	running sync.WaitGroup
	// results is unbuffered, so a task knows whether the loop has taken its result.
	results chan func()
}

func newTasks(ctx context.Context) tasks {
	ctx, cancel := context.WithCancel(ctx)
	return tasks{ctx: ctx, cancel: cancel, results: make(chan func())}
}

// deliver passes a result to the loop, and reports false if the connection ends first.
func (t *tasks) deliver(result func()) bool {
	select {
	case t.results <- result:
		return true
	case <-t.ctx.Done():
		return false
	}
}

// stop cancels the tasks and waits for them.
func (t *tasks) stop() {
	t.cancel()
	t.running.Wait()
}

// Task runs f outside the loop, with a time limit. The loop calls the function that f returns.
func (c *Conn) Task(limit time.Duration, f func(ctx context.Context) func()) {
	c.tasks.running.Go(func() {
		ctx, cancel := context.WithTimeout(c.tasks.ctx, limit)
		defer cancel()
		c.tasks.deliver(f(ctx))
	})
}

// sessionTask is a Task that acquires a session. It may outlive the connection by cleanupLimit, because its
// proposal may still be committed. undo then releases the session.
func (c *Conn) sessionTask(f func(ctx context.Context) (done, undo func())) {
	ctx, cancel := c.l.d.Pressure.withTimeout(context.WithoutCancel(c.tasks.ctx), openLimit)
	stopWatching := context.AfterFunc(c.tasks.ctx, func() {
		cleanup, _ := c.l.d.Pressure.withTimeout(ctx, cleanupLimit) // ends with ctx at the latest
		context.AfterFunc(cleanup, cancel)
	})
	c.l.tasks.Go(func() {
		defer cancel()
		defer stopWatching()
		done, undo := f(ctx)
		if !c.tasks.deliver(done) {
			undo()
		}
	})
}
