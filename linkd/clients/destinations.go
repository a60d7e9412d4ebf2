package clients

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// MayCall returns the refusal if a destination is not among the client's, or nil. An empty one is none.
func (c Client) MayCall(v *fsm.State, sw, destination string) *fsm.Refusal {
	allowed := c.Setup.GetDestinations()
	if len(allowed) == 0 || destination == "" || slices.Contains(allowed, destination) {
		return nil
	}
	// A prefix covers only plain numbers, because a switch may read more than a number from anything else.
	device := v.DeviceID(sw, destination)
	plain := strings.Trim(strings.TrimPrefix(destination, "+"), "0123456789") == ""
	if d, _ := v.Device(sw, device); (plain || d.GetProvisioned()) && Covers(v, sw, allowed, device) {
		return nil
	}
	return &fsm.Refusal{Category: "operation", Value: "privilegeViolationCalledDevice", Text: fmt.Sprintf("the destination is not among the destinations of %s", c.Name)}
}

// HasDestinations reports whether the client's destinations are restricted.
func (c *Conn) HasDestinations() bool { return len(c.client.Setup.GetDestinations()) > 0 }

// allowCall checks where a request sends a call. Only the switch knows that of an Escape.
func (c *Conn) allowCall(r *fsmpb.Request) error {
	if r.Service == fsmpb.Service_ESCAPE && c.HasDestinations() {
		return c.refuseDestination(&fsm.Refusal{Category: "operation", Value: "securityViolation", Text: fmt.Sprintf("%s has destinations, so it may not send Escape", c.client.Name)})
	}
	return c.allowDestination(r.Destination)
}

func (c *Conn) allowDestination(destination string) error {
	return c.refuseDestination(c.client.MayCall(c.View(), c.l.place.Switch, destination))
}

func (c *Conn) refuseDestination(refusal *fsm.Refusal) error {
	if refusal == nil {
		return nil
	}
	c.l.refuse(c, "destinations", refusal.Text)
	return refusal
}
