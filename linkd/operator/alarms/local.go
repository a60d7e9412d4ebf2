package alarms

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// localAlarm is an alarm that a node raises and sends itself, because its cause prevents a commit.
type localAlarm struct {
	last atomic.Pointer[apipb.AlarmInfo] // nil until it is first raised
}

// set raises or clears the alarm.
func (l *localAlarm) set(raised bool, f *apipb.Finding) {
	was, now := l.last.Load(), time.Now().UnixMilli()
	switch {
	case raised == (was != nil && was.ClearedMs == 0):
	case raised:
		l.last.Store(&apipb.AlarmInfo{Name: f.Name, Object: f.Object, Health: f.Health, Text: f.Text, Todo: f.Todo, RaisedMs: now})
	default:
		cleared := proto.CloneOf(was)
		cleared.ClearedMs = now
		l.last.Store(cleared)
	}
}

// NoLeader returns this node's present or last no_leader alarm, or nil if it has had none.
func (a *Alarms) NoLeader() *apipb.AlarmInfo { return a.noLeader.last.Load() }

// RunNoLeader raises, clears and sends this node's no_leader alarm, until ctx ends.
func (a *Alarms) RunNoLeader(ctx context.Context) {
	a.runLocal(ctx, &a.noLeader, a.noLeaderFinding, a.o.Isolated, a.o.Changed)
}

func (a *Alarms) noLeaderFinding() *apipb.Finding {
	served := "no clients"
	if own := slices.Collect(a.o.Replica.View().AloneOn(a.o.Node)); len(own) > 0 {
		served = "only the switches of its island"
	}
	return finding.NoLeader.New(finding.Unhealthy, a.o.Node, "linkctl status shows which nodes cannot reach each other", "%s has no contact with a leader and serves %s", a.o.Node, served)
}

// DiskStalled returns this node's present or last disk_stalled alarm, or nil if it has had none.
func (a *Alarms) DiskStalled() *apipb.AlarmInfo { return a.diskStalled.last.Load() }

// RunDiskStalled raises, clears and sends this node's disk_stalled alarm, until ctx ends. changes
// returns a channel that is closed when the result of stalled may have changed.
func (a *Alarms) RunDiskStalled(ctx context.Context, stalled func() bool, changes func() <-chan struct{}) {
	f := finding.DiskStalled.New(finding.Unhealthy, a.o.Node, "restore the storage; a restart of linkd would discard buffered events", "%s has a stalled data disk and delivers no events", a.o.Node)
	a.runLocal(ctx, &a.diskStalled, func() *apipb.Finding { return f }, stalled, changes)
}

// runLocal keeps an alarm and the syslog server in step with a condition.
func (a *Alarms) runLocal(ctx context.Context, alarm *localAlarm, describe func() *apipb.Finding, condition func() bool, changes func() <-chan struct{}) {
	sent := false // the condition as the syslog server knows it
	for pause := retryFirst; ctx.Err() == nil; {
		changed := changes()
		raised := condition()
		alarm.set(raised, describe())
		if raised == sent {
			pause = retryFirst
			select {
			case <-changed:
			case <-ctx.Done():
			}
			continue
		}
		_, err := a.send(ctx, a.message(alarm.last.Load()))
		if err == nil {
			sent = raised
			continue
		}
		wait(ctx, changed, pause)
		pause = min(2*pause, retryLast)
	}
}
