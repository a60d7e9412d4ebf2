package softswitch

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/drivers/driver/silence"
	"github.com/holdline/holdline/linkd/drivers/softswitch/callgraph"
)

// Tasks are a connection's requests.
type Tasks struct {
	line     *driver.Base
	log      hclog.Logger
	state    driver.State
	silence  *silence.Watch
	timeout  time.Duration
	turns    map[string]chan struct{} // by call: closed when its last script has ended
	watchers []*watcher
	started  chan struct{} // closed when the last request has taken its place; only for Serve's goroutine
}

// Task is a client's request that is being carried out.
type Task struct {
	*driver.Request
	Intent uint64
	Result *fsmpb.Outcome
	// Written says that something may have been changed, so that a failure leaves the outcome unknown.
	Written bool

	of       *Tasks
	still    func() (*driver.Request, error)
	done     func(error) // nil: it was called
	settled  bool
	deadline time.Time // of its script
}

// Execute is driver.Conn.Execute. plan runs with the event lock held and in the order of the requests. The function
// that it returns carries the request out, on a goroutine of its own.
func (ts *Tasks) Execute(intent uint64, prepare func() (*driver.Request, error), done func(error), plan func(*Task) func()) {
	ts.line.Enqueue(driver.PriorityClient, func() {
		earlier, started := ts.started, make(chan struct{})
		ts.started = started
		ts.line.Go(func() {
			if earlier != nil {
				<-earlier
			}
			o, err := prepare()
			t := &Task{Request: o, Intent: intent, Result: &fsmpb.Outcome{Result: fsmpb.OutcomeResult_DONE}, of: ts, still: prepare, done: done}
			run := func() {}
			ts.line.WithEventLock(func() {
				if err != nil {
					t.Finish(err)
				} else {
					run = plan(t)
				}
			})
			close(started)
			run()
		})
	}, done)
}

// Finish reports the end of the request once, as driver.Conn.Execute describes. The caller must hold the event lock.
func (t *Task) Finish(err error) {
	if done := t.done; done != nil {
		t.done = nil
		t.of.line.Release(driver.PriorityClient)
		done(err)
	}
}

// Finished reports whether Finish was called. The caller must hold the event lock.
func (t *Task) Finished() bool { return t.done == nil }

// Settle commits the result. The caller must hold the event lock.
func (t *Task) Settle() {
	t.Result.Intent, t.settled = t.Intent, true
	if t.Result.Result == fsmpb.OutcomeResult_REFUSED {
		t.of.log.Info("request refused", "intent", t.Intent, "service", t.Params.Service.String(), "dn", t.dn(), "queue", t.Params.Group,
			"error", t.Result.Value, "reason", t.Result.Reason)
	}
	t.of.line.Emit(driver.OutcomeFact(t.Result))
	t.Finish(nil)
}

// dn returns the request's DN. It is empty for an external party, whose number must stay out of the node log.
func (t *Task) dn() string { return t.of.state.DN(cmp.Or(t.First.GetDevice(), t.Params.Device)) }

// Script takes the request's place behind earlier scripts on a call, which may be empty, and returns the
// function that runs its steps. They return nil if the request is done, a Refusal, or why the outcome is
// unknown. The caller must hold the event lock.
func (t *Task) Script(call string, steps func() error) func() {
	ts, mine := t.of, make(chan struct{})
	earlier := ts.turns[call]
	if call != "" {
		ts.turns[call] = mine
	}
	return func() {
		if earlier != nil {
			<-earlier // it ends by its own deadline, or with the connection
		}
		t.Prolong() // The wait does not count, because digits can take longer than the timeout.
		err := steps()
		ts.line.WithEventLock(func() {
			t.conclude(err)
			if close(mine); ts.turns[call] == mine {
				delete(ts.turns, call)
			}
		})
	}
}

func (t *Task) conclude(err error) {
	switch {
	case t.settled:
	case err == nil, t.Refuse(err):
		t.Settle()
	case t.Written:
		t.Finish(driver.ErrTimeout)
	default:
		t.Finish(err)
	}
}

// BeforeWrite must precede each command that changes something. It fails if the request is no longer valid.
func (t *Task) BeforeWrite() error {
	_, err := t.still()
	t.Written = t.Written || err == nil
	return err
}

// Receive waits for a result, until the script's deadline or the end of the connection.
func (t *Task) Receive(result <-chan error) error { return t.receive(result, nil) }

// ErrLate ends a wait that has a limit of its own, before the script's deadline.
var ErrLate = errors.New("the switch did not respond in time")

// ReceiveWithin is Receive, and fails with ErrLate after a time.
func (t *Task) ReceiveWithin(limit time.Duration, result <-chan error) error {
	return t.receive(result, t.lateAfter(limit))
}

// lateAfter leaves the script at least half of its remaining time.
func (t *Task) lateAfter(limit time.Duration) <-chan time.Time {
	return time.After(min(limit, time.Until(t.deadline)/2))
}

func (t *Task) receive(result <-chan error, late <-chan time.Time) error {
	limit := time.NewTimer(time.Until(t.deadline))
	defer limit.Stop()
	select {
	case err := <-result:
		return err
	case <-late:
		return ErrLate
	case <-limit.C:
		return driver.ErrTimeout
	case <-t.of.line.Done():
		return driver.ErrTimeout
	}
}

