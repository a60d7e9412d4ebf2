package drill

import (
	"fmt"
	"hash/crc32"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/testkit/realpbx/asterisktest"
)

// exampleRouter is the manual's router as a process.
type exampleRouter struct {
	t       *testing.T
	command []string
	log     string
	cmd     *exec.Cmd
}

func newExampleRouter(t *testing.T, args ...string) *exampleRouter {
	program := filepath.Join(t.TempDir(), "router")
	if out, err := exec.Command("go", "build", "-o", program, "../../../docs/example/router.go").CombinedOutput(); err != nil {
		t.Fatalf("build the router: %v\n%s", err, out)
	}
	r := &exampleRouter{t: t, command: append([]string{program}, args...), log: program + ".log"}
	t.Cleanup(r.kill)
	r.start()
	for limit := time.Now().Add(time.Minute); !strings.Contains(r.said(), " registered\n"); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatalf("the router did not register:\n%s", r.said())
		}
	}
	return r
}

func (r *exampleRouter) start() {
	log, err := os.OpenFile(r.log, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		r.t.Fatal(err)
	}
	defer log.Close()
	r.cmd = exec.Command(r.command[0], r.command[1:]...)
	if r.cmd.Stderr = log; r.cmd.Start() != nil {
		r.t.Fatal("the router did not start")
	}
}

func (r *exampleRouter) kill() {
	_ = r.cmd.Process.Kill()
	_ = r.cmd.Wait()
}

func (r *exampleRouter) said() string {
	text, _ := os.ReadFile(r.log)
	return string(text)
}

// CALLERS (500) callers are greeted and routed by the manual's router, while the leader is killed
// KILLS (20) times and the router after every fourth. Then all nodes are killed.
func TestRealAsteriskRouting(t *testing.T) {
	c := newCentre(t)
	callers, kills := fromEnvironment("CALLERS", 500), fromEnvironment("KILLS", 20)
	agents := []string{"2004", "2005", "2006", "2007"}
	router := newExampleRouter(t, "-nodes", strings.Join(c.nodes, ","), "-agents", strings.Join(agents, ","))

	var mu sync.Mutex
	arrived := make(map[string][]string) // by caller: "phone name"
	display := regexp.MustCompile(`^(?:"(.*)" )?<sip:(\d+)@`)
	for _, dn := range []string{"1000", "1004", "1005", "1006", "1007"} {
		c.pbx.Station(dn).Ring = func(l *asterisktest.Leg) {
			if from := display.FindStringSubmatch(l.Header("from")); from != nil {
				mu.Lock()
				arrived[from[2]] = append(arrived[from[2]], dn+" "+from[1])
				mu.Unlock()
			}
			l.Take()
			time.Sleep(2 * time.Second) // a second Redirect would ring again meanwhile
			l.HangUp()
		}
	}
	await := func(n int) {
		for limit := time.Now().Add(time.Minute); ; time.Sleep(100 * time.Millisecond) {
			mu.Lock()
			got := len(arrived)
			mu.Unlock()
			if got >= n || time.Now().After(limit) {
				return
			}
		}
	}
	trunk, calls := c.pbx.Phones["trunk"], 0
	dial := func(point string) string {
		calls++
		number := fmt.Sprint(5560000 + calls)
		trunk.CallAs(number, point)
		return number
	}
	stop := make(chan struct{})
	var calling sync.WaitGroup
	calling.Go(func() {
		for over := false; calls < callers || !over; time.Sleep(200 * time.Millisecond) {
			dial("6000")
			select {
			case <-stop:
				over = true
			case <-c.ctx.Done():
				return
			default:
			}
		}
	})
	routerKills := 0
	for i := range kills {
		time.Sleep(3 * time.Second)
		leader, err := c.cluster.Leader(c.ctx)
		if err != nil {
			t.Fatal(err)
		}
		leader.Kill()
		if _, err := c.cluster.Leader(c.ctx); err != nil {
			t.Fatal(err)
		}
		if err := leader.Start(); err != nil {
			t.Fatal(err)
		}
		if err := leader.WaitReady(c.ctx); err != nil {
			t.Fatal(err)
		}
		if i%4 == 3 {
			router.kill()
			time.Sleep(time.Second)
			router.start()
			routerKills++
		}
	}
	close(stop)
	calling.Wait()
	await(calls)
	time.Sleep(3 * time.Second)

	mu.Lock()
	routed, defaulted := 0, 0
	for i := range calls {
		number := fmt.Sprint(5560001 + i)
		want := "1" + agents[crc32.ChecksumIEEE([]byte(number))%uint32(len(agents))][1:] + " T" + number
		switch got := arrived[number]; {
		case len(got) == 1 && got[0] == want:
			routed++
		case len(got) == 1 && strings.HasPrefix(got[0], "1000 ") && !strings.Contains(router.said(), " from "+number+" "):
			defaulted++
		default:
			t.Errorf("caller %s reached %q, want %q", number, got, want)
		}
	}
	mu.Unlock()
	t.Logf("%d callers, %d leader kills, %d router kills: %d routed with their data, %d to the default because no router answered in time; %d records 37205",
		calls, kills, routerKills, routed, defaulted, madeUp(t, c.cluster))
	if defaulted > calls/20 {
		t.Errorf("more than 5%% of the callers reached the default\n%s", router.said())
	}

	// One caller hears music when the nodes die, and one calls afterwards.
	router.kill()
	d := newDesk(t, "127.0.0.1", c.nodes[0], "6001")
	d.do("RouteRegister", "<routeingDevice>6001</routeingDevice>")
	treated := dial("6001")
	d.play("music", first(d.next("<RouteRequest", treated), "callID"), "6001", "<duration>3000</duration>")
	for _, n := range c.cluster.Nodes {
		n.Kill()
	}
	later := dial("6001")
	await(calls)
	mu.Lock()
	defer mu.Unlock()
	for _, number := range []string{treated, later} {
		if got := arrived[number]; len(got) != 1 || !strings.HasPrefix(got[0], "1000 ") {
			t.Errorf("without any node, caller %s reached %q, want the default", number, got)
		}
	}
}
