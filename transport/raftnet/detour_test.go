package raftnet

import (
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/transport/raftnet/pipenet"
	"github.com/holdline/holdline/transport/raftnet/secret"
)

// viaN2 permits every detour through n2.
type viaN2 struct{}

func (viaN2) Via(string) []string          { return []string{"n2"} }
func (viaN2) Forwards(string, string) bool { return true }

// cutStream returns n1's port, and its Raft stream to n3 just after the path between them was cut.
func cutStream(t *testing.T) (*Port, net.Conn) {
	n, secured := pipenet.New(), withSecret(secret.New())
	detours := func(c *Config) { c.Detours = viaN2{} }
	from := pipePort(t, n, "n1", secured, detours)
	pipePort(t, n, "n2", secured, detours)
	to := pipePort(t, n, "n3", secured)
	to.Handle("echo", echo)
	direct, err := from.Raft().Dial("n3", time.Second)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := to.Raft().Accept(); err != nil {
		t.Fatal(err)
	}
	n.Cut("n1", "n3")
	return from, direct
}

func TestCloseOnADeadPathDoesNotBlock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, direct := cutStream(t)
		began := time.Now()
		direct.Close()
		if took := time.Since(began); took != 0 {
			t.Errorf("Close took %s", took)
		}
	})
}

// The nodes have no peer connection yet whose silence could reveal the cut.
func TestDetourClosesOnlyDirectRaftStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from, direct := cutStream(t)
		detoured, err := from.Raft().Dial("n3", time.Second)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := from.Call(t.Context(), "n3", "echo", nil); err != nil {
			t.Fatal(err)
		}
		for stream, want := range map[net.Conn]bool{direct: true, detoured: false} {
			stream.SetReadDeadline(time.Now().Add(time.Second))
			if _, err := stream.Read(make([]byte, 1)); errors.Is(err, net.ErrClosed) != want {
				t.Errorf("reading the stream with direct=%t: %v", want, err)
			}
		}
	})
}
