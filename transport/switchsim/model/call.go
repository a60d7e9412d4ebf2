package model

import (
	"slices"
	"strconv"
	"time"
)

// State is a local connection state (ECMA-269 6.1.5, spelled as ECMA-323 spells it).
type State string

// The connection states.
const (
	Null      State = "null"
	Initiated State = "initiated"
	Alerting  State = "alerting"
	Connected State = "connected"
	Hold      State = "hold"
	Queued    State = "queued"
	Fail      State = "fail"
)

// CallID is the switch's own name of a call.
type CallID uint64

const firstCallID = 770000

func (id CallID) String() string { return strconv.FormatUint(uint64(id), 10) }

// ParseCallID reads the name of a call, 0 if it can't be one.
func ParseCallID(name string) CallID {
	if n, err := strconv.ParseUint(name, 10, 63); err == nil && name == CallID(n).String() {
		return CallID(n)
	}
	return 0
}

// A Party is one device's part in a call, as an event or the truth tells it.
type Party struct {
	Device string `json:"device"`
	State  State  `json:"state"`
}

// A Connection is one device's part in one call.
type Connection struct {
	Party
	offered   bool // alerting, but it doesn't ring yet
	recording Recording
}

// Data is what somebody attached to a call.
type Data struct {
	Correlator, User []byte // nil = none
	Account          string
}

// Give puts new data in the place of old.
func (d *Data) Give(more Data) {
	if more.Correlator != nil {
		d.Correlator = more.Correlator
	}
	if more.User != nil {
		d.User = more.User
	}
	if more.Account != "" {
		d.Account = more.Account
	}
}

// A Call is at least one connection, or it is over.
type Call struct {
	ID      CallID
	Linkage string // survives renames, hexBinary
	Parties
	Data
	Conns    []*Connection
	ACDQueue string // the queue that distributed the call
	Over     bool

	lastEvent time.Time

	began, version uint64 // sequences of the first and the last change
	controller     string // of a conference, with whom it ends by BroadWorks' rules
	script         bool   // made by the traffic, which goes on acting in it
	hops           int    // diversions so far
	next           *Timer // what the people in a traffic call do next
	purpose        func() // what a consultation is for, once the consulted party answers
}

// Parties are the devices that a call is known by, "" = not known.
type Parties struct {
	Calling         string `json:"calling"`
	Called          string `json:"called"`
	LastRedirection string `json:"last_redirection,omitempty"`
}

// At returns a device's connection in the call, or nil.
func (c *Call) At(device string) *Connection {
	for _, k := range c.Conns {
		if k.Device == device {
			return k
		}
	}
	return nil
}

// State returns a device's state in the call, Null if it isn't in.
func (c *Call) State(device string) State {
	if k := c.At(device); k != nil {
		return k.State
	}
	return Null
}

// Far returns the party that a device talks to: the first other one, or "".
func (c *Call) Far(device string) string {
	for _, k := range c.Conns {
		if k.Device != device {
			return k.Device
		}
	}
	return ""
}

// talking reports whether somebody is in the call who keeps it alive.
func (c *Call) talking() bool {
	return slices.ContainsFunc(c.Conns, func(k *Connection) bool { return k.State == Connected || k.State == Hold })
}

// reachable reports whether the call has a party besides device, and none that is failing.
func (c *Call) reachable(device string) bool {
	for _, k := range c.Conns {
		if k.Device != device && (k.State == Fail || k.State == Initiated) {
			return false
		}
	}
	return c.Far(device) != ""
}

// shares reports whether another device than the given one is in both calls.
func (c *Call) shares(other *Call, device string) bool {
	return slices.ContainsFunc(c.Conns, func(k *Connection) bool { return k.Device != device && other.At(k.Device) != nil })
}
