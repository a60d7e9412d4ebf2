package replica

import (
	"sync"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Volume is an amount of Raft log.
type Volume struct {
	Entries, Bytes, Commands uint64
	// Restored counts the call records of backups. One command has hundreds of them.
	Restored uint64
}

func (v *Volume) addLog(l *raft.Log) {
	v.Entries++
	v.Bytes += uint64(len(l.Data))
}

func (v *Volume) addCommands(commands []*fsmpb.Command) {
	v.Commands += uint64(len(commands))
	for _, c := range commands {
		v.Restored += uint64(len(c.GetRestore().GetCalls()))
	}
}

func (v Volume) plus(w Volume) Volume {
	return Volume{v.Entries + w.Entries, v.Bytes + w.Bytes, v.Commands + w.Commands, v.Restored + w.Restored}
}

func (v Volume) minus(w Volume) Volume {
	return Volume{v.Entries - w.Entries, v.Bytes - w.Bytes, v.Commands - w.Commands, v.Restored - w.Restored}
}

// growth measures the Raft log since the last Raft snapshot.
type growth struct {
	mu sync.Mutex
	// applied is the volume since the start of the process, and saved its value at the last snapshot.
	applied, saved Volume
	snapshotBytes  uint64
}

func (g *growth) add(batch Volume) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.applied = g.applied.plus(batch)
}

func (g *growth) total() Volume {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.applied
}

// save notes a snapshot of some size that covers an earlier total.
func (g *growth) save(covered Volume, size byteCount) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.saved = covered
	g.snapshotBytes = uint64(size)
}

// Unsaved returns the Raft log that a restart would replay, and the size of the Raft snapshot that it
// would read first, or 0.
func (r *Replica) Unsaved() (log Volume, snapshotBytes uint64) {
	g := &r.growth
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.applied.minus(g.saved), g.snapshotBytes
}

// byteCount counts what is written to it.
type byteCount uint64

func (n *byteCount) Write(b []byte) (int, error) {
	*n += byteCount(len(b))
	return len(b), nil
}
