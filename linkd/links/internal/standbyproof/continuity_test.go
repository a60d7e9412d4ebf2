package standbyproof

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clock"
	"github.com/holdline/holdline/linkd/group/instant"
	"github.com/holdline/holdline/linkd/internal/cluster/placement"
	"github.com/holdline/holdline/linkd/links/driver"
	"github.com/holdline/holdline/linkd/links/internal/anchor"
	"github.com/holdline/holdline/linkd/links/internal/contract"
	"github.com/holdline/holdline/linkd/links/mirror"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// node is a Node whose switch never responds to a probe.
type node struct {
	*instant.Member
	ctx     context.Context
	tasks   sync.WaitGroup
	applied func(*fsmpb.Fact)
}

func (n *node) Watch(f func(*fsmpb.Fact)) func()                      { n.applied = f; return func() {} }
func (n *node) Late() time.Duration                                   { return 0 }
func (n *node) Go(task func())                                        { n.tasks.Go(task) }
func (*node) Probe()                                                  {}
func (*node) AskStatus(func(bool))                                    {}
func (*node) ActiveProber() func(context.Context, *anchor.Round) bool { return nil }

// newNode returns a node at a feature level, whose switch has had an active link.
func newNode(t *testing.T, level uint32) *node {
	log := instant.New(clock.Monotonic())
	n := &node{Member: log.Join(func(err error) { t.Error(err) }), ctx: t.Context()}
	n.Go(func() { n.Run(n.ctx) })
	t.Cleanup(n.tasks.Wait)
	for _, c := range []*fsmpb.Command{
		{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "a", Level: fsm.MaxLevel}}}},
		{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: level}}},
		{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: fsm.DefaultSettings()}}},
		{Kind: &fsmpb.Command_PutSwitch{PutSwitch: &fsmpb.PutSwitch{Switch: &fsmpb.Switch{Name: "sw", Settings: []*fsmpb.Option{{Name: "monitor_all", Value: "true"}}}}}},
		{Kind: &fsmpb.Command_PutLink{PutLink: &fsmpb.PutLink{Link: &fsmpb.Link{Name: "l1", Switch: "sw", Address: "switch:1"}}}},
		{Kind: &fsmpb.Command_PutDevices{PutDevices: &fsmpb.PutDevices{Switch: "sw", Devices: []*fsmpb.DeviceSetup{{Id: "1905"}}}}},
		{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "sw", Link: "l1", Node: "a", Term: 1}}},
	} {
		if r := log.Put(c)[0]; r.Err != nil {
			t.Fatalf("%v: %v", c, r.Err)
		}
	}
	synctest.Wait()
	return n
}

func (n *node) link(conn driver.Conn) Link {
	return Link{Name: "l1", Switch: "sw", Conn: contract.ConnOf(conn), Limit: 100, Surveys: true, Node: n}
}

type conn struct {
	driver.Conn
	redelivers bool
}

func (c conn) Redelivers() bool { return c.redelivers }

type keeper struct {
	conn
	overlapped bool
}

func (k keeper) Overlapped() bool     { return k.overlapped }
func (keeper) Uncommitted() time.Time { return time.Time{} }

func delivered(via string) *fsmpb.Fact {
	return &fsmpb.Fact{Link: "l1", Epoch: 1, Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
		Type: fsmpb.EventType_DELIVERED, Via: via, Subject: &fsmpb.SwitchConn{Call: "7", Device: "1905"},
	}}}
}

// After a crash, a connection that has only just opened leaves a gap unless its switch redelivers.
func TestNewConnectionAfterACrash(t *testing.T) {
	for name, test := range map[string]struct {
		conn    driver.Conn
		level   uint32
		kind    Continuity
		mayLose bool
		reports bool // a gap of the whole switch; otherwise each new monitor reports its own
	}{
		"CSTA":                     {conn{}, fsm.MaxLevel, &anchors{}, true, false},
		"CSTA below level 12":      {conn{}, fsm.LevelGaps, &mirrored{}, true, true},
		"Asterisk":                 {keeper{conn{redelivers: true}, false}, fsm.MaxLevel, &eventIDs{}, true, true},
		"Asterisk with an overlap": {keeper{conn{redelivers: true}, true}, fsm.MaxLevel, &eventIDs{}, false, false},
		"BroadWorks":               {conn{redelivers: true}, fsm.MaxLevel, redelivery{}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t, test.level)
				c := New(n.link(test.conn))
				if got, want := fmt.Sprintf("%T", c), fmt.Sprintf("%T", test.kind); got != want {
					t.Fatalf("the proof is %s, want %s", got, want)
				}
				if got := c.MayLose(n.View(), Claim{}, placement.Path{}); got != test.mayLose {
					t.Errorf("MayLose: %t, want %t", got, test.mayLose)
				}
				if o := c.Open(n.View(), Claim{}); (o.Lost != "" || len(o.Backlog) > 0) != test.reports {
					t.Errorf("the claim begins with %+v; want a gap: %t", o, test.reports)
				}
				if o := c.Open(n.View(), Claim{Resumed: true}); o.Lost != "" || len(o.Backlog) > 0 {
					t.Errorf("after a re-election, the claim begins with %+v; want no gap", o)
				}
			})
		})
	}
}

func TestOverdueCopiesAreDroppedUntilTheFence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, fsm.LevelGaps)
		c := New(n.link(conn{}))
		c.Start(n.ctx, true)
		c.Keep(driver.MonitorFact(&fsmpb.UpstreamMonitor{Device: "1905", Up: true}))
		time.Sleep(mirror.Quiet)
		n.applied(delivered("1905"))
		c.Keep(driver.LostFact("", "the copy is overdue"))
		c.Open(n.View(), Claim{})
		var sent []string
		judge := func(via string) {
			if _, f := c.Judge(delivered(via)); f != nil {
				sent = append(sent, via)
			}
		}
		judge("1905")
		judge("1906")
		c.Fence()
		judge("1905")
		if want := []string{"1906", "1905"}; !slices.Equal(sent, want) {
			t.Errorf("sent events of %v, want %v", sent, want)
		}
	})
}

func TestSwitchoverAwaitsTheOverlapOfASoftswitchStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, fsm.MaxLevel)
		for _, overlapped := range []bool{false, true} {
			c := New(n.link(keeper{conn{redelivers: true}, overlapped}))
			if got := c.Unsettled(); got == overlapped {
				t.Errorf("overlapped %t: Unsettled is %t", overlapped, got)
			}
		}
	})
}

func TestSoftswitchStandbyReportsAGapAfterLinger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t, fsm.MaxLevel)
		c := New(n.link(keeper{conn{redelivers: true}, true})).(*eventIDs)
		for _, lingered := range []bool{false, true} {
			reason := c.reasonOfGap(n.View(), &fsm.Switch{Epoch: 1, Lingered: lingered}, Claim{})
			if (reason != "") != lingered {
				t.Errorf("lingered %t: the reason of the gap is %q", lingered, reason)
			}
		}
	})
}
