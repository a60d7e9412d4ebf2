package daemon

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
)

func TestPartsStartInOrderAndStopInReverse(t *testing.T) {
	failure := errors.New("injected")
	for _, tc := range []struct{ failing, want string }{
		{"", "+a +b +c serve -c -b -a"},
		{"+a", "+a"},
		{"+c", "+a +b +c -b -a"},
		{"serve", "+a +b +c serve -c -b -a"},
		{"-c", "+a +b +c serve -c -b -a"},
	} {
		var calls []string
		record := func(call string) error {
			calls = append(calls, call)
			if call == tc.failing {
				return failure
			}
			return nil
		}
		var parts []part
		for _, name := range []string{"a", "b", "c"} {
			parts = append(parts, part{
				start: func(context.Context) error { return record("+" + name) },
				stop:  func() error { return record("-" + name) },
			})
		}
		s := newSupervisor(t.Context(), hclog.NewNullLogger(), nil)
		err := s.run(parts, func(context.Context) error { return record("serve") })
		if got := strings.Join(calls, " "); got != tc.want {
			t.Errorf("%q fails: calls are %s, want %s", tc.failing, got, tc.want)
		}
		if errors.Is(err, failure) != (tc.failing != "") {
			t.Errorf("%q fails: run returned %v", tc.failing, err)
		}
	}
}

func TestGoroutinesOutliveTheSwitchoverButNotTheirResources(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var events []string
		ctx, requestStop := context.WithCancel(t.Context())
		defer requestStop()
		s := newSupervisor(ctx, hclog.NewNullLogger(), func(err error) { events = append(events, err.Error()) })
		err := s.run([]part{
			service("store", func() func() {
				return func() { events = append(events, "store closed") }
			}),
			goroutine("links", func(ctx context.Context) {
				<-ctx.Done()
				time.Sleep(time.Second)
				s.report("links", ctx.Err())
				events = append(events, "links closed")
			}),
		}, func(context.Context) error {
			requestStop()
			time.Sleep(time.Minute)
			s.report("switchover", errors.New("failed"))
			return nil
		})
		if want := []string{"switchover: failed", "links closed", "store closed"}; err != nil || !slices.Equal(events, want) {
			t.Errorf("got %q and %v, want %q", events, err, want)
		}
	})
}
