package drill

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/fakeclient/tserver"
)

// runHAProxy runs one of the manual's configurations, and waits until it listens at address. changes
// are pairs of a text in the file and its replacement.
func runHAProxy(t *testing.T, program, name, address string, changes ...string) {
	t.Helper()
	manual, err := os.ReadFile("../../../docs/deploy/haproxy/" + name)
	must(t, err)
	file := filepath.Join(t.TempDir(), name)
	must(t, os.WriteFile(file, []byte(strings.NewReplacer(changes...).Replace(string(manual))), 0o600))
	cmd := exec.Command(program, "-db", "-f", file)
	cmd.Stderr = t.Output()
	must(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for sleep(ctx, 50*time.Millisecond) == nil {
		conn, err := net.Dial("tcp", address)
		if err == nil {
			conn.Close()
			return
		}
	}
	t.Fatalf("HAProxy does not listen at %s", address)
}

// startHAProxy runs the manual's configuration in front of the cluster, and returns its address.
func (s *stage) startHAProxy(program string) string {
	s.t.Helper()
	address, err := s.Cluster.Platform.Reserve()
	must(s.t, err)
	changes := []string{"bind :1040", "bind " + address}
	for i, n := range s.Cluster.Nodes {
		_, health, _ := net.SplitHostPort(n.HTTP)
		changes = append(changes, fmt.Sprintf("10.0.0.%d:1040 port 7600", i+1), n.CSTA["tservers"]+" port "+health)
	}
	runHAProxy(s.t, program, "haproxy.cfg", address, changes...)
	return address
}

// The client has no keepalive and is authorised by its own address, so it depends on the health check
// and on the PROXY header. Each node is frozen in turn, the client's among them.
func TestHAProxyMovesAClientOffASilentNode(t *testing.T) {
	program, err := exec.LookPath("haproxy")
	if err != nil || !soak() {
		t.Skip("needs haproxy and HOLDLINE_SOAK")
	}
	const address = "127.0.0.21"
	s := newStage(t, SceneOptions{
		Rate: 10, Agents: 50, Seed: 48, Timing: "standard", Serve: "any", Strangers: "refuse", Named: true, Journal: true, Patience: time.Second,
		Listener: `proxy_protocol { from = ["127.0.0.1"] }`, Extra: fmt.Sprintf("client \"proxied\" { addresses = [%q] }\n", address),
	})
	client := tserver.New(tserver.Options{Name: "proxied", Address: address, Links: []string{s.startHAProxy(program)}, Devices: s.Devices, Journal: true})
	ctx, stop := context.WithCancel(s.ctx)
	defer stop()
	s.running.Go(func() { client.Run(ctx) })
	s.until("the client is served", func(ctx context.Context) bool { return client.WaitSynced(ctx) == nil })
	s.TServers = append(s.TServers, client)
	for range 3 {
		for _, n := range s.Cluster.Nodes {
			must(t, sleep(ctx, alignTime))
			since, connections, led, frozen := s.mark(), client.Connections(), s.leader() == n, time.Now()
			if err := n.Freeze(); err != nil {
				t.Fatal(err)
			}
			_ = sleep(ctx, 300*time.Millisecond)
			s.until("events flow again", func(ctx context.Context) bool { return client.WaitNewEvent(ctx, time.Now()) == nil })
			t.Logf("froze %s (leader: %t): a new event after %s, %d reconnects", n.ID, led, time.Since(frozen).Round(time.Millisecond), client.Connections()-connections)
			_ = sleep(ctx, 3*time.Second-time.Since(frozen))
			if err := n.Thaw(); err != nil {
				t.Fatal(err)
			}
			s.recovered()
			s.everyEventTold(since)
		}
	}
	if s.judge("all freezes"); client.Connections() == 1 || client.Report().Lost != 0 {
		t.Errorf("the client used %d connections, and reports %+v", client.Connections(), client.Report())
	}
}
