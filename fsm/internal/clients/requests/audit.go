package requests

import (
	"fmt"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/state"
)

// ClientPrefix begins the name in a client's entry of the audit log.
const ClientPrefix = "client "

// audit adds a request to record or listen to the audit log, and returns the action's ID or 0.
func (t *Intents) audit(s *fsmpb.Session, r *fsmpb.Request) uint64 {
	if t.Level < state.LevelControl || !r.Audited {
		return 0
	}
	name := r.Relay.GetName()
	if name == "" {
		name = strings.ToLower(strings.ReplaceAll(r.Service.String(), "_", " "))
	}
	what := fmt.Sprintf("%s: switch %s, call %d at %s", name, s.Switch, r.First.GetCall(), r.First.GetDevice())
	if r.Destination != "" {
		what += ", joined by " + strings.TrimSpace(r.Destination+" "+r.Option)
	}
	return t.auditLog.Note(&fsmpb.Action{Who: ClientPrefix + s.Identity, From: s.Peer, Node: s.Node, What: what}).ID
}

// auditOutcome completes an intent's entry in the audit log.
func (t *Intents) auditOutcome(i *fsmpb.Intent, result fsmpb.OutcomeResult, value string) {
	outcome := "refused: " + value
	switch result {
	case fsmpb.OutcomeResult_DONE:
		outcome = "done"
	case fsmpb.OutcomeResult_OUTCOME_UNKNOWN:
		outcome = "unknown"
	}
	t.auditLog.Note(&fsmpb.Action{Id: i.Action, Outcome: outcome})
}
