package provision

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
	"github.com/holdline/holdline/linkd/config"
	"google.golang.org/protobuf/proto"
)

// cluster is a log that takes everything at once, until it is told to fail.
type cluster struct {
	proposer.Log
	t       *testing.T
	m       *fsm.Machine
	mu      sync.Mutex // guards what follows: a plan is accepted and carried out at the same time
	index   uint64
	changed chan struct{}
	fail    func(*fsmpb.Command) error
}

func newCluster(t *testing.T, file string) *cluster {
	c := &cluster{t: t, m: fsm.New(), changed: make(chan struct{})}
	s := parsed(t, file)
	first := &fsmpb.Command{Kind: &fsmpb.Command_Bootstrap{Bootstrap: &fsmpb.Bootstrap{ClusterId: "c", Settings: Settings(s.Over(Of(c.m.View()))), Level: fsm.MaxLevel}}}
	for _, cmd := range append([]*fsmpb.Command{first}, Seed(s)...) {
		if _, err := c.Propose(t.Context(), cmd); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func parsed(t *testing.T, text string) *config.Shared {
	t.Helper()
	s, err := config.ParseShared("x.hcl", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func (c *cluster) View() *fsm.State { return c.m.View() }

func (c *cluster) Changed() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.changed
}

func (c *cluster) WaitFor(ctx context.Context, ok func(*fsm.State) bool) (*fsm.State, error) {
	for {
		changed, v := c.Changed(), c.m.View()
		if ok(v) {
			return v, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (c *cluster) Propose(_ context.Context, cmd *fsmpb.Command) (fsm.Result, error) {
	if c.fail != nil {
		if err := c.fail(cmd); err != nil {
			return fsm.Result{}, err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.index++
	data, err := proto.Marshal(&fsmpb.Entry{TimeMs: 1, Level: c.m.View().Level(), Commands: []*fsmpb.Command{cmd}})
	if err != nil {
		c.t.Fatal(err)
	}
	r, err := c.m.Apply(c.index, 1, data)
	if err != nil {
		c.t.Fatal(err)
	}
	close(c.changed)
	c.changed = make(chan struct{})
	if r[0].Err != nil {
		return r[0], r[0].Err
	}
	return r[0], nil
}

func pbxWith(settings, more string) string {
	return fmt.Sprintf("switch \"pbx\" {\n%s\n  link \"a\" { address = \"h:1\" }\n%s\n}\n", settings, more)
}

const thousands = `  dn_range {
    from = "10000"
    to   = "13999"
  }
`

// From any file to any other one; what is exported leads to the same.
func TestApply(t *testing.T) {
	files := []string{
		pbxWith("", ""),
		pbxWith("", thousands) + "client \"ts\" { addresses = [\"10.0.0.1\"] }\n",
		pbxWith("standby = \"cold\"\nperipheral_id = 5000\nmonitor_release = \"5s\"", thousands+"  dn \"1\" { aliases = [\"x\", \"y\"] }\n  dn \"2\" { aliases = [\"z\"] }\n") + "limits { sessions = 7 }\n",
		pbxWith("", "  dn \"2\" { aliases = [\"x\"] }\n  dn \"1\" { aliases = [\"z\"] }\n  dn \"3\" { aliases = [\"y\"] }\n"+strings.Replace(thousands, "to ", "kind = \"acd\"\n    to ", 1)) +
			"client \"ts\" { addresses = [\"10.0.0.2\"] }\nclient \"other\" { addresses = [\"10.0.0.1\"] }\ntimers { request = \"1m\" }\n",
		"switch \"new\" {\n  link \"n\" { address = \"h:2\" }\n  dn \"1\" {}\n}\n",
		pbxWith("monitor_release = \"10s\"", "") + "switch \"new\" {\n  monitor_release = \"1m\"\n  link \"n\" { address = \"h:2\" }\n}\n", // which have one
	}
	for i, from := range files {
		for j, to := range files {
			t.Run(fmt.Sprint(i, " to ", j), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					c := newCluster(t, from)
					ctx, stop := context.WithCancel(t.Context())
					defer stop()
					go func() { _ = CarryOut(ctx, c, c, hclog.NewNullLogger()) }()
					now := Of(c.View())
					want := parsed(t, to).Over(now)
					if err := c.setup().Apply(ctx, NewChange(c.View(), want)); err != nil {
						t.Fatal(err)
					}
					got := Of(c.View())
					if left := got.Changes(want); len(left) > 0 {
						t.Errorf("still to change: %v", left)
					}
					again := newCluster(t, string(got.Write()))
					if text := string(Of(again.View()).Write()); text != string(got.Write()) {
						t.Errorf("exported, and put into an empty cluster:\n%s\nwas\n%s", text, got.Write())
					}
				})
			})
		}
	}
}

func (c *cluster) setup() *Setup { return &Setup{Log: c, Replica: c} }

// What can't be done is refused before anything is, and says why.
func TestApplyIsTriedFirst(t *testing.T) {
	many := make([]string, 1001)
	for i := range many {
		many[i] = fmt.Sprintf("%q", fmt.Sprint(i))
	}
	client := "client \"ts\" {\n  addresses = [\"10.0.0.1\"]\n"
	for name, tc := range map[string]struct{ from, to, watched, want string }{
		"a DN that clients watch becomes an alias": {pbxWith("", "  dn \"1000\" {}\n"), pbxWith("", "  dn \"2000\" { aliases = [\"1000\"] }\n"), "1000", "already belongs to device 1000"},
		"a client with too much":                   {pbxWith("", "") + client + "}\n", pbxWith("", "") + client + "  dns = [" + strings.Join(many, ", ") + "]\n}\n", "", "a list of 1001"},
		"a switch gets another name":               {pbxWith("", thousands), strings.Replace(pbxWith("", thousands), "pbx", "new", 1), "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, tc.from)
				if tc.watched != "" {
					c.watch(tc.watched)
				}
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				go func() { _ = CarryOut(ctx, c, c, hclog.NewNullLogger()) }()
				before := string(Of(c.View()).Write())
				to := parsed(t, tc.to).Over(Of(c.View()))
				err := c.setup().Apply(ctx, NewChange(c.View(), to))
				if tc.want == "" {
					if left := Of(c.View()).Changes(to); err != nil || len(left) > 0 {
						t.Errorf("%v; still to change: %v", err, left)
					}
					return
				}
				if err == nil || !strings.Contains(err.Error(), tc.want) || string(Of(c.View()).Write()) != before {
					t.Errorf("err = %v, want %q; the state is\n%s", err, tc.want, Of(c.View()).Write())
				}
				if _, ok := c.View().Plan(); ok {
					t.Error("a plan is left")
				}
			})
		})
	}
}

// watch has a client monitor a device.
func (c *cluster) watch(device string) {
	c.t.Helper()
	if _, err := c.Propose(c.t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n", Term: 1}}}); err != nil {
		c.t.Fatal(err)
	}
	open, err := c.Propose(c.t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_OpenSession{OpenSession: &fsmpb.OpenSession{Switch: "pbx", Identity: "ts", Attach: &fsmpb.AttachSession{Node: "n", Nonce: "x"}}}})
	if err != nil {
		c.t.Fatal(err)
	}
	s, _ := c.View().Session(open.ID)
	if _, err := c.Propose(c.t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_Client{Client: &fsmpb.ClientCommand{
		Session: s.Id, Attachment: s.Attachment, Ordinal: 1, Body: &fsmpb.ClientCommand_StartMonitor{StartMonitor: &fsmpb.StartMonitor{Device: device}},
	}}}); err != nil {
		c.t.Fatal(err)
	}
}

