package broadworks

import "sync"

// callLocks has a lock for each callId. It is safe for concurrent use.
type callLocks struct {
	// held has a channel for each held lock, which is closed at its release.
	held sync.Map
}

// lock waits for a call's lock.
func (l *callLocks) lock(callID string) (unlock func()) {
	released := make(chan struct{})
	for {
		other, taken := l.held.LoadOrStore(callID, released)
		if !taken {
			break
		}
		<-other.(chan struct{})
	}
	return func() {
		l.held.Delete(callID)
		close(released)
	}
}
