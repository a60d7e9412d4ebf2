package activity

import (
	"cmp"
	"slices"
	"time"
)

// Encoding has the listener's settings that a CSTA client needs.
type Encoding struct {
	Name    string // xml or ber
	Framing string // empty for XML
	// Guessed is true if the client has only waited, as one that uses XML does for its greeting.
	Guessed bool
}

// Mismatch is a client that its listener cannot read.
type Mismatch struct {
	Client   Client
	Listener string
	Needs    Encoding
	at       time.Time
}

// WrongEncoding records that the client needs other settings than its listener has.
func (r Recorder) WrongEncoding(needs Encoding) {
	r.update(func(x *Contact) { x.mismatch = Mismatch{Listener: r.Listener, Needs: needs, at: x.Seen} })
}

// RightEncoding records that a listener has read a message of the client.
func (r Recorder) RightEncoding() {
	r.update(func(x *Contact) { x.mismatch = Mismatch{} })
}

// Mismatches returns the recent ones, by client.
func (r *Register) Mismatches() (all []Mismatch) {
	r.eachContact(func(c Client, x *Contact) {
		if m := x.mismatch; time.Since(m.at) <= Recent {
			m.Client = c
			all = append(all, m)
		}
	})
	slices.SortFunc(all, func(a, b Mismatch) int { return cmp.Compare(a.Client.Name, b.Client.Name) })
	return all
}