// What was made for another configuration changes nothing.
func TestApplyLate(t *testing.T) {
	c := newCluster(t, pbxWith("", thousands))
	to := parsed(t, pbxWith("linger = \"0\"", "")).Over(Of(c.View()))
	before := c.View()
	if _, err := c.Propose(t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_DeleteDevices{DeleteDevices: &fsmpb.DeleteDevices{Switch: "pbx", Devices: []string{"10000"}}}}); err != nil {
		t.Fatal(err)
	}
	err := c.setup().Apply(t.Context(), NewChange(before, to))
	if err == nil || errors.Is(err, ErrGoesOn) || !strings.Contains(err.Error(), "has changed since you looked") {
		t.Errorf("err = %v", err)
	}
	if left := Of(c.View()).Changes(to); len(left) != 2 {
		t.Errorf("something was changed: %v", left)
	}
}

// Whoever asks hears in time that the change goes on; and that nothing was changed only if that is
// known.
func TestApplyTakesLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, pbxWith("", ""))
		to := parsed(t, pbxWith("", thousands)).Over(Of(c.View()))
		c.fail = func(cmd *fsmpb.Command) error {
			if cmd.GetAcceptPlan() != nil {
				return errors.New("outcome unknown")
			}
			return nil
		}
		if err := c.setup().Apply(t.Context(), NewChange(c.View(), to)); err == nil || strings.Contains(err.Error(), "nothing was changed") {
			t.Errorf("accepted or not: %v", err)
		}
		c.fail = nil
		ctx, stop := context.WithTimeout(t.Context(), 10*time.Second)
		defer stop()
		if err := c.setup().Apply(ctx, NewChange(c.View(), to)); !errors.Is(err, ErrGoesOn) || ctx.Err() != nil { // nobody carries it out
			t.Errorf("err = %v, %v", err, ctx.Err())
		}
	})
}

