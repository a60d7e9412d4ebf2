package xsp

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"syscall"

	"github.com/holdline/holdline/transport/xsi"
)

// ErrNoResponse is Await's error for a request that it has sent, and no longer waits for.
var ErrNoResponse = errors.New("no response")

// Refused reports whether the server has rejected a request, and would do so however often it were repeated.
func Refused(err error) bool {
	status, ok := errors.AsType[*xsi.StatusError](err)
	if !ok || errors.Is(err, xsi.ErrChannelSetGone) {
		return false
	}
	switch status.Status {
	case http.StatusUnauthorized, http.StatusTooManyRequests:
		return false
	}
	return status.Status >= http.StatusBadRequest && status.Status < http.StatusInternalServerError
}

// Reason describes a Refused error, without its path.
func Reason(refusal error) string {
	status, _ := errors.AsType[*xsi.StatusError](refusal)
	text := http.StatusText(status.Status)
	if status.Info != nil {
		text = status.Info.SummaryEnglish
	}
	return fmt.Sprintf("%d %.120q", status.Status, text)
}

// TooLong reports whether a response was too large to be read.
func TooLong(err error) bool {
	_, syntax := errors.AsType[*xsi.SyntaxError](err)
	return syntax || errors.Is(err, xsi.ErrDocumentTooLarge)
}

// isServerError is false for an overload with Retry-After, which is a limit.
func isServerError(err error) bool {
	status, ok := errors.AsType[*xsi.StatusError](err)
	return ok && status.Status >= http.StatusInternalServerError && status.RetryAfter == 0
}

// OpenError adds the remedy to the error of a connection's first request, which may be nil.
func (c *Conn) OpenError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("open a channel on link %s: %w%s", c.o.Link, c.loginError(err), schemeHint(c.o.Servers[c.o.Self], err))
}

// schemeHint is the remedy for an error that suggests HTTPS at an HTTP port, or the reverse.
func schemeHint(server string, err error) string {
	_, notTLS := errors.AsType[tls.RecordHeaderError](err)
	status, answered := errors.AsType[*xsi.StatusError](err)
	closed := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
	switch secure := strings.HasPrefix(server, "https:"); {
	case secure && (notTLS || closed || errors.Is(err, context.DeadlineExceeded)):
		return ": if the port serves HTTP and not HTTPS, set tls = false or use the HTTPS port"
	case !secure && (closed || answered && status.Status == http.StatusBadRequest && status.Info == nil):
		return ": if the port serves HTTPS, set tls = true"
	}
	return ""
}
