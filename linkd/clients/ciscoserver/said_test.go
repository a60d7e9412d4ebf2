package ciscoserver

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/clients"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/ged188"
)

func TestTraceShowsFieldValues(t *testing.T) {
	const unknownTag = 250
	mask := trace.Mask{Numbers: true, Own: func(string) string { return "" }}
	for want, f := range map[string]ged188.Field{
		"00000080": {Tag: unknownTag, Data: []byte{0, 0, 0, 128}},
		"00000100": {Tag: unknownTag, Data: []byte{0, 0, 1, 0}},
		"text":     ged188.Text(unknownTag, "text"),
		"4142":     ged188.Text(ged188.TagCallVariable1, "4142"),
	} {
		if got := mask.Show(fieldSaid(f)); got != want {
			t.Errorf("%q is shown as %q, want %q", f.Data, got, want)
		}
	}
}

// People can read what was said on a connection, both ways and in its order, and no password.
func TestTrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl := newCluster(t, "1000", "1001")
		n := follower(t, cl, clients.Options{})
		a := n.dial(18)
		a.open(control)
		cl.ring("a")
		synctest.Wait()
		a.hear()
		a.send(ged188.TypeSetAgentStateReq, &ged188.SetAgentState{InvokeID: 7, AgentState: 99}, ged188.Text(ged188.TagAgentPassword, "hunter2"))
		synctest.Wait()
		a.hear()
		synctest.Wait()
		mask := trace.Mask{Numbers: true, Own: func(string) string { return "" }}
		var names []string
		n.trace.After(trace.Place{}, time.Time{}, func(r trace.Record) bool {
			r.Source.Protocol.Messages(r.Octets, func(m []byte, _ uint32) {
				read := r.Source.Protocol.Read(m)
				names = append(names, read.Name)
				if len(read.Fields) == 0 {
					t.Errorf("%s has no fields", read.Name)
				}
				for _, f := range read.Fields {
					if mask.Show(f) == "hunter2" {
						t.Error("a password is shown")
					}
				}
			})
			return true
		})
		want := []string{"OPEN_REQ", "OPEN_CONF", "BEGIN_CALL_EVENT", "CALL_DELIVERED_EVENT", "HEARTBEAT_REQ", "HEARTBEAT_CONF", "SET_AGENT_STATE_REQ", "FAILURE_CONF", "HEARTBEAT_REQ", "HEARTBEAT_CONF"}
		if !slices.Equal(names, want) {
			t.Errorf("kept %v, want %v", names, want)
		}
	})
}
