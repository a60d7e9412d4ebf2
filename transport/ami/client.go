package ami

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdline/holdline/transport/lib/iolock"
)

// Options of a client.
type Options struct {
	User, Secret string
	// Classes of events that are wanted. An unknown one turns all of them off.
	Classes []string
	// TLS, if set, is spoken on the connection.
	TLS *tls.Config
	// WriteTimeout bounds the writing of an action; 0: nothing does.
	WriteTimeout time.Duration
	// Trace, if set, is told each message but for the login. It must not keep text.
	Trace func(sent bool, text []byte)
}

// Fence is the global variable by which fences are known.
const Fence = "HOLDLINE_FENCE"

// maxRows bounds a list.
const maxRows = 200_000

// Errors that end a connection or an action.
var (
	ErrClosed = errors.New("the connection to Asterisk is closed")
	// ErrRefused is what Asterisk says with Response: Error.
	ErrRefused = errors.New("refused")
	// ErrDenied is what it says of a wrong user or secret, or of an address that the user may not come from.
	// It is an ErrRefused.
	ErrDenied = fmt.Errorf("%w: %s", ErrRefused, denied)
	errRows   = fmt.Errorf("an AMI list has more than %d rows", maxRows)
)

// denied is the answer to a Login that is no one's. An Asterisk that shuts down refuses a Login, too, as it does
// every action.
const denied = "Authentication failed"

// Client is logged in to one Asterisk.
type Client struct {
	// Version is that of the interface, as the greeting has it.
	Version string
	// Started is when the process started, by the local clock; zero: it does not report that.
	Started time.Time

	conn   net.Conn
	reader *Reader
	o      Options
	prefix string // of ActionIDs: all connections see those of an Originate

	count   atomic.Uint64
	writing iolock.Mutex

	mu     sync.Mutex // who waits for what
	asked  map[string]*asked
	fences map[string]func(error)
	over   error
}

// asked is an action without an answer.
type asked struct {
	answer Answer
	done   func(Answer, error)
	// incomplete is the error for a response that was too long, or nil.
	incomplete error
}

// Answer is what came of an action.
type Answer struct {
	Response *Message
	Rows     []*Message // of a list, without the message that completes it
	// Truncated counts the messages of the list that were too long. Such a row has only the headers that fit.
	Truncated int
}

// Open logs in on a connection, and returns once Asterisk has fully booted and a fence came back.
// The connection stays the caller's until then. Events until then are dropped.
func Open(ctx context.Context, conn net.Conn, o Options) (*Client, error) {
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	if o.TLS != nil {
		secure := tls.Client(conn, o.TLS)
		if err := secure.HandshakeContext(ctx); err != nil {
			return nil, fmt.Errorf("TLS handshake with Asterisk: %w", err)
		}
		conn = secure
	}
	c := &Client{
		conn: conn, reader: NewReader(conn), o: o, prefix: strings.ToLower(rand.Text()[:10]) + "-",
		asked: make(map[string]*asked), fences: make(map[string]func(error)),
	}
	if err := c.login(); err != nil {
		if ctx.Err() != nil {
			return nil, fmt.Errorf("%w: %w", err, context.Cause(ctx))
		}
		return nil, err
	}
	if !stop() {
		return nil, context.Cause(ctx)
	}
	if o.Trace != nil {
		c.reader.trace = func(text []byte) { o.Trace(false, text) }
	}
	return c, nil
}

func (c *Client) login() (err error) {
	if c.Version, err = c.reader.greeting(); err != nil {
		return err
	}
	trace := c.o.Trace
	c.o.Trace = nil
	defer func() { c.o.Trace = trace }()
	fail := func(doing string) func(Answer, error) {
		return func(_ Answer, e error) {
			if e != nil {
				err = fmt.Errorf("%s: %w", doing, e)
			}
		}
	}
	if e := c.Ask(NewAction("Login", "Username", c.o.User, "Secret", c.o.Secret, "Events", strings.Join(c.o.Classes, ",")), fail("log in as "+c.o.User)); e != nil {
		return e
	}
	booted, fenced, stamped := false, false, false
	for err == nil && !fenced {
		m, e := c.reader.Read()
		switch {
		case errors.Is(e, ErrTooLong):
			continue
		case e != nil && !booted:
			return fmt.Errorf("wait until Asterisk has fully booted (the user needs read = system): %w", e)
		case e != nil:
			return fmt.Errorf("wait for the VarSet event of a test variable (the user needs write = call and read = dialplan, and VarSet must not be filtered out): %w", e)
		}
		c.take(m, func(m *Message) {
			stamped = stamped || !m.Time().IsZero()
			if m.Event() == "FullyBooted" && !booted {
				booted = true
				c.Started = startOf(m)
				err = c.Fence(func(e error) { fenced = e == nil; fail("set a test variable")(Answer{}, e) })
			}
		})
	}
	if err == nil && !stamped {
		return errors.New("AMI events have no timestamp: set timestampevents = yes in Asterisk's manager.conf")
	}
	return err
}

// startOf returns the start time that a FullyBooted event implies, or zero. After a login, that event has no timestamp.
func startOf(booted *Message) time.Time {
	if booted.Get("Uptime") == "" {
		return time.Time{}
	}
	return time.Now().Add(-time.Duration(booted.Int("Uptime")) * time.Second)
}

