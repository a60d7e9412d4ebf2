package broadworks_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestSubscriptionLimitIsNotedUntilItIsRaised(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, func(o *switchsim.Options) {
			linktest.BroadWorks(o)
			o.Xsi.Release, o.Xsi.MaxSubscriptions = 22, 1
		}, "n1")
		defer r.Close()
		leadWithOneMonitor(r)
		time.Sleep(90 * time.Second)
		notes := func() string { return fmt.Sprint(r.Nodes["n1"].Links.BrokenAssumptions("l1")) }
		for _, want := range []string{"subscription_refused", "Call Center Agent", "Too many subscriptions"} {
			if !strings.Contains(notes(), want) {
				t.Errorf("the notes lack %q: %s", want, notes())
			}
		}
		r.Fault(switchsim.Fault{Kind: "subscriptionlimit", Count: 1000})
		time.Sleep(time.Minute)
		if n := len(r.Sim.Xsi().Subscriptions); notes() != "[]" || n != 6 {
			t.Errorf("got %d subscriptions and the notes %s", n, notes())
		}
	})
}

func TestTimeWithoutASubscriptionAtTheLimitIsAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.BroadWorks, "n1")
		defer r.Close()
		r.Begin("n1")
		r.Fault(switchsim.Fault{Kind: "subscriptionlimit", Count: 1})
		r.Fault(switchsim.Fault{Kind: "forgetsubscription", Device: "1900"})
		time.Sleep(70 * time.Second)
		if d, _ := r.State().Device("sw", "1900"); !d.GetMonitorDenied() {
			t.Errorf("the device counts as unknown to the switch: %v", d)
		}
	})
}
