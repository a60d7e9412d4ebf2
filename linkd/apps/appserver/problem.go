package appserver

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"time"
)

// problem is an error response (RFC 9457).
type problem struct {
	Title     string `json:"title"`
	Status    int    `json:"status"`
	Detail    string `json:"detail"`
	Code      string `json:"code"`
	CSTAError string `json:"csta_error,omitempty"`

	retryAfter time.Duration // if it is more than a second
}

func fail(status int, code, detail string, args ...any) *problem {
	return &problem{Title: http.StatusText(status), Status: status, Code: code, Detail: fmt.Sprintf(detail, args...)}
}

func invalid(detail string, args ...any) *problem {
	return fail(http.StatusBadRequest, "invalid_request", detail, args...)
}

func unavailable(detail string, args ...any) *problem {
	return fail(http.StatusServiceUnavailable, "unavailable", detail, args...)
}

func forbidden(detail string, args ...any) *problem {
	return fail(http.StatusForbidden, "forbidden", detail, args...)
}

func unauthorised(detail string, args ...any) *problem {
	return fail(http.StatusUnauthorized, "unauthorized", detail, args...)
}

// passes reports whether the same request may succeed later.
func (p *problem) passes() bool {
	return p.Status == http.StatusServiceUnavailable || p.Status == http.StatusTooManyRequests
}

func (s *Server) reject(w http.ResponseWriter, p *problem) {
	if p.passes() {
		w.Header().Set("Retry-After", strconv.Itoa(int(p.retryAfter/time.Second)+1))
	}
	if p.Status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	s.respond(w, p.Status, "application/problem+json", encode(p))
}

func encode(body any) []byte {
	b, _ := json.Marshal(body) // the API's types cannot fail
	return append(b, '\n')
}
