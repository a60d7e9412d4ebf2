package sipnet

import (
	"errors"
	"net"
	"sync"
	"time"
)

const (
	// phoneBacklog bounds the bytes queued for an accepted connection. It may come from a
	// PBX or a border controller, so it has room for thousands of messages.
	phoneBacklog = 4 << 20
	// trunkBacklog bounds the bytes queued for a dialled connection, which all phones share.
	trunkBacklog = 32 << 20
	// trunkWriteLimit is how long a dialled connection may accept no data. After it, every
	// queued transaction has timed out (RFC 3261, Timer F).
	trunkWriteLimit = 32 * time.Second
	// maxWrite is the size up to which queued messages are joined into one write.
	maxWrite = 16 << 10
)

var errBacklog = errors.New("the peer's send queue is full")

// letter is a queued message.
type letter struct {
	text []byte
	lost func() // called if the connection ends before the message is written; may be nil
}

// outbox is the send queue of a connection. A full queue rejects further messages but does not
// close the connection: only a peer that stops reading is disconnected.
type outbox struct {
	room     int           // bytes
	patience time.Duration // for one write
	wake     chan struct{}

	mu      sync.Mutex
	letters []letter
	size    int // of letters, in bytes
	closed  bool
}

func newOutbox(dialled bool) *outbox {
	o := &outbox{room: phoneBacklog, patience: writeLimit, wake: make(chan struct{}, 1)}
	if dialled {
		o.room, o.patience = trunkBacklog, trunkWriteLimit
	}
	return o
}

// put queues a message without blocking.
func (o *outbox) put(l letter) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case o.closed:
		return ErrGone
	case o.size+len(l.text) > o.room:
		return errBacklog
	}
	o.letters, o.size = append(o.letters, l), o.size+len(l.text)
	select {
	case o.wake <- struct{}{}:
	default:
	}
	return nil
}

// take removes the messages for one write.
func (o *outbox) take() (text []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for len(o.letters) > 0 && len(text) < maxWrite {
		text = append(text, o.letters[0].text...)
		o.letters[0], o.letters = letter{}, o.letters[1:]
	}
	o.size -= len(text)
	return text
}

// drain writes queued messages until a write fails or done is closed.
func (o *outbox) drain(nc net.Conn, done <-chan struct{}) error {
	for {
		for text := o.take(); len(text) > 0; text = o.take() {
			_ = nc.SetWriteDeadline(time.Now().Add(o.patience))
			if _, err := nc.Write(text); err != nil {
				return err
			}
		}
		select {
		case <-o.wake:
		case <-done:
			return nil
		}
	}
}

// close rejects further messages and reports those still queued as lost.
func (o *outbox) close() {
	o.mu.Lock()
	rest := o.letters
	o.letters, o.size, o.closed = nil, 0, true
	o.mu.Unlock()
	for _, l := range rest {
		if l.lost != nil {
			l.lost()
		}
	}
}
