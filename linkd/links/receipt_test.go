package links

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/transport/switchsim"
)

func TestBufferedEventsKeepTheirTimeOfReceipt(t *testing.T) {
	for name, protocol := range map[string]func(*switchsim.Options){"csta": func(*switchsim.Options) {}, "asterisk": asterisk} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, protocol, "a", "b")
				defer r.close()
				r.begin("a")
				r.sim.SetRate(5)
				time.Sleep(20 * time.Second)
				r.nodes["a"].kill()
				killed, from := time.Now(), r.state().Feed().Last()
				time.Sleep(5 * time.Second)
				r.nodes["b"].lead()
				time.Sleep(time.Second)

				seconds := make(map[time.Duration]int)
				_ = r.state().Feed().After(from, func(x *fsm.Record) bool {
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
