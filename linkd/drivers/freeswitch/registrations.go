package freeswitch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/holdline/holdline/transport/esl"
)

// registrations are the tenant's, by user and Call-ID.
type registrations map[string]map[string]registration

type registration struct {
	ended bool
	event int64     // the number of its last event
	at    time.Time // of that event; zero: it is from a list
}

func (r registrations) put(user, callID string, x registration) {
	if r[user] == nil {
		r[user] = make(map[string]registration)
	}
	r[user][callID] = x
}

func (r registrations) has(user string) bool {
	for _, x := range r[user] {
		if !x.ended {
			return true
		}
	}
	return false
}

// withRecent adds the changes before now that a list may not show yet, and returns r.
func (r registrations) withRecent(known registrations, now time.Time) registrations {
	for user, all := range known {
		for callID, x := range all {
			if x.at.Before(now) && now.Sub(x.at) < listLag && x.event > r[user][callID].event {
				r.put(user, callID, x)
			}
		}
	}
	return r
}

// takeRegistrations replaces the registrations, and reports the DNs that change.
func (p *pbxModel) takeRegistrations(r registrations) {
	users := slices.AppendSeq(slices.Collect(maps.Keys(r)), maps.Keys(p.DialStrings))
	slices.Sort(users)
	p.registrations = r
	for _, user := range slices.Compact(users) {
		if !p.EndpointWaits(user) {
			p.SetEndpoint(user, user, r.has(user))
		}
	}
}

// registered takes the start, renewal or end of a registration.
func (p *pbxModel) registered(e esl.Event) {
	user, callID := cmp.Or(e["from-user"], e["user"]), e["call-id"]
	if cmp.Or(e["from-host"], e["host"]) != p.domain || user == "" || e.Sequence() < p.registrations[user][callID].event {
		return
	}
	was, ended := p.registrations.has(user), e.Name() != "sofia::register"
	p.registrations.put(user, callID, registration{ended: ended, event: e.Sequence(), at: p.Now})
	switch p.concerned = true; {
	case p.registrations.has(user) != was:
		p.SetEndpointSoon(user, !was)
	case ended && was: // no event reports that a phone has replaced its own registration
		p.outdated = true
	}
}
