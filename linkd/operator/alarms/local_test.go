package alarms

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/internal/syslog"
)

// role is what a node knows of its leader.
type role struct {
	mu       sync.Mutex
	isolated bool
	changed  chan struct{}
}

func (r *role) Isolated() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.isolated
}

func (r *role) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

func (r *role) set(isolated bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isolated = isolated
	close(r.changed)
	r.changed = make(chan struct{})
}

// Without a leader each node says so itself, once, and once that it is over; if nobody could
// be told before it was, nobody is.
func TestWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		leader := &role{changed: make(chan struct{})}
		for _, n := range r.nodes {
			n.o.Isolated, n.o.Changed = leader.Isolated, leader.Changed
			go n.RunNoLeader(ctx)
		}
		leader.set(false)
		time.Sleep(time.Minute)
		r.want("with a leader")
		leader.set(true)
		time.Sleep(time.Minute)
		leader.set(true) // who it isn't has changed
		time.Sleep(time.Minute)
		r.want("without", "no_leader n1 critical", "no_leader n2 critical", "no_leader n3 critical")
		if own := r.nodes[0].NoLeader(); own == nil || own.ClearedMs != 0 {
			t.Errorf("the node's own alarm is %v", own)
		}
		leader.set(false)
		time.Sleep(time.Minute)
		all := []string{"no_leader n1 critical", "no_leader n2 critical", "no_leader n3 critical", "no_leader n1 cleared", "no_leader n2 cleared", "no_leader n3 cleared"}
		r.want("with one again", all...)
		if own := r.nodes[0].NoLeader(); own == nil || own.ClearedMs <= own.RaisedMs {
			t.Errorf("the node's own alarm is %v", own)
		}
		r.set(func() { r.away = true })
		leader.set(true)
		time.Sleep(time.Minute)
		leader.set(false)
		time.Sleep(time.Minute)
		r.set(func() { r.away = false })
		time.Sleep(time.Hour)
		r.want("of what nobody could be told", all...)
	})
}

// The form of RFC 5674, section 4: the element alarm, and the severities of its table 1.
func TestMessages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // it is 2000-01-01
		r := newRig(t)
		defer r.stopAll()
		for _, n := range r.nodes {
			n.o.Host, n.o.Facility = "east.example.com", syslog.Daemon
		}
		r.lead()
		r.found(linkLost)
		time.Sleep(time.Minute)
		r.found()
		time.Sleep(time.Minute)
		for i, want := range []string{
			`<27>1 2000-01-01T00:00:10Z east.example.com holdline n2 link_lost [alarm resource="a" probableCause="communicationsSubsystemFailure" perceivedSeverity="minor"] link a is down (linkctl links)`,
			`<29>1 2000-01-01T00:01:30Z east.example.com holdline n2 link_lost [alarm resource="a" probableCause="communicationsSubsystemFailure" perceivedSeverity="cleared"] cleared: link a is down`,
		} {
			if got := r.message(i).String(); got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		}
	})
}

func TestStalledDiskIsSentWithoutALeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		defer r.stopAll()
		disk := &role{changed: make(chan struct{})}
		go r.nodes[0].RunDiskStalled(t.Context(), disk.Isolated, disk.Changed)
		disk.set(true)
		time.Sleep(time.Minute)
		r.want("during the stall", "disk_stalled n1 critical")
		disk.set(false)
		time.Sleep(time.Minute)
		r.want("after it", "disk_stalled n1 critical", "disk_stalled n1 cleared")
		if own := r.nodes[0].DiskStalled(); own.GetClearedMs() <= own.GetRaisedMs() {
			t.Errorf("the node's own alarm is %v", own)
		}
	})
}
