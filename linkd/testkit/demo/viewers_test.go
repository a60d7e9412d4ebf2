package demo

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"
	"github.com/holdline/holdline/linkd/testkit/drill"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/switchsim"
)

// A node with 10,000 live calls serves every request of 200 viewers. On an idle machine they take less
// than a tenth of a core and less than 50 MB.
func TestPage_ManyViewers(t *testing.T) {
	const viewers, calls = 200, 10_000
	t.Setenv("GOGC", "150")                                                                                // a node with memory to spare lets garbage lie, which would count as theirs
	s := stage(t, drill.SceneOptions{Linkd: program(t)}, func(ctx context.Context, _ *drill.Scene) error { // without the page, which counts all calls
		<-ctx.Done()
		return nil
	})
	node := s.Cluster.Nodes[0]
	r, err := s.Cluster.Operators()["n1"].CreateToken(t.Context(), connect.NewRequest(&apipb.CreateTokenRequest{Name: "viewers", Role: "reader", Days: 1}))
	if err != nil {
		t.Fatal(err)
	}
	token, err := api.ParseToken(r.Msg.Token)
	if err != nil {
		t.Fatal(err)
	}
	s.Switch.SetRate(0)
	for i := range calls {
		if _, err := s.Switch.Do(switchsim.Move{Action: "inbound", Device: fmt.Sprintf("+1900%07d", i), To: strconv.Itoa(1901 + i%19)}); err != nil {
			t.Fatal(err)
		}
		if (i+1)%100 == 0 { // or the switch would drop the link as too slow
			awaitCalls(t, s, uint64(i+1))
		}
	}
	const watched = 20 * time.Second // the sample of CPU time
	busy := func() float64 {
		before, began := processor(t, node.PID()), time.Now()
		time.Sleep(watched)
		return (processor(t, node.PID()) - before).Seconds() / time.Since(began).Seconds()
	}
	awaitStatus(t, s, "all devices are verified", func(r *apipb.StatusResponse) bool { return r.Switches[0].Unverified == 0 })
	memory := resident(t, node.PID())
	ctx, cancel := context.WithCancel(t.Context())
	var looking, connecting sync.WaitGroup
	connecting.Add(viewers)
	for i := range viewers {
		looking.Go(func() { view(ctx, t, node.API, base64.RawURLEncoding.EncodeToString(token.Secret), i, connecting.Done) })
	}
	connecting.Wait()
	cores, more := busy(), resident(t, node.PID())-memory
	cancel()
	looking.Wait()
	alone := busy() // afterwards: old calls are compared with the switch now and then, which costs, too
	cores -= alone
	t.Logf("alone %.3f cores; %d viewers take %.3f cores and %d MB more", alone, viewers, cores, more>>20)
	if idleMachine() && (cores > 0.1 || more > 50<<20) {
		t.Errorf("%d viewers take %.3f cores and %d MB", viewers, cores, more>>20)
	}
}

// view asks what the page asks: half of the viewers look at the overview, half at the calls.
// It calls connected once, after the rounds that warm the node up.
func view(ctx context.Context, t *testing.T, address, token string, i int, connected func()) {
	connected = sync.OnceFunc(connected)
	defer connected()
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: true}
	defer transport.CloseIdleConnections()
	ask := func(method, question string) {
		r, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+address+"/holdline.api.v1.Operator/"+method, strings.NewReader(question))
		if err != nil {
			t.Error(err)
			return
		}
		r.Header = http.Header{"Content-Type": {"application/json"}, "Cache-Control": {"max-age=1"}, "Authorization": {"Bearer " + token}}
		res, err := transport.RoundTrip(r)
		if err != nil {
			if ctx.Err() == nil {
				t.Error(err)
			}
			return
		}
		defer res.Body.Close()
		if _, err := io.Copy(io.Discard, res.Body); err == nil && res.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", method, res.Status)
		}
	}
	_ = sleep(ctx, time.Duration(i)*10*time.Millisecond) // they didn't all begin at once
	for n := 0; sleep(ctx, 2*time.Second) == nil; n++ {
		if n == 2 {
			connected()
		}
		ask("Status", "{}")
		switch {
		case i%2 == 1 && n%3 != 0:
			ask("Calls", `{"device":"","pageSize":100}`)
		case i%2 == 0 && n%5 == 0:
			ask("Rates", "{}")
			ask("Failover", "{}")
			ask("Sites", "{}")
		}
	}
}

// processor is the time that a process has had.
func processor(t *testing.T, pid int) time.Duration {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		t.Skip("it is measured on Linux only")
	}
	fields := strings.Fields(string(text[strings.LastIndexByte(string(text), ')')+1:]))
	user, _ := strconv.Atoi(fields[11])
	system, _ := strconv.Atoi(fields[12])
	return time.Duration(user+system) * 10 * time.Millisecond
}

// resident is how much memory it has, in bytes.
func resident(t *testing.T, pid int) int {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", pid))
	if err != nil {
		t.Fatal(err)
	}
	pages, _ := strconv.Atoi(strings.Fields(string(text))[1])
	return pages * os.Getpagesize()
}

// awaitCalls waits until the first node has at least so many calls.
func awaitCalls(t *testing.T, s *drill.Scene, calls uint64) {
	t.Helper()
	awaitStatus(t, s, fmt.Sprintf("the node has %d calls", calls), func(r *apipb.StatusResponse) bool { return r.Calls >= calls })
}

// awaitStatus waits until the first node's status meets a condition.
func awaitStatus(t *testing.T, s *drill.Scene, what string, ok func(*apipb.StatusResponse) bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(20 * time.Millisecond) {
		r, err := s.Cluster.Operators()["n1"].Status(t.Context(), connect.NewRequest(&apipb.StatusRequest{Local: true}))
		if err == nil && ok(r.Msg) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("timed out waiting until %s: %v", what, err)
		}
	}
}
