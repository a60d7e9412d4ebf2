package ciscoserver

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/cluster/crash"
	"github.com/holdline/holdline/linkd/cluster/proposer"
)

// distant are other nodes whose probe takes 200 ms.
type distant struct{ result crash.Vital }

func (distant) Ended(string) bool { return false }

func (d distant) Vital(ctx context.Context, _ string) crash.Vital {
	select {
	case <-time.After(200 * time.Millisecond):
		return d.result
	case <-ctx.Done():
		return crash.Silent
	}
}

// distantLog is a Raft log whose leader is some time away.
type distantLog struct {
	proposer.Log
	delay time.Duration
}

func (l distantLog) Propose(ctx context.Context, c *fsmpb.Command) (fsm.Result, error) {
	select {
	case <-time.After(l.delay):
		return l.Log.Propose(ctx, c)
	case <-ctx.Done():
		return fsm.Result{}, ctx.Err()
	}
}

// dismissals are those of all nodes.
type dismissals struct{ nonces sync.Map }

func (d *dismissals) Dismiss(nonce string) { d.nonces.Store(nonce, true) }

func (d *dismissals) Dismissed(_ context.Context, _, nonce string) bool {
	_, ok := d.nonces.Load(nonce)
	return ok
}

// The longer delay exceeds the node's wait for the commit of the final position.
func TestDesktopThatReturnsAtOnceFromAStoppingNodeHasNoLoss(t *testing.T) {
	for _, delay := range []time.Duration{50 * time.Millisecond, 410 * time.Millisecond} {
		synctest.Test(t, func(t *testing.T) {
			cl, dismissed := newCluster(t, "1000", "1001"), new(dismissals)
			old := listen(t, cl, clients.Options{}, func(o Options, d clients.Deps) (*clients.Listener, error) {
				d.Log, d.Dismissals = distantLog{d.Log, delay}, dismissed
				return New(o, d)
			})
			next := listen(t, cl, clients.Options{}, func(o Options, d clients.Deps) (*clients.Listener, error) {
				d.Dismissals = dismissed
				return New(o, d)
			})
			a := old.dial(20)
			a.open(control)
			cl.ring("a")
			time.Sleep(5 * time.Second)
			var stopping sync.WaitGroup
			stopping.Go(old.stop)
			defer stopping.Wait()
			a.read.Wait()
			b := next.dial(20)
			b.open(control)
			if got := b.hear(); slices.ContainsFunc(got, func(l string) bool { return strings.HasPrefix(l, "SYSTEM 5 ") }) {
				t.Errorf("commits take %v: received %q", delay, got)
			}
		})
	}
}

// A desktop's old connection ends without proof of what it has read.
func TestReportAfterAnUnconfirmedEndDependsOnTheNodeAndTheLastEvent(t *testing.T) {
	for name, c := range map[string]struct {
		oldNode         crash.Vital
		quiet           time.Duration // since the last event
		report, isAlarm bool
	}{
		"the desktop leaves a distant node": {crash.Alive, time.Minute, true, true},
		"the node is lost after an event":   {crash.Silent, 25 * time.Second, true, false},
		"the node is lost at a quiet time":  {crash.Silent, 45 * time.Second, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl := newCluster(t, "1000", "1001")
				old := follower(t, cl, clients.Options{})
				next := listen(t, cl, clients.Options{}, func(o Options, d clients.Deps) (*clients.Listener, error) {
					d.Nodes, d.Dismissals = distant{c.oldNode}, new(dismissals)
					return New(o, d)
				})
				old.dial(20).open(control)
				cl.ring("a")
				cl.hang("a")
				time.Sleep(c.quiet)
				b := next.dial(20)
				b.open(control)
				got, _ := b.shown("")
				if slices.ContainsFunc(got, func(l string) bool { return strings.HasPrefix(l, "SYSTEM 5 ") }) != c.report {
					t.Errorf("received %q, want SYSTEM_EVENT 5: %v", got, c.report)
				}
				synctest.Sleep(2 * time.Second)
				if alarms := slices.Collect(cl.View().Alarms()); (len(alarms) > 0) != c.isAlarm {
					t.Errorf("the alarms are %v, want one: %v", alarms, c.isAlarm)
				}
			})
		})
	}
}
