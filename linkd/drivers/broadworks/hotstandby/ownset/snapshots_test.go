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

// forgetfulServer no longer has the subscriptions that it has granted.
type forgetfulServer struct{ Server }

func (forgetfulServer) Subscribe(_ context.Context, _ string, p xsi.Package) (*xsi.Subscription, error) {
	return &xsi.Subscription{SubscriptionID: string(p)}, nil
}

func (forgetfulServer) Refresh(context.Context, driver.Priority, string) (*xsi.Subscription, error) {
	return nil, errGone
}

func (forgetfulServer) Refused(err error) bool { return err == errGone }

func TestLostSubscriptionPutsTheUsersSettingsInDoubt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server forgetfulServer
		s := New(Options{Server: server, Logger: hclog.NewNullLogger()})
		s.Resume(nil)
		time.Sleep(time.Second)
		d := s.trim(t.Context(), dn, target)
		for _, p := range []xsi.Package{xsi.PackageAdvancedCall, xsi.PackageDoNotDisturb} {
			if err := s.add(t.Context(), d, p, server.Subscribe); err != nil {
				t.Fatal(err)
			}
		}
		s.beginAudit()
		s.passBarrier(t.Context(), driver.PriorityIdle, d)
		if _, due := s.beginAudit(); !due {
			t.Error("no audit follows the loss")
		}
		if err := s.add(t.Context(), d, xsi.PackageAdvancedCall, server.Subscribe); err != nil {
			t.Fatal(err)
		}
		if _, subs := s.newBarrier(d); len(subs) != 2 {
			t.Errorf("the next barrier refreshes %d subscriptions, want the new one and the setting's", len(subs))
		}
	})
}

// A server that refreshes no setting's subscription would otherwise be audited without end.
func TestLostSubscriptionOfASettingStartsNoAudit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var server forgetfulServer
		s := New(Options{Server: server, Logger: hclog.NewNullLogger()})
		d := s.trim(t.Context(), dn, target)
		if err := s.add(t.Context(), d, xsi.PackageDoNotDisturb, server.Subscribe); err != nil {
			t.Fatal(err)
		}
		s.beginAudit()
		if err := s.refresh(t.Context(), driver.PriorityIdle, d.subscriptions[0], ignoreSnapshot()); err != errGone {
			t.Fatalf("the refresh returns %v, want %v", err, errGone)
		}
		if _, due := s.beginAudit(); due {
			t.Error("an audit follows the loss")
		}
	})
}
