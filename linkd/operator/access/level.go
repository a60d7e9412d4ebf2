package access

import (
	"context"
	"strings"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/linkd/cluster/group"
	"github.com/holdline/holdline/transport/api"
)

// replayWait is how long a change waits for a restarted node to replay its Raft log.
const replayWait = 2 * time.Second

// checkLevel rejects a change while the state is below fsm.OldestLevel. It permits the removal of a member,
// which lets the level rise, and a backup.
func (g *Guard) checkLevel(ctx context.Context, method string) error {
	if !rights[method].changes || method == "RemoveMember" || method == "Backup" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, min(replayWait, limitWithin(ctx)))
	defer cancel()
	if group.AwaitOldestLevel(ctx, g.o.Replica) == nil {
		return nil
	}
	v := g.o.Replica.View()
	switch outdated := group.Outdated(v); {
	case g.o.Leaderless():
		return api.NotLeader("", "")
	case len(outdated) > 0:
		return api.Refused("the cluster is at feature level %d, and this version needs %d: first upgrade or remove %s", v.Level(), fsm.OldestLevel, strings.Join(outdated, ", "))
	}
	return api.Refused("this node is behind the others: try again shortly, or use another node")
}
