package callgraph

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// AddressTo notes that the dialplan handles a channel's call for an extension or its mailbox. It ignores
// a name that is no phone's DN. c may be nil.
func (g *Graph) AddressTo(c *Channel, name string) {
	if !c.InCall() || c.isAway() || !g.RecordsOnlyShown() {
		return
	}
	if dn := g.DN(name); dn != "" && g.Kind(dn) == fsmpb.DeviceKind_STATION {
		c.addressee = Address(dn)
	}
}

// Voicemail reports that a mailbox has answered. The DN that the call was for becomes a former party of
// its record, even if it never rang. CSTA clients get no event.
func (g *Graph) Voicemail(c *Channel) {
	g.proceed(c)
	if c.isAway() {
		return
	}
	if via := g.via(c.Call, c.Device); via != "" && !g.AsReleased() || g.follow(c.Call) {
		g.Emit(&fsmpb.Fact{Body: &fsmpb.Fact_Call{Call: &fsmpb.CallEvent{
			Type: fsmpb.EventType_CALL_INFORMATION, Via: via, Subject: &fsmpb.SwitchConn{Call: c.Call.Name, Device: c.Call.Shown(c.Device)}, Voicemail: true,
		}}})
	}
	if dn := c.addressee; dn != "" && c.Call.Part(dn) == nil && !slices.Contains(c.Call.left, dn) {
		g.supplement(c.Call, fsmpb.EventType_CALL_INFORMATION, dn, detail{})
	}
}

// presumesMailbox reports whether release 0.13 takes the application at a device for a mailbox.
func (g *Graph) presumesMailbox(c *Channel, device string) bool {
	if g.RecordsOnlyShown() {
		return false
	}
	return g.leftToDialplan(c) || g.inDialplan(c) && device == dialplanDevice
}
