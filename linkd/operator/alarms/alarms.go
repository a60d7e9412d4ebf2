package alarms

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/syslog"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Replica is the node's copy of the state.
type Replica interface {
	View() *fsm.State
	WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error)
}

// Options of a node's alarms. All must be set, but Send and Failovers.
type Options struct {
	Node    string // this node's ID
	Replica Replica
	Propose func(context.Context, *fsmpb.Command) (fsm.Result, error)
	// Judge says how the cluster is, by what every member says just now.
	Judge func(context.Context) (*apipb.StatusResponse, error)
	// Failovers returns the history of failovers, with the latest measurements of all reachable nodes.
	Failovers func(context.Context) []*apipb.PastFailover
	// Isolated: no leader has been heard of for some seconds. Changed is closed when that may
	// have changed.
	Isolated func() bool
	Changed  func() <-chan struct{}
	// Send sends messages, and says how many went out. Nil: there is no syslog server.
	Send     func(context.Context, ...syslog.Message) (int, error)
	Host     string // this host's name
	Facility int
	Logger   hclog.Logger
}

// Alarms are a node's part in telling people.
type Alarms struct {
	o      Options
	unsent atomic.Pointer[error]

	noLeader, diskStalled localAlarm
}

// Unsent is why the syslog server couldn't be told of the cluster's alarms; nil: it was, or somebody else tells it.
func (a *Alarms) Unsent() error {
	if err := a.unsent.Load(); err != nil {
		return *err
	}
	return nil
}

// New makes them: Lead is a duty of the leader, RunNoLeader and RunDiskStalled are for every node.
func New(o Options) *Alarms { return &Alarms{o: o} }

// Lead raises, clears and tells for the cluster, as the leader of a term, until ctx ends.
func (a *Alarms) Lead(ctx context.Context, term uint64) error {
	changed := make(chan struct{}, 1)
	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(func() { a.tell(ctx, term, changed) })
	if a.o.Failovers != nil {
		tasks.Go(func() { a.recordFailovers(ctx, term) })
	}
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for w := new(watch); ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
		status, err := a.o.Judge(ctx)
		if err != nil || ctx.Err() != nil {
			continue // what is found while ctx ends says nothing
		}
		a.publish(ctx, term, w.look(status, a.o.Replica.View()), changed)
	}
}

// publish commits and logs raised and cleared alarms, and wakes the syslog sender through changed.
func (a *Alarms) publish(ctx context.Context, term uint64, c *fsmpb.ChangeAlarms, changed chan<- struct{}) {
	if len(c.Raise)+len(c.Clear) == 0 || !a.change(ctx, term, c) {
		return
	}
	for _, r := range c.Raise {
		a.o.Logger.Warn("alarm raised", "name", r.Name, "object", r.Object, "health", r.Health, "text", r.Text, "todo", r.Todo)
	}
	for x := range a.o.Replica.View().Alarms() {
		if slices.Contains(c.Clear, x.Id) {
			a.o.Logger.Info("alarm cleared", "name", x.Name, "object", x.Object, "text", x.Text)
		}
	}
	select {
	case changed <- struct{}{}:
	default:
	}
}

// change puts a change into the log, and tells whether it counts.
func (a *Alarms) change(ctx context.Context, term uint64, c *fsmpb.ChangeAlarms) bool {
	c.Term = term
	_, err := a.o.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_ChangeAlarms{ChangeAlarms: c}})
	if err != nil && ctx.Err() == nil {
		a.o.Logger.Warn("alarm update not committed", "error", err)
	}
	return err == nil
}

// wait waits for a time, or until something may have changed; false: ctx has ended.
func wait(ctx context.Context, changed <-chan struct{}, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
	case <-changed:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
