package diagnose

import (
	"context"
	"fmt"

	"github.com/holdline/holdline/linkd/cluster/node"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/linkd/operator/status"
	"github.com/holdline/holdline/transport/api/apipb"
)

// Stalemate queries the voters, and returns nil unless too many have outdated data ever to elect a leader.
func (d *Checks) Stalemate(ctx context.Context) *apipb.Finding {
	s := d.Node.Stalemate(ctx)
	if s == nil {
		return nil
	}
	return stalemateFinding(s)
}

func stalemateFinding(s *node.Stalemate) *apipb.Finding {
	remedy := fmt.Sprintf("stop linkd on %s, run linkd recover there, and start it again", s.Newest)
	if len(s.Unreachable) > 0 {
		remedy = fmt.Sprintf("bring back %s, whose data may be newer; only if that is impossible, %s", status.EnumerateFew(s.Unreachable), remedy)
	}
	return finding.NoMajority.New(finding.Unhealthy, "", remedy+"; then run linkd rejoin on the nodes that linkd recover names (docs/guides/backup-restore.md)",
		"no leader can be elected, because the data of %s is outdated, as after a restore from disk images", status.EnumerateFew(s.Outdated))
}
