package sim

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/holdline/holdline/linkd/cluster/store"
)

// The goroutines of a killed daemon end in order, and close its store. So that a crash leaves only
// what was written before it, the data directory is copied at the crash and restored afterwards.

// image is a copy of a directory: the contents of its files, and nil for its directories.
type image map[string][]byte

// idleInstant returns within limit, at a nanosecond at which no other timer is likely to fire. All
// other goroutines are blocked then, so none is writing a file.
func idleInstant(limit time.Duration) { time.Sleep(1 + rand.N(limit)) }

// crash kills a process without closing its store.
func (m *machine) crash(p *process) {
	m.takeImage(p)
	p.kill()
}

// takeImage stops the disk of a live process, within a millisecond.
func (m *machine) takeImage(p *process) {
	if idleInstant(time.Millisecond); p.dead.Load() || p.image.Load() != nil {
		return
	}
	p.off.Store(true)
	p.dead.Store(true)
	p.stack.kill()
	files, err := m.disk.copyFiles()
	if err == nil {
		p.image.Store(&files)
	} else if !errors.Is(err, fs.ErrNotExist) { // the process has not made its directory yet
		m.w.fail("copy the data of %s: %v", m.id, err)
	}
}

// restoreImage undoes what a process has written since its crash.
func (m *machine) restoreImage(p *process) {
	if files := p.image.Load(); files != nil {
		m.replaceFiles(*files)
	}
}

// copyFiles must be called at an idle instant.
func (d *disk) copyFiles() (image, error) {
	files := image{}
	err := filepath.WalkDir(d.dir, func(name string, e fs.DirEntry, err error) error {
		if files[name] = nil; err == nil && !e.IsDir() {
			files[name], err = os.ReadFile(name)
		}
		return err
	})
	return files, err
}

// replaceFiles makes the data directory equal to an image. No process may use it meanwhile.
func (m *machine) replaceFiles(files image) {
	err := os.RemoveAll(m.disk.dir)
	for name, data := range files {
		if data == nil {
			err = errors.Join(err, os.MkdirAll(name, 0o700))
		} else {
			err = errors.Join(err, os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, data, 0o600))
		}
	}
	if err != nil {
		m.w.fail("restore the data of %s: %v", m.id, err)
	}
}

// awaitImage returns when no image is left that would undo a change to the data directory.
func (m *machine) awaitImage() {
	m.mu.Lock()
	p := m.process
	m.mu.Unlock()
	if p.image.Load() != nil {
		<-p.ended
	}
}

// checkVote verifies that a vote which a candidate has just counted would survive a crash of the
// voter. No entry of that term, whose write also stores the vote, can have reached the voter yet.
func (w *world) checkVote(voter string, term uint64) {
	idleInstant(time.Microsecond)
	m := w.machines[slices.IndexFunc(w.machines, func(m *machine) bool { return m.id == voter })]
	if m.doomed.Load() {
		return
	}
	if stored, err := m.storedVote(); err != nil {
		w.fail("read the vote of %s: %v", voter, err)
	} else if stored < term {
		w.fail("%s voted in term %d, but its disk has a vote of term %d", voter, term, stored)
	}
	m.voted.Store(term)
	w.count(func(r *Result) { r.Votes++ })
}

// storedVote returns the term of the last vote that a restart would find.
func (m *machine) storedVote() (term uint64, err error) {
	data, err := os.ReadFile(filepath.Join(m.disk.dir, "raft.db"))
	if err != nil {
		return 0, err
	}
	f, err := os.CreateTemp(m.w.o.Dir, "vote")
	if err != nil {
		return 0, err
	}
	defer os.Remove(f.Name())
	_, err = f.Write(data)
	if err = errors.Join(err, f.Close()); err != nil {
		return 0, err
	}
	bolt, err := raftboltdb.NewBoltStore(f.Name())
	if err != nil {
		return 0, err
	}
	s := store.New(raft.NewInmemStore(), bolt, raft.NewInmemSnapshotStore(), store.Options{})
	term, err = s.Stable.GetUint64([]byte("LastVoteTerm"))
	return term, errors.Join(err, s.Close(), bolt.Close())
}
