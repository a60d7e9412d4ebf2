package xsitest

import (
	"strings"

	"github.com/holdline/holdline/transport/xsi"
)

// Domain is that of the users in Call.
const Domain = "pbx.example"

// Call returns a user's part in a call.
func Call(id, tracking string, p xsi.Personality, s xsi.CallState, far string) xsi.Call {
	c := xsi.Call{CallID: id, ExtTrackingID: tracking, Personality: p, State: s, StartTime: 1}
	if strings.HasPrefix(far, "+") {
		c.RemoteParty.Address.URI = "tel:" + far
	} else if far != "" {
		c.RemoteParty.UserID = far + "@" + Domain
	}
	return c
}

// CallEvent returns an event about one call.
func CallEvent(t xsi.EventType, c xsi.Call) *xsi.CallEvent { return &xsi.CallEvent{Type: t, Call: c} }
