package daemon

import (
	"context"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/linkd/clients/tokensecret"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/linkd/cluster/group/deadlines"
	"github.com/holdline/holdline/linkd/daemon/diagnose"
	"github.com/holdline/holdline/linkd/operator/provision"
)

// expireDeadlines proposes the expiry of each replicated deadline.
func expireDeadlines(g *group.Group, log hclog.Logger) group.Duty {
	return func(ctx context.Context, _ uint64) error {
		return deadlines.Run(ctx, g.Log(), g.Replica(), g.Replica().NowMS, log.Named("deadlines"))
	}
}

// applyConfiguration carries out the changes that linkctl apply has committed.
func applyConfiguration(g *group.Group, log hclog.Logger) group.Duty {
	return func(ctx context.Context, _ uint64) error {
		return provision.CarryOut(ctx, g.Log(), g.Replica(), log.Named("provision"))
	}
}

// logUnsyncedParties logs the parties that a resync could not reconcile.
func logUnsyncedParties(g *group.Group, log hclog.Logger) group.Duty {
	return func(ctx context.Context, term uint64) error {
		return diagnose.LogUnsyncedParties(ctx, g.Replica(), term, log.Named("resync"))
	}
}

// bindTokens binds the operators' tokens to the cluster secret, so that a rotation invalidates them.
func bindTokens(g *group.Group, secrets tokensecret.Secrets, log hclog.Logger) group.Duty {
	return func(ctx context.Context, _ uint64) error {
		secrets.Bind(ctx, g.Log(), g.Replica().View(), log.Named("api"))
		<-ctx.Done()
		return nil
	}
}
