package ownset

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/transport/xsi"
)

// crowd is a server and a cluster with many users. The server refuses some of them.
type crowd struct {
	*rig
	users   int
	refuses func(user string) bool
	// made and refused count the results of Subscribe.
	made, refused atomic.Int32
}

func (c *crowd) StoredValues() map[string]string {
	notes := make(map[string]string)
	for i := range c.users {
		note := Target{User: fmt.Sprint(i), Packages: target.Packages}.Fact(fmt.Sprint(i)).Notes[0]
		notes[note.Key] = string(note.Value)
	}
	return notes
}

func (c *crowd) Subscribe(_ context.Context, user string, _ xsi.Package) (*xsi.Subscription, error) {
	time.Sleep(time.Millisecond)
	if c.refuses(user) {
		c.refused.Add(1)
		return nil, errGone
	}
	c.made.Add(1)
	return &xsi.Subscription{SubscriptionID: "of " + user}, nil
}

func TestRefusalPausesOnlyItsUserUntilManyAreRefused(t *testing.T) {
	const users = 500
	for name, test := range map[string]struct {
		refuses           func(user string) bool
		made, mostRefused int32
	}{
		"ten users": {func(user string) bool { return len(user) == 1 }, users - 10, 10},
		"all users": {func(string) bool { return true }, 0, maxPaused + atOnce},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := &crowd{rig: &rig{T: t}, users: users, refuses: test.refuses}
			c.congested.Store(true)
			c.set = New(Options{Server: c, Cluster: c, SnapshotWait: time.Second, Logger: hclog.NewNullLogger()})
			c.set.Resume(nil)
			go c.set.Run(t.Context())
			time.Sleep(limitPause - time.Second)
			if made, refused := c.made.Load(), c.refused.Load(); made != test.made || refused > test.mostRefused || !c.set.Status().Limited {
				t.Errorf("%s: %d subscriptions were made and %d refused, and the status is %+v", name, made, refused, c.set.Status())
			}
		})
	}
}
