package silence

import (
	"net"
	"testing"
	"time"
)

func TestProbeBehindAClosedWindowCountsAsArrived(t *testing.T) {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	c, err := net.Dial("tcp", port.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_ = c.SetWriteDeadline(time.Now().Add(200 * time.Millisecond))
	for err == nil { // until the buffers are full
		_, err = c.Write(make([]byte, 1<<20))
	}
	w := New(Tolerance{SinceProbe: time.Hour})
	w.socket = Socket{Conn: c}
	w.Probed()
	for deadline := time.Now().Add(20 * time.Second); w.wait.mayBeForgotten(); time.Sleep(10 * time.Millisecond) {
		if err := w.check(); err != nil || time.Now().After(deadline) {
			t.Fatalf("the connection may count as forgotten; its error is %v", err)
		}
	}
}
