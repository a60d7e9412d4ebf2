package daemon_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/config"
	"github.com/holdline/holdline/linkd/daemon"
	"github.com/holdline/holdline/linkd/daemon/host"
	"github.com/holdline/holdline/transport/api"
	"github.com/holdline/holdline/transport/api/apipb"
	"github.com/holdline/holdline/transport/lib/loopback"
	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
)

// testNode is a node that runs in this process until the test ends.
type testNode struct {
	api       *api.Client // through the socket
	operators string      // address of the port for those from elsewhere
	http      string
	log       *lines
	again     chan os.Signal
}

// lines are what a node logs.
type lines struct {
	mu   sync.Mutex
	text bytes.Buffer
	more chan struct{} // closed at the next line
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.more)
	l.more = make(chan struct{})
	return l.text.Write(p)
}

// wait returns once a line has the text.
func (l *lines) wait(t *testing.T, text string) {
	t.Helper()
	late := time.After(time.Minute)
	for {
		l.mu.Lock()
		so, more := l.text.String(), l.more
		l.mu.Unlock()
		if strings.Contains(so, text) {
			return
		}
		select {
		case <-more:
		case <-late:
			t.Fatalf("never logged %q:\n%s", text, so)
		}
	}
}

// startNode starts n1 of a cluster with further peers that aren't there.
func startNode(t *testing.T, others ...string) *testNode {
	t.Helper()
	return startNodeWith(t, "", others...)
}

// startNodeWith adds settings to the cluster block.
func startNodeWith(t *testing.T, settings string, others ...string) *testNode {
	t.Helper()
	dir := t.TempDir()
	raft, operators, health := loopback.Address(t), loopback.Address(t), loopback.Address(t)
	file := fmt.Sprintf(`
node {
  id          = "n1"
  data_dir    = %q
  raft_listen = %q
  api_listen  = %q
  http_listen = %q
  log_level   = "warn"
}
switch "pbx" {
  link "a" {
    address  = "127.0.0.1:1"
    disabled = true
  }
  dn_range {
    from = "1000"
    to   = "1009"
  }
}
cluster {
  peer "n1" {
    address = %q
  }
`, dir, raft, operators, health, raft)
	file += settings + "\n"
	for i, address := range others {
		file += fmt.Sprintf("  peer \"n%d\" {\n    address = %q\n  }\n", i+2, address)
	}
	read := func(level string) (*config.Config, error) {
		return config.Parse("linkd.hcl", []byte(strings.Replace(file, `"warn"`, level, 1)+"}\n"))
	}
	c, err := read(`"warn"`)
	if err != nil {
		t.Fatal(err)
	}
	d := &testNode{operators: operators, http: "http://" + health, log: &lines{more: make(chan struct{})}, again: make(chan os.Signal)}
	if d.api, err = api.NewClient(api.ClientConfig{Endpoints: []string{c.Node.APISocket}, Timeout: time.Minute}); err != nil {
		t.Fatal(err)
	}
	log := hclog.New(&hclog.LoggerOptions{Name: "n1", Level: hclog.Warn, Output: d.log})
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() {
		reload := daemon.Reload{When: d.again, Read: func() (*config.Config, error) { return read(`"info"`) }}
		ended <- daemon.RunProcess(ctx, daemon.Options{Host: host.System(), Config: c, Logger: log, Reload: reload})
	}()
	t.Cleanup(func() {
		d.api.Close()
		cancel()
		if err := <-ended; err != nil && len(others) == 0 {
			t.Errorf("the node ended: %v\n%s", err, d.log.text.String())
		}
	})
	return d
}

// untilReady waits until the node leads a cluster of its own.
func (d *testNode) untilReady(t *testing.T) {
	t.Helper()
	for {
		r, err := d.api.Status(t.Context(), &apipb.StatusRequest{})
		if err == nil && r.Ready && r.Leader == "n1" && len(r.Switches) == 1 {
			return
		}
		if t.Context().Err() != nil {
			t.Fatalf("not ready: %v %v", r, err)
		}
	}
}

