package store

import (
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
)

// watchedLogs implements raft.LogStore. The log changes in
// settled terms only, see votes.
type watchedLogs struct {
	raft.LogStore
	dog    *watchdog
	settle func() error
	logged func() error        // notes that there are entries
	writes prometheus.Observer // seconds of each
}

func (w *watchedLogs) FirstIndex() (uint64, error) {
	defer w.dog.begin("FirstIndex")()
	return w.LogStore.FirstIndex()
}

func (w *watchedLogs) LastIndex() (uint64, error) {
	defer w.dog.begin("LastIndex")()
	return w.LogStore.LastIndex()
}

// Read is the name of the call that reads a log entry, for OnFailed.
const Read = "GetLog"

func (w *watchedLogs) GetLog(index uint64, log *raft.Log) error {
	defer w.dog.begin(Read)()
	return w.LogStore.GetLog(index, log)
}

func (w *watchedLogs) StoreLog(log *raft.Log) error { return w.store("StoreLog", []*raft.Log{log}) }

func (w *watchedLogs) StoreLogs(logs []*raft.Log) error { return w.store("StoreLogs", logs) }

func (w *watchedLogs) store(op string, logs []*raft.Log) error {
	return w.change(op, func() error {
		defer w.measure(time.Now())
		if err := w.LogStore.StoreLogs(logs); err != nil {
			return err
		}
		return w.logged() // only now: a first write that fails has lost nothing
	})
}

func (w *watchedLogs) DeleteRange(min, max uint64) error {
	return w.change("DeleteRange", func() error { return w.LogStore.DeleteRange(min, max) })
}

func (w *watchedLogs) change(op string, make func() error) error {
	if err := w.settle(); err != nil {
		return err
	}
	defer w.dog.begin(op)()
	return w.dog.note(op, make())
}

func (w *watchedLogs) measure(began time.Time) { w.writes.Observe(time.Since(began).Seconds()) }

// watchedStable implements raft.StableStore.
type watchedStable struct {
	raft.StableStore
	dog *watchdog
}

func (w *watchedStable) Set(key, val []byte) error {
	defer w.dog.begin("Set")()
	return w.dog.note("Set", w.StableStore.Set(key, val))
}

func (w *watchedStable) Get(key []byte) ([]byte, error) {
	defer w.dog.begin("Get")()
	return w.StableStore.Get(key)
}

func (w *watchedStable) SetUint64(key []byte, val uint64) error {
	defer w.dog.begin("SetUint64")()
	return w.dog.note("SetUint64", w.StableStore.SetUint64(key, val))
}

func (w *watchedStable) GetUint64(key []byte) (uint64, error) {
	defer w.dog.begin("GetUint64")()
	return w.StableStore.GetUint64(key)
}
