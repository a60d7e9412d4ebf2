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
	"github.com/holdline/holdline/linkd/crash"
	"github.com/holdline/holdline/linkd/proposer"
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

// A desktop abandons its connection, perhaps unread. Only its node's failure excuses the report.
func TestDistantNodeIsNotLost(t *testing.T) {
	for vital, reported := range map[crash.Vital]bool{crash.Alive: true, crash.Silent: false} {
		synctest.Test(t, func(t *testing.T) {
			cl := newCluster(t, "1000", "1001")
			old := follower(t, cl, clients.Options{})
			next := listen(t, cl, clients.Options{}, func(o Options, d clients.Deps) (*clients.Listener, error) {
				d.Nodes, d.Dismissals = distant{vital}, new(dismissals)
				return New(o, d)
			})
			old.dial(20).open(control)
			cl.ring("a")
			cl.hang("a")
			time.Sleep(5 * time.Second)
			b := next.dial(20)
			b.open(control)
			got, _ := b.shown("")
			if slices.ContainsFunc(got, func(l string) bool { return strings.HasPrefix(l, "SYSTEM 5 ") }) != reported {
				t.Errorf("old node %v: received %q, want SYSTEM_EVENT 5: %v", vital, got, reported)
			}
		})
	}
}
