package switchsim

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/transport/switchsim/cstaface"
	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// running is a switch with one link over TCP, and a client that has connected.
type running struct {
	*Switch
	control string
	conn    net.Conn
}

func run(t *testing.T, opt Options) running {
	t.Helper()
	var listeners [2]net.Listener
	for i := range listeners {
		var err error
		if listeners[i], err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
			t.Fatal(err)
		}
	}
	opt.CSTA.Links, opt.Control = listeners[:1], listeners[1]
	s, err := New(opt)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	conn, err := net.Dial("tcp", listeners[0].Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("Run: %v", err)
		}
		if _, err := io.Copy(io.Discard, conn); err != nil {
			t.Errorf("the association wasn't closed in order: %v", err)
		}
		conn.Close()
	})
	r := running{s, "http://" + listeners[1].Addr().String(), conn}
	if got := r.read(t); !strings.Contains(got, "<systemStatus>normal</systemStatus>") {
		t.Fatalf("the switch begins with %s", got)
	}
	return r
}

func (r running) read(t *testing.T) string {
	t.Helper()
	head := make([]byte, 8)
	if _, err := io.ReadFull(r.conn, head); err != nil {
		t.Fatal(err)
	}
	body := make([]byte, int(head[2])<<8+int(head[3])-8)
	if _, err := io.ReadFull(r.conn, body); err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// monitor monitors a device and reads the answer.
func (r running) monitor(t *testing.T, device string) {
	t.Helper()
	body := `<MonitorStart xmlns="http://www.ecma-international.org/standards/ecma-323/csta/ed6"><monitorObject><deviceObject>` + device +
		"</deviceObject></monitorObject></MonitorStart>"
	size := len(body) + 8
	if _, err := r.conn.Write(fmt.Appendf([]byte{0, 0, byte(size >> 8), byte(size)}, "0001%s", body)); err != nil {
		t.Fatal(err)
	}
	for !strings.Contains(r.read(t), "<MonitorStartResponse") {
	}
}

func TestRun_OverTCP(t *testing.T) {
	r := run(t, Options{Rate: 50})
	r.monitor(t, "7000")
	for range 5 { // the traffic comes by itself
		if got := r.read(t); !strings.Contains(got, "<monitorCrossRefID>1</monitorCrossRefID>") {
			t.Errorf("no event of the monitor: %s", got)
		}
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 10 * time.Second}
	response, err := client.Get(r.control + "/truth")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var truth Truth
	if err := json.NewDecoder(response.Body).Decode(&truth); err != nil || truth.Seq == 0 {
		t.Errorf("the truth at seq %d, %v", truth.Seq, err)
	}
}

func TestNew_RefusesBadOptions(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	for want, opt := range map[string]Options{
		"agents": {Options: model.Options{Agents: -1}}, "rate": {Options: model.Options{Rate: -1}},
		"merge ID": {Options: model.Options{MergeID: "x"}}, "queues": {Options: model.Options{Queues: 1000}},
		"edition": {CSTA: cstaface.Options{Edition: 7}}, "rename": {CSTA: cstaface.Options{Rename: "x"}},
		"queue is": {Place: host.Options{QueueFrames: -1}},
	} {
		opt.CSTA.Links = []net.Listener{l}
		if _, err := New(opt); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want an error about %s, got %v", want, err)
		}
	}
	if _, err := New(Options{}); err == nil {
		t.Error("a switch without a link is made")
	}
}
