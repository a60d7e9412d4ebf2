package auth

import (
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// A Right is a value of the setting may in a client block.
type Right string

// A client has these rights unless its block lists others.
const (
	// MayMonitor allows receiving the events and the state of calls, agents and devices.
	MayMonitor Right = "monitor"
	// MayControl allows requests to the switch.
	MayControl Right = "control"
	// MayRoute allows receiving and answering route requests.
	MayRoute Right = "route"
)

// A client has these rights only if its block lists them.
const (
	// MayRecord allows controlling the recording of a call.
	MayRecord Right = "record"
	// MayListen allows joining a call silently, intruding on it, and attaching a media service to it.
	MayListen Right = "listen"
	// MayDelegate allows creating short-lived tokens.
	MayDelegate Right = "delegate"
	// MayArchive allows copying all call records, and makes the cluster keep a backlog for the client.
	MayArchive Right = "archive"
)

// An Object is a device, a call or, with both fields, a connection. The zero value stands for the whole switch.
type Object struct {
	Call   uint64
	Device string
	// Denial is the CSTA error value for a client that may not use the object. The default is
	// privilegeViolationSpecifiedDevice.
	Denial string
}

// May returns the refusal if the client lacks a right for one of the objects, or nil. A refusal without
// a text means that the object does not exist.
func (c Client) May(v *fsm.State, sw string, r Right, objects ...Object) *fsm.Refusal {
	may := c.Setup
	if refusal := c.MayUse(sw); refusal != nil {
		return refusal
	}
	if slices.Contains([]Right{MayRecord, MayListen, MayDelegate, MayArchive}, r) && !slices.Contains(may.GetMay(), string(r)) {
		return &fsm.Refusal{Category: "operation", Value: "securityViolation", Text: fmt.Sprintf("%s may not %s: add that right to its client block", c.Name, r)}
	}
	if may == nil {
		return nil // The listener serves unknown clients.
	}
	if len(may.May) > 0 && !slices.Contains(may.May, string(r)) {
		return &fsm.Refusal{Category: "operation", Value: "securityViolation", Text: fmt.Sprintf("%s may not %s", may.Name, r)}
	}
	if len(may.Dns) == 0 {
		return nil
	}
	for _, o := range objects {
		if refusal := c.reaches(v, sw, o); refusal != nil {
			return refusal
		}
	}
	return nil
}

// reaches returns the refusal if an object lies outside the client's dns, or nil. A call lies within
// them if one of those DNs has a connection in it.
func (c Client) reaches(v *fsm.State, sw string, o Object) *fsm.Refusal {
	own := func(device string) bool { return Covers(v, sw, c.Setup.Dns, device) }
	device := v.DeviceID(sw, o.Device)
	if o.Call != 0 && !own(device) { // a relayed connection has the switch's spelling
		device = v.PartyID(sw, device)
	}
	if device != "" && !own(device) || device == "" && o.Call == 0 {
		what := "a requested number"
		if d, ok := v.Device(sw, device); ok && d.Provisioned { // Any other number may be a caller's, and the text is logged.
			what = device
		}
		denied := &fsm.Refusal{Category: "operation", Value: o.Denial, Text: fmt.Sprintf("%s is not among the DNs of %s", what, c.Name)}
		if denied.Value == "" {
			denied.Value = "privilegeViolationSpecifiedDevice"
		}
		if device == "" {
			denied.Text = fmt.Sprintf("%s is limited to some DNs, but requested all", c.Name)
		}
		return denied
	}
	if o.Call == 0 {
		return nil
	}
	if relayed, ok := v.RelayedCall(o.Call); ok && relayed.Switch == sw {
		if slices.ContainsFunc(relayed.Parts, func(p *fsmpb.RelayedPart) bool {
			return p.State != fsmpb.ConnectionState_NULL && (p.Device == device || device == "" && own(p.Device))
		}) {
			return nil
		}
		o.Call = relayed.Model
	}
	call, ok := v.Call(o.Call)
	if !ok || call.Switch != sw {
		return &fsm.Refusal{Category: "operation", Value: "invalidCallID"}
	}
	for _, p := range call.Connections {
		if p.Device == device || device == "" && own(p.Device) {
			return nil
		}
	}
	if device != "" {
		return &fsm.Refusal{Category: "operation", Value: "invalidConnectionID"}
	}
	return &fsm.Refusal{Category: "operation", Value: "privilegeViolationSpecifiedDevice", Text: fmt.Sprintf("no DN of %s is a party to call %d", c.Name, o.Call)}
}

// Covers reports whether a device is among some DNs, which are written as in a client block.
func Covers(v *fsm.State, sw string, dns []string, device string) bool {
	return slices.ContainsFunc(dns, func(numbers string) bool {
		return setting.HasNumber(numbers, device) || v.DeviceID(sw, numbers) == device
	})
}
