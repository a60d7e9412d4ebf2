package drill

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/google/go-cmp/cmp"
	"github.com/holdline/holdline/linkd/testkit/support/platform"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Strangers' phones register with a stranger's PBX through three nodes, each at a site of its own:
// 5,000 of sipp's, of which some have a wrong password, leave, or never come back, among garbage;
// and two softphones that call each other. Every node knows who is in service, and where.
//
// It needs Debian's packages sip-tester, kamailio and baresip-core.
func TestPhonesRegister(t *testing.T) {
	if !soak() {
		t.Skip("runs with HOLDLINE_SOAK=1")
	}
	for _, program := range []string{"sipp", "kamailio", "baresip"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skip("apt-get install sip-tester kamailio baresip-core: ", err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	sites := []string{"east", "west", "north"}
	dir := t.TempDir()
	c, err := newCluster(SceneOptions{Linkd: linkd, Dir: dir, Agents: 1, Extra: `
switch "pbx2" {
  link "none" {
    address  = "127.0.0.9:1"
    disabled = true
  }
  dn_range {
    from         = "10000"
    to           = "15001"
    service_from = "register"
  }
}`}, []string{"127.0.0.9:1"})
	if err != nil {
		t.Fatal(err)
	}
	for i, n := range c.Nodes {
		text, err := os.ReadFile(n.Config)
		if err != nil {
			t.Fatal(err)
		}
		own := strings.Replace(string(text), "node {", fmt.Sprintf("node {\n  site = %q", sites[i]), 1) + fmt.Sprintf(`
sip_listener "phones" {
  address   = "127.0.0.%d:5060"
  switch    = "pbx2"
  pbxs      = ["127.0.0.9"]
  registrar = "127.0.0.9:5060"
}`, i+11)
		if err := os.WriteFile(n.Config, []byte(own), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	defer c.Stop()
	if err := c.Start(ctx); err != nil {
		t.Fatal(err)
	}
	start(t, "kamailio", "-DD", "-E", "-m", "256", "-f", "testdata/kamailio.cfg", "-Y", dir)

	want := map[string]string{"15000": "east", "15001": "west"}
	for _, n := range c.Nodes { // the DNs come in steps
		for len(n.phones(ctx, t)) < 5002 && sleep(ctx, 10*time.Millisecond) == nil {
		}
	}
	east := start(t, "baresip", "-f", softphone(t, "15000", "127.0.0.11", "answermode=auto"))
	east.until(t, ctx, "200 OK")
	west := start(t, "baresip", "-f", softphone(t, "15001", "127.0.0.12;transport=tcp", ""), "-e", "/dial 15000")
	west.until(t, ctx, "Call established")
	east.until(t, ctx, "Call established")

	garbage, done := context.WithCancel(ctx)
	var all sync.WaitGroup
	all.Go(func() { throwGarbage(garbage) })
	var phones sync.WaitGroup
	for i, site := range sites {
		file := []string{"SEQUENTIAL"}
		for n := 10000 + i; n < 15000; n += len(sites) {
			password, again := "secret", 3600
			want[fmt.Sprint(n)] = site
			switch n / 3 % 10 {
			case 7:
				password = "wrong"
			case 8:
				again = 1
			case 9:
				again = 0
			}
			if password != "secret" || again != 3600 {
				want[fmt.Sprint(n)] = ""
			}
			file = append(file, fmt.Sprintf("%d;[authentication username=%d password=%s];3600;%d", n, n, password, again))
		}
		name := filepath.Join(dir, site+".csv")
		if err := os.WriteFile(name, []byte(strings.Join(file, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		phones.Go(func() {
			if out, err := exec.CommandContext(ctx, "sipp", fmt.Sprintf("127.0.0.%d:5060", i+11), "-sf", "testdata/register.xml", "-inf", name, "-i", fmt.Sprintf("127.0.0.%d", i+21),
				"-m", fmt.Sprint(len(file)-1), "-r", "100", "-l", "5000", "-nostdin",
				"-default_behaviors", "all,-abortunexp" /* answers come twice on a slow machine */).CombinedOutput(); err != nil {
				t.Errorf("sipp at %s: %v\n%s", site, err, out[max(0, len(out)-3000):])
			}
		})
	}
	phones.Wait()
	done()
	all.Wait()
	for _, n := range c.Nodes {
		late, cancel := context.WithTimeout(ctx, time.Minute)
		for !maps.Equal(n.phones(ctx, t), want) && sleep(late, 100*time.Millisecond) == nil {
		}
		cancel()
		if diff := cmp.Diff(want, n.phones(ctx, t)); diff != "" {
			t.Errorf("%s has wrong: -want +got\n%.2000s", n.ID, diff)
		}
	}
	t.Logf("%d DNs are right on every node", len(want))
}

// phones are the DNs that phones register for, as a node knows them: where each is in service.
func (n *Process) phones(ctx context.Context, t *testing.T) map[string]string {
	t.Helper()
	at := make(map[string]string)
	for after := ""; ; {
		r, err := n.operator.Devices(ctx, connect.NewRequest(&apipb.DevicesRequest{Switch: "pbx2", PageSize: 1000, After: after}))
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range r.Msg.Devices {
			if at[d.Id] = ""; d.Service == "InSrv" {
				at[d.Id] = d.Owner
			}
		}
		if after = r.Msg.Next; after == "" {
			return at
		}
	}
}

// program is one of a stranger's.
type program struct {
	mu   sync.Mutex
	said bytes.Buffer
}

func (p *program) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.said.Write(b)
}

// start runs a program until the test ends.
func start(t *testing.T, name string, args ...string) *program {
	t.Helper()
	p, cmd := new(program), exec.Command(name, args...)
	cmd.Stdout, cmd.Stderr = p, p
	platform.Own(cmd)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // kamailio has processes of its own to end
		_ = cmd.Wait()
	})
	return p
}

func (p *program) until(t *testing.T, ctx context.Context, text string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		p.mu.Lock()
		said := p.said.String()
		p.mu.Unlock()
		if strings.Contains(said, text) {
			return
		}
		if sleep(ctx, 10*time.Millisecond) != nil {
			t.Fatalf("it never said %q:\n%s", text, said)
		}
	}
}

// softphone writes the configuration of a baresip without a sound card.
func softphone(t *testing.T, number, node, more string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for name, text := range map[string]string{
		"accounts": fmt.Sprintf("<sip:%s@%s>;auth_user=%s;auth_pass=secret;%s\n", number, node, number, more),
		"contacts": "\n",
		"config": strings.Join([]string{
			"module_path /usr/lib/baresip/modules", "module g711.so", "module aubridge.so", "module_tmp account.so", "module_app menu.so",
			"audio_player aubridge," + number, "audio_source aubridge," + number, "",
		}, "\n"),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// throwGarbage sends the nodes datagrams that are no SIP, or not quite.
func throwGarbage(ctx context.Context) {
	text := "REGISTER sip:x SIP/2.0\r\nVia: SIP/2.0/UDP x\r\nTo: <sip:10000@x>\r\nContact: *\r\nExpires: 0\r\nCSeq: 1 REGISTER\r\n\r\n"
	for i := 0; sleep(ctx, time.Millisecond) == nil; i++ {
		if to, err := net.Dial("udp", fmt.Sprintf("127.0.0.%d:5060", 11+i%3)); err == nil {
			_, _ = to.Write([]byte(text[i%len(text):] + text[:i%len(text)]))
			to.Close()
		}
	}
}
