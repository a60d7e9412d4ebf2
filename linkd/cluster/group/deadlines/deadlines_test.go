package deadlines

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/cluster/replica"
	"github.com/holdline/holdline/linkd/internal/clock"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// oneNode is a log that commits after latency, while it works.
type oneNode struct {
	*grouptest.Log
	t       *testing.T
	replica *replica.Replica
	latency time.Duration
	broken  error
	asked   atomic.Int32 // entries with deadlines
	// resumes is the end of a stall, during which proposals are queued and can be withdrawn.
	resumes time.Time
}

func newNode(t *testing.T) *oneNode { return newNodeAt(t, fsm.MaxLevel) }

func newNodeAt(t *testing.T, level uint32) *oneNode {
	n := &oneNode{t: t, Log: grouptest.New(clock.Monotonic())}
	n.replica = n.Join(func(err error) { t.Error(err) }).Replica
	n.must(&fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Level: level}}})
	n.must(&fsmpb.Command{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "pbx"}}}})
	return n
}

func (n *oneNode) must(c *fsmpb.Command) uint64 {
	n.t.Helper()
	results := n.Put(c)
	if results[0].Err != nil {
		n.t.Fatal(results[0].Err)
	}
	return results[0].ID
}

// session opens a session that lives so long without a sign of life.
func (n *oneNode) session(name string, life time.Duration) uint64 {
	n.t.Helper()
	return n.must(&fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: name, LifeMs: life.Milliseconds()}}})
}

// router opens a session that is the only router of a route point, and lives for long.
func (n *oneNode) router(point string) uint64 {
	n.t.Helper()
	n.must(&fsmpb.Command{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "link", Switch: "pbx"}}}})
	n.must(&fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "link", Node: "n1", Term: 1}}})
	n.must(&fsmpb.Command{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "pbx", Devices: []*fsmpb.DeviceSetup{
		{Id: point, Kind: fsmpb.DeviceKind_ROUTE_POINT, DefaultRoute: "1000"}}}}})
	id := n.session("router", time.Hour)
	attachment := n.must(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: id, Node: "n1", Nonce: "x"}}})
	n.must(&fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{Session: id, Attachment: attachment, Ordinal: 1,
		Body: &fsmpb.ClientCommand_RegisterRouter{RegisterRouter: &fsmpb.RegisterRouter{Device: point}}}}})
	n.fact(1, &fsmpb.Fact{Body: &fsmpb.Fact_RouterUp{RouterUp: &fsmpb.RouterUp{Device: point, Up: true}}})
	return id
}

func (n *oneNode) fact(ordinal uint64, f *fsmpb.Fact) {
	n.t.Helper()
	f.Link, f.Epoch, f.Ordinal = "link", 1, ordinal
	n.must(&fsmpb.Command{Kind: &fsmpb.Command_Fact{Fact: f}})
}

func (n *oneNode) lives(id uint64) bool { _, ok := n.replica.View().Session(id); return ok }

func (n *oneNode) ProposeAll(ctx context.Context, cs []*fsmpb.Command) ([]fsm.Result, error) {
	n.asked.Add(1)
	if n.broken != nil {
		return nil, n.broken
	}
	clock.Sleep(ctx, time.Until(n.resumes))
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	time.Sleep(n.latency)
	return n.Put(cs...), nil
}

// watch runs the leader's watch until stop.
func (n *oneNode) watch() (stop func()) {
	ctx, cancel := context.WithCancel(n.t.Context())
	done := make(chan error, 1)
	go func() { done <- Run(ctx, n, n.replica, n.replica.NowMS, hclog.NewNullLogger()) }()
	return func() {
		cancel()
		if err := <-done; err != nil {
			n.t.Error(err)
		}
	}
}

func TestDeadlinesPassInOrderAndNotEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		long, short := n.session("long", 30*time.Second), n.session("short", 10*time.Second)
		defer n.watch()()
		began := time.Now()
		synctest.Sleep(10*time.Second - time.Millisecond)
		if n.asked.Load() != 0 || !n.lives(short) {
			t.Fatalf("a deadline passed after %s", time.Since(began))
		}
		synctest.Sleep(time.Second)
		if n.lives(short) || !n.lives(long) {
			t.Errorf("after 11 s: short %t, long %t", n.lives(short), n.lives(long))
		}
		synctest.Sleep(20 * time.Second)
		if n.lives(long) || n.asked.Load() != 2 {
			t.Errorf("after 31 s: long %t, %d proposals", n.lives(long), n.asked.Load())
		}
	})
}

