package callmodel_test

import (
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
)

func TestReturningCallHasItsData(t *testing.T) {
	const parked = "A: Transferred x/A other=700 list=x/555<x/555"
	for name, x := range map[string]struct {
		protocol, linkage, leaves string
		awayMS                    int64
		want                      string
	}{
		"parked":                    {"asterisk", "x", parked, 20 * state.Minute, "gold"},
		"diverted":                  {"asterisk", "x", "A: Diverted x/A", 20 * state.Minute, "gold"},
		"left by its agent":         {"asterisk", "x", "A: ConnectionCleared x/A", 10 * state.Second, "gold"},
		"left long ago":             {"asterisk", "x", "A: ConnectionCleared x/A", 20 * state.Minute, ""},
		"parked long ago":           {"asterisk", "x", parked, 2 * state.Hour, ""},
		"ID that may be reused":     {"asterisk", "other", parked, 10 * state.Second, ""},
		"switch that has call data": {"csta", "x", parked, 10 * state.Second, ""},
	} {
		t.Run(name, func(t *testing.T) {
			r := fsmtest.NewRig(t, "A", "B")
			r.Raise(state.LevelReturningData)
			r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx", Protocol: x.protocol}}}})
			e := r.Parse("A: Delivered x/A calling=555 called=A linkage=" + x.linkage)
			e.Attach = &fsmpb.CallData{UserData: []byte("gold")}
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: e}})
			r.Say("A: Established x/A").Say(x.leaves)
			for range 4 {
				r.Pass(x.awayMS / 4)
			}
			r.Say("B: Delivered x/B calling=555 called=B linkage=" + x.linkage)
			d, _ := r.M.View().Device("pbx", "B")
			c, _ := r.M.View().Call(d.Calls[0])
			if got := string(c.Data.GetUserData()); got != x.want {
				t.Errorf("user data %q, want %q", got, x.want)
			}
		})
	}
}
