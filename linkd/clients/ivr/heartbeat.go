package ivr

import (
	"crypto/rand"
	"net/http"
	"strings"
	"time"

	"github.com/holdline/holdline/linkd/clients/signon"
)

// An open connection proves only that the IVR's host is up. On a channel with heartbeats, the IVR
// refreshes the sign-on instead of the node. The interval is in the sign-on's name, so that any node
// can take a heartbeat.

const (
	minInterval = time.Second
	maxInterval = 5 * time.Minute
	// missedHeartbeats take a DN out of service.
	missedHeartbeats = 3
	intervalMark     = " every "
)

// heartbeatOf reads the interval at which the IVR promises heartbeats; 0 if it does not.
func heartbeatOf(a *asked) (time.Duration, *Refused) {
	query := a.r.URL.Query()
	for name := range query { // other parameters are ignored, but this mistake would go unnoticed until the IVR hangs
		if name != "heartbeat" && strings.HasPrefix(strings.ToLower(name), "heart") {
			return 0, no(http.StatusBadRequest, "unknown parameter %.20q: write heartbeat", name)
		}
	}
	if !query.Has("heartbeat") {
		return 0, nil
	}
	interval, err := time.ParseDuration(query.Get("heartbeat"))
	if err != nil || interval < minInterval || interval > maxInterval {
		return 0, no(http.StatusBadRequest, "heartbeat is an interval from 1s to 5m, such as heartbeat=5s, not %.20q", query.Get("heartbeat"))
	}
	return interval, nil
}

// channelName makes the name of a new channel's sign-on.
func channelName(interval time.Duration) string {
	if interval == 0 {
		return channels + rand.Text()
	}
	return channels + rand.Text() + intervalMark + interval.String()
}

// intervalOf returns the heartbeat interval in a sign-on's name; 0 if it has none.
func intervalOf(name string) time.Duration {
	_, text, _ := strings.Cut(name, intervalMark)
	if interval, err := time.ParseDuration(text); err == nil && strings.HasPrefix(name, channels) {
		return interval
	}
	return 0
}

// lifeOf is how long a channel's sign-on lasts without a refresh.
func lifeOf(name string) time.Duration {
	if interval := intervalOf(name); interval > 0 {
		return missedHeartbeats * interval
	}
	return life
}

// heartbeat refreshes the sign-on of a DN's channel, which stays at the channel's site.
func (s *Server) heartbeat(w http.ResponseWriter, a *asked) {
	if refused := s.signsOn(a); refused != nil {
		refused.answer(w)
		return
	}
	found := false
	for o := range a.v.SignOns(a.dn) {
		if intervalOf(o.By) > 0 {
			found = true
			s.d.Desk.On(signon.Who{Switch: s.o.Switch, DN: a.dn.Id, By: o.By, From: a.dn.ServiceFrom, Extends: true}, lifeOf(o.By))
		}
	}
	if !found {
		no(http.StatusConflict, "DN %s has no channel with heartbeats: open one with POST /agent/%[1]s?heartbeat=5s", a.dn.Id).answer(w)
		return
	}
	say(w, http.StatusOK, struct {
		OK bool `json:"ok"`
	}{true})
}
