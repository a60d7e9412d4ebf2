package node

import (
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
)

// journal keeps what nodes log.
type journal struct {
	mu    sync.Mutex
	lines []string
}

func (j *journal) Write(p []byte) (int, error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.lines = append(j.lines, string(p))
	return len(p), nil
}

// with are the lines from the given one on that have all the parts.
func (j *journal) with(from int, parts ...string) (out []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
lines:
	for _, line := range j.lines[from:] {
		for _, part := range parts {
			if !strings.Contains(line, part) {
				continue lines
			}
		}
		out = append(out, line)
	}
	return out
}

func (j *journal) wait(t *testing.T, n, from int, parts ...string) {
	t.Helper()
	late := time.After(time.Minute)
	for len(j.with(from, parts...)) < n {
		select {
		case <-time.After(5 * time.Millisecond):
		case <-late:
			t.Fatalf("%q was not logged %d times:\n%s", parts, n, strings.Join(j.with(from), ""))
		}
	}
}

// However often Raft tries a member that is gone, its leader says so once, and once
// when it is back.
func TestAMemberThatIsGoneIsToldOnce(t *testing.T) {
	log := &journal{}
	c := newCluster(t)
	c.out, c.level = log, hclog.Debug
	c.startAll()
	defer c.stopAll()
	leader := c.leader().o.ID
	victim := 0
	if c.peers[0].ID == leader {
		victim = 1
	}
	from := len(log.with(0))
	if err := c.nodes[victim].Stop(); err != nil {
		t.Fatal(err)
	}
	log.wait(t, 8, from, leader+".raft:", "failed to heartbeat to")
	l, err := net.Listen("tcp", c.peers[victim].Address)
	if err != nil {
		t.Fatal(err)
	}
	c.listeners[victim] = l
	if err := c.open(victim).Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	log.wait(t, 1, from, leader+":", "member reachable again", "member="+c.peers[victim].ID)
	said := append(log.with(from, "[WARN]", " "+leader), log.with(from, "[ERROR]", " "+leader)...)
	// The returning node abandons its other join requests once one succeeds, perhaps during a handshake.
	said = slices.DeleteFunc(said, func(line string) bool { return strings.Contains(line, ".raftnet:") })
	if len(said) != 1 || !strings.Contains(said[0], "member unreachable: member="+c.peers[victim].ID) {
		t.Errorf("%d lines about one member that was gone:\n%s", len(said), strings.Join(said, ""))
	}
}
