package active

import (
	"context"
	"sync"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/internal/clock"
)

// An unwritten request is rejected in the last tenth of its life, within these bounds.
const (
	minExpiryLead = 50 * time.Millisecond
	maxExpiryLead = 500 * time.Millisecond
)

// Term has the requests for one switch during one leader's term. Each is written at most once, to one
// link. One goroutine at a time may use a Term and its links, apart from the one of RefuseExpiring.
type Term struct {
	node   *Node
	sw     string
	number uint64
	// mu guards replaced, deliveries and their fields. It is not held while a mailbox runs.
	mu sync.Mutex
	// replaced is true once a later Term has the same switch and number. This one then no longer knows
	// which requests are unwritten.
	replaced bool
	// deliveries has the term's pending requests, by intent.
	deliveries map[uint64]*delivery
	// proposals are the commands under way.
	proposals sync.WaitGroup
}

// NewTerm starts a term for a switch. A leader that was isolated resumes under the same number, and the new Term
// replaces the earlier one. If a link has already been claimed in the term, the pending requests may have been
// written, so they count as sent.
func NewTerm(ctx context.Context, n *Node, v *fsm.State, sw *fsm.Switch, number uint64) *Term {
	t := &Term{node: n, sw: sw.Name, number: number, deliveries: make(map[uint64]*delivery)}
	if last, ok := n.terms.Swap(sw.Name, t); ok && last.(*Term).number == number {
		t.replace(last.(*Term))
	}
	if claimed, ok := v.Link(sw.Link); !ok || claimed.Term != number {
		return t
	}
	for i := range v.Intents() {
		if t.isToSend(i) {
			t.delivery(i.Id).finish()
			t.reportSent(ctx, i)
		}
	}
	return t
}

// replace keeps an earlier Term from passing requests on, and this one from repeating that Term's attempts.
func (t *Term) replace(earlier *Term) {
	earlier.mu.Lock()
	defer earlier.mu.Unlock()
	earlier.replaced = true
	for intent, d := range earlier.deliveries {
		if d.attempt != nil {
			t.delivery(intent).finish()
		}
	}
}

// isToSend reports whether sending a request is this leader's job.
func (t *Term) isToSend(i *fsm.Intent) bool {
	return i.Switch == t.sw && i.Term == t.number && !i.Waiting
}

// delivery returns an intent's delivery, and starts one if there is none.
func (t *Term) delivery(intent uint64) *delivery {
	d := t.deliveries[intent]
	if d == nil {
		d = &delivery{seen: time.Now()}
		t.deliveries[intent] = d
	}
	return d
}

// takeSecret fetches the part of a request that is not in the Raft log. It can be fetched only once.
func (t *Term) takeSecret(i *fsm.Intent, d *delivery) {
	if d.secret == nil && i.Request.Secret {
		d.secret, _ = t.node.Secrets.Take(i.Session, i.Attachment, i.Ordinal)
	}
}

// propose commits a command in the background.
func (t *Term) propose(ctx context.Context, what string, c *fsmpb.Command) {
	t.proposals.Go(func() { _, _ = t.node.Propose(ctx, what, c) })
}

// reportSent commits that a request may have reached the switch.
func (t *Term) reportSent(ctx context.Context, i *fsm.Intent) {
	sent := &fsmpb.IntentSent{Intent: i.Id, Epoch: i.Epoch}
	t.propose(ctx, "intent sent", &fsmpb.Command{Kind: &fsmpb.Command_IntentSent{IntentSent: sent}})
}

// refuse commits that a request was not sent, and never will be.
func (t *Term) refuse(ctx context.Context, intent uint64, d *delivery, why *refusal) {
	d.finish()
	t.node.Logger.Info("request not sent", "switch", t.sw, "intent", intent, "reason", why)
	resolved := &fsmpb.IntentResolved{Intent: intent, Result: fsmpb.OutcomeResult_NOT_DONE, Category: why.category, Value: why.value}
	t.propose(ctx, "intent resolved", &fsmpb.Command{Kind: &fsmpb.Command_IntentResolved{IntentResolved: resolved}})
}

// RefuseWaiting rejects the requests that have waited RequestWait for an active link.
func (t *Term) RefuseWaiting(ctx context.Context, v *fsm.State) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range v.Intents() {
		if !t.isToSend(i) {
			continue
		}
		if d := t.delivery(i.Id); d.attempt == nil && time.Since(d.seen) >= RequestWait {
			t.refuse(ctx, i.Id, d, errNoLink)
		}
	}
}

// RefuseExpiring rejects each request that is still unwritten just before its deadline, until ctx ends. Only
// this node knows that it was not sent. At the deadline, its outcome would be unknown.
func (t *Term) RefuseExpiring(ctx context.Context) {
	for ctx.Err() == nil {
		life := time.Duration(t.node.Replica.View().Settings().IntentMs) * time.Millisecond
		lead := min(max(life/10, minExpiryLead), maxExpiryLead)
		t.refuseDueBy(ctx, t.node.LogMS()+lead.Milliseconds())
		clock.Sleep(ctx, lead/2)
	}
}

func (t *Term) refuseDueBy(ctx context.Context, logMS int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range t.node.Replica.View().Intents() {
		if !t.isToSend(i) || i.DueMs > logMS {
			continue
		}
		if d := t.delivery(i.Id); d.attempt == nil || d.attempt.takeBack() {
			t.refuse(ctx, i.Id, d, errTooLate)
		}
	}
}

// End follows the end of RefuseExpiring, and waits for the term's commands. In the background, it then passes
// the unwritten requests to the next leader, which could not know that they are unwritten. ctx must outlast the term.
func (t *Term) End(ctx context.Context) {
	t.proposals.Wait()
	t.node.Tasks.Go(func() {
		// Requests of this term can be applied until the next leader's claim.
		_, _ = t.node.Replica.WaitFor(ctx, func(v *fsm.State) bool {
			t.mu.Lock()
			defer t.mu.Unlock()
			if t.replaced {
				return true
			}
			if v.Term() > t.number {
				t.handOn(ctx, v)
			}
			sw, _ := v.Switch(t.sw)
			claimed, ok := v.Link(sw.GetLink())
			return !ok || claimed.Term > t.number
		})
	})
}

func (t *Term) handOn(ctx context.Context, v *fsm.State) {
	for i := range v.Intents() {
		if i.Switch != t.sw || i.Term != t.number {
			continue
		}
		d := t.delivery(i.Id)
		if d.attempt != nil && !d.attempt.takeBack() {
			continue
		}
		d.finish()
		t.takeSecret(i, d)
		var secret *fsmpb.Secret
		if d.secret != nil {
			secret = &fsmpb.Secret{Session: i.Session, Attachment: i.Attachment, Ordinal: i.Ordinal, Value: d.secret}
		}
		pending := &fsmpb.IntentResolved{Intent: i.Id, Result: fsmpb.OutcomeResult_OUTCOME_PENDING, Term: t.number}
		command := &fsmpb.Command{Kind: &fsmpb.Command_IntentResolved{IntentResolved: pending}}
		t.node.Tasks.Go(func() { t.node.HandOn(ctx, command, secret) })
	}
}
