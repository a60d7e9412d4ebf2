package tokensecret

import (
	"context"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/cluster/proposer"
)

// Secrets returns the fingerprints of the cluster secrets that a node accepts now; the first is the
// one that it presents. A nil Secrets has none.
type Secrets func() []string

func (s Secrets) now() []string {
	if s == nil {
		return nil
	}
	return s()
}

// ForNewToken returns the secrets to which a token is bound when it is created.
func (s Secrets) ForNewToken() []string {
	if all := s.now(); len(all) > 0 {
		return all[:1]
	}
	return nil
}

// Rotated reports whether a token is bound to a secret that this node no longer has. Each node
// decides by its own file, so a rotation takes effect without a leader.
func (s Secrets) Rotated(t *fsm.Token) bool {
	all := s.now()
	return slices.ContainsFunc(t.Secrets, func(secret string) bool { return !slices.Contains(all, secret) })
}

// Bind binds the tokens that have no secret, such as those of an earlier release, to all present
// ones: during a rotation it is unknown under which one they were created. Each new leader runs it.
func (s Secrets) Bind(ctx context.Context, log proposer.Log, v *fsm.State, logger hclog.Logger) {
	all := s.now()
	if len(all) == 0 {
		return
	}
	for t := range v.Tokens() {
		if len(t.Secrets) > 0 || t.Revoked {
			continue
		}
		bind := &fsmpb.PutToken{Token: &fsm.Token{Name: t.Name, Hash: t.Hash, Secrets: all}}
		if _, err := log.Propose(ctx, &fsmpb.Command{Kind: &fsmpb.Command_PutToken{PutToken: bind}}); err != nil && ctx.Err() == nil {
			logger.Warn("cannot bind a token to the cluster secret", "token", t.Name, "error", err)
		}
	}
}
