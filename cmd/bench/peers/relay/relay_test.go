package relay

import (
	"context"
	"errors"
	"net"
	"testing"
	"time"

	"github.com/holdline/holdline/cmd/bench/traffic/loadswitch"
	"github.com/holdline/holdline/cmd/bench/traffic/tserver"
	"github.com/holdline/holdline/cmd/bench/traffic/wire"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// The T-Server is told what was kept, and loses its line when nothing can be kept any more.
func TestRelay(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	sw := loadswitch.Start(listener, 2)
	defer sw.Close()
	devices := []string{loadswitch.Number(0), loadswitch.Number(1)}
	r, err := Open(t.Context(), sw.Address(), devices)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	full := errors.New("the disk is full")
	r.Run(func(_ context.Context, event []byte) error {
		if id, _ := wire.EventID(event[wire.HeadLen:]); id.N() > 2 {
			return full
		}
		r.Tell(event)
		return nil
	})
	line, err := tserver.Open(t.Context(), r.Address())
	if err != nil {
		t.Fatal(err)
	}
	defer line.Close()
	if err := line.Monitor(devices); err != nil {
		t.Fatal(err)
	}
	told, ended := make(chan wire.ID, 10), make(chan struct{})
	go func() {
		defer close(ended)
		_ = line.Run(tserver.Handlers{Event: func(id wire.ID, _ time.Time) { told <- id }})
	}()
	<-line.Ready()
	for limit := time.Now().Add(time.Minute); sw.Monitored(1) < len(devices); time.Sleep(time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatalf("the relay monitors %d devices, want %d: %v", sw.Monitored(1), len(devices), r.Err())
		}
	}
	for n := range uint32(2) {
		for slot := range devices {
			want := sw.Next(slot, 0)
			if got := <-told; got != want || got != wire.NewID(slot, n+1) {
				t.Errorf("told event %x, want %x", got, want)
			}
		}
	}
	sw.Next(1, 0)
	<-ended
	if err := r.Err(); !errors.Is(err, full) {
		t.Errorf("it ended with %v, want %v", err, full)
	}
}
