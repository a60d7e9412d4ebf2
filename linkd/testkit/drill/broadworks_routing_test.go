package drill

import (
	"context"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/support/short"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

// The manual's router greets and routes at least 500 callers on the simulated BroadWorks, while the
// leader is killed 20 times and the router after every fourth.
func TestBroadWorksRoutingThroughKills(t *testing.T) {
	short.Skip(t)
	if !soak() {
		t.Skip("takes minutes")
	}
	s := newStage(t, SceneOptions{
		Protocol: BroadWorks, Agents: 4, Seed: 91, Serve: "any", Listeners: []string{"tservers", "routers"},
		Tune: func(o *switchsim.Options) { o.RouteWait = 10 * time.Second },
	})
	var nodes, stations []string
	for _, n := range s.Cluster.Nodes {
		nodes = append(nodes, n.CSTA["routers"])
	}
	for i := range 20 {
		stations = append(stations, fmt.Sprint(1900+i))
	}
	router := newExampleRouter(t, "-nodes", strings.Join(nodes, ","), "-agents", strings.Join(stations, ","))

	calling, stop := context.WithCancel(s.ctx)
	var callers []string
	reached := make(map[string]string) // by caller: "device ticket"
	var running sync.WaitGroup
	t.Cleanup(func() { stop(); running.Wait() })
	running.Go(func() {
		for last := time.Now(); time.Since(last) < 30*time.Second && sleep(s.ctx, 200*time.Millisecond) == nil; {
			if calling.Err() == nil || len(callers) < 500 {
				callers, last = append(callers, fmt.Sprint("+1900556", 1000+len(callers))), time.Now()
				if _, err := s.Switch.Do(switchsim.Move{Action: "inbound", Device: callers[len(callers)-1], To: "6000"}); err != nil {
					t.Error(err)
				}
			}
			if s.hangUpRouted(reached); len(reached) == len(callers) && len(callers) >= 500 && calling.Err() != nil {
				return
			}
		}
	})
	for i := range 20 {
		if err := sleep(s.ctx, 3*time.Second); err != nil {
			t.Fatal(err)
		}
		leader := s.leader()
		leader.Kill()
		if _, err := s.Cluster.Leader(s.ctx); err != nil {
			t.Fatal(err)
		}
		s.restart(leader)
		if i%4 == 3 {
			router.kill()
			time.Sleep(time.Second)
			router.start()
		}
	}
	stop()
	running.Wait()

	defaulted := 0
	for _, caller := range callers {
		switch want := stations[crc32.ChecksumIEEE([]byte(caller))%uint32(len(stations))] + " T" + caller; {
		case reached[caller] == want:
		case reached[caller] != "" && !strings.Contains(router.said(), " from "+caller+" "):
			defaulted++
		default:
			t.Errorf("caller %s reached %q, want %q", caller, reached[caller], want)
		}
	}
	t.Logf("%d callers, %d to the default because no router answered in time", len(callers), defaulted)
	if defaulted > len(callers)/20 {
		t.Error("more than 5% of the callers reached the default")
	}
	s.place() // the comparison needs calls
	s.judge("after the last caller")
}

// hangUpRouted notes where each caller who has left the route point is, and the ticket that a node
// has for that call. The caller then hangs up.
func (s *stage) hangUpRouted(reached map[string]string) {
	var known []*apipb.CallInfo
	for _, operator := range s.Cluster.Operators() {
		ctx, cancel := context.WithTimeout(s.ctx, time.Second)
		calls, _ := AllCalls(ctx, operator) // one node may be dead
		cancel()
		known = append(known, calls...)
	}
	for _, call := range s.Switch.Truth().Calls {
		for _, at := range call.Connections {
			i := slices.IndexFunc(known, func(c *apipb.CallInfo) bool {
				return c.Calling == call.Calling && slices.ContainsFunc(c.Parties, func(p *apipb.PartyInfo) bool { return p.Device == at.Device })
			})
			if at.Device == call.Calling || at.Device == "6000" || i < 0 {
				continue
			}
			reached[call.Calling] = at.Device
			for _, v := range known[i].Variables {
				reached[call.Calling] += " " + string(v.Value)
			}
			if _, err := s.Switch.Do(switchsim.Move{Action: "clear", Device: call.Calling}); err != nil {
				s.t.Error(err)
			}
			break
		}
	}
}
