package store

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	wal "github.com/hashicorp/raft-wal"
	"github.com/holdline/holdline/linkd/internal/clock"
	"github.com/prometheus/client_golang/prometheus"
	"go.etcd.io/bbolt"
)

const (
	logCacheSize      = 512 // entries
	snapshotsRetained = 3
	fileName          = "raft.db"
)

// ErrInUse: another process has the data directory open.
var ErrInUse = errors.New("data directory is in use")

// Options are the same for every kind of store.
type Options struct {
	// Logs is where a data directory's Raft log is to be; empty: WAL. A log that
	// is elsewhere is moved when the directory is opened.
	Logs LogStore
	// StuckAfter is how long one call may take before OnStuck is called;
	// 0: 3 s.
	StuckAfter time.Duration
	// OnStuck is called once for each call that takes longer, on the watchdog's
	// goroutine, with the call's name and its time so far. Nil: it is logged. Nothing
	// is logged before: the log may be on the disk that hangs.
	OnStuck func(op string, elapsed time.Duration)
	// OnFailed is called once, on the caller's goroutine, with the first write that
	// fails, or entry that can't be read. What the disk has of a write isn't known, and
	// the log may refuse every one from then on: the process must end. Nil: it is
	// logged.
	OnFailed func(op string, err error)

	// Disk, if set, wraps the log of a data directory, to inject faults. If the result has a
	// method Sync() error, that is called for each sync of a probe or a vote. SegmentBytes is the size
	// of its segment files; 0: 64 MiB.
	Disk         func(raft.LogStore) raft.LogStore
	SegmentBytes int

	Clock   clock.Clock           // nil: clock.System()
	Metrics prometheus.Registerer // nil: none
	Logger  hclog.Logger          // nil: none
}

// Store is what raft.NewRaft needs from a disk.
type Store struct {
	Logs      raft.LogStore      // verified, cached and watched
	Stable    raft.StableStore   // watched
	Snapshots raft.SnapshotStore // not watched: writing a large one may take its time
	// Joins: earlier data were set aside. An empty disk where there were some joins a
	// cluster, and forms none.
	Joins bool
	// DiskPrefix begins the name that Disk or RenameDisk draws.
	DiskPrefix string

	bolt   *raftboltdb.BoltStore // nil in memory
	acked  *acknowledged         // nil in memory
	snaps  *snapshots
	dog    *watchdog
	writes prometheus.Histogram
	close  []io.Closer // in this order
}

// Open opens a data directory, and makes it (mode 0700) if there is none. It
// fails with ErrInUse while another process has it open.
func Open(dir string, opts Options) (_ *Store, err error) {
	var opened []io.Closer // the last one first
	defer func() {
		if p := recover(); p != nil { // bbolt panics on a corrupt page
			err = damaged(fmt.Errorf("%v", p))
		}
		if err != nil {
			for _, c := range opened {
				c.Close()
			}
			err = fmt.Errorf("open data directory %s: %w", dir, withOwnerRemedy(dir, err))
		}
	}()
	opts.setDefaults()
	if err := makeDir(dir, opts.Logger); err != nil {
		return nil, err
	}
	lock, err := lockDir(dir)
	if err != nil {
		return nil, err
	}
	opened = []io.Closer{lock}
	_, missing := os.Stat(filepath.Join(dir, fileName))
	bolt, err := raftboltdb.New(raftboltdb.Options{
		Path: filepath.Join(dir, fileName),
		BoltOptions: &bbolt.Options{
			Timeout: time.Second, // for its own lock; ours is held already
			// Without these two, appending slows down six-fold once the log has
			// been truncated.
			NoFreelistSync: true,
			FreelistType:   bbolt.FreelistMapType,
		},
	})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", fileName, damaged(err))
	}
	opened = []io.Closer{bolt, lock}
	logs, logsCloser, err := openLogs(dir, bolt, opts)
	if err != nil {
		return nil, err
	}
	opened = []io.Closer{logsCloser, bolt, lock}
	if opts.Disk != nil {
		logs = opts.Disk(logs)
	}
	acked, err := openAcknowledged(dir, missing != nil, logs)
	if err != nil {
		return nil, err
	}
	opened = []io.Closer{acked, logsCloser, bolt, lock}
	if err := syncDir(dir); err != nil { // the new files' names must survive a loss of power
		return nil, err
	}
	if err := removeHalfSnapshots(dir); err != nil {
		return nil, err
	}
	snaps, err := raft.NewFileSnapshotStoreWithLogger(dir, snapshotsRetained, opts.Logger.Named("snapshot"))
	if err != nil {
		return nil, fmt.Errorf("open the Raft snapshots: %w", err)
	}
	if err := audit(dir, acked, snaps, opts.Logger); err != nil {
		return nil, err
	}
	s := New(acked, withInjectedSyncs(bolt, logs), snaps, opts)
	s.snaps.dir, s.snaps.acked, s.acked = dir, acked, acked
	s.bolt, s.Joins = bolt, len(asideDirs(dir)) > 0
	s.close = append(s.close, opened...)
	if opts.Metrics != nil {
		if err := opts.Metrics.Register(s.writes); err != nil {
			return nil, errors.Join(fmt.Errorf("set up metrics: %w", err), s.Close())
		}
	}
	return s, nil
}

