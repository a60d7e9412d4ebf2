package fsm

import (
	"bytes"
	"cmp"
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// operators is who they are, and what they did.
type operators struct{ *txn }

const (
	maxTokens  = 1000
	maxActions = 5000    // the oldest are forgotten
	maxNoted   = 1 << 10 // bytes of each text of an action
	tokenHash  = 32      // bytes
	again      = 100     // an action that is proposed again is looked for among so many
)

// Token finds a token by its name.
func (s *State) Token(name string) (*Token, bool) { return s.tokens.get(name) }

// Tokens yields the tokens by name, those that count no more included.
func (s *State) Tokens() iter.Seq[*Token] { return values(s.tokens.all()) }

// TokenOf finds the token whose secret part has a hash. How long that takes tells nothing of use:
// nobody can choose a hash's first bytes.
func (s *State) TokenOf(hash []byte) (*Token, bool) {
	for t := range s.Tokens() {
		if bytes.Equal(t.Hash, hash) {
			return t, true
		}
	}
	return nil, false
}

// Counts tells whether a token lets anybody in.
func Counts(t *Token, nowMS int64) bool { return !t.Revoked && nowMS < t.EndsMs }

// Action finds what an operator did.
func (s *State) Action(id uint64) (*Action, bool) { return s.actions.get(id) }

// ActionsAfter yields what operators did after the action with an ID.
func (s *State) ActionsAfter(id uint64) iter.Seq[*Action] { return values(s.actions.from(id + 1)) }

// putToken keeps a new token. Those whose time is over make room.
func (t operators) putToken(in *Token) Result {
	switch old, ok := t.tokens.get(in.GetName()); {
	case !goodName(in.GetName()):
		return badName("token", in.GetName())
	case len(in.Hash) != tokenHash || in.Role < fsmpb.Role_READER || in.Role > fsmpb.Role_ADMIN || in.EndsMs <= t.timeMS:
		return refuse("operation", "invalidParameterValue", "token %s needs a hash, a role and an end that is to come", in.Name)
	case ok && bytes.Equal(old.Hash, in.Hash): // proposed again
		return Result{}
	case ok && Counts(old, t.timeMS):
		return refuse("operation", "requestIncompatibleWithObject", "there is a token %s already: revoke it first, or choose another name", in.Name)
	}
	for _, old := range slices.Collect(t.Tokens()) {
		if old.EndsMs <= t.timeMS {
			t.tokens.delete(old.Name)
		}
	}
	if t.tokens.len() >= maxTokens {
		return refuse("operation", "resourceLimitExceeded", "there are %d tokens: no more are kept", maxTokens)
	}
	t.tokens.put(&Token{Name: in.Name, Role: in.Role, Hash: slices.Clone(in.Hash), MadeMs: t.timeMS, EndsMs: in.EndsMs})
	return Result{}
}

func (t operators) revokeToken(name string) Result {
	old, ok := t.tokens.get(name)
	if !ok {
		return refuse("operation", "objectNotKnown", "there is no token %.40q", name)
	}
	t.tokens.edit(old, func(n *Token) { n.Revoked = true })
	return Result{}
}

// note keeps what an operator did, and later how that ended.
func (t operators) note(in *Action) Result {
	if in.GetId() != 0 {
		if old, ok := t.actions.get(in.Id); ok {
			t.actions.edit(old, func(a *Action) { a.Outcome = noted(in.Outcome) })
		}
		return Result{ID: in.Id}
	}
	for id := t.counters.Action; in.GetKey() != 0 && id > 0 && id+again > t.counters.Action; id-- {
		if old, ok := t.actions.get(id); ok && old.Key == in.Key {
			return Result{ID: id}
		}
	}
	t.counters.Action++
	a := &Action{Id: t.counters.Action, TimeMs: t.timeMS, Key: in.GetKey()}
	if in != nil {
		a.TimeMs = cmp.Or(in.TimeMs, a.TimeMs) // of the host's clock: the log's stands still while nobody leads
		a.Who, a.From, a.Node, a.What, a.Outcome = noted(in.Who), noted(in.From), noted(in.Node), noted(in.What), noted(in.Outcome)
	}
	t.actions.put(a)
	if t.level >= levelControl {
		t.trimActions()
	} else if a.Id > maxActions {
		t.actions.delete(a.Id - maxActions)
	}
	return Result{ID: a.Id}
}

// noted is a text as an action keeps it.
func noted(s string) string {
	if len(s) <= maxNoted {
		return s
	}
	cut := maxNoted
	for cut > 0 && s[cut]&0xC0 == 0x80 { // not within a character
		cut--
	}
	return s[:cut]
}
