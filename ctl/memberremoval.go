package ctl

import (
	"context"
	"fmt"

	"github.com/holdline/holdline/ctl/internal/english"
	"github.com/holdline/holdline/transport/api/apipb"
)

// confirmRemoval warns of a removal that leaves no voter to spare. It asks only on a terminal, so that scripts continue.
func confirmRemoval(ctx context.Context, c *cmd) error {
	r, err := c.api.Status(ctx, &apipb.StatusRequest{})
	if err != nil {
		return err
	}
	id := c.Args().First()
	warning := removalWarning(r, id)
	if warning == "" {
		return nil
	}
	fmt.Fprintf(c.std.Err, "linkctl: warning: %s\n", clean(warning))
	if !c.isAttended() || c.Bool("yes") || c.Bool("force") {
		return nil
	}
	return c.ask("Remove " + clean(id) + "?")
}

// removalWarning is empty if the cluster would still survive the loss of a voter. It also warns if the rest seem
// to be no quorum: a voter may only have been late with its status, and then the leader does not refuse.
func removalWarning(r *apipb.StatusResponse, id string) string {
	var voters, working, spares int
	removesVoter := false
	for _, m := range r.Members {
		switch follows := m.Error == "" && m.Leader == r.Leader; {
		case m.Id == id:
			removesVoter = m.Voter
		case m.Voter && follows:
			voters++
			working++
		case m.Voter:
			voters++
		case follows && !m.Edge:
			spares++
		}
	}
	if !removesVoter || r.Leader == id {
		return ""
	}
	if spares > 0 { // one of them gets the vote
		voters++
		working++
	}
	if 2*(working-1) > voters {
		return ""
	}
	return fmt.Sprintf("without %s, the cluster has %s, and the loss of any one stops all service; add another node first (docs/guides/operations.md)", id, english.Plural(working, "working voter"))
}