// A deadline that moved is not this one, and one that comes earlier than the
// one that is waited for is noticed.
func TestDeadlineThatMoves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		id := n.session("s", 10*time.Second)
		defer n.watch()()
		synctest.Sleep(9 * time.Second)
		n.must(&fsmpb.Command{Kind: &fsmpb.Command_AttachSession{AttachSession: &fsmpb.AttachSession{Session: id, Node: "n1", Nonce: "x"}}})
		soon := n.session("soon", time.Second)
		synctest.Sleep(2 * time.Second)
		if !n.lives(id) || n.lives(soon) || n.asked.Load() != 1 {
			t.Errorf("moved %t, soon %t, %d proposals", n.lives(id), n.lives(soon), n.asked.Load())
		}
	})
}

// While the log can't be reached the watch goes on trying, but not without end
// and rest.
func TestBrokenLogIsTriedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		id := n.session("s", time.Second)
		n.broken = errors.New("no leader")
		stop := n.watch()
		synctest.Sleep(3 * time.Second)
		if n.asked.Load() < 10 || n.asked.Load() > 2*int32(2*time.Second/retry) {
			t.Errorf("%d proposals in two seconds without a log", n.asked.Load())
		}
		stop()
		n.broken = nil
		defer n.watch()()
		synctest.Sleep(time.Second)
		if n.lives(id) {
			t.Error("the session outlived its deadline")
		}
	})
}

// Thousands of deadlines take few entries, and who waits for one of them waits no longer
// than for a commit or two.
func TestThousandsHoldUpNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
		n.latency = 50 * time.Millisecond
		const many = 5000
		n.must(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{Sessions: many + 1}}}})
		router := n.router("9000")
		for i := range many {
			n.session(fmt.Sprint("client", i), 10*time.Second)
		}
		defer n.watch()()
		time.Sleep(7 * time.Second)
		n.fact(2, &fsmpb.Fact{Body: &fsmpb.Fact_RouteRequested{RouteRequested: &fsmpb.RouteRequested{Device: "9000", SwitchRoute: "r", ReplyTimeoutMs: 6100}}})
		synctest.Sleep(3*time.Second + 50*time.Millisecond + 4*n.latency) // half of it is the router's
		if r, ok := n.replica.View().Route(1); !ok || !r.Selected {
			t.Errorf("the silent router's time is over, and no default was selected: %v", r)
		}
		if left := slices.Collect(n.replica.View().Sessions()); len(left) < many/2 {
			t.Errorf("%d sessions are left: the route had nothing to wait for", len(left))
		}
		synctest.Sleep(2 * time.Second)
		if left := slices.Collect(n.replica.View().Sessions()); len(left) != 1 || left[0].Id != router || n.asked.Load() > 30 {
			t.Errorf("%d sessions are left after %d entries", len(left), n.asked.Load())
		}
	})
}

func TestStallDoesNotCountAgainstASession(t *testing.T) {
	for name, c := range map[string]struct {
		level       uint32
		stall       time.Duration
		wantExpired time.Duration
	}{
		"beyond its life":   {fsm.MaxLevel, 41 * time.Second, 71 * time.Second},
		"within its life":   {fsm.MaxLevel, 20 * time.Second, 30 * time.Second},
		"a moment too long": {fsm.MaxLevel, 31 * time.Second, 31 * time.Second},
		"at level 17":       {17, 41 * time.Second, 41 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNodeAt(t, c.level)
			id := n.session("s", 30*time.Second)
			n.resumes = time.Now().Add(c.stall)
			defer n.watch()()
			time.Sleep(c.wantExpired - 100*time.Millisecond)
			if !n.lives(id) {
				t.Errorf("%s: the session has expired before %v", name, c.wantExpired)
			}
			time.Sleep(200 * time.Millisecond)
			if n.lives(id) {
				t.Errorf("%s: the session has outlived %v", name, c.wantExpired)
			}
		})
	}
}
