package softswitch

import (
	"errors"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// Refusal is a negative outcome. Category and Value are ECMA-269's error. Reason gives a person the cause
// and the remedy. It enters the Raft log and the node log, so it must have no caller's number, digits or data.
type Refusal struct{ Category, Value, Reason string }

// Refused returns a Refusal.
func Refused(category, value, reason string) *Refusal { return &Refusal{category, value, reason} }

func (e *Refusal) Error() string { return e.Category + "/" + e.Value }

// Because returns the same error with another reason.
func (e *Refusal) Because(reason string) *Refusal { return Refused(e.Category, e.Value, reason) }

// Outcome returns the refusal as a request's result.
func (e *Refusal) Outcome() *fsmpb.Outcome {
	return &fsmpb.Outcome{Result: fsmpb.OutcomeResult_REFUSED, Category: e.Category, Value: e.Value, Reason: strings.ToValidUTF8(e.Reason, "?")}
}

// Refuse makes an error the result if it is a Refusal, and reports whether it is.
func (t *Task) Refuse(err error) bool {
	no, ok := errors.AsType[*Refusal](err)
	if ok {
		t.Result = no.Outcome()
	}
	return ok
}

// Common refusals.
var (
	ErrNoConnection   = Refused("operation", "invalidConnectionID", "the DN is no longer in the call")
	ErrNotSupported   = Refused("operation", "serviceNotSupported", "Holdline does not offer this service on this kind of switch")
	ErrDestination    = Refused("operation", "invalidDestination", "the destination is not a number that the switch can dial")
	ErrUnrouted       = ErrDestination.Because("the phone's dialplan context has no route to the destination")
	ErrIncompatible   = Refused("operation", "requestIncompatibleWithConnection", "the service is not possible during a consultation: complete or cancel that first")
	ErrNoConsultation = ErrIncompatible.Because("the two calls are not one consultation: join or swap calls that the phone has set up with its own keys")
	ErrWrongState     = Refused("stateIncompatibility", "invalidConnectionState", "the service is not possible in the present state of the DN's connection")
)
