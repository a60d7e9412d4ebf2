package state

import "fmt"

// Categories of the refusal of a fact.
const (
	// OrdinalSkipped means that earlier facts are missing. Result.ID is the last ordinal applied:
	// propose again from the next. The value is part of the protocol between nodes.
	OrdinalSkipped = "gap"
	// FactStale means that the fact's epoch has ended.
	FactStale = "stale"
)

// Result is the outcome of one command.
type Result struct {
	// ID is what the command created or found: an epoch, session, attachment, monitor or intent.
	ID uint64
	// Err is nil if the command took effect, now or when it was first proposed.
	Err *Refusal
	// Again marks a fact that had already been applied.
	Again bool
	// Replaced is the epoch that a claim has ended.
	Replaced uint64
}

// Refusal explains why a command changed nothing. Category and Value are those of a CSTAErrorCode
// (ECMA-323); Text is for operators.
type Refusal struct{ Category, Value, Text string }

func (r *Refusal) Error() string { return r.Category + "/" + r.Value + ": " + r.Text }

// SessionHeld is the value of the refusal of an OpenSession that waits for a probe.
const SessionHeld = "sessionHeld"

func Refuse(category, value, format string, args ...any) Result {
	return Result{Err: &Refusal{Category: category, Value: value, Text: fmt.Sprintf(format, args...)}}
}

func BadName(what, s string) Result {
	return Refuse("operation", "invalidParameterValue", "%s name %.40q: give 1 to %d bytes without NUL", what, s, MaxName)
}
