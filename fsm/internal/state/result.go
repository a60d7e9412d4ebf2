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
}

// Refusal explains why a command changed nothing. Category and Value are those of a CSTAErrorCode
// (ECMA-323); Text is for operators.
type Refusal struct{ Category, Value, Text string }

// Gap reports that the command skipped an ordinal. Result.ID is the last one accepted.
func (r *Refusal) Gap() bool { return r.Category == OrdinalSkipped || r.Value == "invalidMsgID" }

func (r *Refusal) Error() string { return r.Category + "/" + r.Value + ": " + r.Text }

// SessionHeld is the value of a refusal that is Held.
const SessionHeld = "sessionHeld"

// Held reports that other connections hold the sessions of a client's identity and are being probed.
// Result.ID is the log index of the probe.
func (r *Refusal) Held() bool { return r.Value == SessionHeld }

func Refuse(category, value, format string, args ...any) Result {
	return Result{Err: &Refusal{Category: category, Value: value, Text: fmt.Sprintf(format, args...)}}
}

func BadName(what, s string) Result {
	return Refuse("operation", "invalidParameterValue", "%s name %.40q: give 1 to %d bytes without NUL", what, s, MaxName)
}
