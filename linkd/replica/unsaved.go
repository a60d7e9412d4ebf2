package replica

import (
	"sync"

	"github.com/hashicorp/raft"
)

// volume is an amount of Raft log.
type volume struct{ entries, commands, bytes uint64 }

// growth measures the Raft log since the last Raft snapshot.
type growth struct {
	mu sync.Mutex
	// applied is the volume since the start of the process, and saved its value at the last snapshot.
	applied, saved volume
	snapshotBytes  uint64
}

func (g *growth) add(logs []*raft.Log, commands int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.applied.entries += uint64(len(logs))
	g.applied.commands += uint64(commands)
	for _, l := range logs {
		g.applied.bytes += uint64(len(l.Data))
	}
}

func (g *growth) total() volume {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.applied
}

// save notes a snapshot of some size that covers an earlier total.
func (g *growth) save(covered volume, size byteCount) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.saved = covered
	g.snapshotBytes = uint64(size)
}

// Unsaved is the number of commands applied since the last Raft snapshot, which a restart would replay.
func (r *Replica) Unsaved() uint64 {
	g := &r.growth
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.applied.commands - g.saved.commands
}

// UnsavedLog is the number and size of the entries applied since the last Raft snapshot.
func (r *Replica) UnsavedLog() (entries, bytes uint64) {
	g := &r.growth
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.applied.entries - g.saved.entries, g.applied.bytes - g.saved.bytes
}

// SnapshotBytes is the size of the last Raft snapshot that was written or restored, or 0.
func (r *Replica) SnapshotBytes() uint64 {
	g := &r.growth
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.snapshotBytes
}

// byteCount counts what is written to it.
type byteCount uint64

func (n *byteCount) Write(b []byte) (int, error) {
	*n += byteCount(len(b))
	return len(b), nil
}
