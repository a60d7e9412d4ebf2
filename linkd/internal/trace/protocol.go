package trace

import "github.com/holdline/holdline/fsm"

// Protocol says how to read what was kept of the connections that speak it.
type Protocol struct {
	// Cut takes the first message off octets that were kept together, and gives the number
	// by which its answer is known; 0: it has none. Nil: what was kept is one message.
	Cut func(octets []byte) (message []byte, number uint32, rest []byte)
	// Read finds what a message says. What can't be read has a name and no fields.
	Read func(message []byte) Message
	// Event writes an event of the feed as a client was told it; nil: it wasn't. Of links it
	// isn't asked. Nil itself: events are kept as they were written.
	Event func(r *fsm.Record, t Told, edition uint32) (message []byte)
}

// Message is what one message says.
type Message struct {
	Name   string // as the protocol has it
	Answer bool   // to a request of the other side's
	Fields []Field
}

// Field is one value of a message.
type Field struct {
	Name  string // as the protocol has it, behind the names of what it stands in
	Label string // before the value where a message is one line; empty: it isn't in the line
	Kind  Kind
	Value string
}

// Kind says what a value is, and so how it is shown. What nobody knows is Text.
type Kind uint8

// The kinds.
const (
	Text    Kind = iota // whatever somebody wrote: hidden
	Plain               // known to be harmless
	Device              // a device or a number: hidden if it is none of ours
	Call                // a call's name: harmless
	Part                // what a device's part in a call is called, where calls have other names
	Monitor             // what this connection calls a device's monitor: harmless
	Ref                 // what else only this connection calls so: harmless
	Digits              // dialled or sent: hidden
	Data                // what rides on calls: hidden
	Secret              // never shown
)

// Messages calls fn with each message that was kept together.
func (p *Protocol) Messages(octets []byte, fn func(message []byte, number uint32)) {
	if p.Cut == nil {
		fn(octets, 0)
		return
	}
	for len(octets) > 0 {
		var (
			message []byte
			number  uint32
		)
		message, number, octets = p.Cut(octets)
		fn(message, number)
	}
}
