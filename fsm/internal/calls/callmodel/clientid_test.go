package callmodel_test

import (
	"fmt"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/state"
	"google.golang.org/protobuf/proto"
)

func setCallIDs(r *fsmtest.Rig, form string) {
	relayed := fmt.Sprint(fsmtest.Data(r.M).Relayed("pbx"))
	r.Apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{
		Name: "pbx", Settings: []*fsmpb.Option{{Name: "call_ids", Value: form}, {Name: "relay", Value: relayed}},
	}}}})
}

func wantClientID(r *fsmtest.Rig, call uint64, id string) {
	r.Helper()
	if v := r.M.View(); v.ClientCallID(call) != id || v.CallOfClient("pbx", id) != call {
		r.Errorf("call %d has the ID %q, and %q means call %d", call, v.ClientCallID(call), id, v.CallOfClient("pbx", id))
	}
}

func ring(r *fsmtest.Rig, device, id string) {
	r.Copies(fmt.Sprintf("%s: Delivered %s/%[1]s calling=+%[1]s called=%[1]s cause=newCall local=alerting", device, id))
}

func hangUp(r *fsmtest.Rig, device, id string) {
	r.Copies(fmt.Sprintf("%s: ConnectionCleared %s/%[1]s local=null", device, id))
}

func TestClientsGetTheSwitchsCallIDAgainWhenItIsReused(t *testing.T) {
	bothWays(t, []string{"A", "B"}, func(r *fsmtest.Rig) {
		setCallIDs(r, "two_bytes")
		ring(r, "A", "0xffff")
		wantClientID(r, 1, "0xffff")
		hangUp(r, "A", "0xffff")
		ring(r, "B", "0xffff")
		wantClientID(r, 2, "0xffff")
		if got := r.M.View().ClientCallID(1); got != "0xffff" {
			r.Errorf("a replay would name the first call %q", got)
		}
	})
}

func TestCallIDThatClientsStillHaveGetsASubstitute(t *testing.T) {
	for form, substitute := range map[string]string{"two_bytes": "0x4002", "four_hex": fmt.Sprint(0x34303032), "decimal": "16386"} {
		t.Run(form, func(t *testing.T) {
			bothWays(t, []string{"A", "B"}, func(r *fsmtest.Rig) {
				setCallIDs(r, form)
				ring(r, "A", "77")
				r.Failover("A", "B").Snapshot("A", r.Ordinal, "78:alerting far=+A").Snapshot("B", r.Ordinal)
				ring(r, "B", "77")
				wantClientID(r, 1, "77")
				wantClientID(r, 2, substitute)
			})
		})
	}
}

func TestCallsKeepTheirClientIDsWhenTheSettingChanges(t *testing.T) {
	bothWays(t, []string{"A", "B", "C"}, func(r *fsmtest.Rig) {
		ring(r, "A", "9")
		setCallIDs(r, "decimal")
		ring(r, "B", "1")
		ring(r, "C", "4")
		setCallIDs(r, "holdline")
		ring(r, "A", "8")
		for call, id := range map[uint64]string{1: "1", 2: "16386", 3: "4", 4: "16388"} {
			wantClientID(r, call, id)
		}
	})
}

func TestClientIDsLastAsLongAsTheFeedHasTheirCalls(t *testing.T) {
	bothWays(t, []string{"A", "B"}, func(r *fsmtest.Rig) {
		setCallIDs(r, "decimal")
		s := fsmtest.Data(r.M)
		s.Settings = proto.CloneOf(s.Settings)
		s.Settings.FeedRecords = 20
		ring(r, "B", "999")
		for i := range 100 {
			ring(r, "A", fmt.Sprint(1000+i))
			hangUp(r, "A", fmt.Sprint(1000+i))
			r.Seen()
			r.Pass(2 * state.Minute)
			_ = s.Feed.After(s.Feed.Floor(), func(rec *fsmpb.Record) bool {
				if call := rec.GetCall().GetCall(); call != 0 && s.ClientCallIDs.At(call) == nil {
					r.Fatalf("call %d is in the feed without its ID", call)
				}
				return true
			})
		}
		if wantClientID(r, 1, "999"); s.ClientCallIDs.Len() > 40 {
			r.Errorf("%d IDs are kept", s.ClientCallIDs.Len())
		}
	})
}

func TestCallIDsSettingNeedsItsLevel(t *testing.T) {
	r := fsmtest.NewRig(t, "A")
	r.Raise(state.LevelClientCallIDs - 1)
	setCallIDs(r, "decimal")
	ring(r, "A", "77")
	wantClientID(r, 1, "1")
}

func TestCallFromBeforeTheSettingKeepsItsClientIDInAFailover(t *testing.T) {
	bothWays(t, []string{"A"}, func(r *fsmtest.Rig) {
		ring(r, "A", "77")
		setCallIDs(r.SetRelay(true), "decimal")
		r.Failover("A").Snapshot("A", r.Ordinal, "77:alerting far=+A")
		r.Copies("A: Established 77/A calling=+A called=A local=connected")
		wantClientID(r, 1, "1")
	})
}

// The model takes a returning call for a new one, and the relay does not.
func TestRelayedCallKeepsItsClientIDWhenTheModelHasAnother(t *testing.T) {
	r := fsmtest.NewRelayRig(t, "A", "B")
	r.Raise(state.LevelClientCallIDs)
	setCallIDs(r, "decimal")
	ring(r, "A", "77")
	hangUp(r, "A", "77")
	r.Copies("B: Delivered 77/B calling=+A called=A local=alerting")
	r.Inherit(&fsmpb.Inheritance{MonitorEpoch: r.Epoch, RelayedCalls: []*fsmpb.KnownCall{{Call: 1, Name: "77"}}}, nil)
	if id := r.WantCalls("2 +A=connected B=alerting").M.View().ClientCallID(1); id != "77" {
		t.Errorf("after the failover the call has the ID %s", id)
	}
}
