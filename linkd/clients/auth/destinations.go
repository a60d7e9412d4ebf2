package auth

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/phone"
	"github.com/holdline/holdline/linkd/internal/setting"
)

// NumberToDial returns a destination without its formatting. It must replace the destination before any check,
// so that the switch receives what was checked. Devices and exact entries of destinations keep their punctuation.
// So does any permitted destination whose punctuation may have a meaning for the switch.
func (c Client) NumberToDial(v *fsm.State, sw, destination string) string {
	typed := phone.AsTyped(destination)
	switch {
	case c.isName(v, sw, destination):
		return destination
	case c.isName(v, sw, typed):
		return typed
	case readsPunctuation(v, sw, destination) && c.mayReach(v, sw, typed) == nil:
		return typed
	}
	return phone.PlainNumber(destination)
}

// isName reports whether a destination is a device, or an exact entry of the client's destinations.
func (c Client) isName(v *fsm.State, sw, destination string) bool {
	if _, isDevice := v.Device(sw, destination); isDevice || c.isDN(v, sw, destination) {
		return true
	}
	if c.delegated != nil && listsExactly(c.delegated.Destinations, destination) {
		return true
	}
	return listsExactly(c.Setup.GetDestinations(), destination)
}

// readsPunctuation is true for a CSTA switch, unless the number was pasted with its typography. For that switch
// and BroadWorks, it is also true if a URI has parameters such as ext.
func readsPunctuation(v *fsm.State, name, destination string) bool {
	hasParameters := strings.Contains(destination, ";")
	if !v.Emulates(name) {
		return hasParameters || phone.AsTyped(destination) == destination
	}
	sw, _ := v.Switch(name)
	return hasParameters && sw.GetProtocol() == "broadworks"
}

// CheckNumber returns the refusal if a destination names two numbers, or nil.
func (c Client) CheckNumber(v *fsm.State, sw, destination string) *fsm.Refusal {
	if !phone.IsAmbiguous(destination) || c.isName(v, sw, destination) {
		return nil
	}
	return &fsm.Refusal{Category: "operation", Value: "invalidDestination", Text: "the destination has a slash behind a complete number: send one number"}
}

func listsExactly(entries []string, destination string) bool {
	return slices.Contains(entries, destination) && !IsPattern(destination)
}

// MayCall returns the refusal if a destination is not among the client's, or nil. An empty one is none.
func (c Client) MayCall(v *fsm.State, sw, destination string) *fsm.Refusal {
	allowed := c.Setup.GetDestinations()
	if len(allowed) == 0 || destination == "" || listsExactly(allowed, destination) {
		return nil
	}
	// A prefix covers only plain numbers, because a switch may read more than a number from anything else.
	device := v.DeviceID(sw, destination)
	plain := strings.Trim(strings.TrimPrefix(destination, "+"), "0123456789") == ""
	if d, _ := v.Device(sw, device); (plain || d.GetProvisioned()) && Covers(v, sw, allowed, device) {
		return nil
	}
	return &fsm.Refusal{Category: "operation", Value: "privilegeViolationCalledDevice", Text: fmt.Sprintf("the destination is not in the destinations list of %s", c.Name)}
}

// MayDial returns the refusal if a request makes the switch call a number that is not among the
// client's destinations, or nil. A switch also calls the device that makes a call or joins a queue.
func (c Client) MayDial(v *fsm.State, sw string, r *fsmpb.Request) *fsm.Refusal {
	if r.Service == fsmpb.Service_ESCAPE && len(c.Setup.GetDestinations()) > 0 { // only the switch knows what it calls
		return &fsm.Refusal{Category: "operation", Value: "securityViolation", Text: fmt.Sprintf("%s has a destinations list, so it may not send Escape", c.Name)}
	}
	callsDevice := r.Service == fsmpb.Service_MAKE_CALL || r.Service == fsmpb.Service_SET_AGENT_STATE && !logsOff(r)
	if callsDevice && !c.isDN(v, sw, r.Device) && c.MayCall(v, sw, r.Device) != nil {
		return &fsm.Refusal{Category: "operation", Value: "privilegeViolationCallingDevice", Text: fmt.Sprintf("the device is not in the destinations list of %s: provision it if it is a DN", c.Name)}
	}
	return c.mayReach(v, sw, r.Destination)
}

// mayReach is MayCall, and also applies the client's delegation.
func (c Client) mayReach(v *fsm.State, sw, destination string) *fsm.Refusal {
	if refusal := c.MayCall(v, sw, destination); refusal != nil || c.delegated == nil {
		return refusal
	}
	return c.delegated.by.MayCallFor(v, sw, c.delegated.Delegation, destination)
}

// isDN reports whether an operator has declared a device a DN. A prefix in dns may cover external numbers too.
func (c Client) isDN(v *fsm.State, sw, device string) bool {
	d, _ := v.Device(sw, device)
	return d.GetProvisioned() || slices.ContainsFunc(c.Setup.GetDns(), func(numbers string) bool {
		return !strings.HasSuffix(numbers, "*") && setting.HasNumber(numbers, device) && !IsPattern(device)
	})
}

// IsPattern reports whether an entry of dns or destinations is a range or a prefix.
func IsPattern(numbers string) bool {
	from, to, isRange := strings.Cut(numbers, "-")
	return strings.HasSuffix(numbers, "*") || isRange && len(from) == len(to) && strings.Trim(from+to, "0123456789") == ""
}