func TestANodeAlone(t *testing.T) {
	d := startNode(t)
	d.untilReady(t)

	t.Run("a read costs no log entry", func(t *testing.T) {
		last := func() uint64 {
			r, err := d.api.Status(t.Context(), &apipb.StatusRequest{})
			if err != nil {
				t.Fatal(err)
			}
			return r.Members[0].LastIndex
		}
		before := last()
		for range 20 {
			if _, err := d.api.Calls(t.Context(), &apipb.CallsRequest{Read: &apipb.Read{Leader: true}}); err != nil {
				t.Fatal(err)
			}
		}
		if after := last(); after-before >= 20 {
			t.Errorf("20 reads took the log from entry %d to %d", before, after)
		}
	})

	t.Run("resync without a switch is of all", func(t *testing.T) {
		var seen []string
		if err := d.api.Resync(t.Context(), &apipb.ResyncRequest{}, func(p *apipb.ResyncProgress) error {
			seen = append(seen, fmt.Sprint(p.Switch, p.Finished))
			return nil
		}); err != nil || len(seen) != 1 || seen[0] != "pbxtrue" {
			t.Errorf("%v, %v", seen, err)
		}
	})

	t.Run("devices are stored all or not at all", func(t *testing.T) {
		put := func(devices ...*apipb.DeviceInfo) *apipb.PutDevicesResponse {
			r, err := d.api.PutDevices(t.Context(), &apipb.PutDevicesRequest{Switch: "pbx", Devices: devices})
			if err != nil {
				t.Fatal(err)
			}
			return r
		}
		good, bad := &apipb.DeviceInfo{Id: "2000"}, &apipb.DeviceInfo{Id: "2001", Aliases: []string{"1000"}}
		if r := put(good, bad); r.Refused != 1 || r.Results[1].Result != "refused" || !strings.Contains(r.Results[1].Error, "already belongs to device 1000") {
			t.Errorf("%v", r)
		}
		if r := put(good); r.Created != 1 {
			t.Errorf("2000 was stored beside a refused device: %v", r)
		}
	})

	t.Run("metrics are as Prometheus wants them", func(t *testing.T) {
		resp, err := http.Get(d.http + "/metrics")
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		defer http.DefaultClient.CloseIdleConnections()
		body, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		problems, err := promlint.New(bytes.NewReader(body)).Lint()
		if err != nil || len(problems) > 0 {
			t.Errorf("promtool check metrics would complain: %v, %v", problems, err)
		}
		for line := range strings.Lines(string(body)) {
			if help, ok := strings.CutPrefix(line, "# HELP "); ok && !strings.Contains(strings.TrimSpace(help), " ") {
				t.Errorf("no help: %s", line)
			}
		}
		for _, want := range []string{
			"holdline_leading 1\n", "holdline_hears_leader 1\n", `holdline_calls{switch="pbx"} 0` + "\n", `holdline_sessions{switch="pbx"} 0` + "\n",
			`holdline_switch_status{status="disabled",switch="pbx"} 1` + "\n",
		} {
			if !strings.Contains(string(body), want) {
				t.Errorf("lacks %s", want)
			}
		}
	})

	t.Run("the log level changes while it runs", func(t *testing.T) {
		d.again <- syscall.SIGHUP
		d.log.wait(t, "configuration reloaded")
	})
}

// A cluster that isn't formed answers, and names the peers that are missing.
func TestANodeThatWaitsForOthers(t *testing.T) {
	missing := []string{loopback.Address(t), loopback.Address(t)}
	d := startNode(t, missing...)
	r, err := d.api.Status(t.Context(), &apipb.StatusRequest{})
	for err != nil && t.Context().Err() == nil { // not listening yet
		r, err = d.api.Status(t.Context(), &apipb.StatusRequest{})
	}
	if err != nil || r.Leader != "" || r.Applied.ClusterId != "" || len(r.Members) != 3 {
		t.Fatalf("%v, %v", r, err)
	}
	for i, u := range r.Members[0].Unreached {
		if u.Id != fmt.Sprintf("n%d", i+2) || u.Address != missing[i] || u.Error != "connection refused" {
			t.Errorf("%v", u)
		}
	}
	if len(r.Members[0].Unreached) != 2 {
		t.Errorf("%v, want n2 and n3", r.Members[0])
	}
}