// A leader dies in the middle: the next one goes on.
func TestApplyOutlivesItsLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, pbxWith("", ""))
		to := parsed(t, pbxWith("", thousands)).Over(Of(c.View()))
		first, die := context.WithCancel(t.Context())
		c.fail = func(cmd *fsmpb.Command) error {
			if cmd.GetTakeStep().GetStep() == 3 {
				die()
				return errors.New("the leader is gone")
			}
			return nil
		}
		go func() { _ = CarryOut(first, c, c, hclog.NewNullLogger()) }()
		done := make(chan error)
		go func() { done <- c.setup().Apply(t.Context(), NewChange(c.View(), to)) }()
		<-first.Done()
		synctest.Wait()
		if _, ok := c.View().Device("pbx", "13999"); ok {
			t.Error("all was done before the leader died")
		}
		c.fail = nil
		next, stop := context.WithCancel(t.Context())
		defer stop()
		go func() { _ = CarryOut(next, c, c, hclog.NewNullLogger()) }()
		if err := <-done; err != nil {
			t.Fatal(err)
		}
		if left := Of(c.View()).Changes(to); len(left) > 0 {
			t.Errorf("still to change: %v", left)
		}
	})
}

// What tells clients apart can change hands.
func TestClientsSwapAddresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		file := pbxWith("", "") + "client \"a\" { addresses = [\"10.0.0.%d\"] }\nclient \"b\" { addresses = [\"10.0.0.%d\"] }\n"
		c := newCluster(t, fmt.Sprintf(file, 1, 2))
		c.changeTo(fmt.Sprintf(file, 2, 1))
	})
}

// Links change once one has been driven for a while, but a switch whose links come and go, which
// the change may mend, is not waited for without end.
func TestLinksSettleFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, pbxWith("", ""))
		claim := func() {
			c.mu.Lock()
			term := c.index
			c.mu.Unlock()
			if _, err := c.Propose(t.Context(), &fsmpb.Command{Kind: &fsmpb.Command_ClaimLink{ClaimLink: &fsmpb.ClaimLink{Switch: "pbx", Link: "a", Node: "n", Term: term}}}); err != nil {
				t.Error(err)
			}
		}
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go func() { _ = CarryOut(ctx, c, c, hclog.NewNullLogger()) }()
		change := func(priority int) time.Duration {
			began := time.Now()
			to := parsed(t, fmt.Sprintf("switch \"pbx\" {\n link \"a\" {\n address = \"h:1\"\n priority = %d\n }\n}\n", priority))
			if err := c.setup().Apply(ctx, NewChange(c.View(), to)); err != nil {
				t.Error(err)
			}
			return time.Since(began)
		}
		claim()
		synctest.Wait()
		if d := change(2); d < settle || d > settle+time.Second {
			t.Errorf("changed after %v, want %v", d, settle)
		}
		flaps := time.NewTicker(settle / 2)
		defer flaps.Stop()
		go func() {
			for {
				select {
				case <-flaps.C:
					claim()
				case <-ctx.Done():
					return
				}
			}
		}()
		time.Sleep(settle)
		if d := change(3); d < patience || d > patience+settle {
			t.Errorf("changed after %v, want %v", d, patience)
		}
	})
}
