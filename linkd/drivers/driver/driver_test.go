package driver

import (
	"errors"
	"fmt"
	"testing"
)

// A request may have reached the switch if it was answered, or not in time; what
// was not written can't be obeyed.
func TestWritten(t *testing.T) {
	for err, want := range map[error]bool{
		nil:                                true,
		ErrTimeout:                         true,
		fmt.Errorf("hold: %w", ErrTimeout): true,
		ErrHalted:                          false,
		ErrClosed:                          false,
		errors.Join(ErrNotSent, errors.New("too long")): false,
	} {
		if got := WasSent(err); got != want {
			t.Errorf("Written(%v) = %v, want %v", err, got, want)
		}
	}
}

func TestProtocols(t *testing.T) {
	ps := Protocols{{Name: "csta"}, {Name: "broadworks", LosesCalls: true}}
	for protocol, want := range map[string]string{"": "csta", "csta": "csta", "broadworks": "broadworks", "morse": ""} {
		if p, ok := ps.Find(protocol); p.Name != want || ok != (want != "") {
			t.Errorf("%q: %q, %v", protocol, p.Name, ok)
		}
	}
	if ps.LosesCalls("") || ps.LosesCalls("csta") || !ps.LosesCalls("broadworks") {
		t.Error("a BroadWorks forgets, and no other switch")
	}
}
