package auth

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

// A Delegation is the part of its rights that a client with MayDelegate hands to the user of one DN.
// It never adds to the client's present rights.
type Delegation struct {
	DN           string   `json:"dn"`
	May          []string `json:"may"`                    // May lists monitor, control or both.
	Destinations []string `json:"destinations,omitempty"` // Destinations are allowed in addition to all DNs.
}

// delegated is a delegation with the client that has made it.
type delegated struct {
	Delegation
	by Client
}

// OwnerOfToken returns the client that names a token, whatever its addresses and certificates are.
// Its Setup is nil if there is none. file is as for Recognise.
func OwnerOfToken(v *fsm.State, file []*fsm.Client, token string) Client {
	for _, c := range configured(v, file) {
		if slices.Contains(c.Tokens, token) {
			return Client{Identity: "client:" + c.Name, Name: c.Name, Setup: c}
		}
	}
	return Client{}
}

// Delegate returns the client as it is limited by a delegation, or the reason why it may not delegate.
func (c Client) Delegate(v *fsm.State, sw string, d Delegation) (Client, error) {
	if refusal := c.May(v, sw, MayDelegate, Object{Device: d.DN}); refusal != nil {
		return Client{}, fmt.Errorf("%s", refusal.Text)
	}
	if device, _ := v.Device(sw, d.DN); IsPattern(d.DN) || !c.isDN(v, sw, d.DN) || device.GetKind() != fsmpb.DeviceKind_STATION {
		return Client{}, fmt.Errorf("dn %.70q is not an agent's DN: it must be a station that is provisioned, or that the dns of %s lists by number or range", d.DN, c.Name)
	}
	may := slices.DeleteFunc(slices.Clone(d.May), func(r string) bool { return c.May(v, sw, Right(r)) != nil })
	if len(may) == 0 { // an empty list would allow everything
		return Client{}, fmt.Errorf("%s may not %s", c.Name, strings.Join(d.May, " or "))
	}
	c.delegated = &delegated{Delegation: d, by: c}
	c.Name = "the token for DN " + d.DN
	c.Setup = &fsm.Client{Name: c.Name, May: may, Dns: []string{d.DN}, Destinations: c.Setup.Destinations, Groups: c.groups(v, sw)}
	return c, nil
}

// MayCallFor returns the refusal if a destination is neither a DN nor among a delegation's, or nil.
func (c Client) MayCallFor(v *fsm.State, sw string, d Delegation, destination string) *fsm.Refusal {
	id := v.DeviceID(sw, destination)
	if device, _ := v.Device(sw, id); destination == "" || c.isDN(v, sw, id) && device.GetKind() != fsmpb.DeviceKind_TRUNK {
		return nil
	}
	listed := Client{Setup: &fsm.Client{Destinations: d.Destinations}}
	if len(d.Destinations) > 0 && listed.MayCall(v, sw, destination) == nil {
		return nil
	}
	return &fsm.Refusal{Category: "operation", Value: "privilegeViolationCalledDevice", Text: "the destination is neither a DN nor in the token's destinations"}
}

// HasDestination reports whether a number, range or prefix lies within one of the client's destinations.
func (c Client) HasDestination(v *fsm.State, sw, numbers string) bool {
	own := c.Setup.GetDestinations()
	if len(own) == 0 || !IsPattern(numbers) {
		return c.MayCall(v, sw, numbers) == nil
	}
	return Includes(own, numbers)
}
