package driver

import "sync"

// Once is a sync.Once for a function that waits for the switch. Later callers wait on a channel,
// because virtual time stands still while a goroutine waits for a mutex.
type Once struct {
	mu   sync.Mutex
	done chan struct{}
}

// Do calls f unless Do was called before, and returns when that first function has returned.
func (o *Once) Do(f func()) {
	o.mu.Lock()
	first := o.done == nil
	if first {
		o.done = make(chan struct{})
	}
	o.mu.Unlock()
	if !first {
		<-o.done
		return
	}
	defer close(o.done)
	f()
}
