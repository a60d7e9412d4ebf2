package driver

import (
	"errors"

	"github.com/holdline/holdline/linkd/drivers/driver/silence"
)

// These errors end a connection or fail its opening. A driver may wrap them, and passes on any other error
// of the network.
var (
	// ErrClosed is the result of Conn.Close.
	ErrClosed = errors.New("the link was closed by this node")
	// ErrDenied makes package links delay further logins, so that the switch does not lock the account.
	ErrDenied = errors.New("the switch rejected the login credentials")
	// ErrDeniedWithoutReason accompanies an ErrDenied that may be temporary.
	ErrDeniedWithoutReason = errors.New("the switch rejected the login without a reason")
	// ErrSilent means that the switch has not responded to heartbeats.
	ErrSilent = silence.ErrSilent
	// ErrStalled means that the sink has blocked for Limits.Stall.
	ErrStalled = errors.New("stopped reading the link: its events are not being committed to the Raft log")
	// ErrRefusesWork begins the error of a server that responds but is out of service. Nodes compare its
	// text, so it must not change.
	ErrRefusesWork = errors.New("the server responds but refuses work")
)

// These errors end a request.
var (
	// ErrTimeout means that the request may have reached the switch, and that its result is unknown.
	ErrTimeout = errors.New("the switch did not respond in time")
	// ErrNotSent means that the request was not sent, as when the connection has ended first.
	ErrNotSent = errors.New("the request was not sent")
	// ErrHalted means that the request was not sent, because the link is no longer the active one.
	ErrHalted = errors.New("the link no longer accepts requests")
)

// WasSent reports whether a request may have reached the switch, given the result of Conn.Execute.
// Only a request that was not sent may be tried again.
func WasSent(err error) bool { return err == nil || errors.Is(err, ErrTimeout) }
