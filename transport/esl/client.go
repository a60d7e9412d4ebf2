package esl

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// Errors that end a connection.
var (
	ErrClosed   = errors.New("the event socket was closed by this node")
	ErrPassword = errors.New("FreeSWITCH rejected the password: use that of event_socket.conf.xml")
	ErrAddress  = errors.New("FreeSWITCH rejected this node's address: add it to the ACL that apply-inbound-acl names in event_socket.conf.xml, and run reloadacl")
	ErrSilent   = errors.New("FreeSWITCH went silent: a fence did not return for 5 s; another event socket client may have stopped reading")
	ErrBehind   = errors.New("this node has fallen behind FreeSWITCH's events, which may be dropped from here on")
)

// ErrRefused wraps the server's negative response to a command.
var ErrRefused = errors.New("FreeSWITCH refused the command")

// maxPending bounds the commands without a response.
const maxPending = 1 << 13

// Options of a client.
type Options struct {
	Password string
	// WriteTimeout bounds the writing of a command; 0: nothing does.
	WriteTimeout time.Duration
	// Setup replaces Open's context once the password is accepted; nil: it does not. A busy server reads
	// commands slowly, one byte per time slice.
	Setup context.Context
	// Interests are the events to receive. Without any, the client sets no fences.
	Interests []Interest
	// Headers returns those to keep of the next event.
	Headers func() Headers
	// Event receives the selected events and all fences. It must not wait.
	Event func(Event)
	// Heartbeats decides when the open connection has been silent for too long; nil: it ends with ErrSilent.
	Heartbeats Heartbeats
}

// Client is logged in to one server. It is safe for concurrent use.
type Client struct {
	Version string // of the server
	Core    string // its Core-UUID, which changes when it restarts

	o     Options
	conn  net.Conn
	out   chan string
	ctx   context.Context
	end   context.CancelCauseFunc
	tasks sync.WaitGroup

	mu      sync.Mutex
	pending []func(string, error) // of the commands without a response, in order
	fences  fences
	jobs    jobs
}

