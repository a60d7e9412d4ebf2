package sendqueue

import (
	"net"
	"testing"
	"time"
)

func TestLengthCountsBytesThatThePeerCannotTake(t *testing.T) {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	c, err := net.Dial("tcp", port.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	length := Of(c)
	if n, known := length(); n != 0 || !known {
		t.Errorf("a new socket has %d bytes, known %t", n, known)
	}
	if IsWindowClosed(c) {
		t.Error("a new socket's window is closed")
	}
	for written := 0; err == nil || written == 0; { // until the buffers are full
		var n int
		_ = c.SetWriteDeadline(time.Now().Add(20 * time.Millisecond))
		n, err = c.Write(make([]byte, 16<<20))
		written += n
	}
	if n, _ := length(); n == 0 {
		t.Error("a blocked socket has no unacknowledged bytes")
	}
	for deadline := time.Now().Add(time.Minute); !IsWindowClosed(c); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatal("the window of a peer that does not read is open")
		}
	}
	c.Close()
	if _, known := length(); known {
		t.Error("a closed socket has a length")
	}
}
