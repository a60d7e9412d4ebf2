package links

import "sync"

// tasks is a sync.WaitGroup whose Go may be called during Wait. The leader's duty starts
// tasks, and can outlive Manager.Run when a node stops without a switchover.
type tasks struct {
	mu      sync.Mutex
	running int
	idle    chan struct{} // closed when running falls to zero
}

func (t *tasks) Go(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.running++; t.running == 1 {
		t.idle = make(chan struct{})
	}
	go func() {
		defer t.done()
		f()
	}()
}

func (t *tasks) done() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.running--; t.running == 0 {
		close(t.idle)
	}
}

func (t *tasks) Wait() {
	t.mu.Lock()
	idle := t.idle
	t.mu.Unlock()
	if idle != nil {
		<-idle
	}
}
