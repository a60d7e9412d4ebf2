package access

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/proto"
)

// Every method has its right, and what only looks is for readers but for who asks what.
func TestEveryMethodHasARight(t *testing.T) {
	services, count := apipb.File_api_proto.Services(), 0
	for s := range services.Len() {
		methods := services.Get(s).Methods()
		count += methods.Len()
		for i := range methods.Len() {
			if name := string(methods.Get(i).Name()); rights[name].role == fsmpb.Role_NOBODY {
				t.Errorf("method %s: who may ask for it?", name)
			}
		}
	}
	if len(rights) != count {
		t.Errorf("%d rights for %d methods", len(rights), count)
	}
}

// cluster is a log that takes everything at once, or nothing.
type cluster struct {
	proposer.Log
	t          *testing.T
	m          *fsm.Machine
	index      uint64
	now        int64
	down       bool
	leaderless bool
}

func newCluster(t *testing.T) *cluster {
	c := &cluster{t: t, m: fsm.New(), now: time.Now().UnixMilli()}
	c.must(&fsmpb.Command{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsm.Node{Id: "n1", Level: fsm.MaxLevel}}}})
	c.must(&fsmpb.Command{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}})
	return c
}

func (c *cluster) View() *fsm.State { return c.m.View() }

func (c *cluster) Propose(_ context.Context, cmd *fsmpb.Command) (fsm.Result, error) {
	if c.down {
		return fsm.Result{}, errors.New("no leader")
	}
	c.index++
	data, err := proto.Marshal(&fsmpb.Entry{TimeMs: c.now, Level: c.m.View().Level(), Commands: []*fsmpb.Command{cmd}})
	if err != nil {
		c.t.Fatal(err)
	}
	r, err := c.m.Apply(c.index, 1, data)
	if err != nil {
		c.t.Fatal(err)
	}
	if r[0].Err != nil {
		return r[0], r[0].Err
	}
	return r[0], nil
}

func (c *cluster) must(cmd *fsmpb.Command) {
	c.t.Helper()
	if _, err := c.Propose(c.t.Context(), cmd); err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) token(name string, role fsmpb.Role) []byte {
	secret := []byte("secret of " + name)
	hash := sha256.Sum256(secret)
	c.must(&fsmpb.Command{Kind: &fsmpb.Command_PutToken{PutToken: &fsmpb.PutToken{Token: &fsm.Token{Name: name, Role: role, Hash: hash[:], EndsMs: c.now + 1000}}}})
	return secret
}

// actions are what the log has kept, a line each.
func (c *cluster) actions() (all []string) {
	for a := range c.View().ActionsAfter(0) {
		all = append(all, fmt.Sprintf("%s from %s at %s: %s: %s", a.Who, a.From, a.Node, a.What, a.Outcome))
	}
	return all
}

func guardOf(t *testing.T, c *cluster, open bool) *Guard {
	t.Helper()
	g, err := New(Options{NodeID: "n1", Replica: c, Log: c, Leaderless: func() bool { return c.leaderless }, OpenToAll: func() bool { return open }, Metrics: prometheus.NewRegistry(), Logger: hclog.NewNullLogger()})
	if err != nil {
		t.Fatal(err)
	}
	g.apart = func(do func()) { do() }
	return g
}

func TestWhoMayAskWhat(t *testing.T) { synctest.Test(t, whoMayAskWhat) }

