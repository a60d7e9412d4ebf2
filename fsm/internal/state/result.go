package state

import "fmt"

// Categories of the refusal of a fact.
const (
	// OrdinalSkipped says that facts before this one are missing: Result.ID is the last
	// ordinal that was applied, propose again from the next one.
	OrdinalSkipped = "gap"
	// FactStale says that the fact's epoch is over: nothing more of it counts.
	FactStale = "stale"
)

// Result is what became of one command of an entry.
type Result struct {
	// ID is what the command minted or found: a link epoch, a session or
	// attachment, a monitor, an intent.
	ID uint64
	// Err is nil if the command took effect or was a repetition of one that did.
	Err *Refusal
	// Again tells a repeated fact.
	Again bool
}

// Refusal says why a command changed nothing. Category and Value are those of a
// CSTAErrorCode (ECMA-323); Text is for operators.
type Refusal struct{ Category, Value, Text string }

// Gap tells that commands of the same source before this one are missing:
// Result.ID is the last ordinal that was taken.
func (r *Refusal) Gap() bool { return r.Category == OrdinalSkipped || r.Value == "invalidMsgID" }

func (r *Refusal) Error() string { return r.Category + "/" + r.Value + ": " + r.Text }

// SessionHeld is the value of a refusal that is Held.
const SessionHeld = "sessionHeld"

// Held tells that others hold sessions of a client's name and were asked whether they
// are there. Result.ID is the log index at which they were.
func (r *Refusal) Held() bool { return r.Value == SessionHeld }

func Refuse(category, value, format string, args ...any) Result {
	return Result{Err: &Refusal{Category: category, Value: value, Text: fmt.Sprintf(format, args...)}}
}

func BadName(what, s string) Result {
	return Refuse("operation", "invalidParameterValue", "%s name %.40q: give 1 to %d bytes without NUL", what, s, MaxName)
}
