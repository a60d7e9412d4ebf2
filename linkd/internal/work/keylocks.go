package work

import (
	"slices"
	"sync"
)

// KeyLocks has a lock for each key. It is safe for concurrent use.
type KeyLocks struct {
	// held has a channel for each held lock, which is closed at its release.
	held sync.Map
}

// Lock waits for the locks of some keys. It takes them in sorted order, so two callers cannot deadlock.
func (l *KeyLocks) Lock(keys ...string) (unlock func()) {
	keys = slices.Compact(slices.Sorted(slices.Values(keys)))
	released := make(chan struct{})
	for _, key := range keys {
		for {
			other, taken := l.held.LoadOrStore(key, released)
			if !taken {
				break
			}
			<-other.(chan struct{})
		}
	}
	return func() {
		for _, key := range keys {
			l.held.Delete(key)
		}
		close(released)
	}
}
