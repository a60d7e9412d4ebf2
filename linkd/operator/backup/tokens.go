package backup

import (
	"bytes"

	"github.com/holdline/holdline/fsm"
)

// Action is what a restore does with a token.
type Action string

// The actions.
const (
	Restore Action = "restore"
	Rebind  Action = "rebind" // restore it under this cluster's secret, which needs a confirmation
	Keep    Action = "keep"   // the cluster has it
	Skip    Action = "skip"
)

// Judge decides on a token in a backup of the cluster with ID origin. note is for the operator.
func (s Cluster) Judge(t *fsm.Token, origin string) (action Action, note string) {
	present, exists := s.State.Token(t.Name)
	inUse, same := exists && s.valid(present), bytes.Equal(present.GetHash(), t.Hash)
	discarded := !exists || !same && present.MadeMs >= t.MadeMs
	switch {
	case same && present.Revoked:
		return Skip, "it was revoked"
	case discarded && origin == s.State.ClusterID(): // a revocation is discarded with its token
		return Skip, "this cluster has replaced or removed it"
	case inUse && same && t.EndsMs <= present.EndsMs:
		return Keep, ""
	case !fsm.Counts(t, s.NowMS) && t.Application && !exists: // it may have been renewed after the backup
		note = "it has expired, and works only after linkctl token renew"
	case !fsm.Counts(t, s.NowMS):
		return Skip, "it has expired"
	case inUse && same:
		note = "the backup has a later expiry"
	case inUse && !present.Application: // it may be the one that is restoring
		return Skip, "an operator's token has its name"
	case !t.Application && s.Secrets.Rotated(t):
		return Skip, "an operator's token cannot move to another cluster secret"
	case inUse:
		note = "the present token of this name stops working"
	}
	if s.Secrets.Rotated(t) {
		return Rebind, note
	}
	return Restore, note
}
