package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestBufferedEventsKeepTheirTimeOfReceipt(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"csta": func(*switchsim.Options) {}, "asterisk": linktest.Asterisk} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, protocol, "a", "b")
				defer r.Close()
				r.Begin("a")
				r.Sim.SetRate(5)
				time.Sleep(20 * time.Second)
				r.Nodes["a"].Kill()
				killed, from := time.Now(), r.State().Feed().Last()
				time.Sleep(5 * time.Second)
				r.Nodes["b"].Lead()
				time.Sleep(time.Second)

				seconds := make(map[time.Duration]int)
				_ = r.State().Feed().After(from, func(x *fsm.Record) bool {
					if x.GetCall() != nil {
						seconds[time.UnixMilli(fsm.RecordWallMS(x)).Sub(killed).Truncate(time.Second)]++
					}
					return true
				})
				for s := range 5 {
					if seconds[time.Duration(s)*time.Second] == 0 {
						t.Fatalf("call events by second after the leader's death: %v; want some in each of the 5 s without a leader", seconds)
					}
				}
			})
		})
	}
}
