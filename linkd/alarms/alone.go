package alarms

import (
	"context"
	"time"

	"github.com/holdline/holdline/linkd/operator"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// NoLeader is the alarm that this node hears no leader, or the last one; nil: it always heard one.
func (a *Alarms) NoLeader() *apipb.AlarmInfo { return a.alone.Load() }

// RunNoLeader tells that this node hears no leader, and that it hears one again, until ctx ends:
// nobody else can.
func (a *Alarms) RunNoLeader(ctx context.Context) {
	told := false // that it hears none
	for pause := retryFirst; ctx.Err() == nil; {
		changed := a.o.Changed()
		isolated := a.isolated()
		if isolated == told {
			pause = retryFirst
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		if _, err := a.send(ctx, a.message(a.NoLeader())); err == nil {
			told = isolated
			continue
		}
		wait(ctx, changed, pause)
		pause = min(2*pause, retryLast)
	}
}

// isolated tells whether the node hears no leader, and has the alarm say so.
func (a *Alarms) isolated() bool {
	was, isolated := a.NoLeader(), a.o.Isolated()
	switch now := time.Now().UnixMilli(); {
	case isolated == (was != nil && was.ClearedMs == 0):
	case isolated:
		f := operator.NoLeader.Finding(operator.Unhealthy, a.o.Node, "linkctl status shows which nodes cannot reach each other", "%s has no contact with a leader and serves no clients", a.o.Node)
		a.alone.Store(&apipb.AlarmInfo{Name: f.Name, Object: f.Object, Health: f.Health, Text: f.Text, Todo: f.Todo, RaisedMs: now})
	default:
		over := proto.CloneOf(was)
		over.ClearedMs = now
		a.alone.Store(over)
	}
	return isolated
}
