package links

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestRejectedPasswordIsReportedUntilALoginSucceeds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := stillRig(t, asterisk, "a")
		defer r.close()
		var mistyped, missing atomic.Bool
		n := r.nodes["a"]
		n.adjust = func(o *Options) {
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
		n.start()
		r.begin("a")
		want := func(when string, failing bool) {
			t.Helper()
			if err := n.links.LoginError("l1"); (err != nil) != failing || !ready(r.state()) {
				t.Errorf("%s: login error %v, in service: %t", when, err, ready(r.state()))
			}
		}
		mistype := func() {
			mistyped.Store(true)
			_, _ = n.links.Discover(t.Context(), "sw", nil)
			time.Sleep(2 * firstRetest)
			want("after a rejection", true)
			mistyped.Store(false)
		}
		want("at first", false)
		mistype()
		time.Sleep(2 * deniedWait)
		want("after a retest", false)
		mistype()
		n.links.RetryFailed()
		time.Sleep(time.Second)
		want("after a reload", false)
		missing.Store(true)
		want("without a password", true)
	})
}
