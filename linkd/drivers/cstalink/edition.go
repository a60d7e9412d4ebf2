package cstalink

import (
	"sync"

	"github.com/holdline/holdline/transport/csta"
)

// edition is an association's edition of ECMA-323. The settings or the application session fix it. Only the probe
// of a switch leaves it to the switch's first message. That message may cross Holdline's first request, from which
// the switch can take another edition. The response to that request then decides.
type edition struct {
	mu       sync.Mutex
	value    csta.Edition  // 0 while it is unknown
	response chan struct{} // closed at the next response; nil if none is awaited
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

// expectResponse lets the next response decide an unknown edition, and returns a channel that is then closed.
// It returns nil if the edition is known.
func (e *edition) expectResponse() <-chan struct{} {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.value == 0 {
		e.response = make(chan struct{})
	}
	return e.response
}

// keep undoes expectResponse.
func (e *edition) keep() {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.response = nil
}

// observe takes the edition of a message from the switch, which is 0 if its namespace names none.
func (e *edition) observe(value csta.Edition, m csta.Message) {
	e.mu.Lock()
	defer e.mu.Unlock()
	isExpected := e.response != nil && isResponse(m.Name())
	_, isRefusal := m.(*csta.CSTAErrorCode)
	if value != 0 && (e.value == 0 || isExpected && !isRefusal) {
		e.value = value
	}
	if isExpected {
		close(e.response)
		e.response = nil
	}
}
