package broadworks_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func wantFailedLogins(r *linktest.Rig, most uint64) {
	r.T.Helper()
	if n := r.Sim.Xsi().Counters.Unauthorized; n == 0 || n > most {
		r.T.Errorf("%d logins failed, want 1 to %d", n, most)
	}
	if err := r.Nodes["n1"].Links.LoginError("l1"); !errors.Is(err, driver.ErrDenied) {
		r.T.Errorf("the login error is %v", err)
	}
}

func TestWrongPasswordIsTriedOncePerNodeAndXSP(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Xsi.Password = "another"
		}, "n1", "n2")
		defer r.Close()
		time.Sleep(2 * time.Second)
		r.Nodes["n1"].Lead()
		time.Sleep(3 * time.Minute)
		wantFailedLogins(r, 3) // the follower has one link
		r.Fault(switchsim.Fault{Kind: "password", Token: "secret"})
		r.Nodes["n1"].Links.RetryFailed()
		r.Await(2*time.Second, "the link after a reload", linktest.Ready)
	})
}

func TestExpiredPasswordStopsAllRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1", "n2", "n3")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(10300 * time.Millisecond)
		r.Fault(switchsim.Fault{Kind: "password", Token: "another"})
		r.OneCall()
		r.Sim.SetRate(1)
		time.Sleep(20 * time.Second)
		wantFailedLogins(r, 6)
		r.Sim.SetRate(0)
		time.Sleep(3 * time.Minute)
		wantFailedLogins(r, 8)
	})
}

func TestBrieflyRejectedPasswordIsRetriedEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		time.Sleep(10 * time.Second)
		r.Fault(switchsim.Fault{Kind: "answer", HTTPStatus: 401, Seconds: 3})
		time.Sleep(5 * time.Second)
		r.Await(30*time.Second, "the link", linktest.Ready)
	})
}

func TestRotatedPasswordAndSingleRejectionEndNoLink(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, linktest.BroadWorks, "n1")
		defer r.Close()
		var file atomic.Value
		file.Store("secret")
		r.Nodes["n1"].Adjust = func(o *linktest.Setup) {
			o.Password = func(string) (string, error) { return file.Load().(string), nil }
		}
		r.Nodes["n1"].Start()
		r.Begin("n1")
		time.Sleep(10 * time.Second)
		before := losses(r)
		r.Fault(switchsim.Fault{Kind: "answer", Services: []string{"new"}, HTTPStatus: 401, Count: 1})
		r.Reply(r.Request(linktest.MakeCall("1900", "1901")), time.Second)
		file.Store("another")
		r.Fault(switchsim.Fault{Kind: "password", Token: "another"})
		r.Script()
		time.Sleep(20 * time.Second)
		if n := losses(r) - before; n > 0 {
			t.Errorf("%d links were lost", n)
		}
		r.CompareXsi()
	})
}

func TestWrongPasswordIsNotRepeatedThroughATunnel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.NewUnstarted(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Xsi.Password = "another"
		}, "n1", "n2")
		defer r.Close()
		r.AllowTunnels()
		r.Net.Cut("node:n1", "switch:1")
		r.Net.Cut("node:n1", "switch:2")
		for _, n := range r.Nodes {
			n.Start()
		}
		r.Nodes["n1"].Lead()
		time.Sleep(time.Minute)
		wantFailedLogins(r, 4)
	})
}
