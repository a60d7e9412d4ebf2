package webhook

import (
	"net/url"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/clients/activity"
)

// Backlogs counts the undelivered events in the queue of each webhook that a node's file has.
func Backlogs(v *fsm.State) map[string]uint64 {
	all := make(map[string]uint64)
	for q := range v.Webhooks() {
		if isConfigured(v, q) {
			all[q.Name] = backlog(v, q.Name)
		}
	}
	return all
}

// noteOutcome records a delivery for the list of clients.
func (s *sender) noteOutcome(failure error) {
	who := activity.Client{Kind: activity.Webhook, Name: s.o.Name, Configured: true}
	host := "" // the rest of the URL may hold a secret
	if u, err := url.Parse(s.o.URL); err == nil {
		host = u.Host
	}
	if failure != nil {
		s.d.Activity.Rejected(who, host, failure.Error())
		return
	}
	s.d.Activity.Served(who, host, "")
}
