package clients

import (
	"bufio"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// Dialect is a protocol's side of one connection. It decodes the client's messages, and appends its own to
// Conn.Out. The connection's loop calls all methods but Read. They must not block: use Conn.Task instead.
type Dialect interface {
	// Read reads the client's next message. The reader goroutine calls it.
	Read(*bufio.Reader) (message any, err error)
	// Begin sends the first message, if the protocol's server does that.
	Begin()
	// Message handles a message of the client.
	Message(message any)
	// Ping sends a heartbeat. Any message of the client counts as its response.
	Ping()
	// Status sends the switch's system status, as ECMA-269 names it.
	Status(status string)
	// Tell sends an event to some monitors, and returns how many have received it. The slice is valid until
	// it returns.
	Tell(event *fsm.Record, to []Hearer) int
	// Answer sends the response to a request. A request from an earlier connection has only Invoke.
	Answer(r Request, reply *fsmpb.Reply)
	// Refuse rejects a request that has not reached the Raft log.
	Refuse(r Request, why error)
	// Notice sends the end of a monitor, or a routing message.
	Notice(*fsm.Record)
	// Goodbye sends the reason why the connection ends.
	Goodbye(why error)
}

// Request is a client's request that goes into the log.
type Request struct {
	Invoke uint32 // the client's invoke ID
	Name   string // for the node log
	Work   bool   // it goes to the switch
	Asked  any    // the dialect's data for the response

	device    string // of a MonitorStart
	submitted time.Time
}

// Command is how a request goes into the log.
type Command struct {
	Request
	Ask    *fsmpb.ClientCommand // only the body; the session fills in the rest
	secret []byte               // travels beside the log
	Mute   bool                 // no reply follows
	size   int                  // roughly its memory while it is queued, in bytes
}

func (m Command) startsMonitor() bool { return m.Ask.GetStartMonitor() != nil }