// Run reads until the connection is over, and says why. Events, and what came of actions and
// fences, are handed on in the order in which Asterisk wrote them. A response that is too long fails
// its action, and a row is truncated. For any other such message, odd receives the *TooLongError.
func (c *Client) Run(event func(*Message), odd func(error)) error {
	for {
		m, err := c.reader.Read()
		if long, ok := errors.AsType[*TooLongError](err); ok {
			if !c.takeTooLong(long) {
				odd(err)
			}
			continue
		}
		if err != nil {
			c.end(err)
			return err
		}
		c.take(m, event)
	}
}

// takeTooLong gives a message to the action to whose response or list it belongs, and reports whether there is one.
// A row does not fail its list, because it would recur in every reading.
func (c *Client) takeTooLong(long *TooLongError) bool {
	m := long.Part
	c.mu.Lock()
	q := c.asked[m.Get("ActionID")]
	c.mu.Unlock()
	if q == nil || m.Response() == "" && q.answer.Response == nil {
		return false
	}
	if m.Response() != "" {
		q.incomplete = long
	} else {
		q.answer.Truncated++
	}
	c.take(m, func(*Message) {})
	return true
}

// take hands on one message.
func (c *Client) take(m *Message, event func(*Message)) {
	id := m.Get("ActionID")
	c.mu.Lock()
	q := c.asked[id]
	c.mu.Unlock()
	switch {
	case m.Response() != "" && q != nil:
		q.answer.Response = m
		if !strings.EqualFold(m.Get("EventList"), "start") {
			c.answered(id, q, refusal(m))
		}
	case m.Response() != "": // nobody waits for it any more
	case q != nil && q.answer.Response != nil:
		switch {
		case strings.EqualFold(m.Get("EventList"), "Complete"):
			c.answered(id, q, nil)
		case len(q.answer.Rows) >= maxRows:
			c.answered(id, q, errRows)
		default:
			q.answer.Rows = append(q.answer.Rows, m)
		}
	default:
		if value, ok := Tick(m); ok {
			c.mu.Lock()
			passed := c.fences[value]
			delete(c.fences, value)
			c.mu.Unlock()
			if passed != nil {
				defer passed(nil)
			}
		}
		event(m)
	}
}

// Tick tells whether an event is a fence, of whatever connection, and which.
func Tick(m *Message) (value string, ok bool) {
	if m.Event() != "VarSet" || m.Get("Variable") != Fence {
		return "", false
	}
	return m.Get("Value"), true
}

func refusal(m *Message) error {
	switch {
	case !strings.EqualFold(m.Response(), "Error"):
		return nil
	case m.Get("Message") == denied:
		return ErrDenied
	}
	return fmt.Errorf("%w: %s", ErrRefused, m.Get("Message"))
}

func (c *Client) answered(id string, q *asked, err error) {
	c.mu.Lock()
	delete(c.asked, id)
	c.mu.Unlock()
	q.done(q.answer, cmp.Or(err, q.incomplete))
}

// Ask writes an action. done is called by Run in the place of the answer, or once the connection
// is over; its error is ErrRefused if Asterisk refused. If Ask returns an error nothing was
// written, or only a part; then done isn't called.
func (c *Client) Ask(a Action, done func(Answer, error)) error {
	id := c.nextID()
	text, err := a.Append(nil, id)
	if err != nil {
		return err
	}
	c.mu.Lock()
	if err = c.over; err == nil {
		c.asked[id] = &asked{done: done}
	}
	c.mu.Unlock()
	if err != nil {
		return err
	}
	if err := c.write(text); err != nil {
		c.mu.Lock()
		_, waits := c.asked[id]
		delete(c.asked, id)
		c.mu.Unlock()
		if waits { // else done was told that the connection is over
			return fmt.Errorf("write action %s: %w", a.Name, err)
		}
	}
	return nil
}

func (c *Client) nextID() string { return c.prefix + strconv.FormatUint(c.count.Add(1), 36) }

func (c *Client) write(text []byte) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	if c.o.Trace != nil {
		c.o.Trace(true, text)
	}
	if c.o.WriteTimeout > 0 {
		_ = c.conn.SetWriteDeadline(time.Now().Add(c.o.WriteTimeout))
	}
	n, err := c.conn.Write(text)
	if err != nil && n > 0 {
		_ = c.conn.Close() // the next action would complete this one with its own headers
	}
	return err
}

// Fence calls passed in the place of the stream from which on nothing comes that a list, asked
// for before, may have known already. Of passed and errors the same holds as with Ask.
func (c *Client) Fence(passed func(error)) error { return c.TaggedFence("", passed) }

// TaggedFence is Fence with a value that ends in tag, for the other connections to read.
func (c *Client) TaggedFence(tag string, passed func(error)) error {
	value := c.nextID() + tag
	c.mu.Lock()
	c.fences[value] = passed
	c.mu.Unlock()
	forget := func() (waits bool) {
		c.mu.Lock()
		defer c.mu.Unlock()
		_, waits = c.fences[value]
		delete(c.fences, value)
		return waits
	}
	err := c.Ask(NewAction("Setvar", "Variable", Fence, "Value", value), func(_ Answer, err error) {
		if err != nil && forget() {
			passed(err)
		}
	})
	if err != nil && !forget() {
		return nil // passed was told
	}
	return err
}

// end tells all who wait that nothing more comes.
func (c *Client) end(err error) {
	c.mu.Lock()
	c.over = fmt.Errorf("%w: %w", ErrClosed, err)
	all, fences := c.asked, c.fences
	c.asked, c.fences = make(map[string]*asked), make(map[string]func(error))
	c.mu.Unlock()
	for _, q := range all {
		q.done(q.answer, c.over)
	}
	for _, passed := range fences {
		passed(c.over)
	}
}

// Close ends the connection; Run returns.
func (c *Client) Close() error { return c.conn.Close() }
