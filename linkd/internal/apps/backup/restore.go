package backup

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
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

// Split divides a part into commands that fit into Raft log entries of some size, in their order.
func Split(part *fsmpb.Restore, entryBytes int) ([]*fsmpb.Command, error) {
	const batchBytes = 64 << 10 // so that a batch delays no event for long
	room := min(entryBytes/2, batchBytes)
	var all []*fsmpb.Restore
	if part.LastCallId != 0 || len(part.Archives) > 0 {
		all = append(all, &fsmpb.Restore{LastCallId: part.LastCallId, Switch: part.Switch, Archives: part.Archives})
	}
	for _, calls := range slices.Backward(batches(part.Calls, room)) {
		all = append(all, &fsmpb.Restore{Switch: part.Switch, Calls: calls})
	}
	if part.Coverage != nil {
		all = append(all, &fsmpb.Restore{Switch: part.Switch, Coverage: part.Coverage})
	}
	for _, tokens := range batches(part.Tokens, room) {
		all = append(all, &fsmpb.Restore{Tokens: tokens})
	}
	var commands []*fsmpb.Command
	for _, r := range all {
		c := &fsmpb.Command{Kind: &fsmpb.Command_Restore{Restore: r}}
		if size := c.SizeVT(); size > entryBytes {
			return nil, fmt.Errorf("a call record needs %d bytes: raise limits.entry_bytes in the nodes' files", size)
		}
		commands = append(commands, c)
	}
	return commands, nil
}

// batches cuts a list into pieces of at most room bytes, or of one item.
func batches[M proto.Message](items []M, room int) (all [][]M) {
	used := 0
	for _, item := range items {
		size := proto.Size(item)
		if len(all) == 0 || used+size > room {
			all, used = append(all, nil), 0
		}
		all[len(all)-1] = append(all[len(all)-1], item)
		used += size
	}
	return all
}