// Open logs in, subscribes, and returns once a fence has come back. It closes conn if it fails.
func Open(ctx context.Context, conn net.Conn, o Options) (*Client, error) {
	c := &Client{o: o, conn: conn, out: make(chan string, maxPending), fences: fences{prefix: rand.Text()[:10] + "-"}}
	c.ctx, c.end = context.WithCancelCause(context.Background())
	c.jobs = jobs{prefix: c.fences.prefix + "job", waiting: make(map[string]func(string, error))}
	c.fences.judge = &beatCounter{end: c.end}
	greeted := make(chan struct{})
	c.tasks.Go(func() { c.read(greeted) })
	c.tasks.Go(c.write)
	c.tasks.Go(func() {
		<-c.Done()
		_ = conn.Close() // the first error is the reason
	})
	var err error
	select {
	case <-greeted:
		err = c.login(ctx)
	case <-c.Done():
		err = c.Err()
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if err == nil {
		return c, nil
	}
	c.Close()
	select {
	case <-greeted:
	default:
		if !errors.Is(err, ErrAddress) {
			err = fmt.Errorf("read the greeting of FreeSWITCH's event socket, whose usual port is 8021: %w", err)
		}
	}
	return nil, err
}

var findVersion = regexp.MustCompile(`\(Version (\S+)`).FindStringSubmatch

func (c *Client) login(ctx context.Context) error {
	if strings.ContainsAny(c.o.Password, "\r\n\x00") {
		return fmt.Errorf("the password has a line break, which is %w", ErrUnsafe)
	}
	switch r, err := c.Do(ctx, Command{Word{"auth " + c.o.Password, true}}); {
	case err != nil:
		return fmt.Errorf("log in to FreeSWITCH: %w", err)
	case r[0].Err != nil:
		return ErrPassword
	}
	if c.o.Setup != nil {
		ctx = c.o.Setup
	}
	r, err := c.Do(ctx, API("status"), API("global_getvar core_uuid"))
	if err != nil {
		return fmt.Errorf("read FreeSWITCH's status: %w", err)
	}
	if !strings.Contains(r[0].Text, "is ready") && !c.isPaused(ctx) {
		return errors.New("FreeSWITCH is not ready: it is starting or shutting down")
	}
	if m := findVersion(r[0].Text); m != nil {
		c.Version = m[1]
	}
	if c.Core = strings.TrimSpace(r[1].Text); len(c.o.Interests) == 0 {
		return nil
	}
	return c.subscribe(ctx)
}

// isPaused reports whether the server only refuses new calls, as after fsctl pause or during a graceful
// shutdown. The end of a start looks the same, but the socket opens only once all modules are loaded.
func (c *Client) isPaused(ctx context.Context) bool {
	r, err := c.Do(ctx, API("fsctl pause_check"))
	return err == nil && strings.TrimSpace(r[0].Text) == "true"
}

// subscribe selects events by name, and narrows them with filters, which the server joins by "or".
func (c *Client) subscribe(ctx context.Context) error {
	var commands []Command
	names, subclasses := Phrase("event plain"), Phrase("CUSTOM")
	for _, i := range append(slices.Clone(c.o.Interests), Interest{Name: fenceClass}) {
		list, header, values := &names, "Event-Name", []string{i.Name}
		if strings.Contains(i.Name, "::") {
			list, header = &subclasses, "Event-Subclass"
		}
		if *list = Phrase("%s %s", *list, ID(i.Name)); i.Header != "" {
			header, values = i.Header, i.Values
		}
		if i.Name == jobEvent {
			commands = append(commands, c.jobs.filter())
		}
		for _, value := range values {
			if filter := (Command{Phrase("filter %s %s", Name(header), ID(value))}); !slices.Contains(commands, filter) {
				commands = append(commands, filter)
			}
		}
	}
	results, err := c.Do(ctx, append(commands, Command{Phrase("%s %s", names, subclasses)})...)
	for i, r := range results {
		// Without any filter, the client only receives more than it needs.
		if i == len(commands) {
			err = cmp.Or(err, r.Err)
		} else if (r.Err == nil) != (results[0].Err == nil) {
			err = cmp.Or(r.Err, results[0].Err)
		}
	}
	if err == nil {
		err = c.startFences(ctx)
	}
	if err != nil {
		return fmt.Errorf("subscribe to FreeSWITCH's events: %w", err)
	}
	return nil
}

// read delivers responses and events in their order, and at the end fails all that is pending.
func (c *Client) read(greeted chan<- struct{}) {
	in := newReader(c.conn)
	switch m, err := in.read(); {
	case m.contentType == typeRejection: // its body may be cut off
		c.end(ErrAddress)
	case err != nil:
		c.end(err)
	case m.contentType != typeGreeting:
		c.end(errMalformed)
	default:
		close(greeted)
	}
	for c.Err() == nil {
		m, err := in.read()
		if err == nil {
			err = c.take(m)
		}
		if err != nil {
			c.end(fmt.Errorf("the connection to FreeSWITCH is closed: %w", err))
		}
	}
	c.mu.Lock()
	pending, fences := slices.AppendSeq(c.pending, maps.Values(c.jobs.waiting)), slices.Concat(c.fences.outstanding, c.fences.next)
	c.pending, c.fences.outstanding, c.fences.next = nil, nil, nil
	clear(c.jobs.waiting)
	c.mu.Unlock()
	for _, done := range pending {
		done("", c.Err())
	}
	for _, passed := range fences {
		passed(c.Err())
	}
}

func (c *Client) take(m message) error {
	switch m.contentType {
	case typeEvent:
		if len(c.o.Interests) > 0 {
			e := c.o.Headers().Parse(m.body)
			c.takeResult(e, m)
			return c.takeEvent(e)
		}
	case typeReply:
		return c.respond(resultOf(m.replyText))
	case typeResponse:
		return c.respond(m.result(m.body))
	case typeDisconnect:
		return errors.New("the server is shutting down, or has disconnected this client")
	}
	return nil
}

// respond completes the oldest command. Responses have no ID.
func (c *Client) respond(text string, err error) error {
	c.mu.Lock()
	if len(c.pending) == 0 {
		c.mu.Unlock()
		return fmt.Errorf("%w: a response to no command", errMalformed)
	}
	done := c.pending[0]
	c.pending = c.pending[1:]
	if c.fences.id != "" && !c.fences.accepted { // the server is working through the commands before the fence
		c.fences.judge.Progressed(time.Time{})
		c.fences.judge.Awaited()
	}
	c.mu.Unlock()
	done(text, err)
	return nil
}

// result is resultOf for the output that a message's body ends with.
func (m message) result(output []byte) (string, error) {
	if m.cut {
		return "", ErrTooLong
	}
	return resultOf(string(output))
}

// resultOf returns a command's output, or the refusal that it is.
func resultOf(text string) (string, error) {
	if strings.HasPrefix(text, "-ERR") || strings.HasPrefix(text, "-USAGE") {
		return "", fmt.Errorf("%w: %.200s", ErrRefused, strings.TrimSpace(text))
	}
	return text, nil
}

func (c *Client) write() {
	for {
		select {
		case <-c.Done():
			return
		case text := <-c.out:
			if c.o.WriteTimeout > 0 {
				_ = c.conn.SetWriteDeadline(time.Now().Add(c.o.WriteTimeout)) // if it fails, so does the write
			}
			if _, err := io.WriteString(c.conn, text); err != nil {
				c.end(fmt.Errorf("write to FreeSWITCH: %w", err))
			}
		}
	}
}

// Send queues a command without waiting. done runs in the place of the response among the events, or
// when the connection ends, and must not wait. After an error, nothing is sent and done does not run.
func (c *Client) Send(command Command, done func(text string, err error)) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.send(command, done)
}

