package clients

import (
	"bufio"
	"errors"
	"io"
	"sync/atomic"
	"time"
)

// inbox passes a client's messages from the reader goroutine to the loop. Only the reader changes it.
type inbox struct {
	// messages is unbuffered, and is closed when the reader ends.
	messages chan any
	// err is why the reader has ended. It is valid once messages is closed.
	err error
	// opened is when the connection was accepted.
	opened time.Time
	// started is true once a whole message has arrived.
	started atomic.Bool
	// last is when the last one did, as a time.Duration since opened.
	last atomic.Int64
	// blocked is true while the reader waits for the loop, and so does not read.
	blocked atomic.Bool
}

// run is the reader. After stop is closed, it discards the input until the client closes the connection.
func (in *inbox) run(from io.Reader, d Dialect, stop <-chan struct{}) {
	defer close(in.messages)
	r := bufio.NewReader(from)
	for {
		m, err := d.Read(r)
		if errors.Is(err, io.EOF) {
			err = ErrGone
		}
		if err != nil {
			in.err = err
			break
		}
		in.last.Store(int64(time.Since(in.opened)))
		in.started.Store(true)
		in.blocked.Store(true)
		select {
		case in.messages <- m:
			in.blocked.Store(false)
		case <-stop:
		}
	}
	select {
	case <-stop:
		_, _ = io.Copy(io.Discard, r)
	default:
	}
}

// received returns when the last message arrived, or zero before the first.
func (in *inbox) received() time.Time {
	if !in.started.Load() {
		return time.Time{}
	}
	return in.opened.Add(time.Duration(in.last.Load()))
}

// discard drops messages until the reader ends or the time is up.
func (in *inbox) discard(timeout <-chan time.Time) {
	for open := true; open; {
		select {
		case _, open = <-in.messages:
		case <-timeout:
			return
		}
	}
}
