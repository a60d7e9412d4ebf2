package proposer

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// An entry costs three nodes as much as ten events do, whatever it holds. Entries of events therefore have
// a budget, which a short pause does not renew. Once it is used up, one entry is in flight, and the next
// begins some milliseconds after it did. A request goes at once.
//
// Waiting gathers nothing from senders that await each commit. They show by their silence while an entry is
// in flight, and the next entry then begins as soon as it has as many facts.
const (
	pace     = 4 * time.Millisecond  // from one entry to the next, once it has enough commands
	slowPace = 20 * time.Millisecond // the same for a smaller entry, at most
	enough   = 48                    // commands that outweigh the cost of their entry
	busyPart = 5                     // smaller entries are in flight for a fifth of the time
	unpaced  = 8                     // entries that the full budget allows at once: the copies of a call's events
)

// patient says whether a command can wait for others: a call's event, any relayed event, or tidying up.
func patient(c *fsmpb.Command) bool {
	switch c.GetFact().GetBody().(type) {
	case nil:
		if len(c.GetFact().GetNotes()) > 0 {
			return true
		}
	case *fsmpb.Fact_Call:
		return true
	case *fsmpb.Fact_Agent, *fsmpb.Fact_Feature, *fsmpb.Fact_Private, *fsmpb.Fact_Other:
		return c.GetFact().Verbatim != nil
	}
	return c.GetExpire() != nil || c.GetSessionProgress() != nil
}

// queued wakes Run for a new command, unless an earlier one has done so and both must wait. The caller
// holds mu.
func (p *Proposer) queued(it *item) {
	p.urgent = p.urgent || !it.patient
	p.gathered++
	if it.fact {
		if p.facts == 0 {
			p.firstAt = it.at
		}
		p.facts++
	}
	if p.gathered == 1 || p.gathered == enough || !p.pacing(it.at) {
		p.poke()
	}
}

// pacing reports whether the waiting commands must wait for the budget. The caller holds mu.
func (p *Proposer) pacing(now time.Time) bool {
	complete := p.expected > 1 && p.facts >= p.expected
	return !p.urgent && !complete && now.Before(p.budgetAt)
}

// due reports whether the next entry may begin; Run is woken when it may. If the majority is
// distant, it does not wait for the one before. The caller holds mu.
func (p *Proposer) due(distant bool) bool {
	now := time.Now()
	if !p.pacing(now) {
		return true
	}
	if p.flying > 0 && !distant {
		return false
	}
	left := p.budgetAt.Sub(now)
	if p.gathered >= enough || distant {
		left = min(left, pace-now.Sub(p.began))
	}
	if left > 0 {
		p.timer.Reset(left)
	}
	return left <= 0
}

// begun notes that an entry of n commands is on its way. The caller holds mu.
func (p *Proposer) begun(n int) {
	now := time.Now()
	if alone := n == 1 && p.flying == 0; !alone && !p.urgent { // waiting would have gained a lone command nothing
		gap := min(busyPart*p.flight, slowPace)
		saved := min(max(now.Sub(p.budgetAt), 0), time.Duration(unpaced-1)*gap)
		p.budgetAt = now.Add(gap - saved)
	}
	p.flying++
	p.began = now
	p.expected = 0
	p.urgent = p.waiting() > 0 // more than an entry holds
}

// landed notes how long an entry was in flight. The caller holds mu.
func (p *Proposer) landed(batch []*item, took time.Duration) {
	p.flying--
	p.flight += (min(took, slowPace) - p.flight) / 8
	silent := p.facts == 0 || time.Since(p.firstAt) < took/4 // a sender can see the commit first
	if silent && p.flying == 0 {
		p.expected = countFacts(batch)
	}
}

func countFacts(batch []*item) (n int) {
	for _, it := range batch {
		if it.fact {
			n++
		}
	}
	return n
}

// waiting is how many commands aren't on their way. The caller holds mu.
func (p *Proposer) waiting() int {
	n := len(p.single)
	for _, s := range p.streams {
		n += len(s.items) - s.next
	}
	return n
}
