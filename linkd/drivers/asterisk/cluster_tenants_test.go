package asterisk_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
)

func TestAsteriskTenantsFailOverOnASharedConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := linktest.New(t, linktest.Asterisk, "n1", "n2", "n3")
		defer r.Close()
		sw, _ := r.State().Switch("sw")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "beta", Protocol: "asterisk", Settings: sw.Settings}}}})
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "b1", Switch: "beta", Address: "switch:1", Priority: 1}}}})
		r.Begin("n1")
		r.Sim.SetRate(3)
		leader := "n1"
		for _, next := range []string{"n2", "n1"} {
			time.Sleep(10 * time.Second)
			before := r.Epoch()
			r.Nodes[leader].Kill()
			r.Nodes[next].Lead()
			r.Await(5*time.Second, "both tenants are active", func(v *fsm.State) bool {
				beta, _ := v.Link("b1")
				return r.Epoch() > before && linktest.Ready(v) && beta.Node == next
			})
			r.Revive(leader)
			leader = next
			time.Sleep(100 * time.Millisecond)
			if compareAMI(r) == 0 {
				t.Error("no call was compared")
			}
		}
		r.AllInLine()
	})
}