// Memory returns an empty store that is gone when it is closed.
func Memory(opts Options) *Store {
	mem := raft.NewInmemStore()
	return New(mem, mem, raft.NewInmemSnapshotStore(), opts)
}

// New puts the cache and the watchdog on top of given parts; tests of faults
// give parts that fail. The parts are not closed with the Store: a test restarts
// a node by calling New again on the same parts.
func New(logs raft.LogStore, stable raft.StableStore, snaps raft.SnapshotStore, opts Options) *Store {
	opts.setDefaults()
	dog := newWatchdog(opts)
	writes := prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: "holdline", Subsystem: "store", Name: "write_seconds",
		Help:    "Duration of one write to the Raft log, including fsync.",
		Buckets: prometheus.ExponentialBuckets(0.0001, 2, 16), // to 3.3 s
	})
	votes := &votes{StableStore: &watchedStable{stable, dog}}
	cached, _ := raft.NewLogCache(logCacheSize, &watchedLogs{logs, dog, votes.settle, logsFrom(stable), writes}) // fails for sizes below 1 only
	noted := &snapshots{SnapshotStore: snaps, settle: votes.settle, dog: dog}
	return &Store{Logs: verifiedLogs{cached, dog}, Stable: votes, Snapshots: noted, snaps: noted, dog: dog, writes: writes, close: []io.Closer{votes, dog}}
}

