package centre

import (
	"bufio"
	"net"
	"testing"
	"time"

	"github.com/holdline/holdline/cmd/bench/traffic/wire"
)

func TestMonitorReceivesMarkedEventsInOrder(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := Start(l, Options{Agents: 600, Rate: 5, Began: time.Now(), Seed: 1})
	defer s.Close()
	if events, live := s.Totals(); events != 0 || live < 420 || live > 580 {
		t.Errorf("it starts with %d events and %d live calls, want 0 and about 500", events, live)
	}
	conn, err := net.Dial("tcp", s.Address())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if _, err := conn.Write(wire.Message(nil, "0001", "MonitorStart", "<monitorObject><deviceObject>"+Number(7)+"</deviceObject></monitorObject>")); err != nil {
		t.Fatal(err)
	}
	r := bufio.NewReaderSize(conn, wire.MaxFrame)
	next := func() []byte {
		f, err := wire.Read(r)
		if err != nil {
			t.Fatal(err)
		}
		return f.Body
	}
	for string(wire.Root(next())) != "MonitorStartResponse" {
	}
	s.mu.Lock()
	s.advance(40 * s.callLength())
	sent := s.devices[7].events
	s.mu.Unlock()
	kinds := make(map[string]bool)
	for n := range sent {
		body := next()
		if m, ok := MarkOf(body); !ok || m.Slot != 7 || m.N != n+1 {
			t.Fatalf("event %d has the mark %+v: %s", n+1, m, body)
		}
		kinds[string(wire.Root(body))] = true
	}
	for _, kind := range []string{"DeliveredEvent", "EstablishedEvent", "TransferedEvent", "ConnectionClearedEvent", "AgentReadyEvent"} {
		if !kinds[kind] {
			t.Errorf("no %s among %v", kind, kinds)
		}
	}
}
