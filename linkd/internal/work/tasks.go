package work

import "sync"

// Tasks is a sync.WaitGroup whose Go may be called during Wait. The leader's duty starts
// tasks, and can outlive Manager.Run when a node stops without a switchover.
type Tasks struct {
	mu      sync.Mutex
	running int
	idle    chan struct{} // closed when running falls to zero
}

// Go runs f on a new goroutine.
func (t *Tasks) Go(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running++
	if t.running == 1 {
		t.idle = make(chan struct{})
	}
	go func() {
		defer t.done()
		f()
	}()
}

func (t *Tasks) done() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.running--
	if t.running == 0 {
		close(t.idle)
	}
}

// Wait returns once no task runs.
func (t *Tasks) Wait() {
	t.mu.Lock()
	idle := t.idle
	t.mu.Unlock()
	if idle != nil {
		<-idle
	}
}
