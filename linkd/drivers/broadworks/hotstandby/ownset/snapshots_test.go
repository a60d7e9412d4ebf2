package ownset

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// slowServer responds to a refresh, or to a request for a subscription, after a second.
type slowServer struct{ Server }

func (s slowServer) Subscribe(ctx context.Context, _ string, _ xsi.Package) (*xsi.Subscription, error) {
	return s.Refresh(ctx, driver.PriorityMonitor, "s")
}

func (slowServer) Refresh(_ context.Context, _ driver.Priority, id string) (*xsi.Subscription, error) {
	time.Sleep(time.Second)
	return &xsi.Subscription{SubscriptionID: id}, nil
}

func (slowServer) Refused(error) bool { return false }

// The server repeats the setting before it responds, so the interruption may have taken that event.
func TestBarrierRefreshesASettingWhoseRequestAnInterruptionHasCrossed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server slowServer
		s := New(Options{Server: server, Logger: hclog.NewNullLogger()})
		d := s.trim(t.Context(), dn, target)
		subscribe := func() error { return s.add(t.Context(), d, xsi.PackageDoNotDisturb, server.Subscribe) }
		refresh := func() error { return s.refresh(t.Context(), driver.PriorityIdle, d.subscriptions[0], ignoreSnapshot()) }
		for i, request := range []func() error{subscribe, refresh} {
			time.AfterFunc(300*time.Millisecond, s.Interrupt)
			time.AfterFunc(600*time.Millisecond, func() { s.Resume(nil) })
			if err := request(); err != nil {
				t.Fatal(err)
			}
			if _, subs := s.newBarrier(d); !slices.Equal(subs, d.subscriptions) {
				t.Errorf("request %d: the next fence omits the setting", i+1)
			}
		}
	})
}
