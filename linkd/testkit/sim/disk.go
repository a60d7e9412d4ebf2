package sim

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"
)

// segmentBytes is small, so that a short run rotates and deletes segment files.
const segmentBytes = 64 << 10

// entry is the content of a log entry.
type entry struct {
	term uint64
	kind raft.LogType
	data string
}

func entryOf(l *raft.Log) entry { return entry{l.Term, l.Type, string(l.Data)} }

func (e entry) String() string {
	return fmt.Sprintf("%s of term %d with checksum %08x", e.kind, e.term, crc32.ChecksumIEEE([]byte(e.data)))
}

// disk is a node's data directory, with faults between the store and its real files.
type disk struct {
	dir   string
	delay atomic.Int64 // of each write, in nanoseconds
	full  atomic.Int32
	// stalls counts the faults that hold every write until they end.
	stalls atomic.Int32
	// delayed counts the slow writes in progress, which can outlast their fault.
	delayed atomic.Int32

	mu      sync.Mutex
	written map[uint64]entry // the last content stored at each index
	acked   uint64           // the last index that was stored successfully, and not deleted
	logs    raft.LogStore    // of the running process
	tear    func()           // cuts the power in the next write
}

// mount returns the log as one process sees it. It takes no writes once off is set, and calls
// torn after a torn write.
func (d *disk) mount(logs raft.LogStore, off *atomic.Bool, torn func()) raft.LogStore {
	last, _ := logs.LastIndex()
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(d.written, func(index uint64, _ entry) bool { return index > last }) // torn or wiped
	d.logs = logs
	return &mounted{LogStore: logs, disk: d, off: off, torn: torn}
}

// audit says how the log of a node that starts to vote differs from what it stored. last is
// the end of its log or snapshot; fresh says that it has replaced its data.
func (d *disk) audit(last uint64, fresh bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if fresh {
		d.acked = 0
	}
	if last < d.acked {
		return fmt.Errorf("it has lost the entries %d to %d", last+1, d.acked)
	}
	for index, stored := range d.written {
		var l raft.Log
		if d.logs.GetLog(index, &l) == nil && entryOf(&l) != stored {
			return fmt.Errorf("entry %d is corrupt", index)
		}
	}
	return nil
}

// forgetWrites follows a Restore, which loses stored entries by design.
func (d *disk) forgetWrites() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.acked = 0
	clear(d.written)
}

func (d *disk) acknowledge(index uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.acked = index
}

func (d *disk) at(index uint64) (entry, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e, ok := d.written[index]
	return e, ok
}

// slowDown delays each sync until ctx ends.
func (d *disk) slowDown(ctx context.Context, by time.Duration) {
	d.delay.Add(int64(by))
	defer d.delay.Add(-int64(by))
	<-ctx.Done()
}

// finishesSlowWrite reports whether a fault that has ended still delays a write.
func (d *disk) finishesSlowWrite() bool { return d.delay.Load() == 0 && d.delayed.Load() > 0 }

// tearNext has the next write end half done, after powerOff is called. Nil cancels that.
func (d *disk) tearNext(powerOff func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tear = powerOff
}

type mounted struct {
	raft.LogStore
	*disk
	off     *atomic.Bool
	torn    func()
	standIn uint64
}

var errPowerOff = errors.New("the power is off")

// await takes the time of one synced write.
func (m *mounted) await() {
	delay := time.Duration(m.delay.Load())
	if delay > 0 {
		m.delayed.Add(1)
		defer m.delayed.Add(-1)
	}
	time.Sleep(200*time.Microsecond + delay)
	for m.stalls.Load() > 0 {
		time.Sleep(step / 2)
	}
}

// Sync delays the store's probes and votes.
func (m *mounted) Sync() error {
	m.await()
	return nil
}

func (m *mounted) StoreLogs(logs []*raft.Log) error {
	m.await()
	if m.off.Load() {
		return errPowerOff
	}
	if m.full.Load() > 0 {
		return syscall.ENOSPC
	}
	m.mu.Lock()
	for _, l := range logs {
		if l.Term == 0 { // it stands for a snapshot's last entry, as does the one that replaces it
			m.standIn = l.Index
		}
		if l.Index != m.standIn {
			m.written[l.Index] = entryOf(l)
		}
	}
	powerOff := m.tear
	m.tear = nil
	m.mu.Unlock()
	if powerOff == nil {
		err := m.LogStore.StoreLogs(logs)
		if err == nil {
			m.acknowledge(logs[len(logs)-1].Index)
		}
		return err
	}
	m.off.Store(true)
	powerOff()
	defer m.torn()
	return errors.Join(errPowerOff, m.storeTorn(logs))
}

func (m *mounted) DeleteRange(from, to uint64) error {
	if m.off.Load() {
		return errPowerOff
	}
	if last, _ := m.LastIndex(); to >= last {
		m.acknowledge(max(from, 1) - 1)
		m.mu.Lock()
		for index := from; index <= last; index++ {
			delete(m.written, index)
		}
		m.mu.Unlock()
	}
	return m.LogStore.DeleteRange(from, to)
}

// storeTorn stores entries, and then zeroes part of what that added to the last segment.
func (m *mounted) storeTorn(logs []*raft.Log) error {
	name, before := m.lastSegment()
	if len(before) > segmentBytes/2 { // a write that fills a segment also changes raft-wal's metadata
		return nil
	}
	if err := m.LogStore.StoreLogs(logs); err != nil {
		return err
	}
	now, after := m.lastSegment()
	if now != name || len(after) >= segmentBytes || len(after) <= len(before)+8 { // or it overwrote an earlier torn write
		return nil
	}
	from := len(before) + 8 + rand.IntN(len(after)-len(before)-8) // a frame is padded to 8 bytes
	return overwrite(name, from, make([]byte, 1+rand.IntN(len(after)-from)))
}

// lastSegment returns the name and the used part of the newest segment file.
func (d *disk) lastSegment() (name string, used []byte) {
	names, _ := filepath.Glob(filepath.Join(d.dir, "wal", "*.wal"))
	if len(names) == 0 {
		return "", nil
	}
	name = names[len(names)-1]
	data, _ := os.ReadFile(name)
	return name, bytes.TrimRight(data, "\x00")
}

// flipBit corrupts a node's data: mostly recent entries, sometimes a snapshot.
func (d *disk) flipBit(rnd *rand.Rand) error {
	name, data := d.lastSegment()
	from := max(0, len(data)-[]int{100, 4000, segmentBytes}[rnd.IntN(3)])
	if snapshots, _ := filepath.Glob(filepath.Join(d.dir, "snapshots", "*", "state.bin")); len(snapshots) > 0 && rnd.IntN(5) == 0 {
		name, from = snapshots[rnd.IntN(len(snapshots))], 0
		data, _ = os.ReadFile(name)
	}
	if len(data) == 0 {
		return nil
	}
	at := from + rnd.IntN(len(data)-from)
	return overwrite(name, at, []byte{data[at] ^ 1<<rnd.IntN(8)})
}

func overwrite(name string, at int, data []byte) error {
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteAt(data, int64(at))
	return errors.Join(err, f.Close())
}

// clearAside removes data that was set aside, and reports whether there was any.
func (d *disk) clearAside() bool {
	names, _ := filepath.Glob(filepath.Join(d.dir, "aside-*"))
	for _, name := range names {
		_ = os.RemoveAll(name) // what stays is reported by the next check
	}
	return len(names) > 0
}
