package operator

import (
	"context"
	"errors"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/api/apipb/apipbconnect"
	"go.uber.org/goleak"
	"google.golang.org/protobuf/proto"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func with(r Raft) func() Raft { return func() Raft { return r } }

// fakeRaft is a node's view of Raft.
type fakeRaft struct {
	Raft         // nothing else is asked
	self, leader raft.ServerID
	deposed      bool // and doesn't know it
}

func (f *fakeRaft) State() raft.RaftState {
	if f.self == f.leader {
		return raft.Leader
	}
	return raft.Follower
}
func (f *fakeRaft) LeaderWithID() (raft.ServerAddress, raft.ServerID) { return "", f.leader }
func (f *fakeRaft) LastIndex() uint64                                 { return 7 }
func (f *fakeRaft) CurrentTerm() uint64                               { return 3 }
func (f *fakeRaft) VerifyLeader() raft.Future                         { return verdict{f.deposed} }

type verdict struct{ deposed bool }

func (v verdict) Error() error {
	if v.deposed {
		return raft.ErrLeadershipLost
	}
	return nil
}

// fixed is a replica whose state doesn't change.
type fixed struct{ *fsm.Machine }

func (f fixed) Changed() <-chan struct{} { return nil }
func (f fixed) NowMS() int64             { return 1 }
func (f fixed) WaitFor(ctx context.Context, _ func(*fsm.State) bool) (*fsm.State, error) {
	return f.View(), nil
}

// node serves a service until the test ends, and says where.
func node(t *testing.T, id, leader string, known []*fsmpb.Node, sessions ...string) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	serve(t, l, Options{NodeID: id, Replica: fixed{machine(t, known, sessions...)}, Raft: with(&fakeRaft{self: raft.ServerID(id), leader: raft.ServerID(leader)})})
	return l.Addr().String()
}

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

// machine is a state that knows nodes, a switch pbx and sessions.
func machine(t *testing.T, known []*fsmpb.Node, sessions ...string) *fsm.Machine {
	t.Helper()
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c"}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	for _, n := range known {
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: n}}})
	}
	for _, s := range sessions {
		apply(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: s}}})
	}
	return m
}

// serve serves a service until the test ends. What isn't given is as on a healthy
// node.
func serve(t *testing.T, l net.Listener, o Options) {
	t.Helper()
	if o.Leading == nil {
		o.Leading = func() bool { return o.Raft().State() == raft.Leader }
	}
	if o.Probe == nil {
		o.Probe = func(context.Context, raft.Server) error { return nil }
	}
	if o.Findings == nil {
		o.Findings = func() []*apipb.Finding { return nil }
	}
	if o.Links == nil {
		o.Links = func() []*apipb.LinkInfo { return nil }
	}
	if o.NoLeader == nil {
		o.NoLeader = func() *apipb.AlarmInfo { return nil }
	}
	o.Ready = func() []string { return nil }
	o.Dial = func(n *fsm.Node) apipbconnect.OperatorClient {
		protocols := new(http.Protocols)
		protocols.SetUnencryptedHTTP2(true)
		c := &http.Client{Transport: &http.Transport{Protocols: protocols}}
		t.Cleanup(c.CloseIdleConnections)
		return apipbconnect.NewOperatorClient(c, "http://"+n.ApiAddress)
	}
	ctx, cancel := context.WithCancel(context.Background())
	served := make(chan error, 1)
	go func() { served <- api.Serve(ctx, l, New(o), api.ServerConfig{}) }()
	t.Cleanup(func() {
		cancel()
		if err := <-served; err != nil {
			t.Errorf("node %s: %v", o.NodeID, err)
		}
	})
}

func sessionsAt(t *testing.T, address string) (*apipb.SessionsResponse, error) {
	t.Helper()
	c, err := api.NewClient(api.ClientConfig{Endpoints: []string{address}, Timeout: 2 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	return c.Sessions(t.Context(), &apipb.SessionsRequest{Read: &apipb.Read{Leader: true}})
}

// A read at the leader finds the leader, whichever node is asked.
func TestFollowerNamesTheLeader(t *testing.T) {
	leader := node(t, "n1", "n1", nil, "tserver")
	follower := node(t, "n2", "n1", []*fsmpb.Node{{Id: "n1", ApiAddress: leader}})
	r, err := sessionsAt(t, follower)
	if err != nil {
		t.Fatal(err)
	}
	if r.Applied.Node != "n1" || len(r.Sessions) != 1 || r.Sessions[0].Identity != "tserver" {
		t.Errorf("answered by %s: %v", r.Applied.Node, r.Sessions)
	}
}

func TestWithoutALeader(t *testing.T) {
	if _, err := sessionsAt(t, node(t, "n2", "", nil)); !errors.Is(err, api.ErrNoLeader) {
		t.Errorf("err = %v, want ErrNoLeader", err)
	}
}

// A leader that was replaced without knowing it doesn't answer for the cluster.
func TestADeposedLeaderDoesNotAnswer(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	serve(t, l, Options{NodeID: "n1", Replica: fixed{machine(t, nil)}, Raft: with(&fakeRaft{self: "n1", leader: "n1", deposed: true})})
	if r, err := sessionsAt(t, l.Addr().String()); !errors.Is(err, api.ErrNoLeader) {
		t.Errorf("answered %v, err = %v, want ErrNoLeader", r, err)
	}
}

func TestTransferToADrainedNodeIsRefused(t *testing.T) {
	m, apply := newMachine(t, 1)
	apply(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c"}}})
	for _, id := range []string{"n1", "n2"} {
		apply(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: id, Level: fsm.MaxLevel}}}})
	}
	apply(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	apply(&fsmpb.Command{Kind: &fsmpb.Command_DrainNode{DrainNode: &fsmpb.DrainNode{Id: "n2", Drained: true}}})
	s := New(Options{
		NodeID: "n1", Replica: fixed{m}, Raft: with(&fakeRaft{self: "n1", leader: "n1"}),
		Leading: func() bool { return true }, Members: func() []raft.Server { return nil },
		Dial: func(*fsm.Node) apipbconnect.OperatorClient { return reporter{self: &apipb.Member{Id: "n2"}} },
	})
	_, err := s.TransferLeader(t.Context(), connect.NewRequest(&apipb.TransferLeaderRequest{To: "n2"}))
	if connect.CodeOf(err) != connect.CodeFailedPrecondition || !strings.Contains(err.Error(), "undrain n2") {
		t.Errorf("transfer to a drained node: %v, want a refusal that says how to undrain it", err)
	}
}
