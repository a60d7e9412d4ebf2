package ctl

import (
	"context"
	"fmt"
	"slices"

	"github.com/holdline/holdline/transport/api/apipb"
)

// judgeOld fills in the health, findings and links of a status from a node of version 0.3,
// which leaves them to linkctl. Such nodes still respond during a rolling upgrade.
func (c *cmd) judgeOld(ctx context.Context, r *apipb.StatusResponse) {
	r.Health = "ok"
	find := func(health, format string, args ...any) {
		r.Findings = append(r.Findings, &apipb.Finding{Health: health, Text: fmt.Sprintf(format, args...)})
		if r.Health == "ok" || health == "unhealthy" {
			r.Health = health
		}
	}
	if !r.Ready {
		find("degraded", "%s is not ready: %s", r.Applied.GetNode(), someOf(r.NotReady, 3))
	}
	for i, m := range r.Members {
		if m.Error != "" {
			find("degraded", "%s is unreachable: %s", m.Id, m.Error)
		}
		for _, o := range r.Members[:i] {
			if m.Hash != "" && o.Hash != "" && m.HashIndex == o.HashIndex && m.Hash != o.Hash {
				find("unhealthy", "state hash mismatch between %s and %s", o.Id, m.Id)
			}
		}
	}
	for _, s := range r.Switches {
		if slices.Contains([]string{"initializing", "enabled", "messagesLost", "overloadImminent", "overloadReached", "overloadRelieved"}, s.Status) {
			find("degraded", "switch %s is %s", s.Name, s.Status)
		} else if s.Status != "normal" {
			find("unhealthy", "switch %s is %s", s.Name, or(s.Status, "without a status"))
		}
	}
	links, err := c.api.Links(ctx, &apipb.LinksRequest{})
	if err != nil {
		find("degraded", "%v", err)
	}
	r.Links = links.GetLinks()
	for _, l := range r.Links {
		if l.State == "down" || l.State == "connecting" {
			find("degraded", "link %s of switch %s on %s is %s", l.Name, l.Switch, l.Node, l.State)
		}
	}
	if r.Leader == "" {
		find("unhealthy", "%s has no leader", r.Applied.GetNode())
		r.Health = "no_leader"
	}
}
