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

	"github.com/holdline/holdline/linkd/drill/tserver"
)

// startHAProxy runs the manual's configuration in front of the cluster, and returns its address.
func (s *stage) startHAProxy(program string) string {
	s.t.Helper()
	manual, err := os.ReadFile("../../docs/deploy/haproxy/haproxy.cfg")
	if err != nil {
		s.t.Fatal(err)
	}
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	defer port.Close()
	inherited, err := port.(*net.TCPListener).File()
	if err != nil {
		s.t.Fatal(err)
	}
	defer inherited.Close()
	changes := []string{"bind :1040", "bind fd@3"}
	for i, n := range s.Cluster.Nodes {
		_, health, _ := net.SplitHostPort(n.HTTP)
		changes = append(changes, fmt.Sprintf("10.0.0.%d:1040 port 7600", i+1), n.CSTA["tservers"]+" port "+health)
	}
	file := filepath.Join(s.t.TempDir(), "haproxy.cfg")
	if err := os.WriteFile(file, []byte(strings.NewReplacer(changes...).Replace(string(manual))), 0o600); err != nil {
		s.t.Fatal(err)
	}
	cmd := exec.Command(program, "-db", "-f", file)
	cmd.ExtraFiles, cmd.Stderr = []*os.File{inherited}, s.t.Output()
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	return port.Addr().String()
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
			s.aligned()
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
