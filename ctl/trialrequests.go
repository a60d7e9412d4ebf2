package ctl

import (
	"context"
	"strings"

	"github.com/holdline/holdline/transport/api/apipb"
)

// trialRequests only warns of a failure, because the standbys' evidence does not depend on it.
func (c *cmd) trialRequests(ctx context.Context) []*apipb.ServiceUse {
	const warning = "linkctl: warning: the clients' requests may be incomplete: "
	r, err := c.api.ListClients(ctx, &apipb.ListClientsRequest{Local: c.stale})
	switch {
	case err != nil:
		c.warn([]string{warning + err.Error()})
	case len(r.Unreachable) > 0:
		c.warn([]string{warning + "no response from " + strings.Join(r.Unreachable, ", ")})
	}
	return r.GetTrialRequests()
}

func showTrialRequests(s *screen, uses []*apipb.ServiceUse) {
	if len(uses) == 0 {
		return
	}
	s.gap()
	s.table("CLIENT SWITCH REQUEST SENT AFTER-THE-TRIAL", each(uses, func(u *apipb.ServiceUse) []string {
		return []string{u.Client, u.Switch, u.Service, number(u.Sent), afterTrial(u)}
	}))
}

func afterTrial(u *apipb.ServiceUse) string {
	var parts []string
	if u.Rejected > 0 {
		parts = append(parts, number(u.Rejected)+" rejected with "+strings.Join(u.Errors, ", "))
	}
	if u.Altered > 0 && u.Rejected < u.Sent {
		parts = append(parts, number(u.Altered)+" without "+strings.Join(u.Dropped, ", "))
	}
	if len(parts) == 0 {
		return "allowed" // the switch can still refuse it
	}
	return strings.Join(parts, "; ")
}