func (c *Client) send(command Command, done func(string, error)) error {
	if err := command.Err(); err != nil {
		return err
	}
	if len(c.pending) >= maxPending || len(c.out) == cap(c.out) {
		c.end(fmt.Errorf("FreeSWITCH has not responded to %d commands", maxPending))
	}
	if err := c.Err(); err != nil {
		return err
	}
	c.pending = append(c.pending, done)
	c.out <- command.String() + "\n\n"
	return nil
}

// Result is the response to a command. Err is an ErrRefused or an ErrUnsafe.
type Result struct {
	Text string
	Err  error
}

// batch is how many commands Do sends at once. The server writes no events while commands wait.
const batch = 32

// Do sends commands and returns their results. It fails if ctx or the connection ends first.
func (c *Client) Do(ctx context.Context, commands ...Command) (results []Result, err error) {
	for some := range slices.Chunk(commands, batch) {
		responses := make([]chan Result, len(some))
		for i, command := range some {
			responses[i] = make(chan Result, 1)
			if err := c.Send(command, func(text string, err error) { responses[i] <- Result{text, err} }); err != nil {
				responses[i] <- Result{Err: err}
			}
		}
		for _, response := range responses {
			select {
			case r := <-response:
				if r.Err != nil && !errors.Is(r.Err, ErrRefused) && !errors.Is(r.Err, ErrUnsafe) {
					return nil, r.Err
				}
				results = append(results, r)
			case <-ctx.Done():
				return nil, context.Cause(ctx)
			}
		}
	}
	return results, nil
}

// Done is closed when the connection has ended.
func (c *Client) Done() <-chan struct{} { return c.ctx.Done() }

// Err returns why the connection has ended; nil if it has not.
func (c *Client) Err() error { return context.Cause(c.ctx) }

// Close ends the connection, and waits for the client's goroutines. A callback must not call it.
func (c *Client) Close() {
	c.end(ErrClosed)
	c.tasks.Wait()
}
