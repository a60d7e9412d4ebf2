package drill

import (
	"context"
	"errors"
	"path/filepath"
	"syscall"
	"testing"
)

// A node whose standard error is a full pipe that nobody reads starts, is elected, serves,
// and stops.
func TestBlockedStderr(t *testing.T) {
	s := newStage(t, SceneOptions{Rate: 20, Agents: 100, Seed: 14, Journal: true})
	pipe := filepath.Join(t.TempDir(), "stderr")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	fd, err := syscall.Open(pipe, syscall.O_RDWR|syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)
	for err == nil {
		_, err = syscall.Write(fd, make([]byte, 4096))
	}
	if !errors.Is(err, syscall.EAGAIN) {
		t.Fatalf("fill the pipe: %v", err)
	}
	blocked := s.Cluster.Nodes[0]
	if blocked == s.leader() {
		blocked = s.Cluster.Nodes[1]
	}
	blocked.Kill()
	file := blocked.Log
	blocked.Log = pipe
	defer func() { blocked.Log = file }() // a failure prints the log
	s.restart(blocked)
	blocked.Log = file

	limit, cancel := context.WithTimeout(s.ctx, 2*startLimit)
	defer cancel()
	since := s.mark()
	s.breakLeader("a transfer to the blocked node", func(*Process) { s.transfer(blocked) }, 20)
	s.breakLeader("SIGTERM to the blocked node", func(*Process) {
		s.transfer(blocked) // again, if a stall of the machine has caused an election
		if err := blocked.Terminate(limit); err != nil {
			t.Errorf("stop the leader %s: %v", blocked.ID, err)
		}
	}, 20)
	s.everyEventTold(since)
}
