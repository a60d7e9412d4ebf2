package xsi

import (
	"context"
	"net/http"
	"net/url"
	"strings"
)

// RoutePoint controls the calls that wait at one route point (Xsi-Actions, §3.5.12). It repeats requests
// as User does.
type RoutePoint struct {
	server *server
	calls  string // path
}

// RoutePoint returns the control of a route point's calls.
func (c *Client) RoutePoint(id string) RoutePoint {
	return RoutePoint{&c.server, actionsPath + "/routepoint/" + url.PathEscape(id) + "/calls"}
}

// requestDocuments are written and never read.
var requestDocuments = []Document{
	new(RoutePointDistribute), new(RoutePointBlindTransfer), new(RoutePointPlayBusy), new(RoutePointPlayMusicOnHold),
	new(RoutePointPlayRingBack), new(RoutePointPlaySilence), new(RoutePointPlayTreatment), new(HotelingGuest),
}

// RoutePointQueue lists the calls at a route point.
type RoutePointQueue struct {
	Entries []RoutePointEntry `xsi:"queueEntries>queueEntry!"`
}

// RoutePointDistribute offers a call to an agent. The call stays queued until the agent answers.
type RoutePointDistribute struct {
	AgentID string `xsi:"agentId!"`
}

// RoutePointBlindTransfer sends a call to an address.
type RoutePointBlindTransfer struct {
	Address Address `xsi:"address!"`
}

// RoutePointPlayBusy plays the busy tone.
type RoutePointPlayBusy struct {
	Seconds *int   `xsi:"duration"`
	Pattern string `xsi:"busyPattern!"` // Normal or FastBusy
}

// RoutePointPlayMusicOnHold plays music, and collects the digits that match an MGCP digit map.
type RoutePointPlayMusicOnHold struct {
	Seconds  *int   `xsi:"duration"`
	DigitMap string `xsi:"digitMap"`
}

// RoutePointPlayRingBack plays the ringback tone.
type RoutePointPlayRingBack RoutePointPlayMusicOnHold

// RoutePointPlaySilence plays silence.
type RoutePointPlaySilence RoutePointPlayMusicOnHold

// RoutePointPlayTreatment plays an audio file.
type RoutePointPlayTreatment struct {
	URL      string `xsi:"audioUrlList!>uri!"`
	DigitMap string `xsi:"digitMap"`
}

// Queue lists the calls.
func (p RoutePoint) Queue(ctx context.Context) ([]RoutePointEntry, error) {
	q, err := ask[*RoutePointQueue](ctx, p.server, request{method: http.MethodGet, path: p.calls})
	if err != nil {
		return nil, err
	}
	return q.Entries, nil
}

// Act sends a *RoutePointDistribute, a *RoutePointBlindTransfer or one of the five treatments.
func (p RoutePoint) Act(ctx context.Context, callID string, action Document) error {
	name := strings.Replace(strings.TrimPrefix(rootOf(action), "RoutePoint"), "RingBack", "Ringback", 1)
	return p.server.tell(ctx, request{method: http.MethodPut, path: p.calls + "/" + url.PathEscape(callID) + "/" + name, body: action})
}

// Release ends a queued call (§3.5.12.3).
func (p RoutePoint) Release(ctx context.Context, callID string) error {
	return p.server.tell(ctx, request{method: http.MethodDelete, path: p.calls + "/" + url.PathEscape(callID), setsState: true})
}

// Fail applies the route point's failure policy to a call.
func (p RoutePoint) Fail(ctx context.Context, callID string) error {
	return p.server.tell(ctx, request{method: http.MethodPut, path: p.calls + "/" + url.PathEscape(callID) + "/Fail"})
}

// HotelingGuest associates a user with another user's phone, or ends the association.
type HotelingGuest struct {
	Active *bool  `xsi:"active"`
	Host   string `xsi:"hostUserId"`
	NoHost *Nil   `xsi:"hostUserId"`
}

// Nil is written as an element with xsi:nil, which clears a setting.
type Nil struct{}

func (*Nil) attributes(c *coder) {
	if c.mode == writing {
		c.attribute("xmlns:xs", "http://www.w3.org/2001/XMLSchema-instance")
		c.attribute("xs:nil", "true")
	}
}

// SetHotelingHost moves the user's calls to the phone of a host; "" ends that.
func (u User) SetHotelingHost(ctx context.Context, host string) error {
	guest := &HotelingGuest{Active: new(true), Host: host}
	if host == "" {
		guest = &HotelingGuest{NoHost: new(Nil)}
	}
	return u.server.tell(ctx, request{method: http.MethodPut, path: u.services + rootOf(guest), body: guest, setsState: true})
}
