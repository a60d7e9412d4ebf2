package xsisubs

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdline/holdline/transport/xsi"
)

// A server can accept one ID of a user in requests, and name another in events, as Webex Calling does
// for a person's ID. Events are mapped by the ID in them, so the DN then gets no calls. Its
// subscription shows which DN was meant, and status reports the user_id that it needs.

// secondID is the target of events for a subscription that was made under another ID.
type secondID struct{ subscribed, inEvents string }

// CheckTarget compares an event's target with the user that its subscription was made for.
func (t *Table) CheckTarget(e *xsi.SubscriptionEvent, hoteling bool) {
	device, known := t.Device(e.SubscriptionID)
	if !known {
		return
	}
	user := t.users.Accepted(device)
	// The target can also be a DN that is, or has just been, the device's hoteling guest.
	if t.users.Qualified(e.Target()) == user || hoteling && t.users.DN(t.users.Device(e.Target())) != "" {
		t.secondIDs.Delete(device)
		return
	}
	t.secondIDs.Store(device, secondID{user, strings.Clone(e.Target())})
}

// DescribeSecondIDs is driver.Info.Warning.
func (t *Table) DescribeSecondIDs() string {
	var devices []string
	needed := make(map[string]string)
	for key, value := range t.secondIDs.Range {
		device, id := key.(string), value.(secondID)
		if t.state.Wanted(device) && t.users.UserID(device) == id.subscribed && t.users.Device(id.inEvents) != device {
			devices = append(devices, device)
			needed[device] = id.inEvents
		}
	}
	if len(devices) == 0 {
		return ""
	}
	slices.Sort(devices)
	return fmt.Sprintf("no calls are reported for %s, whose events name another user ID: set user_id = %.200q for DN %s", someOf(devices), needed[devices[0]], devices[0])
}
