package driver

import (
	"errors"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/secret"
)

// Conn is an open connection to a switch. Until Lead it stands by: it is kept
// alive and knows the switch's status. Callbacks run in the place of the answer
// among what the switch says; they must not wait.
type Conn interface {
	// Lead makes everything that the switch says from here on go to sink; nil: to
	// nobody.
	Lead(sink Sink)
	// Halt stops requests: those that were not written never will be. Facts go on.
	Halt()
	// Resume permits requests again after Halt.
	Resume()

	// Done is closed when the connection is over; Err then says why.
	Done() <-chan struct{}
	Err() error
	// Close ends the connection and waits for its goroutines.
	Close()

	// Status is the switch's status as it was last told (systemStatus, ECMA-269
	// 13.1.3), and Usable whether the switch does its work.
	Status() string
	Usable() bool
	// StatusChanged is closed when the status next changes.
	StatusChanged() <-chan struct{}
	// Redelivers tells whether the switch delivers again, on another connection,
	// what was not committed here. Where it does, no two connections bring copies of
	// one event: there is nothing to keep, and nobody to wait for.
	Redelivers() bool
	// AskStatus asks for the status. passed, if not nil, is called in the place of
	// the answer: what the switch had said before it was asked has been dealt with
	// by then. It is called as well if no answer comes in time.
	AskStatus(passed func())
	// Info returns what operators see.
	Info() Info

	// Watch starts a monitor on a device, unless there is one or one is being
	// started. The fact says what became of it; done follows it, with false if the
	// switch gave no answer. A fact may tell before that that it takes long.
	Watch(device string, done func(answered bool))
	// Unwatch stops the monitor on a device, if there is one. The fact says that
	// it is down; done follows it.
	Unwatch(device string, done func())
	// Watches tells whether there is a monitor on a device.
	Watches(device string) bool
	// Snapshot asks for everything about a device. A DeviceSnapshot fact stands in
	// the place of the answer; done follows it. It gets false if the switch refused,
	// or did not answer in time.
	Snapshot(device string, ask Ask, done func(ok bool))

	// Execute asks the switch for what a client wants. order is called right before
	// the request is written: its error keeps it from being written. An Outcome fact
	// stands in the place of the answer; an answer that comes after the time limit
	// still gives one. done gets nil if the request was written and answered,
	// ErrTimeout if it was written, else why it was not: see Written.
	Execute(intent uint64, order func() (*Order, error), done func(error))

	// Route registers this link as the router of a route point; an empty device is
	// every route point. The fact says what became of it; done follows it, with
	// answered false if the switch gave no answer. aborted is called if the switch
	// ends the registration later.
	Route(device string, done func(up, answered bool), aborted func())
	// Unroute cancels a registration, if there is one.
	Unroute(device string, done func())
}

// Readier is a Conn whose switch wants to be told when this node is up to date: its
// monitors are up and live calls are compared.
type Readier interface {
	// Ready tells it. done gets the error that came of it; it runs like other
	// callbacks.
	Ready(done func(error))
}

// Keeper is implemented by a Conn that receives all events while it stands by, and hands on those
// that the Raft log lacks when it begins to lead.
type Keeper interface {
	// Uncommitted returns when the oldest of those arrived; zero if there is none. It never waits.
	Uncommitted() time.Time
	// Overlapped reports whether the state has an event that this connection received while it stood by.
	// No event can then be missing between the two. It needs fsm.LevelNotes, and never waits.
	Overlapped() bool
}

// Querier is a Conn that relays clients' queries.
type Querier interface {
	// Query is Execute for a request that changes nothing. It waits for requests that do.
	Query(intent uint64, order func() (*Order, error), done func(error))
}

// Sink takes what the switch says.
type Sink interface {
	// Fact takes one fact; it may wait. The calls come one at a time, in the
	// order in which the switch spoke.
	Fact(f *fsmpb.Fact)
	// Last is the ordinal of the last fact taken.
	Last() uint64
	// Settled calls f once: with true when all facts taken so far have taken
	// effect, with false when some of them never will. f must not wait.
	Settled(f func(applied bool))
}