// watcher is a script that waits for the model to show a command's effect.
type watcher struct {
	shows func() bool
	seen  chan error
}

// Await calls write, and waits for an event after which shows reports true. shows runs with the event lock held.
// Without write, the model may show it already.
func (t *Task) Await(write func() error, shows func() bool) error {
	return t.await(write, shows, t.Receive)
}

// AwaitWithin is Await, and fails with ErrLate if the event has not come some time after the write.
func (t *Task) AwaitWithin(limit time.Duration, write func() error, shows func() bool) error {
	return t.await(write, shows, func(seen <-chan error) error { return t.ReceiveWithin(limit, seen) })
}

func (t *Task) await(write func() error, shows func() bool, receive func(<-chan error) error) error {
	ts, w := t.of, &watcher{seen: make(chan error, 1), shows: shows}
	ts.line.WithEventLock(func() {
		if write == nil && shows() {
			w.seen <- nil
		} else {
			ts.watchers = append(ts.watchers, w)
		}
	})
	defer ts.line.WithEventLock(func() { ts.watchers = slices.DeleteFunc(ts.watchers, func(x *watcher) bool { return x == w }) })
	if write != nil {
		if err := write(); err != nil {
			return err
		}
	}
	return receive(w.seen)
}

// Until is Await for the last command, and settles the request in the place of that event. shows may fill
// in the result.
func (t *Task) Until(write func() error, shows func() bool) error {
	return t.Await(write, func() bool {
		if !shows() {
			return false
		}
		t.Settle()
		return true
	})
}

// Watch shows the waiting scripts the model after an event. The caller must hold the event lock.
func (ts *Tasks) Watch() {
	ts.watchers = slices.DeleteFunc(ts.watchers, func(w *watcher) bool {
		if !w.shows() {
			return false
		}
		w.seen <- nil
		return true
	})
}

// Channels returns those that the request is about: a device's in a call, the connected one first, or
// for ClearCall all parties'. Another tenant's parties can only be disconnected. ClearCall spares the line of
// an agent who stays off hook, unless the call has no other channel.
func (t *Task) Channels(g *callgraph.Graph) (list []*callgraph.Channel) {
	if t.First == nil {
		return nil
	}
	device, all := g.Resolve(t.First.Device), t.Params.Service == fsmpb.Service_CLEAR_CALL
	call := g.Calls[t.First.Call]
	if t.Params.Service == fsmpb.Service_CLEAR_CONNECTION {
		list = call.ChannelsToOuter(device)
	}
	for _, y := range call.Members() {
		switch {
		case all && !call.MayClear(y), call.Shown(device) != device:
		case y.Device == device && y.Talks() && !all:
			list = slices.Insert(list, 0, y)
		case !y.IsWire() && (y.Device == device || all), device != "" && (y.Queue == device || y.App == device):
			list = append(list, y)
		}
	}
	if others := slices.DeleteFunc(slices.Clone(list), (*callgraph.Channel).OutlivesCall); all && len(others) > 0 {
		return others
	}
	return list
}

// Connected returns the channel of the request's first connection, which must have been answered.
func (t *Task) Connected(g *callgraph.Graph) (*callgraph.Channel, error) {
	switch at := t.Channels(g); {
	case len(at) == 0:
		return nil, ErrNoConnection
	case !at[0].Talks() || at[0].Device != g.Resolve(t.First.Device):
		return nil, ErrWrongState
	default:
		return at[0], nil
	}
}

// Consulting returns the channel that talks in the request's active call, and the held call.
func (t *Task) Consulting(g *callgraph.Graph) (c *callgraph.Channel, held *callgraph.Call, err error) {
	if c, err = t.Connected(g); err != nil {
		return nil, nil, err
	}
	if held = g.HeldCall(c); held == nil || held.Name != t.Second.GetCall() {
		return nil, nil, ErrNoConsultation
	}
	return c, held, nil
}

// Deflected returns the channel that a DeflectCall sends on: the caller that waits at the device, or rings it.
func (t *Task) Deflected(g *callgraph.Graph) (by *callgraph.Channel, err error) {
	at := t.Channels(g)
	if len(at) == 0 {
		return nil, ErrNoConnection
	}
	switch device := g.Resolve(t.First.Device); {
	case at[0].Queue == device || at[0].App == device:
		by = at[0]
	case at[0].Talks():
	case at[0].Source() != nil:
		by = at[0].Source()
	default:
		by = at[0].Call.Caller()
	}
	if by == nil {
		return nil, ErrWrongState
	}
	return by, nil
}

// Joined reports whether one of two calls is gone, and names the other in the result.
func (t *Task) Joined(g *callgraph.Graph, one, other *callgraph.Call) bool {
	if g.Calls[one.Name] == one && g.Calls[other.Name] == other {
		return false
	}
	if g.Calls[one.Name] != one {
		one = other
	}
	t.Result.Connection = &fsmpb.SwitchConn{Call: one.Name, Device: t.First.Device}
	if t.Params.Service == fsmpb.Service_TRANSFER_CALL && len(one.Parts) > 0 {
		t.Result.Connection.Device = one.Shown(one.Parts[len(one.Parts)-1].Device)
	}
	return true
}
