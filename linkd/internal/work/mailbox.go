package work

import "sync"

// Mailbox brings functions to the goroutine that owns what they change.
type Mailbox struct {
	// Posted is raised by each Post.
	Posted Signal

	mu      sync.Mutex
	pending []func()
}

// NewMailbox returns an empty mailbox.
func NewMailbox() *Mailbox { return &Mailbox{Posted: NewSignal()} }

// Post has the owner run f. It never waits, so a driver's callback may call it.
func (b *Mailbox) Post(f func()) {
	b.mu.Lock()
	b.pending = append(b.pending, f)
	b.mu.Unlock()
	b.Posted.Raise()
}

// Run runs the posted functions in their order. Only the owner calls it.
func (b *Mailbox) Run() {
	b.mu.Lock()
	pending := b.pending
	b.pending = nil
	b.mu.Unlock()
	for _, f := range pending {
		f()
	}
}