// UnreadSink is a Sink that need not have most events read, as another connection brings them,
// too.
type UnreadSink interface {
	// FactUnread takes an event as the switch wrote it. It says false if it wants the fact.
	// Later it may still have a copy of the text read.
	FactUnread(u Unread) bool
}

// Unread is an event as the switch wrote it.
type Unread struct {
	At     time.Time
	Device string // whose monitor brought it
	Sum    uint32 // of the text, the same on all connections to that switch
	Text   []byte // valid until FactUnread returns
	Reader Reader
}

// Reader makes a fact of the text of an event that was taken unread; nil: it says nothing. It is
// called on any goroutine, but by one at a time.
type Reader interface {
	Read(device string, text []byte) *fsmpb.Fact
}

// Ask is what a snapshot asks for besides calls.
type Ask struct {
	Agents   bool // the device may have agents
	Features bool // do not disturb and forwarding
	// Again says that what was told of its calls lately doesn't count: the snapshot
	// before was of no use, or somebody asks for a new comparison.
	Again bool
	// Continuous says that the device has been resynced before, and has had no gap since.
	Continuous bool
	// Early says that the snapshot must not wait until all monitors have started.
	Early bool
}

// Info is what operators see of a link.
type Info struct {
	Status      string        // systemStatus that the switch last told
	Edition     string        // of the protocol
	Outstanding int           // requests without an answer
	Waiting     int           // requests that wait for their turn
	RTT         time.Duration // smoothed
	Requests    uint64
	Facts       uint64
	Monitors    int
	Unknown     uint64        // events for monitors that are not ours, messages that nobody knows
	Lacks       string        // what the switch doesn't tell though it should, and what to do; empty: nothing
	Silent      time.Duration // the switch was asked, and has said nothing for so long; 0: it answers
}

// DifferentServers begins Info.Lacks if another link of the switch leads to a server that has other
// calls. Nodes compare it: it never changes.
const DifferentServers = "different servers"

// Order is a request of a client's as the switch is to hear it.
type Order struct {
	Request *fsmpb.Request
	// First and Second are Request's connections in the names of this link.
	First, Second *fsmpb.SwitchConn
	// Client names the client of a request to record or listen.
	Client string
	// Secret is what travelled beside the log.
	Secret secret.Secret
	// Calls are this link's IDs for the calls of a relayed request, in the order of Request.Relay.
	Calls []string
	// Askers wait for the response to a relayed request: several, if identical queries were merged.
	Askers []Asker
	// Deadline is when the client's wait ends. The request must not reach the switch later; zero: it may.
	Deadline time.Time
}

// Asker is an intent and the session that it belongs to.
type Asker struct{ Intent, Session uint64 }

// Errors that end a connection or a request. Others wrap what the network said.
var (
	ErrClosed      = errors.New("the link was closed by this node")
	ErrDenied      = errors.New("the switch rejected the login credentials")
	ErrUnexplained = errors.New("the switch rejected the login without a reason") // an ErrDenied that may pass
	ErrTimeout     = errors.New("the switch did not respond in time")
	ErrSilent      = errors.New("the switch went silent: keepalives unanswered")
	ErrStalled     = errors.New("stopped reading the link: its events are not being committed to the Raft log")
	ErrNotWritten  = errors.New("the request was not sent")
	ErrNotNow      = errors.New("the link no longer accepts requests")
)

// ErrRefusesWork begins the error of a connection whose server responds, but does not do its work. Nodes
// compare its text: it never changes.
var ErrRefusesWork = errors.New("the server responds but refuses work")

// Written tells from the error that Execute gave whether the request may have
// reached the switch.
func Written(err error) bool { return err == nil || errors.Is(err, ErrTimeout) }