func (o *Options) setDefaults() {
	if o.Logs == "" {
		o.Logs = WAL
	}
	if o.SegmentBytes <= 0 {
		o.SegmentBytes = wal.DefaultSegmentSize
	}
	if o.StuckAfter <= 0 {
		o.StuckAfter = 3 * time.Second
	}
	if o.Clock == nil {
		o.Clock = clock.System()
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if o.OnStuck == nil {
		o.OnStuck = func(op string, d time.Duration) { o.Logger.Error("disk operation hangs", "op", op, "elapsed", d) }
	}
	if o.OnFailed == nil {
		o.OnFailed = func(op string, err error) { o.Logger.Error("disk operation failed", "op", op, "error", err) }
	}
}

// Empty says whether there is no log entry, no term and no snapshot: a node
// that never was part of a cluster, or that lost its disk. A store that can't be
// read is not empty.
func (s *Store) Empty() bool {
	exists, err := raft.HasExistingState(s.Logs, s.Stable, s.Snapshots)
	return err == nil && !exists
}

// Blank says whether there is neither a log entry nor a snapshot: whatever a cluster agreed
// on, this node has no part in it. It may have voted.
func (s *Store) Blank() bool {
	last, err := s.Logs.LastIndex()
	if err != nil || last > 0 {
		return false
	}
	list, err := s.Snapshots.List()
	return err == nil && len(list) == 0
}

// Disk is the name of this disk, drawn when it is first used. One that was in use before
// disks had names has none.
func (s *Store) Disk() (string, error) {
	name, err := found(s.Stable.Get([]byte(keyDisk)))
	if err == nil && len(name) == 0 && s.Empty() {
		return s.RenameDisk()
	}
	if err != nil {
		return "", fmt.Errorf("read the data directory's unique ID: %w", err)
	}
	return string(name), nil
}

// RenameDisk draws another name: what is meant for the disk of before no longer reaches it.
func (s *Store) RenameDisk() (string, error) {
	name := s.DiskPrefix + strings.ToLower(rand.Text()[:8])
	if err := s.Stable.Set([]byte(keyDisk), []byte(name)); err != nil {
		return "", fmt.Errorf("store the data directory's unique ID: %w", err)
	}
	return name, nil
}

// Grow raises the age of this disk, by which an old image of it is known, and notes which entry
// was applied last: so far its log must reach from now on.
func (s *Store) Grow(applied uint64) (uint64, error) {
	age, err := found(s.Stable.GetUint64([]byte(keyAge)))
	if err == nil {
		err = s.Stable.SetUint64([]byte(keyAge), age+1)
	}
	if err == nil && applied > 0 {
		err = s.Stable.SetUint64([]byte(keyApplied), applied)
	}
	if err != nil {
		return 0, fmt.Errorf("increment the data directory's generation number: %w", err)
	}
	return age + 1, nil
}

// Note keeps what a node has to remember of others before its Raft runs.
func (s *Store) Note(text []byte) error { return s.Stable.Set([]byte(keyNotes), text) }

// Notes are what was noted last.
func (s *Store) Notes() ([]byte, error) { return found(s.Stable.Get([]byte(keyNotes))) }

// LogIsGone tells whether log entries were on this disk that no longer are: what this node
// acknowledged is forgotten.
func (s *Store) LogIsGone() (bool, error) {
	logged, err := found(s.Stable.Get([]byte(keyLogged)))
	if err != nil {
		return false, fmt.Errorf("read the marker of an existing Raft log: %w", err)
	}
	applied, err := found(s.Stable.GetUint64([]byte(keyApplied)))
	if err != nil {
		return false, fmt.Errorf("read the recorded last Raft log index: %w", err)
	}
	last, err := s.Logs.LastIndex()
	if err != nil {
		return false, fmt.Errorf("read the Raft log: %w", err)
	}
	saved, err := s.Snapshots.List()
	if err != nil {
		return false, fmt.Errorf("list the Raft snapshots: %w", err)
	}
	first, err := s.Logs.FirstIndex()
	if err != nil {
		return false, fmt.Errorf("read the Raft log: %w", err)
	}
	var snapshot uint64
	if len(saved) > 0 {
		snapshot = saved[0].Index
	}
	last = max(last, snapshot)
	return first > snapshot+1 || last < max(applied, s.acked.last()) || last == 0 && len(logged) > 0, nil
}

// logsFrom notes once that there are entries.
func logsFrom(stable raft.StableStore) func() error {
	noted := false // the log has one writer
	return func() error {
		if noted {
			return nil
		}
		logged, err := found(stable.Get([]byte(keyLogged)))
		if err == nil && len(logged) == 0 {
			err = stable.Set([]byte(keyLogged), []byte{1})
		}
		noted = err == nil
		return err
	}
}

// Judge notes what the cluster has said of these data.
func (s *Store) Judge(verdict string) error { return s.Stable.Set([]byte(keyVerdict), []byte(verdict)) }

// Verdict is what was noted last; empty: nothing yet.
func (s *Store) Verdict() (string, error) {
	verdict, err := found(s.Stable.Get([]byte(keyVerdict)))
	if err != nil {
		return "", fmt.Errorf("read whether a leader has rejected this data: %w", err)
	}
	return string(verdict), nil
}

// Belongs fails if the data are another node's. The first node that asks owns them.
func (s *Store) Belongs(id string) error {
	owner, err := found(s.Stable.Get([]byte(keyNode)))
	switch {
	case err != nil:
		return fmt.Errorf("read the data directory's node ID: %w", err)
	case len(owner) == 0:
		return s.Stable.Set([]byte(keyNode), []byte(id))
	case string(owner) != id:
		return fmt.Errorf("the data directory belongs to node %s, but this node is %s: correct node.id or node.data_dir", owner, id)
	}
	return nil
}

const (
	keyNode    = "Node"
	keyDisk    = "Disk"
	keyAge     = "Age"
	keyNotes   = "Notes"
	keyLogged  = "Logged"
	keyApplied = "Applied"
	keyVerdict = "Verdict"
	keyRole    = "Role"
	keyLineage = "Lineage"
)

// Close ends the watchdog, closes the files and gives up the lock. Shut Raft
// down first. It blocks while a call hangs.
func (s *Store) Close() error {
	var errs []error
	for _, c := range s.close {
		errs = append(errs, c.Close())
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("close the store: %w", err)
	}
	return nil
}

func makeDir(dir string, log hclog.Logger) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	info, err := os.Stat(dir)
	if err != nil {
		return err
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		log.Warn("data directory is open to other users: chmod 700", "dir", dir, "mode", fmt.Sprintf("%04o", mode))
	}
	return nil
}

// removeHalfSnapshots makes room: Raft leaves a snapshot that it didn't finish for ever.
func removeHalfSnapshots(dir string) error {
	half, err := filepath.Glob(filepath.Join(dir, "snapshots", "*.tmp"))
	for _, name := range half {
		err = errors.Join(err, os.RemoveAll(name))
	}
	return err
}

func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close()
	if err := d.Sync(); err != nil {
		return fmt.Errorf("sync the directory: %w", err)
	}
	return nil
}
