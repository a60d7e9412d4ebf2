package admin

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/clients/requests"
	"github.com/holdline/holdline/fsm/internal/state"
)

// Operators changes the operators' tokens and the audit log.
type Operators struct {
	*state.Txn
	tokenTable  state.Writer[string, *fsmpb.Token]
	actionTable state.Writer[uint64, *fsmpb.Action]
}

// NewOperators returns the owner of the two tables.
func NewOperators(txn *state.Txn, tokens state.Writer[string, *fsmpb.Token], actions state.Writer[uint64, *fsmpb.Action]) *Operators {
	return &Operators{Txn: txn, tokenTable: tokens, actionTable: actions}
}

const (
	maxTokens       = 1000
	MaxActions      = 5000    // the oldest are dropped
	MaxAuditText    = 1 << 10 // bytes of each text of an action
	tokenHash       = 32      // bytes
	duplicateWindow = 100     // recent actions searched for one that is proposed again
)

// Counts reports whether a token is neither revoked nor expired.
func Counts(t *fsmpb.Token, nowMS int64) bool { return !t.Revoked && nowMS < t.EndsMs }

// PutToken stores a new token and removes expired ones, or binds a token that has no secrets or
// no signing key yet.
func (t *Operators) PutToken(in *fsmpb.Token) state.Result {
	if t.Level >= state.LevelDelegation && in.GetSigningKey() != nil {
		return t.putSigningKey(in)
	}
	var secrets []string
	if t.Level >= state.LevelTokenSecrets {
		secrets = slices.Clone(in.GetSecrets())
	}
	application := t.Level >= state.LevelApplicationRights && in.GetApplication() && in.Role == fsmpb.Role_NOBODY
	hasRole := in.GetRole() >= fsmpb.Role_READER && in.Role <= fsmpb.Role_ADMIN
	switch old, ok := t.Tokens.Get(in.GetName()); {
	case !state.ValidName(in.GetName()):
		return state.BadName("token", in.GetName())
	case ok && len(secrets) > 0 && bytes.Equal(old.Hash, in.Hash):
		if len(old.Secrets) == 0 {
			t.tokenTable.Edit(old, func(n *fsmpb.Token) { n.Secrets = secrets })
		}
		return state.Result{}
	case len(in.Hash) != tokenHash || !hasRole && !application || in.EndsMs <= t.TimeMS:
		return state.Refuse("operation", "invalidParameterValue", "token %s needs a hash, a role and an end that is to come", in.Name)
	case ok && bytes.Equal(old.Hash, in.Hash): // proposed again
		return state.Result{}
	case ok && Counts(old, t.TimeMS):
		return state.Refuse("operation", "requestIncompatibleWithObject", "there is a token %s already: revoke it first, or choose another name", in.Name)
	}
	t.removeExpiredTokens()
	if t.Tokens.Len() >= maxTokens {
		return state.Refuse("operation", "resourceLimitExceeded", "there are %d tokens: no more are kept", maxTokens)
	}
	t.tokenTable.Put(&fsmpb.Token{Name: in.Name, Role: in.Role, Hash: slices.Clone(in.Hash), MadeMs: t.Now().WallMS, EndsMs: in.EndsMs, Secrets: secrets, Application: application})
	return state.Result{}
}

func (t *Operators) RevokeToken(name string) state.Result {
	old, ok := t.Tokens.Get(name)
	if !ok {
		return state.Refuse("operation", "objectNotKnown", "there is no token %.40q", name)
	}
	t.tokenTable.Edit(old, func(n *fsmpb.Token) { n.Revoked = true })
	return state.Result{}
}

// Note adds an action to the audit log, or completes the one with its ID.
func (t *Operators) Note(in *fsmpb.Action) state.Result {
	if in.GetId() != 0 {
		if old, ok := t.Actions.Get(in.Id); ok {
			t.actionTable.Edit(old, func(a *fsmpb.Action) { a.Outcome = truncateAuditText(in.Outcome) })
		}
		return state.Result{ID: in.Id}
	}
	for id := t.Counters.Action; in.GetKey() != 0 && id > 0 && id+duplicateWindow > t.Counters.Action; id-- {
		if old, ok := t.Actions.Get(id); ok && old.Key == in.Key {
			return state.Result{ID: id}
		}
	}
	t.Counters.Action++
	a := &fsmpb.Action{Id: t.Counters.Action, TimeMs: t.Now().WallMS, Key: in.GetKey()}
	if in != nil {
		a.TimeMs = cmp.Or(in.TimeMs, a.TimeMs) // the host's clock: log time stands still without a leader
		a.Who, a.From, a.Node, a.What, a.Outcome = truncateAuditText(in.Who), truncateAuditText(in.From), truncateAuditText(in.Node), truncateAuditText(in.What), truncateAuditText(in.Outcome)
	}
	t.actionTable.Put(a)
	if t.Level >= state.LevelControl {
		t.trimActions()
	} else if a.Id > MaxActions {
		t.actionTable.Delete(a.Id - MaxActions)
	}
	return state.Result{ID: a.Id}
}

// truncateAuditText cuts a text to MaxAuditText bytes.
func truncateAuditText(s string) string {
	if len(s) <= MaxAuditText {
		return s
	}
	cut := MaxAuditText
	for cut > 0 && s[cut]&0xC0 == 0x80 { // not within a character
		cut--
	}
	return s[:cut]
}

// trimActions drops the oldest entry of a full audit log. Clients' entries displace operators' only
// until they fill half of it.
func (t *Operators) trimActions() {
	if t.Actions.Len() <= MaxActions {
		return
	}
	var oldest, oldestOfClient uint64
	clients := 0
	for a := range t.Actions.Values() {
		if oldest = cmp.Or(oldest, a.Id); strings.HasPrefix(a.Who, requests.ClientPrefix) {
			oldestOfClient, clients = cmp.Or(oldestOfClient, a.Id), clients+1
		}
	}
	if clients > MaxActions/2 {
		oldest = oldestOfClient
	}
	t.actionTable.Delete(oldest)
}
