package cstalink_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestSlowResponseIsNoGap(t *testing.T) {
	for name, fault := range map[string]switchsim.Fault{
		"a late response":   {Kind: "slow", Services: []string{"MakeCall"}, DelayMS: 5300},
		"no response":       {Kind: "mute", Services: []string{"MakeCall"}},
		"a late probe, too": {Kind: "slow", Services: []string{"MakeCall", "RequestSystemStatus", "SnapshotDevice"}, DelayMS: 7000},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := linktest.NewUnstarted(t, nil, "a")
			defer r.Close()
			r.Configure("spares", "0")
			r.Nodes["a"].Start()
			r.Begin("a")
			start := r.Now()
			r.Fault(fault)
			r.Request(linktest.MakeCall("1900", "1901"))
			for range 80 {
				r.Do(switchsim.Move{Action: "clearcall", Call: r.Do(switchsim.Move{Action: "dial", Device: "1902", To: "1903"})})
				time.Sleep(300 * time.Millisecond)
				if r.State().UnverifiedCount() > 2 { // a snapshot decides the outcome of the request
					t.Fatalf("%s: the switch is being resynced", name)
				}
			}
			if gaps := r.ReportedGaps(start.Feed); len(gaps) > 0 {
				t.Errorf("%s: gaps %v", name, gaps)
			}
		})
	}
}
