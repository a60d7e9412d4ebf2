package status

import (
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api/apipb"
	"google.golang.org/protobuf/proto"
)

// newMachine is an empty state, and what changes it.
func newMachine(t *testing.T, nowMS int64) (*fsm.Machine, func(*fsmpb.Command)) {
	m := fsm.New()
	index := uint64(0)
	return m, func(c *fsmpb.Command) {
		t.Helper()
		index++
		data, err := proto.Marshal(&fsmpb.Entry{TimeMs: nowMS, Level: 1, Commands: []*fsmpb.Command{c}})
		if err != nil {
			t.Fatal(err)
		}
		if r, err := m.Apply(index, 1, data); err != nil || r[0].Err != nil {
			t.Fatalf("apply %v: %v, %v", c, r, err)
		}
	}
}

// machine is a state with some nodes and the switch pbx.
func machine(t *testing.T, known []*fsmpb.Node) *fsm.Machine {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c"}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	for _, n := range known {
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: n}}})
	}
	return m
}

// judge is Judge on a voter, at the time of the last entry.
func judge(r *apipb.StatusResponse, v *fsm.State) {
	Judge(r, v, v.TimeMS(), Observer{Uptime: time.Hour})
}
