package operator

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/operator/access"
)

// How many are served at once; the node's own host, where trouble is looked for, has as much room again.
const (
	watchesMax  = 500 // streams of the feed
	watchesEach = 50  // of one token, say, which several people may share
	followsMax  = 8   // traces that go on: each remembers what links call all calls
	followsEach = 2
	tracesMax   = 4 // of the past
	tracesEach  = 2
	waitingMax  = 120 // for one of these to end
	waitingEach = 30
)

// sentWithin is how long a trace of the past may keep others waiting.
const sentWithin = time.Minute

var errUnread = connect.NewError(connect.CodeDeadlineExceeded, fmt.Errorf("the trace was not read within %v: request fewer messages", sentWithin))

// room is for so many questions of a kind at once. Others wait for their turn, or are refused.
type room struct {
	mu      sync.Mutex
	in      access.Shares
	queue   access.Shares // of nothing: nobody waits
	waiting []*turn       // oldest first
}

type turn struct {
	who  string
	come chan struct{}
}

// enter waits until there is room. Another node's questions need none: it has let in who asks.
func (r *room) enter(ctx context.Context) (leave func(), err error) {
	who, counts := access.ShareOf(ctx)
	if !counts {
		return func() {}, nil
	}
	leave = func() { r.leave(who) }
	r.mu.Lock()
	defer r.mu.Unlock()
	if err = r.in.Take(who); err == nil {
		return leave, nil
	}
	if r.queue.Most > 0 {
		err = r.queue.Take(who)
	}
	if err != nil {
		return nil, err
	}
	t := &turn{who, make(chan struct{})}
	r.waiting = append(r.waiting, t)
	r.mu.Unlock()
	select {
	case <-t.come:
	case <-ctx.Done():
	}
	r.mu.Lock()
	i := slices.Index(r.waiting, t)
	if i < 0 { // its turn has come
		return leave, nil
	}
	r.waiting = slices.Delete(r.waiting, i, i+1)
	r.queue.Give(who)
	return nil, ctx.Err()
}

func (r *room) leave(who string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.in.Give(who)
	r.waiting = slices.DeleteFunc(r.waiting, func(t *turn) bool {
		if r.in.Take(t.who) != nil {
			return false
		}
		r.queue.Give(t.who)
		close(t.come)
		return true
	})
}
