package appclient

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// ErrOutcomeUnknown means that the switch may or may not have executed a request. Test for it with
// [errors.Is] before you look for a [Problem]. Repeating the request with the Key of its
// [OutcomeUnknownError] is safe. Check the call before you send it with another.
var ErrOutcomeUnknown = errors.New("the outcome is unknown")

// OutcomeUnknownError is the [ErrOutcomeUnknown] of one request. Find it with [errors.As].
type OutcomeUnknownError struct {
	Key string // the request's idempotency key, also if the client has chosen it
	Err error  // why the outcome is missing
}

// Error returns the reason.
func (e *OutcomeUnknownError) Error() string { return fmt.Sprintf("%v: %v", ErrOutcomeUnknown, e.Err) }

// Unwrap returns ErrOutcomeUnknown and Err.
func (e *OutcomeUnknownError) Unwrap() []error { return []error{ErrOutcomeUnknown, e.Err} }

// Problem is a node's error response. Find it with [errors.As].
type Problem struct {
	Status int `json:"status"` // of HTTP
	// Code is a stable name, such as rejected, call_not_found or unauthorized. It is empty if the
	// response is not Holdline's.
	Code      string `json:"code"`
	Detail    string `json:"detail"`     // for people
	CSTAError string `json:"csta_error"` // the ECMA-323 category and value, such as operation/invalidDestination

	retryAfter time.Duration
}

// Error returns the status and the detail.
func (p *Problem) Error() string { return fmt.Sprintf("status %d: %s", p.Status, p.Detail) }

// The codes of a request that may have been executed.
const (
	codeOutcomeUnknown = "outcome_unknown"
	codeOutcomePending = "outcome_pending"
)

// isTemporary reports whether the same node may accept the request later.
func (p *Problem) isTemporary() bool {
	return p.Status == http.StatusTooManyRequests || p.Status >= http.StatusInternalServerError && p.Code != codeOutcomeUnknown
}

// dependsOnNode reports whether another node may accept the request: this one may not know a new token
// yet, have other clients in its file, or be no app_listener.
func (p *Problem) dependsOnNode() bool {
	return p.Status == http.StatusUnauthorized || p.Status == http.StatusForbidden || p.Code == ""
}

// isFinal reports whether every node would respond with this error.
func isFinal(err error) bool {
	p, ok := errors.AsType[*Problem](err)
	return ok && !p.isTemporary() && !p.dependsOnNode()
}

// roundError has the errors of one attempt on each node.
type roundError []error

func (e roundError) Error() string {
	var texts []string
	for _, err := range e {
		texts = append(texts, err.Error())
	}
	return strings.Join(texts, "; ")
}

func (e roundError) Unwrap() []error { return e }

// isRejection reports whether some nodes have responded, and all of them with a lasting problem.
func (e roundError) isRejection() bool {
	rejected := false
	for _, err := range e {
		p, responded := errors.AsType[*Problem](err)
		if errors.Is(err, errStreamLost) || errors.Is(err, errNoToken) || responded && p.isTemporary() {
			return false
		}
		rejected = rejected || responded
	}
	return rejected
}

// hasStatus reports whether a node has responded with one of some HTTP statuses.
func (e roundError) hasStatus(statuses ...int) bool {
	return slices.ContainsFunc(e, func(err error) bool {
		p, responded := errors.AsType[*Problem](err)
		return responded && slices.Contains(statuses, p.Status)
	})
}

// pause is the least time from this round's start to the next one's. It obeys the shortest Retry-After,
// up to maxPause.
func (e roundError) pause() time.Duration {
	var shortest time.Duration
	for _, err := range e {
		if p, ok := errors.AsType[*Problem](err); ok && (shortest == 0 || p.retryAfter < shortest) {
			shortest = max(p.retryAfter, roundTime)
		}
	}
	return min(max(shortest, roundTime), maxPause)
}
