package raftnet

import (
	"errors"
	"net"
	"syscall"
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

// triangle returns n1's port, which has just called n3 directly, and may reach it through n2.
func triangle(t *testing.T) (*pipenet.Network, *Port) {
	n := pipenet.New()
	detours := func(c *Config) {
		c.Detours = viaN2{}
		c.DetourAfter = func(string) time.Duration { return time.Second }
	}
	from := pipePort(t, n, "n1", detours)
	pipePort(t, n, "n2", detours)
	pipePort(t, n, "n3").Handle("echo", echo)
	if _, err := from.Call(t.Context(), "n3", "echo", nil); err != nil {
		t.Fatal(err)
	}
	return n, from
}

// keepCalling calls n3 every 100 ms for a time, and returns how many calls have failed.
func keepCalling(t *testing.T, from *Port, length time.Duration) (failed int) {
	for end := time.Now().Add(length); time.Now().Before(end); {
		round := within(t, 100*time.Millisecond)
		if _, err := from.Call(round, "n3", "echo", nil); err != nil {
			failed++
		}
		<-round.Done()
	}
	return failed
}

func TestDetourBeginsAfterItsToleranceAndEndsAfterLastingSuccess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, from := triangle(t)
		steps := []struct {
			change   func(a, b string)
			lasts    time.Duration
			detoured bool
			lossless bool
		}{
			{change: n.Cut, lasts: 900 * time.Millisecond},
			{change: n.Heal, lasts: 2 * time.Second},
			{change: n.Cut, lasts: 1200 * time.Millisecond, detoured: true},
			{change: n.Heal, lasts: 8 * time.Second, detoured: true, lossless: true},
			{change: n.Cut, lasts: 3 * time.Second, detoured: true, lossless: true},
			{change: n.Heal, lasts: 8 * time.Second, detoured: true, lossless: true},
			{change: n.Heal, lasts: 4 * time.Second},
		}
		for i, s := range steps {
			s.change("n1", "n3")
			failed := keepCalling(t, from, s.lasts)
			if got := from.Detoured("n3/disk"); got != s.detoured || s.lossless && failed > 0 {
				t.Fatalf("step %d: detoured is %t after %d failed calls, want %t", i, got, failed, s.detoured)
			}
		}
		if from.Detoured("n2") {
			t.Error("the path to the forwarding node has changed too")
		}
	})
}

func TestFailedDetourIsLeftAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, from := triangle(t)
		n.Cut("n1", "n3")
		keepCalling(t, from, 2*time.Second)
		n.Heal("n1", "n3")
		n.Cut("n1", "n2")
		keepCalling(t, from, 500*time.Millisecond)
		if failed := keepCalling(t, from, time.Second); failed > 0 || from.Detoured("n3") {
			t.Errorf("%d calls failed, and detoured is %t", failed, from.Detoured("n3"))
		}
	})
}

func TestOnlyADirectRefusalShowsAnExit(t *testing.T) {
	for _, healed := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			n, from := triangle(t)
			n.Cut("n1", "n3")
			keepCalling(t, from, 2*time.Second)
			if healed {
				n.Heal("n1", "n3")
			}
			n.Kill("n3")
			_, _, err := from.Probe(within(t, 100*time.Millisecond), "n3")
			if err == nil || errors.Is(err, syscall.ECONNREFUSED) != healed {
				t.Errorf("with a direct path (%t), the probe of a killed node returned %v", healed, err)
			}
		})
	}
}

func TestRestartedNodeGetsNoDetour(t *testing.T) {
	for down := 400 * time.Millisecond; down < 3*time.Second; down += 130 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			n, from := triangle(t)
			n.Kill("n3")
			keepCalling(t, from, down)
			pipePort(t, n, "n3").Handle("echo", echo)
			keepCalling(t, from, 3*time.Second)
			if from.Detoured("n3") {
				t.Errorf("there is a detour after a restart that took %s", down)
			}
		})
	}
}
