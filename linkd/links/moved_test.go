package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
	"github.com/holdline/holdline/transport/switchsim/host"
	"google.golang.org/protobuf/proto"
)

// Both links of a switch that gives no linkage IDs get another address, again and again:
// the one that is driven isn't left before the other one knows the calls.
func TestMovedLinks_LoseNothing(t *testing.T) {
	for name, apart := range short.FirstNamed(map[string]time.Duration{
		"at once":                         0,
		"while the link is being changed": 150 * time.Millisecond,
	}) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.NewUnstarted(t, func(o *switchsim.Options) {
					o.Agents, o.Rate, o.Speed, o.CSTA.Rename, o.CSTA.NoLinkage = 40, 10, 4, host.RenameDistinct, true
				}, "a", "b")
				defer r.Close()
				r.Configure("resync_rate", "20") // so that calls aren't named by snapshots at once
				for _, n := range r.Nodes {
					n.Start()
				}
				r.Begin("a")
				time.Sleep(3 * anchor.MaxLag)
				start, total := r.Now(), 0
				for i := range 2 {
					if apart > 0 { // an answer is waited for before the link is left
						slowly(r, 2*apart)
						quiet(r, 1)
					}
					driven, _ := r.State().Switch("sw")
					first, second := "l1", "l2"
					if driven.Link == second {
						first, second = second, first
					}
					move(r, first)
					time.Sleep(apart)
					move(r, second)
					time.Sleep(3*anchor.MaxLag + time.Duration(i)*137*time.Millisecond)
					r.Sim.SetRate(0) // the switch remembers a part of its history only
					time.Sleep(time.Second)
					total += r.SameEvents(start)
					start = r.Now()
					r.Sim.SetRate(10)
				}
				nothingLost(r, total, true)
			})
		})
	}
}

// move gives a link the address of the other one.
func move(r *linktest.Rig, link string) {
	r.T.Helper()
	l, _ := r.State().Link(link)
	l = proto.CloneOf(l)
	l.Address = map[string]string{"switch:1": "switch:2", "switch:2": "switch:1"}[l.Address]
	r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: l}}})
}
