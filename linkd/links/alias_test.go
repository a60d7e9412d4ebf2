package links_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/links/linktest"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"github.com/holdline/holdline/transport/switchsim"
)

// A caller whose number is another name of a DN changes nothing about hot standby and
// handover: the state knows the device by its ID, and the links go on comparing what
// the switch wrote.
func TestAliasOfACaller(t *testing.T) {
	const caller = "+190055501901"
	for name, takeOver := range map[string]func(r *linktest.Rig, step func(action string)){
		"handover": func(r *linktest.Rig, step func(string)) {
			step("answer")
			time.Sleep(500 * time.Millisecond)
			r.Nodes["a"].Resign()
			time.Sleep(300 * time.Millisecond)
			r.Nodes["b"].Lead()
			r.Await(30*time.Second, "b drives the switch", func(v *fsm.State) bool { l, _ := v.Link("l1"); return l.Node == "b" })
			step("hold")
			step("retrieve")
		},
		"crash": func(r *linktest.Rig, step func(string)) {
			r.Nodes["a"].Kill()
			step("answer")
			step("hold")
			step("retrieve")
			r.Nodes["b"].Lead()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := linktest.New(t, nil, "a", "b")
				defer r.Close()
				r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: []*fsmpb.DeviceSetup{{Id: "7777", Aliases: []string{caller}}}}}})
				r.Begin("a")
				time.Sleep(3 * anchor.MaxLag)
				from := r.State().Feed().Last()
				call := r.Do(switchsim.Move{Action: "inbound", Device: caller, To: "1901"})
				time.Sleep(time.Second)
				takeOver(r, func(action string) { r.Do(switchsim.Move{Action: action, Device: "1901", Call: call}) })
				r.Await(30*time.Second, "everything is compared", func(v *fsm.State) bool { l, _ := v.Link("l1"); return l.Node == "b" && linktest.Ready(v) })
				time.Sleep(2 * time.Second)
				got := r.Told(from)["1901"]
				if d := cmp.Diff([]string{"delivered", "established", "held", "retrieved"}, got); d != "" {
					t.Errorf("what 1901 did (-switch +told):\n%s", d)
				}
				if c := r.State().Counters(); c.Unsynced != 0 {
					t.Errorf("%d parties were taken from snapshots", c.Unsynced)
				}
			})
		})
	}
}
