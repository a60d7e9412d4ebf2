package partition

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestPartitionIsSilentUntilItHeals(t *testing.T) {
	file := filepath.Join(t.TempDir(), "cut")
	// Not New: its poller could overwrite the result of a poll below with an older one.
	c := &Injector{file: file, conns: make(map[*lossyConn]struct{})}
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	near, err := c.Dial(t.Context(), l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer near.Close()
	far, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer far.Close()
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	c.poll()
	if _, err := near.Write([]byte("x")); err != nil {
		t.Errorf("a write while cut off: %v", err)
	}
	_ = far.SetReadDeadline(time.Now().Add(50 * time.Millisecond))
	if n, err := far.Read(make([]byte, 1)); n != 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("%d bytes came through, %v", n, err)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	c.poll()
	_ = far.SetReadDeadline(time.Time{})
	if _, err := far.Read(make([]byte, 1)); err == nil {
		t.Error("a connection that lost something goes on")
	}
}
