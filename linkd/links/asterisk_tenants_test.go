package links

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestAsteriskTenantsFailOverOnASharedConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, asterisk, "n1", "n2", "n3")
		defer r.close()
		sw, _ := r.state().Switch("sw")
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "beta", Protocol: "asterisk", Settings: sw.Settings}}}})
		r.must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "b1", Switch: "beta", Address: "switch:1", Priority: 1}}}})
		r.begin("n1")
		r.sim.SetRate(3)
		leader := "n1"
		for _, next := range []string{"n2", "n1"} {
			time.Sleep(10 * time.Second)
			before := r.epoch()
			r.nodes[leader].kill()
			r.nodes[next].lead()
			r.await(5*time.Second, "both tenants are active", func(v *fsm.State) bool {
				beta, _ := v.Link("b1")
				return r.epoch() > before && ready(v) && beta.Node == next
			})
			r.revive(leader)
			leader = next
			time.Sleep(100 * time.Millisecond)
			if r.compareAMI() == 0 {
				t.Error("no call was compared")
			}
		}
		r.allInLine()
	})
}
