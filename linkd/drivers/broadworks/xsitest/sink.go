package xsitest

import (
	"strings"
	"sync"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/transport/xsi"
)

// Sink is a driver.Sink that keeps the facts. It needs its connection's event lock.
type Sink struct {
	Facts   []*fsmpb.Fact
	waiting []func(applied bool)
}

// Submit implements driver.Sink.
func (s *Sink) Submit(f *fsmpb.Fact) { s.Facts = append(s.Facts, f) }

// LastOrdinal implements driver.Sink.
func (s *Sink) LastOrdinal() uint64 { return uint64(len(s.Facts)) }

// AfterApplied implements driver.Sink.
func (s *Sink) AfterApplied(f func(applied bool)) { s.waiting = append(s.waiting, f) }

// SubmitRaw implements driver.Sink. It needs every event as a fact.
func (*Sink) SubmitRaw(driver.RawEvent) bool { return false }

// Settle reports the result of all facts so far.
func (s *Sink) Settle(applied bool) {
	for _, f := range s.waiting {
		f(applied)
	}
	s.waiting = nil
}

// Take removes the facts, and returns the Brief of each that has one.
func (s *Sink) Take() string {
	var briefs []string
	for _, f := range s.Facts {
		if b := Brief(f); b != "" {
			briefs = append(briefs, b)
		}
	}
	s.Facts = nil
	return strings.Join(briefs, "; ")
}

// Responses records the acknowledgements of a channel. It is safe for concurrent use.
type Responses struct{ byEvent sync.Map }

// Acknowledge implements sharedset.Acknowledger.
func (r *Responses) Acknowledge(event string, status xsi.ResponseStatus) {
	r.byEvent.Store(event, status)
}

// Last returns the last status of an event, or 0.
func (r *Responses) Last(event string) xsi.ResponseStatus {
	stored, _ := r.byEvent.Load(event)
	status, _ := stored.(xsi.ResponseStatus)
	return status
}
