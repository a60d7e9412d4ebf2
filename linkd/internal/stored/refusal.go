package stored

import (
	"strings"

	"github.com/holdline/holdline/fsm"
)

// refusals pairs the fixed parts of the state machine's refusals with the text that is shown.
var refusals = strings.NewReplacer(
	"is cut off, and what is changed here would be forgotten: change it where the cluster's majority is, or once the node hears the others again",
	"is partitioned, and changes made on it would be lost: use a node of the majority, or wait until the partition heals",
	"other changes of the configuration are being carried out", "another configuration change is in progress",
	"somebody else began to change the configuration: look what there is now,", "another operator has started a configuration change: review the current configuration",
	"the configuration has changed since you looked: look again", "the configuration changed after the differences were computed: review them and try again",
	"too much changes at once:", "the configuration change is too large:",
	"install the newer release on all nodes first", "upgrade all nodes first",
	"install the newer release there first", "upgrade it first",
	"can't be told apart: give it", "cannot be identified: set",
	"it must lead to one client", "it must identify only one client",
	"already leads to device", "already belongs to device",
	"take it from there first", "remove it there first",
	"is no member", "is not a member",
	"an end that is to come", "an expiry time in the future",
	"no more are kept", "that is the limit",
	"its island is to be node", "island names node",
	"which the cluster doesn't have", "which is not a member",
	"is driven through it", "uses it as its active link",
	"report of an agent:", "set agent state:",
	"report of the agent at", "set agent state at",
	"what the agent at DN", "the agent state at DN",
	` does is the switch's to say: only with service_from = "client" it is the agent's`, ` is controlled by the switch: an agent can set it only with service_from = "client"`,
	"what the island of node", "the island state of node",
	" had is still being taken in", " is still being merged",
	"what node ", "the island state that node ",
	"handed over before is still being taken in", "sent earlier is still being merged",
	"take in the island of node", "merge the island state of node",
	"are there; hand all over again", "arrived; send all of them again",
	"it can't be one", "it is invalid",
	"doesn't wait for its answer", "is not waiting for its response",
	"is not the present one", "was superseded by a newer connection",
	"others hold its sessions, and were asked whether they are there", "other connections hold its sessions and are being probed",
	"only the leader of the present term can tell", "only the current leader may report them",
	"nodes reached:", "report the reachable nodes:",
	"that is done in a log of its own", "an island needs its own Raft log",
	"keyed request:", "request with an idempotency key:",
	"give 1 to ", "use 1 to ",
	"already, and no more are allowed", "clients already, which is the limit",
	"and that needs", "and this request needs level",
	" is over", " has ended",
)

// Refusal returns a copy of r with its text as it is shown to operators, or nil if r is nil.
func Refusal(r *fsm.Refusal) *fsm.Refusal {
	if r == nil {
		return nil
	}
	return &fsm.Refusal{Category: r.Category, Value: r.Value, Text: refusals.Replace(r.Text)}
}
