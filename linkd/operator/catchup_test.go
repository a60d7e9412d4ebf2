package operator

import (
	"context"
	"testing"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
)

// stuck is a replica that applies no further entry.
type stuck struct{ fixed }

func (s stuck) WaitFor(_ context.Context, ok func(*fsm.State) bool) (*fsm.State, error) {
	if !ok(s.View()) {
		return nil, context.DeadlineExceeded
	}
	return s.View(), nil
}

// aheadLeader has applied more entries than any follower of these tests.
type aheadLeader struct{ apipbconnect.OperatorClient }

func (aheadLeader) Intents(context.Context, *connect.Request[apipb.IntentsRequest]) (*connect.Response[apipb.IntentsResponse], error) {
	return connect.NewResponse(&apipb.IntentsResponse{Applied: &apipb.Applied{Index: 1000}}), nil
}

func stuckFollower(t *testing.T, raft *fakeRaft) *Service {
	return New(Options{
		NodeID: "n2", Replica: stuck{fixed{machine(t, []*fsmpb.Node{{Id: "n1", ApiAddress: "n1:7500"}})}}, Raft: with(raft),
		Leading: func() bool { return false },
		Dial:    func(*fsm.Node) apipbconnect.OperatorClient { return aheadLeader{} },
	})
}

func TestLaggingFollowerRefersChangesToTheLeader(t *testing.T) {
	s := stuckFollower(t, &fakeRaft{self: "n2", leader: "n1"})
	_, applyErr := s.Apply(t.Context(), connect.NewRequest(&apipb.ApplyRequest{DryRun: true}))
	_, putErr := s.PutDevices(t.Context(), connect.NewRequest(&apipb.PutDevicesRequest{Switch: "pbx", DryRun: true}))
	_, deleteErr := s.DeleteDevices(t.Context(), connect.NewRequest(&apipb.DeleteDevicesRequest{Switch: "pbx", DryRun: true}))
	for call, err := range map[string]error{"Apply": applyErr, "PutDevices": putErr, "DeleteDevices": deleteErr} {
		if want := s.notLeader(); err == nil || err.Error() != want.Error() {
			t.Errorf("%s returned %v, want %v", call, err, want)
		}
	}
}

func TestFollowerWithoutALeaderConfirmsNoChange(t *testing.T) {
	s := stuckFollower(t, &fakeRaft{self: "n2"})
	_, applyErr := s.Apply(t.Context(), connect.NewRequest(&apipb.ApplyRequest{}))
	_, putErr := s.PutDevices(t.Context(), connect.NewRequest(&apipb.PutDevicesRequest{Switch: "pbx"}))
	_, deleteErr := s.DeleteDevices(t.Context(), connect.NewRequest(&apipb.DeleteDevicesRequest{Switch: "pbx"}))
	for call, err := range map[string]error{"Apply": applyErr, "PutDevices": putErr, "DeleteDevices": deleteErr} {
		if want := s.notLeader(); err == nil || err.Error() != want.Error() {
			t.Errorf("%s returned %v, want %v", call, err, want)
		}
	}
}

func TestDryRunNeedsNoLeader(t *testing.T) {
	s := stuckFollower(t, &fakeRaft{self: "n2"})
	if _, err := s.DeleteDevices(t.Context(), connect.NewRequest(&apipb.DeleteDevicesRequest{Switch: "pbx", DryRun: true})); err != nil {
		t.Error(err)
	}
}

func TestLeaderThatLoadsTheFirstConfigurationHasCommandsWait(t *testing.T) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: fsm.MaxLevel, Seeding: true}}})
	s := New(Options{NodeID: "n1", Replica: stuck{fixed{m}}, Raft: with(&fakeRaft{self: "n1", leader: "n1"}), Leading: func() bool { return false }})
	_, readErr := s.Devices(t.Context(), connect.NewRequest(&apipb.DevicesRequest{Read: &apipb.Read{Leader: true}}))
	_, putErr := s.PutDevices(t.Context(), connect.NewRequest(&apipb.PutDevicesRequest{Switch: "pbx"}))
	_, dryErr := s.PutDevices(t.Context(), connect.NewRequest(&apipb.PutDevicesRequest{Switch: "pbx", DryRun: true}))
	for call, err := range map[string]error{"Devices": readErr, "PutDevices": putErr, "dry run": dryErr} {
		if want := api.LeaderNotReady("n1"); err == nil || err.Error() != want.Error() {
			t.Errorf("%s returned %v, want %v", call, err, want)
		}
	}
}
