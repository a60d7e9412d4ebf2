package cstaface

import (
	"cmp"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/switchsim/host"
	"github.com/holdline/holdline/transport/switchsim/model"
)

// Options say how the switch speaks CSTA XML. The zero value of each field means its default.
type Options struct {
	// Links are the listeners of the CTI ports, one link each. None means that nobody can connect.
	Links []net.Listener
	// Relisten opens the port of a link, from 0, again after a fault that refused connects. Without it such a link accepts
	// and closes at once.
	Relisten func(link int) (net.Listener, error)

	// Edition is the newest edition of ECMA-323 that the switch speaks, 3 to 6. Default 6.
	Edition int
	// ClientFirst makes the switch wait for the client's first message. Otherwise it opens an association with
	// SystemStatus, invoke ID 0000.
	ClientFirst bool
	// NoStatusAfterSession leaves out the SystemStatus that follows the positive answer to StartApplicationSession.
	NoStatusAfterSession bool
	// InvertFilter makes true in a monitor filter mean "send it". Otherwise true means "filtered out" (ECMA-269).
	InvertFilter bool
	// NoLinkage leaves callLinkageData out of events and snapshots.
	NoLinkage bool
	// LateResponses sends the answer to a request after the events that it caused.
	LateResponses bool
	// StatusRequest says what becomes of RequestSystemStatus. Default StatusAnswered.
	StatusRequest StatusRequest
	// Rename says which call IDs the links use; see host.RenameOff and its neighbours.
	Rename host.Rename
	// Numbering says how call IDs are issued, before Rename applies. Default NumberingModel.
	Numbering Numbering

	// MaxAssociations limits the associations of one link; 0 means no limit.
	MaxAssociations int
	// OneRouter refuses a RouteRegister for a route point that another association has registered.
	OneRouter bool
	// Connectors makes each link a stand-in for one of Genesys' CSTA Connectors for BroadWorks: see connector.go.
	Connectors bool
	// MaxMonitors limits the monitors of one association. Default 20000.
	MaxMonitors int
	// MaxDeviceMonitors and MaxTotalMonitors limit the monitors of one device and all monitors, counted over all
	// associations; 0 means no limit.
	MaxDeviceMonitors, MaxTotalMonitors int
	// ExemptLink is a link, from 1, whose monitors those two limits neither count nor refuse; 0 means none.
	ExemptLink int
	// SegmentItems is the number of connections from which on a snapshot is sent in segments. Default 50.
	SegmentItems int
	// SegmentGap is the pause between two segments of a snapshot. Default none.
	SegmentGap time.Duration
	// Keepalive is the silence after which the switch sends SystemStatus; two without an answer end the association.
	// Default 30 s; negative means never.
	Keepalive time.Duration
	// ReplyTimeout is how long a router has for a RouteSelect. Default 2 s.
	ReplyTimeout time.Duration
	// Variety makes copies of an event differ and lag.
	Variety Variety
	// Vendor adds the habits of particular vendors.
	Vendor Vendor
	// Tap, if set, gets each event that a device's monitor is due, before any link sends it. It
	// is written in TapEdition (default 4) with the model's call IDs. Tap must not wait.
	Tap        func(device string, event []byte)
	TapEdition int
	// BeforeRequest, if set, may change the model just before a request is executed. It holds the switch.
	BeforeRequest func(r *host.Request) `json:"-"`

	// Wrap, if set, translates an accepted connection between XML and another encoding.
	Wrap func(net.Conn) net.Conn `json:"-"`
}

// StatusRequest says what a switch does when it is asked for its status.
type StatusRequest string

const (
	// StatusAnswered answers with the status.
	StatusAnswered StatusRequest = "answered"
	// StatusRefused doesn't know the service, and says so.
	StatusRefused StatusRequest = "refused"
	// StatusIgnored doesn't know the service, and says nothing.
	StatusIgnored StatusRequest = "ignored"
)

// SetDefaults fills in what was left out. The error says everything that is wrong with the rest, a line each.
func (o *Options) SetDefaults() error {
	o.Edition, o.MaxMonitors, o.SegmentItems = cmp.Or(o.Edition, 6), cmp.Or(o.MaxMonitors, 20000), cmp.Or(o.SegmentItems, 50)
	o.Keepalive, o.ReplyTimeout = cmp.Or(o.Keepalive, 30*time.Second), cmp.Or(o.ReplyTimeout, 2*time.Second)
	o.StatusRequest, o.Rename = cmp.Or(o.StatusRequest, StatusAnswered), cmp.Or(o.Rename, host.RenameOff)
	o.TapEdition, o.Numbering = cmp.Or(o.TapEdition, 4), cmp.Or(o.Numbering, NumberingModel)
	known := o.StatusRequest == StatusAnswered || o.StatusRequest == StatusRefused || o.StatusRequest == StatusIgnored
	return errors.Join(
		model.BadIf(o.Edition < 3 || o.Edition > 6, "edition is %d, want 3 to 6", o.Edition),
		model.BadIf(o.SegmentItems < 1, "segment items is %d, want 1 or more", o.SegmentItems),
		model.BadIf(!known, "status request is %q, want answered, refused or ignored", o.StatusRequest),
		model.BadIf(!slices.Contains([]string{"", "two_bytes", "four_hex"}, o.Vendor.CallIDs), "call IDs are %q, want two_bytes or four_hex", o.Vendor.CallIDs),
		model.BadIf(!o.Rename.Valid(), "rename is %q, want off, distinct or swapped", o.Rename),
		model.BadIf(o.Numbering != NumberingModel && newNumbers(o.Numbering) == nil, "numbering is %q, want model, counted or lowest", o.Numbering),
	)
}
