package cstalink

import (
	"errors"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/internal/trace"
	"github.com/holdline/holdline/transport/csta"
	"github.com/holdline/holdline/transport/csta/cstaber"
)

// Filter says what a MonitorStart's filter looks like: switches differ in what
// a bit that is true means, and in what they send without a filter.
type Filter string

// The filters. Each of them asks for every event that Holdline knows; without one none is
// sent.
const (
	FilterFilteredOut Filter = "true_blocks" // true means: not sent (ECMA-269)
	FilterWanted      Filter = "true_passes" // true means: sent
)

// Options of a link. Every field must be set, but for those that say otherwise.
type Options struct {
	Link string // its name, for logs

	Settings
	driver.Limits
	ApplicationID string // of an explicit association

	// Device names a device that the switch knows, for questions while nothing is
	// monitored; empty: none is known. May be nil.
	Device func() string

	Logger hclog.Logger
	Trace  *trace.Source // keeps what is said; nil: nobody does
	// BadFrame, if set, counts what could not be read, by reason.
	BadFrame func(reason string)

	// Relay, if set, lets the link relay messages.
	Relay driver.Relay
	// State is required. Outside a cluster it is driver.EmptyState.
	State driver.State
	// Login is the content of applicationSpecificInfo in StartApplicationSession, as XML.
	Login string
	// BERLogin is sent in the ACSE association, unless it is empty.
	BERLogin cstaber.Login
}

// Errors beside those that every driver has.
var (
	ErrTerminated         = errors.New("the switch ended the application session")
	ErrUnexpectedResponse = errors.New("the switch's response does not match the request")
	errAssociation        = errors.New("the switch did not complete the association in time")
)

// sendEdition is what is sent on an association whose edition nobody fixed yet.
const sendEdition = csta.Ed4
