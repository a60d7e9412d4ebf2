package appclient

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"
)

// ErrOutcomeUnknown means that the switch may or may not have executed a request. Test for it with
// [errors.Is] before you look for a [Problem]. Repeating the request with the same Key is safe. Check the
// call before you send it with another.
var ErrOutcomeUnknown = errors.New("the outcome is unknown")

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
		if errors.Is(err, errStreamLost) || responded && p.isTemporary() {
			return false
		}
		rejected = rejected || responded
	}
	return rejected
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
