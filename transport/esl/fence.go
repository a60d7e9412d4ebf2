package esl

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A fence is an event that a client fires. It passes through the same queues as all others, to every
// connection. A client has at most one outstanding, and sends one at least each second.
//
// The server drops an event only while serverQueue events wait for the connection. At most one of those is
// a fence of this client, so at least half of them follow each other without one. The client closes the
// connection within such a run, and so never delivers an event that follows a dropped one.
const (
	serverQueue = 100_000 // MAX_QUEUE_LEN of mod_event_socket
	maxUnfenced = serverQueue/2 - 1

	beat        = time.Second
	silentBeats = 5

	fenceClass  = "holdline::fence"
	fenceHeader = "Holdline-Fence"
	tagsHeader  = "Holdline-Domains"
)

// Heartbeats follows a client's fences. Its methods must not wait or use the client.
type Heartbeats interface {
	// Awaited reports that a fence is outstanding. It is repeated every second.
	Awaited()
	// Progressed reports that the fence has returned, or that the server has responded to a command up to
	// it. The server has read all commands that were sent before read, which may be zero.
	Progressed(read time.Time)
}

// beatCounter is the Heartbeats of the first fence, and the default for the others. It counts ticks rather
// than time, so that a pause of this process is not blamed on the server.
type beatCounter struct {
	beats int
	end   func(error)
}

func (b *beatCounter) Progressed(time.Time) { b.beats = 0 }

func (b *beatCounter) Awaited() {
	b.beats++
	if b.beats > silentBeats {
		b.end(ErrSilent)
	}
}

// fences are those of one client.
type fences struct {
	prefix      string
	count       int
	id          string // of the outstanding one; empty: there is none
	sent        time.Time
	accepted    bool // the server has responded to it
	judge       Heartbeats
	outstanding []func(error)
	next        []func(error) // wait for the fence after it
	tags        []Word        // of that one
	unfenced    int           // events since the last one returned
	roundTrip   time.Duration
}

// Fences reports whether an event is a fence, of any client, that was requested with a tag.
func (e Event) Fences(tag string) bool {
	return e.Name() == fenceClass && slices.Contains(strings.Fields(e[tagsHeader]), tag)
}

// Fence calls passed right after the event of a fence that is sent from now on, or when the connection
// ends. Concurrent requests share one fence. passed must not wait, and does not run after an error.
func (c *Client) Fence(tag Word, passed func(error)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !tag.Valid() {
		return ErrUnsafe
	}
	if err := c.Err(); err != nil {
		return err
	}
	f := &c.fences
	if f.next = append(f.next, passed); !slices.Contains(f.tags, tag) {
		f.tags = append(f.tags, tag)
	}
	if f.id == "" {
		c.sendFence()
	}
	return nil
}

// sendFence needs c.mu.
func (c *Client) sendFence() {
	f := &c.fences
	f.count++
	f.id, f.sent, f.accepted = f.prefix+strconv.Itoa(f.count), time.Now(), false
	f.judge.Awaited()
	lines := Phrase("sendevent CUSTOM\nEvent-Subclass: "+fenceClass+"\n"+fenceHeader+": %s", Name(f.id))
	for i, tag := range f.tags {
		if i == 0 {
			lines = Phrase("%s\n"+tagsHeader+":", lines)
		}
		lines = Phrase("%s %s", lines, tag)
	}
	f.outstanding, f.next, f.tags = f.next, nil, nil
	id := f.id
	if err := c.send(Command{lines}, func(_ string, err error) {
		if err != nil {
			c.end(err)
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		f.accepted = f.id == id
	}); err != nil {
		c.end(err)
	}
}

// startFences waits for the first fence, and starts the heartbeat.
func (c *Client) startFences(ctx context.Context) error {
	c.tasks.Go(c.beat)
	passed := make(chan error, 1)
	if err := c.Fence(Phrase("-"), func(err error) { passed <- err }); err != nil {
		return err
	}
	select {
	case err := <-passed:
		return err
	case <-ctx.Done():
		return errors.Join(errors.New("no event arrives"), context.Cause(ctx))
	}
}

func (c *Client) beat() {
	ticker := time.NewTicker(beat)
	defer ticker.Stop()
	for {
		select {
		case <-c.Done():
			return
		case <-ticker.C:
		}
		c.mu.Lock()
		if c.fences.id == "" {
			c.sendFence()
		} else {
			c.fences.judge.Awaited()
		}
		c.mu.Unlock()
	}
}

// takeEvent delivers an event if it is selected and no loss can precede it.
func (c *Client) takeEvent(e Event) error {
	var passed []func(error)
	c.mu.Lock()
	f := &c.fences
	if f.unfenced++; f.id != "" && e[fenceHeader] == f.id && e.Name() == fenceClass {
		passed, f.outstanding, f.id, f.unfenced, f.roundTrip = f.outstanding, nil, "", 0, time.Since(f.sent)
		f.judge = cmp.Or(c.o.Heartbeats, f.judge)
		f.judge.Progressed(f.sent)
	}
	// A fence that is sent early keeps a burst from counting as a loss.
	if f.id == "" && (len(f.next) > 0 || f.unfenced > maxUnfenced/16) {
		c.sendFence()
	}
	behind := f.unfenced > maxUnfenced
	c.mu.Unlock()
	if behind {
		return ErrBehind
	}
	if e.Name() == fenceClass || slices.ContainsFunc(c.o.Interests, func(i Interest) bool { return i.matches(e) }) {
		c.o.Event(e)
	}
	for _, f := range passed {
		f(nil)
	}
	return nil
}

// RoundTrip returns how long the last fence took.
func (c *Client) RoundTrip() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.fences.roundTrip
}
