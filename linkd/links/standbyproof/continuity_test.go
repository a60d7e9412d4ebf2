package standbyproof

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/group/grouptest"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/holdline/holdline/linkd/links/placement"
	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// node is a Node whose switch never responds to a probe.
type node struct {
	*grouptest.Member
	ctx   context.Context
	tasks sync.WaitGroup
}

func (n *node) Watch(func(*fsmpb.Fact)) func()                        { return func() {} }
func (n *node) Go(task func())                                        { n.tasks.Go(task) }
func (*node) RequestStatus(func(bool))                                {}
func (*node) ActiveProber() func(context.Context, *anchor.Round) bool { return nil }

// newNode returns a node whose switch has had an active link.
func newNode(t *testing.T) *node {
	log := grouptest.New(clock.Monotonic())
	n := &node{Member: log.Join(func(err error) { t.Error(err) }), ctx: t.Context()}
	n.Go(func() { n.Run(n.ctx) })
	t.Cleanup(n.tasks.Wait)
	for _, c := range []*fsmpb.Command{
		{Kind: &fsmpb.Command_PutNode{PutNode: &fsmpb.PutNode{Node: &fsmpb.Node{Id: "a", Level: fsm.MaxLevel}}}},
		{Kind: &fsmpb.Command_RaiseLevel{RaiseLevel: &fsmpb.RaiseLevel{Level: fsm.MaxLevel}}},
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
	return Link{Name: "l1", Switch: "sw", Conn: conn, Limit: 100, Node: n}
}

type conn struct {
	driver.Conn
	redelivers bool
}

func (conn) Capabilities() driver.Capabilities { return driver.Capabilities{} }
func (c conn) Redelivers() bool                { return c.redelivers }

type keeper struct {
	conn
	overlapped bool
}

func (k keeper) Capabilities() driver.Capabilities { return driver.Capabilities{Buffer: k} }
func (k keeper) Overlapped() bool                  { return k.overlapped }
func (keeper) Uncommitted() time.Time              { return time.Time{} }

// After a crash, a connection that has only just opened leaves a gap unless its switch redelivers.
func TestNewConnectionAfterACrash(t *testing.T) {
	for name, test := range map[string]struct {
		conn    driver.Conn
		kind    Continuity
		mayLose bool
		reports bool // a gap of the whole switch; otherwise each new monitor reports its own
	}{
		"CSTA":                     {conn{}, &anchors{}, true, false},
		"Asterisk":                 {keeper{conn{redelivers: true}, false}, &eventIDs{}, true, true},
		"Asterisk with an overlap": {keeper{conn{redelivers: true}, true}, &eventIDs{}, false, false},
		"BroadWorks":               {conn{redelivers: true}, redelivery{}, false, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := newNode(t)
				c := New(n.link(test.conn))
				if got, want := fmt.Sprintf("%T", c), fmt.Sprintf("%T", test.kind); got != want {
					t.Fatalf("the proof is %s, want %s", got, want)
				}
				if got := c.MayLose(n.View(), Claim{}, placement.Path{}); got != test.mayLose {
					t.Errorf("MayLose: %t, want %t", got, test.mayLose)
				}
				if o := c.Open(n.View(), Claim{}); (len(o.Backlog) > 0) != test.reports {
					t.Errorf("the claim begins with %+v; want a gap: %t", o, test.reports)
				}
				if o := c.Open(n.View(), Claim{Resumed: true}); len(o.Backlog) > 0 {
					t.Errorf("after a re-election, the claim begins with %+v; want no gap", o)
				}
			})
		})
	}
}

func TestSwitchoverAwaitsTheOverlapOfASoftswitchStandby(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode(t)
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
		n := newNode(t)
		c := New(n.link(keeper{conn{redelivers: true}, true})).(*eventIDs)
		for _, lingered := range []bool{false, true} {
			reason := c.reasonOfGap(&fsm.Switch{Epoch: 1, Lingered: lingered})
			if (reason != "") != lingered {
				t.Errorf("lingered %t: the reason of the gap is %q", lingered, reason)
			}
		}
	})
}