func whoMayAskWhat(t *testing.T) {
	c := newCluster(t)
	reads, works, rules := c.token("rita", reader), c.token("otto", operator), c.token("ada", admin)
	gone := c.token("gil", admin)
	c.must(&fsmpb.Command{Kind: &fsmpb.Command_RevokeToken{RevokeToken: &fsmpb.RevokeToken{Name: "gil"}}})
	g := guardOf(t, c, false)
	far := func(token []byte) api.Caller { return api.Caller{Secure: true, Address: "10.9.9.9:1"} }
	for _, tc := range []struct {
		who    string
		q      api.Question
		method string
		want   connect.Code // 0: he may
	}{
		{"on the host", api.Question{Host: true, User: "root"}, "RemoveMember", 0},
		{"a node", api.Question{Node: "n2"}, "RemoveMember", 0},
		{"a stranger", api.Question{Caller: far(nil)}, "Status", connect.CodeUnauthenticated},
		{"a forger", api.Question{Caller: far(nil), Token: []byte("secret of nobody")}, "Status", connect.CodeUnauthenticated},
		{"a reader", api.Question{Caller: far(nil), Token: reads}, "Calls", 0},
		{"a reader", api.Question{Caller: far(nil), Token: reads}, "TransferLeader", connect.CodePermissionDenied},
		{"an operator", api.Question{Caller: far(nil), Token: works}, "TransferLeader", 0},
		{"an operator", api.Question{Caller: far(nil), Token: works}, "CreateToken", connect.CodePermissionDenied},
		{"an admin", api.Question{Caller: far(nil), Token: rules}, "CreateToken", 0},
		{"an admin, without TLS", api.Question{Address: "10.9.9.9:1", Token: rules}, "Status", connect.CodeUnauthenticated},
		{"one who left", api.Question{Caller: far(nil), Token: gone}, "Status", connect.CodeUnauthenticated},
		{"an admin, to a method that isn't there", api.Question{Caller: far(nil), Token: reads}, "Nothing", 0}, // which the service refuses
	} {
		tc.q.Method = tc.method
		_, err := g.Admit(t.Context(), tc.q)
		if got := connect.CodeOf(err); err != nil && got != tc.want || err == nil && tc.want != 0 {
			t.Errorf("%s, %s: %v, want code %v", tc.who, tc.method, err, tc.want)
		}
	}
	time.Sleep(time.Second)
	if _, err := g.Admit(t.Context(), api.Question{Caller: far(nil), Token: rules, Method: "Status"}); err == nil {
		t.Error("a token that ended counts")
	}
	want := []string{
		"rita from 10.9.9.9:1 at n1: TransferLeader: refused: role", "otto from 10.9.9.9:1 at n1: CreateToken: refused: role",
		"gil from 10.9.9.9:1 at n1: Status: refused: revoked token", "ada from 10.9.9.9:1 at n1: Status: refused: token ended",
	}
	if got := c.actions(); !slices.Equal(got, want) {
		t.Errorf("the log keeps %q, want %q", got, want)
	}
	for range 3 { // a flood of refusals is no flood of entries
		_, _ = g.Admit(t.Context(), api.Question{Caller: far(nil), Token: rules, Method: "Status"})
	}
	if got := c.actions(); len(got) != len(want) {
		t.Errorf("a refusal that came again is kept: %q", got)
	}
	if _, err := guardOf(t, c, true).Admit(t.Context(), api.Question{Method: "RemoveMember"}); err != nil {
		t.Errorf("a node that can know nobody refuses: %v", err)
	}
}

// People count by their tokens, or else by their addresses; those whom another node has let in don't.
func TestWhoseShareIsTaken(t *testing.T) {
	c := newCluster(t)
	token := c.token("rita", reader)
	for _, x := range []struct {
		open   bool
		q      api.Question
		share  string
		counts bool
	}{
		{false, api.Question{Secure: true, Address: "10.9.9.9:1", Token: token}, "token rita", true},
		{true, api.Question{Address: "10.9.9.9:1"}, "10.9.9.9", true},
		{false, api.Question{Host: true, User: "root"}, "", true},
		{true, api.Question{Node: "n2"}, "", false},
	} {
		ctx, err := guardOf(t, c, x.open).Admit(t.Context(), x.q)
		if err != nil {
			t.Fatal(err)
		}
		if share, counts := ShareOf(ctx); share != x.share || counts != x.counts {
			t.Errorf("%+v: share %q, %v; want %q, %v", x.q, share, counts, x.share, x.counts)
		}
	}
}

// Who opens question after question, and asks nothing, is refused before the node reads on.
func TestOpenQuestionsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := guardOf(t, newCluster(t), true)
		ctx, leave := context.WithCancel(t.Context())
		defer leave()
		ask := func(from string) error {
			_, err := g.Admit(ctx, api.Question{Address: from, Host: from == ""})
			return err
		}
		for i := range questionsMax {
			if err := ask(fmt.Sprintf("10.0.0.%d:1", i/questionsEach)); err != nil {
				t.Fatalf("question %d: %v", i, err)
			}
		}
		for _, from := range []string{"10.0.0.1:2", "10.0.0.99:1"} {
			if err := ask(from); connect.CodeOf(err) != connect.CodeResourceExhausted {
				t.Errorf("one more from %s: %v", from, err)
			}
		}
		if err := ask(""); err != nil {
			t.Errorf("on the host: %v", err)
		}
		leave()
		synctest.Wait()
		ctx = t.Context()
		if err := ask("10.0.0.1:2"); err != nil {
			t.Errorf("when all have left: %v", err)
		}
	})
}

