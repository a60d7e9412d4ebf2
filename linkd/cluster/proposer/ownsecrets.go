package proposer

import (
	"context"
	"maps"
	"time"

	"github.com/hashicorp/raft"
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// A request's secret part, which for a relayed switch is its whole text, is not in the Raft log, and would die with the
// leader. The client's node therefore keeps it until the outcome, and gives it to each new leader. The state alone
// decides which leader may send the request.

const (
	// tidyInterval is how soon a secret is forgotten after its request's outcome.
	tidyInterval = time.Second
	// secretLife applies if the state never shows the request, as when its session has ended first.
	secretLife = time.Minute
)

type ownSecret struct {
	value   []byte
	at      time.Time
	attempt *attempt // nil for a session's request
}

// attempt identifies one command of a keyed request, which has no session.
type attempt struct {
	client, key string
	askedMS     int64
}

// isApplied reports whether a state has taken the attempt, or has an outcome that the attempt cannot replace.
func (a *attempt) isApplied(v *fsm.State) bool {
	o, ok := v.KeyedOutcome(a.client, a.key)
	return ok && (o.AskedMs >= a.askedMS || o.Result != fsmpb.OutcomeResult_OUTCOME_PENDING && !fsm.Retryable(o))
}

// keepLocked keeps the secret of a command, if it has one.
func (p *Proposer) keepLocked(it *item) {
	if it.secret == nil || p.o.View == nil || len(p.own) >= maxSecrets {
		return
	}
	if len(p.own) == 0 {
		p.tidy.Reset(tidyInterval)
	}
	p.own[it.key] = ownSecret{it.secret, it.at, it.attempt}
}

// tendSecrets forgets secrets, and gives the others to each new leader, until ctx ends.
func (p *Proposer) tendSecrets(ctx context.Context) {
	for {
		select {
		case <-p.tidy.C:
			p.pendingSecrets()
		case <-p.elected:
			for !p.giveSecrets(ctx) && ctx.Err() == nil {
				clock.Sleep(ctx, retry)
			}
		case <-ctx.Done():
			return
		}
	}
}

// pendingSecrets forgets the secrets whose requests have an outcome, and returns the others.
func (p *Proposer) pendingSecrets() map[secretKey]ownSecret {
	if p.o.View == nil {
		return nil
	}
	v, pending := p.o.View(), make(map[secretKey]bool)
	for i := range v.Intents() {
		pending[secretKey{i.Session, i.Attachment, i.Ordinal}] = true
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.own, func(key secretKey, s ownSecret) bool {
		isApplied := key.isApplied
		if s.attempt != nil {
			isApplied = s.attempt.isApplied
		}
		return !pending[key] && (isApplied(v) || time.Since(s.at) > secretLife)
	})
	if len(p.own) > 0 {
		p.tidy.Reset(tidyInterval)
	}
	return maps.Clone(p.own)
}

// isApplied reports whether a state has taken the key's command, or never will. This node's state can lag.
func (k secretKey) isApplied(v *fsm.State) bool {
	s, ok := v.Session(k.session)
	return ok && (s.Attachment > k.attachment || s.Attachment == k.attachment && s.LastOrdinal >= k.ordinal)
}

// giveSecrets gives the pending secrets to the leader, if one is known. It reports false if that has failed.
func (p *Proposer) giveSecrets(ctx context.Context) bool {
	leader, _ := p.o.Raft.LeaderWithID()
	if leader == "" {
		return true
	}
	pending, isLocal := p.pendingSecrets(), p.o.Raft.State() == raft.Leader
	proposal, size := new(fsmpb.Proposal), 0
	for key, s := range pending {
		if isLocal {
			p.secrets.Add(key, s.value)
			continue
		}
		proposal.Secrets = append(proposal.Secrets, key.with(s.value))
		if size += len(s.value); size >= p.o.EntryBytes {
			if !p.forwardSecrets(ctx, leader, proposal) {
				return false
			}
			proposal.Secrets, size = nil, 0
		}
	}
	return len(proposal.Secrets) == 0 || p.forwardSecrets(ctx, leader, proposal)
}

// giveTimeout is short, because a request waits about as long for its secret, and the leader may change again.
const giveTimeout = time.Second

func (p *Proposer) forwardSecrets(ctx context.Context, leader raft.ServerAddress, proposal *fsmpb.Proposal) bool {
	data, err := proposal.MarshalVT()
	if err != nil || p.o.Forward == nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, giveTimeout)
	defer cancel()
	_, err = p.o.Forward(ctx, string(leader), data)
	return err == nil
}

func (k secretKey) with(value []byte) *fsmpb.Secret {
	return &fsmpb.Secret{Session: k.session, Attachment: k.attachment, Ordinal: k.ordinal, Value: value}
}
