package cstalink

import (
	"sync"

	"github.com/holdline/holdline/transport/csta"
)

// edition is an association's edition of ECMA-323. The settings or the application session fix it, and otherwise
// the switch's first message does. If Holdline speaks first, that message may cross its request, from which the
// switch can take another edition. The switch's first response then decides.
type edition struct {
	mu      sync.Mutex
	value   csta.Edition  // 0 while it is unknown
	decided chan struct{} // not nil while the next response decides
}

// get returns the edition, or 0 if it is not known yet.
func (e *edition) get() csta.Edition {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.value
}

// agree sets the edition of an application session.
func (e *edition) agree(value csta.Edition) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.value = value
}

// leaveToResponse lets the next response decide an unknown edition. The channel is closed once it is decided.
func (e *edition) leaveToResponse() <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	decided := make(chan struct{})
	if e.value == 0 {
		e.decided = decided
	} else {
		close(decided)
	}
	return decided
}

// observe takes the edition of a message from the switch, which is 0 if its namespace names none.
func (e *edition) observe(value csta.Edition, m csta.Message) {
	e.mu.Lock()
	defer e.mu.Unlock()
	decides := e.decided != nil && isResponse(m.Name())
	if value != 0 && (e.value == 0 || decides) {
		e.value = value
	}
	if decides {
		close(e.decided)
		e.decided = nil
	}
}
