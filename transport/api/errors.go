package api

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"connectrpc.com/connect"
)

// What became of a request; errors.Is finds one of them in each *Error.
var (
	// ErrUnreachable: no endpoint answered, or each that did can't at the moment.
	ErrUnreachable = errors.New("no node could answer")
	// ErrNoLeader: nodes answered, none leads, and none knows a leader that does.
	ErrNoLeader = errors.New("no leader")
	// ErrRefused: it could be done and isn't safe.
	ErrRefused = errors.New("refused for safety")
	// ErrInvalid: what was asked makes no sense to the node.
	ErrInvalid = errors.New("invalid request")
	// ErrNotFound: what was asked about isn't there.
	ErrNotFound = errors.New("not found")
	// ErrDenied: the node doesn't know who asks, or he may not do that.
	ErrDenied = errors.New("not permitted")
	// ErrOutcomeUnknown: the node got a change and didn't say what became of it.
	ErrOutcomeUnknown = errors.New("outcome unknown")
	// ErrFailed: the node tried and failed.
	ErrFailed = errors.New("failed")
)

// pingUnanswered is net/http's error for a connection that it has given up. The error has no type.
const pingUnanswered = "http2: client connection lost"

// Attempt is one endpoint's part in a failure.
type Attempt struct {
	Endpoint string // host:port
	Err      error
	secure   bool // over TLS
}

// Reason is Err in few words, without the layers it came through.
func (a Attempt) Reason() string {
	var (
		ce     *connect.Error
		op     *net.OpError
		record tls.RecordHeaderError
		ca     x509.UnknownAuthorityError
		host   x509.HostnameError
	)
	switch {
	case errors.As(a.Err, &record), errors.Is(a.Err, http.ErrSchemeMismatch):
		return "the port uses plain HTTP, not TLS"
	case errors.As(a.Err, &ca):
		return "its certificate is signed by an untrusted CA: specify the CA with --cacert FILE"
	case errors.As(a.Err, &host):
		return "its certificate does not match the host name: " + host.Error()
	case connect.IsWireError(a.Err) && connect.CodeOf(a.Err) == connect.CodeUnimplemented:
		return "not a linkd API port, or an older linkd: " + message(a.Err)
	case connect.IsWireError(a.Err):
		return message(a.Err)
	case errors.Is(a.Err, errOtherKey):
		return errOtherKey.Error()
	case errors.Is(a.Err, context.DeadlineExceeded), errors.Is(a.Err, os.ErrDeadlineExceeded):
		return "no response in time"
	case errors.Is(a.Err, io.EOF), errors.Is(a.Err, io.ErrUnexpectedEOF), errors.Is(a.Err, syscall.EPIPE), errors.Is(a.Err, syscall.ECONNRESET):
		return a.closed()
	case errors.As(a.Err, &op):
		if call, ok := errors.AsType[*os.SyscallError](op.Err); ok {
			return call.Err.Error()
		}
		return op.Err.Error()
	case strings.Contains(a.Err.Error(), pingUnanswered):
		return "it stopped responding: linkd may be frozen, or its host or network down"
	case errors.As(a.Err, &ce) && strings.HasPrefix(ce.Message(), "http2: "):
		return a.closed() + " (" + ce.Message() + ")"
	case errors.As(a.Err, &ce):
		return ce.Message()
	}
	return a.Err.Error()
}

// closed is all that a client sees of a node that wants TLS, or a certificate
// (TLS 1.3 refuses a client only after its handshake).
func (a Attempt) closed() string {
	if a.secure {
		return "it closed the connection; it may require a client certificate"
	}
	return "it closed the connection: linkd may have exited, or it requires TLS with a token (LINKCTL_TOKEN) or a CA certificate"
}

func message(err error) string {
	var ce *connect.Error
	if errors.As(err, &ce) && ce.Message() != "" {
		return ce.Message()
	}
	return connect.CodeOf(err).String()
}

// Error says what couldn't be done, what each endpoint said, and what to do.
type Error struct {
	Op       string    // what was being done
	Kind     error     // one of the errors above
	Attempts []Attempt // in the order they were made; the last one decided
	advice   string    // replaces the advice for Kind
}

// Error names the endpoints in the order they were asked.
func (e *Error) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %v", e.Op, e.Kind)
	for i, a := range e.Attempts {
		sep := "; "
		if i == 0 {
			sep = ": "
		}
		if !e.isLocalRejection() {
			sep += a.Endpoint + ": "
		}
		b.WriteString(sep + a.Reason())
	}
	if next := e.next(); next != "" {
		b.WriteString(". " + next)
	}
	return b.String()
}

// isLocalRejection reports whether the node on this host has rejected the request for its content, which
// has nothing to do with the path of its socket.
func (e *Error) isLocalRejection() bool {
	rejected := slices.Contains([]error{ErrRefused, ErrNotFound, ErrInvalid}, e.Kind)
	return rejected && len(e.Attempts) == 1 && filepath.IsAbs(e.Attempts[0].Endpoint)
}

func (e *Error) next() string {
	if e.advice != "" {
		return e.advice
	}
	if n := len(e.Attempts); e.Kind == ErrUnreachable && n > 0 {
		switch last := e.Attempts[n-1]; {
		case errors.Is(last.Err, os.ErrPermission):
			return "Run linkctl as the user that runs linkd (for example with sudo), or use a token from linkctl token create"
		case errors.Is(last.Err, errOtherKey):
			return ""
		}
	}
	switch e.Kind {
	case ErrUnreachable:
		return "Check that linkd is running and that the endpoints name its API port (" + DefaultPort + " by default)"
	case ErrNoLeader:
		return "Changes and consistent reads need a leader, which needs a quorum: start the missing nodes, or read one node's local state with --stale"
	case ErrOutcomeUnknown:
		return "Check the current state before you repeat the request"
	}
	return ""
}

// Unwrap gives the kind and the last attempt's error.
func (e *Error) Unwrap() []error {
	errs := []error{e.Kind}
	if n := len(e.Attempts); n > 0 {
		errs = append(errs, e.Attempts[n-1].Err)
	}
	return errs
}

// verdict sums up a round in which no endpoint settled the request.
func (e *Error) verdict() error {
	for _, a := range e.Attempts {
		if _, ok := leaderOf(a.Err); ok {
			return ErrNoLeader
		}
	}
	return ErrUnreachable
}

// kindOf sorts a node's answer that settled the request.
func kindOf(c connect.Code, change bool) error {
	switch c {
	case connect.CodeInvalidArgument, connect.CodeOutOfRange:
		return ErrInvalid
	case connect.CodeNotFound:
		return ErrNotFound
	case connect.CodeFailedPrecondition:
		return ErrRefused
	case connect.CodeUnauthenticated, connect.CodePermissionDenied:
		return ErrDenied
	case connect.CodeDeadlineExceeded, connect.CodeCanceled:
		if change {
			return ErrOutcomeUnknown
		}
	}
	return ErrFailed
}
