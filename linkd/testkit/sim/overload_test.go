package sim

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/switchsim"
)

// A failover under overload. Calls alone take about half of what the slow nodes can apply, and during
// the peak more than all of it. Restarting every monitor at once would take them over 15 s.
const (
	crowdDevices = 300
	crowdClients = 7
	usualCost    = 8 * time.Millisecond // of applying one command
	peakCost     = 30 * time.Millisecond
	peakLasts    = 8 * time.Second
	// liveLag is how late events may be applied once the peak's backlog has drained.
	liveLag = 2 * time.Second
)

// crowd is a cluster whose T-Servers all use one node.
type crowd struct {
	*world
	t        *testing.T
	tServers []*tserver.TServer
	target   atomic.Pointer[machine] // nil: connections are refused
	cost     atomic.Int64
}

// crowdNames gives each T-Server a client block, and so a session of its own. No episode runs, so the
// other methods are not called.
type crowdNames struct{ attachment }

func (crowdNames) run(context.Context) {}
func (crowdNames) lacks() string       { return "" }

func (crowdNames) settings(*machine) (blocks string) {
	for i := range crowdClients {
		blocks += fmt.Sprintf("client \"crowd%d\" { addresses = [%q] }\n", i, extraClientIP(i))
	}
	return blocks
}

func startCrowd(ctx context.Context, t *testing.T, running *sync.WaitGroup) *crowd {
	o := Options{Seed: 1, Nodes: 3, Dir: t.TempDir(), LogLevel: hclog.Info, Switch: func(o *switchsim.Options) { o.Agents, o.Rate = crowdDevices, 4 }}
	c := &crowd{t: t, world: &world{o: o, began: time.Now(), net: newNetwork()}}
	c.net.sendBuffer, c.attached = 64<<10, []attachment{crowdNames{}}
	if err := c.start(ctx, running); err != nil {
		t.Fatal(err)
	}
	c.await("the cluster is whole", func() bool { return c.incomplete() == "" })
	c.target.Store(c.leader())
	var devices []string
	for i := range crowdDevices {
		devices = append(devices, fmt.Sprint(1000+i))
	}
	for i := range crowdClients {
		host := &stack{network: c.net, ip: extraClientIP(i)}
		s := tserver.New(tserver.Options{Name: fmt.Sprint("crowd", i), Links: []string{"any"}, Devices: devices, NoSnapshots: true, Gaps: true, Patience: 10 * time.Second,
			Dial: func(ctx context.Context, _ string) (net.Conn, error) {
				if m := c.target.Load(); m != nil {
					return host.dial(ctx, c.listenerAddress(m))
				}
				return nil, net.ErrClosed
			}})
		c.tServers = append(c.tServers, s)
		running.Go(func() { s.Run(ctx) })
		c.await("a T-Server has its snapshots", func() bool { return s.WaitSynced(ended()) == nil })
	}
	c.cost.Store(int64(usualCost))
	for _, m := range c.machines {
		m.running().Replica().DelayApply(func(e *fsmpb.Entry) { time.Sleep(time.Duration(len(e.Commands)) * time.Duration(c.cost.Load())) })
	}
	c.pbx.Locked(c.pbx.Model.Resume)
	time.Sleep(2 * restTime)
	return c
}

func ended() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

func (c *crowd) await(what string, done func() bool) {
	c.t.Helper()
	for began := time.Now(); !done(); time.Sleep(step) {
		if time.Since(began) > settleLimit {
			c.t.Fatalf("not within %v: %s\n%s", settleLimit, what, c.history())
		}
	}
	c.note("REACHED: %s", what)
}

func (c *crowd) history() (text string) {
	c.count(func(r *Result) { text = strings.Join(r.History[r.LastEpisode:], "\n") })
	return text
}

// failOver starts the peak by killing the leader, and sends its clients to the surviving follower, which
// it returns.
func (c *crowd) failOver(slowLeader bool) (follower *machine) {
	old := c.leader()
	c.count(func(r *Result) { r.LastEpisode = len(r.History) })
	c.target.Store(nil)
	c.cost.Store(int64(peakCost))
	old.crash(old.process)
	c.await("another node leads", func() bool { return c.leader() != nil })
	if !slowLeader {
		c.leader().running().Replica().DelayApply(func(*fsmpb.Entry) {})
	}
	follower = c.machines[slices.IndexFunc(c.machines, func(m *machine) bool { return m != old && m != c.leader() })]
	c.target.Store(follower)
	return follower
}

func (c *crowd) allBack() bool {
	return !slices.ContainsFunc(c.tServers, func(s *tserver.TServer) bool { return s.WaitReady(ended()) != nil })
}

// check compares the T-Servers with the switch, once the calls have paused.
func (c *crowd) check() {
	c.pbx.Locked(c.pbx.Model.Pause)
	time.Sleep(restTime)
	for _, s := range c.tServers {
		if r := s.Report(); r.FaultN > 0 || r.Lost > 0 || s.Connections() != 2 {
			c.t.Errorf("%s: %d connections, %d messagesLost, %d faults such as %.1q", s.Name(), s.Connections(), r.Lost, r.FaultN, r.Faults[:min(1, len(r.Faults))])
		}
		if got, want := len(s.Told()), len(c.tServers[0].Told()); got != want || got == 0 {
			c.t.Errorf("%s knows %d connections, and the first T-Server %d", s.Name(), got, want)
		}
		if why := c.differs(s.Name(), s.Told()); why != "" {
			c.t.Error(why)
		}
	}
	c.count(func(r *Result) {
		for _, v := range r.Violations {
			c.t.Error(v)
		}
	})
}

func TestOverloadEndsByItself(t *testing.T) {
	short.Skip(t)
	for name, slowLeader := range map[string]bool{"slow follower": false, "slow leader and follower": true} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, stop := context.WithCancel(context.Background())
				var running sync.WaitGroup
				defer func() {
					stop()
					running.Wait()
					time.Sleep(time.Minute) // for goroutines that libraries leave to time out
				}()
				c := startCrowd(ctx, t, &running)
				follower := c.failOver(slowLeader)
				replica := follower.running().Replica()
				late := func() time.Duration {
					return time.Duration(c.leader().running().Replica().NowMS()-replica.View().TimeMS()) * time.Millisecond
				}
				time.Sleep(peakLasts)
				c.cost.Store(int64(usualCost))
				c.await("the peak's backlog has drained", func() bool {
					uncommitted := c.leader().running().Lag() // a backlog that no entry holds yet
					return max(late(), uncommitted) < liveLag/2
				})
				if c.allBack() {
					t.Error("events waited for all returning clients")
				}
				var lag time.Duration
				c.await("all clients are back, and the resync is complete", func() bool {
					lag = max(lag, late())
					return c.allBack() && replica.View().UnverifiedCount() == 0
				})
				if lag > liveLag {
					t.Errorf("returning clients and the resync delayed events by %v", lag)
				}
				c.check()
				for _, change := range []string{"raised", "cleared"} {
					line := fmt.Sprintf("alarm %s: name=overloaded object=%s", change, follower.id)
					c.await(line, func() bool { return strings.Contains(c.history(), line) })
				}
				if t.Failed() {
					t.Log(c.history())
				}
			})
		})
	}
}
