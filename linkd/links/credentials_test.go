package links_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestRejectedPasswordIsReportedUntilALoginSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.Asterisk, "a")
		defer r.Close()
		var mistyped, missing atomic.Bool
		n := r.Nodes["a"]
		n.Adjust = func(o *linktest.Setup) {
			working := o.Password
			o.Password = func(sw string) (string, error) {
				switch {
				case missing.Load():
					return "", errors.New("no password")
				case mistyped.Load():
					return "secert", nil
				}
				return working(sw)
			}
		}
		n.Start()
		r.Begin("a")
		want := func(when string, failing bool) {
			t.Helper()
			if err := n.Links.LoginError("l1"); (err != nil) != failing || !linktest.Ready(r.State()) {
				t.Errorf("%s: login error %v, in service: %t", when, err, linktest.Ready(r.State()))
			}
		}
		mistype := func() {
			mistyped.Store(true)
			_, _ = n.Links.Discover(t.Context(), "sw", nil)
			time.Sleep(2 * links.FirstRetest)
			want("after a rejection", true)
			mistyped.Store(false)
		}
		want("at first", false)
		mistype()
		time.Sleep(2 * links.DeniedWait)
		want("after a retest", false)
		mistype()
		n.Links.RetryFailed()
		time.Sleep(time.Second)
		want("after a reload", false)
		missing.Store(true)
		want("without a password", true)
	})
}

func TestReloadTestsAChangedPassword(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"Asterisk": linktest.Asterisk, "BroadWorks": linktest.BroadWorks} {
		synctest.Test(t, func(t *testing.T) {
			r := linktest.NewUnstarted(t, protocol, "a")
			defer r.Close()
			var mistyped atomic.Bool
			n := r.Nodes["a"]
			n.Adjust = func(o *linktest.Setup) {
				working := o.Password
				o.Password = func(sw string) (string, error) {
					if mistyped.Load() {
						return "secert", nil
					}
					return working(sw)
				}
			}
			n.Start()
			r.Begin("a")
			for _, wrong := range []bool{false, true, false} {
				mistyped.Store(wrong)
				n.Links.RetryFailed()
				time.Sleep(time.Second)
				if err := n.Links.LoginError("l1"); (err != nil) != wrong || !linktest.Ready(r.State()) {
					t.Errorf("%s, mistyped %t: login error %v, in service: %t", name, wrong, err, linktest.Ready(r.State()))
				}
			}
		})
	}
}
