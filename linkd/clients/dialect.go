package clients

import (
	"bufio"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Dialect is a protocol's side of one connection: it reads the client's messages and
// writes what the client is told, by appending to Conn.Out. All but Read is called by the
// connection's loop, one after the other, and must not block: what takes time is a
// Conn.Task.
type Dialect interface {
	// Read reads the client's next message, apart from the loop.
	Read(*bufio.Reader) (message any, err error)
	// Begin speaks first, if the protocol does.
	Begin()
	// Message handles a message of the client.
	Message(message any)
	// Ping asks the client for a sign of life: any message is one.
	Ping()
	// Status tells the switch's status, in ECMA-269's words.
	Status(status string)
	// Tell tells an event to those of the client's monitors that hear it, and says to how
	// many it was told. The slice is valid until it returns.
	Tell(event *fsm.Record, to []Hearer) int
	// Answer answers a request by what became of it. Of one that the client made on an
	// earlier connection only Invoke is known.
	Answer(r Request, reply *fsmpb.Reply)
	// Refuse answers a request that never got into the log.
	Refuse(r Request, why error)
	// Notice tells what else concerns the client: that one of its monitors ended, and what
	// it is asked or told as a router.
	Notice(*fsm.Record)
	// Goodbye says why the connection ends.
	Goodbye(why error)
}

// Request is a client's request that goes into the log.
type Request struct {
	Invoke uint32 // what the client calls it
	Name   string // for people
	Work   bool   // it asks something of the switch
	Asked  any    // whatever the dialect needs for the answer

	device string    // of a MonitorStart
	asked  time.Time // when it was submitted
}

// Command is how a request goes into the log.
type Command struct {
	Request
	Ask    *fsmpb.ClientCommand // its body: the session knows the rest
	secret []byte               // travels beside the log
	Mute   bool                 // the log gives no answer
	size   int                  // roughly its memory while it is queued, in bytes
}

func (m Command) startsMonitor() bool { return m.Ask.GetStartMonitor() != nil }