func TestWhatIsKept(t *testing.T) {
	c := newCluster(t)
	g := guardOf(t, c, false)
	as := func(q api.Question) context.Context {
		ctx, err := g.Admit(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		return ctx
	}
	root := as(api.Question{Host: true, User: "root"})
	do := func(ctx context.Context, method string, msg proto.Message, how error) error {
		_, done, err := g.begin(ctx, "/holdline.api.v1.Operator/"+method, msg)
		if err == nil {
			done(outcome(nil, how))
		}
		return err
	}
	many := &apipb.DeleteDevicesRequest{Switch: "pbx", Ids: strings.Fields("1 2 3 4 5 7 x")}
	_ = do(root, "ChangeLink", &apipb.ChangeLinkRequest{Link: "a", Action: apipb.ChangeLinkRequest_DISABLE}, nil)
	_ = do(root, "DeleteDevices", many, api.Refused("it is in a call"))
	_ = do(root, "PutDevices", &apipb.PutDevicesRequest{Switch: "pbx", Devices: []*apipb.DeviceInfo{{Id: "1000"}}}, nil)
	_ = do(root, "PutDevices", &apipb.PutDevicesRequest{Switch: "pbx", DryRun: true}, nil)
	_ = do(root, "Calls", &apipb.CallsRequest{}, nil)
	_ = do(as(api.Question{Node: "n2"}), "ChangeLink", &apipb.ChangeLinkRequest{Link: "a"}, nil)
	want := []string{
		"root from n1 at n1: ChangeLink link=a action=DISABLE: done",
		"root from n1 at n1: DeleteDevices switch=pbx ids=1-5,7,x: failed: it is in a call",
		"root from n1 at n1: PutDevices switch=pbx devices=1000: done",
	}
	if got := c.actions(); !slices.Equal(got, want) {
		t.Errorf("the log keeps %q, want %q", got, want)
	}
	for who, want := range map[string]connect.Code{"rita": connect.CodePermissionDenied, "otto": 0} {
		token := c.token(who, map[string]fsmpb.Role{"rita": reader, "otto": operator}[who])
		ctx := as(api.Question{Secure: true, Token: token, Method: "Trace"})
		if err := do(ctx, "Trace", &apipb.TraceRequest{Device: "1000"}, nil); err != nil {
			t.Errorf("%s can't trace: %v", who, err)
		}
		if err := do(ctx, "Trace", &apipb.TraceRequest{Numbers: true}, nil); err != nil && connect.CodeOf(err) != want || err == nil && want != 0 {
			t.Errorf("%s asks for numbers: %v, want code %v", who, err, want)
		}
		if err := do(ctx, "Watch", &apipb.WatchRequest{Records: true}, nil); err != nil && connect.CodeOf(err) != want || err == nil && want != 0 {
			t.Errorf("%s asks for records: %v, want code %v", who, err, want)
		}
	}
	c.down = true
	if err := do(root, "ChangeLink", &apipb.ChangeLinkRequest{Link: "a"}, nil); connect.CodeOf(err) != connect.CodeUnavailable {
		t.Errorf("what can't be kept: %v, want unavailable", err)
	}
	c.leaderless = true
	if err := do(root, "ChangeLink", &apipb.ChangeLinkRequest{Link: "a"}, nil); err == nil || err.Error() != api.NotLeader("", "").Error() {
		t.Errorf("without a leader: %v", err)
	}
	if err := do(root, "Calls", &apipb.CallsRequest{}, nil); err != nil {
		t.Errorf("looking needs the log: %v", err)
	}
}

// What rides on calls is for those who look after them.
func TestReadersSeeNothingThatRidesOnCalls(t *testing.T) {
	for role, sees := range map[fsmpb.Role]bool{reader: false, operator: true, admin: true} {
		r := &apipb.CallsResponse{Calls: []*apipb.CallInfo{{Correlator: []byte("c"), UserData: []byte("PIN 4711"), Variables: []*apipb.VariableInfo{{Name: "PIN"}}}}}
		asker{role: role}.hide(r)
		if got := len(r.Calls[0].Correlator)+len(r.Calls[0].UserData)+len(r.Calls[0].Variables) > 0; got != sees {
			t.Errorf("%v sees it: %v", role, got)
		}
	}
}

func TestStaleBackupIsAuditedIfPossible(t *testing.T) {
	for down, entries := range map[bool]int{false: 1, true: 0} {
		c := newCluster(t)
		c.down = down
		ctx := context.WithValue(t.Context(), askerKey{}, asker{who: "ada"})
		_, _, err := guardOf(t, c, false).begin(ctx, "/Backup", &apipb.BackupRequest{Stale: true})
		if err != nil || len(c.actions()) != entries {
			t.Errorf("quorum loss %t: %v, audit log %q", down, err, c.actions())
		}
	}
}
