package sites

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/cmd/bench/rig/hosts"
	"github.com/holdline/holdline/cmd/bench/traffic/loadswitch"
	"github.com/holdline/holdline/cmd/bench/traffic/tserver"
	"github.com/holdline/holdline/cmd/bench/traffic/wire"
)

// keepalive is the silence after which the T-Server gives its link up.
const keepalive = 5 * time.Second

// TestLossOfEachSite cuts the power of each site in turn, under calls. East and west have a link to
// the switch. Before a site is lost, it gets the leader and the active link, as far as it can.
func TestLossOfEachSite(t *testing.T) {
	inNamespace(t, "three-sites", func(t *testing.T) { loseEachSite(t, "--hosts", 3) })
	inNamespace(t, "witness", func(t *testing.T) { loseEachSite(t, "--witness", 2) })
}

// loseEachSite passes north to linkd init with northFlag. Only the first serving nodes reach the switch.
func loseEachSite(t *testing.T, northFlag string, serving int) {
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
	defer cancel()
	wan, err := hosts.Sites(ctx, 3, roundTrip)
	must(t, err)
	east, west, north := wan.Hosts[0], wan.Hosts[1], wan.Hosts[2]
	eastLink, err := east.Listen("2040")
	must(t, err)
	westLink, err := west.Listen("2040")
	must(t, err)
	sw := loadswitch.Start(rejecting{eastLink, wan.Hosts[serving:]}, stations)
	defer sw.Close()
	sw.AddLink(rejecting{westLink, wan.Hosts[serving:]})
	devices := allStations()
	cluster := install(ctx, t, wan.Hosts,
		"--hosts", "east="+east.Address+",west="+west.Address, northFlag, "north="+north.Address,
		"--csta", fmt.Sprintf("east=%s,west=%s", eastLink.Addr(), westLink.Addr()),
		"--dns", strings.Join(devices, ","), "--clients", hosts.WANGateway, "--listeners", "csta,app")
	cluster.awaitPromise()

	app, heard := &application{counts: map[string]int{}}, tserver.NewHeard(sw.Sent)
	app.token, err = cluster.linkctl("token", "create", "--role", "application", "app")
	must(t, err)
	options := tserver.StrictOptions{Devices: devices, Restart: 100 * time.Millisecond, Heard: heard}
	for _, host := range wan.Hosts[:serving] {
		options.Links = append(options.Links, host.Address+":1040")
		app.urls = append(app.urls, "http://"+host.Address+":8480")
	}
	client := tserver.NewStrict(options)
	running.Go(func() { client.Run(ctx) })
	running.Go(func() { app.run(ctx) })
	must(t, client.WaitReady(ctx))
	awaitApp := func(event string, count int) {
		t.Helper()
		cluster.await(func() string {
			if got := app.received(); got[event] < count {
				return fmt.Sprintf("the application received %v, want %d of %s", got, count, event)
			}
			return ""
		})
	}
	awaitTServer := func() {
		t.Helper()
		for next := heard.After(sw.Now()); ; {
			select {
			case <-next:
				return
			case <-time.After(keepalive):
				client.Drop()
			case <-ctx.Done():
				t.Fatal("the T-Server received no new event")
			}
		}
	}
	awaitApp("reset", 1)

	traffic, stopTraffic := context.WithCancel(ctx)
	defer stopTraffic()
	played := make(chan int, 1)
	running.Go(func() { played <- playCalls(traffic, sw) })
	var pauses []time.Duration
	for i, host := range wan.Hosts {
		if i < serving {
			cluster.change("leader", "transfer", "--to", nodeID(i))
		}
		if host != north {
			cluster.change("links", "switch", fmt.Sprint("pbx-", i+1))
		}
		lost := time.Now()
		must(t, host.Vanish())
		cluster.nodes[i].Kill()
		awaitTServer()
		pauses = append(pauses, time.Since(lost).Round(100*time.Millisecond))
		awaitApp("call.ended", app.received()["call.ended"]+2*stations)
		must(t, host.Return())
		must(t, cluster.nodes[i].Start())
		cluster.awaitPromise()
	}
	stopTraffic()
	calls := <-played

	awaitApp("call.ended", calls)
	want := map[string]int{"reset": 1, "call.started": calls, "call.ringing": calls, "call.answered": calls, "call.held": 2 * calls, "call.retrieved": 2 * calls, "call.ended": calls}
	if got := app.received(); !maps.Equal(got, want) {
		t.Errorf("the application received %v, want %v", got, want)
	}
	sent := calls * len(wire.Script)
	cluster.await(func() string {
		if received, _ := heard.Counts(); received != uint64(sent) {
			return fmt.Sprintf("the T-Server received %d events, want %d", received, sent)
		}
		return ""
	})
	t.Logf("result: all %d events of %d calls; the T-Server's pauses were %v", sent, calls, pauses)
}

// playCalls plays whole calls at all stations until ctx ends, and returns their number.
func playCalls(ctx context.Context, sw *loadswitch.Switch) (calls int) {
	for ; ctx.Err() == nil; calls += stations {
		for event := range stations * len(wire.Script) {
			sw.Next(event%stations, 0)
			time.Sleep(eventGap)
		}
	}
	return calls
}

// rejecting is a port of the switch that closes the connections of some hosts.
type rejecting struct {
	net.Listener
	hosts []*hosts.Host
}

func (l rejecting) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		from, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
		if !slices.ContainsFunc(l.hosts, func(h *hosts.Host) bool { return h.Address == from }) {
			return conn, nil
		}
		conn.Close()
	}
}
