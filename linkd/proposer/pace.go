package proposer

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// An entry costs three nodes as much as ten events do, whatever it holds. While events arrive
// without a break, they therefore share entries: one entry is in flight, and the next begins a
// few milliseconds after it did. A lone event and a request go at once.
const (
	pace     = 4 * time.Millisecond  // from one entry to the next, at least
	slowPace = 20 * time.Millisecond // at most
	enough   = 24                    // commands that outweigh the cost of their entry
	busyPart = 5                     // smaller entries are in flight for a fifth of the time
	unpaced  = 8                     // entries in a row that go at once: a takeover, a call's copies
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

// queued tells Run of a new command, unless it would have to wait all the same. The caller
// holds mu.
func (p *Proposer) queued(it *item) {
	p.urgent = p.urgent || !it.patient
	p.gathered++
	if !p.pacing() || p.gathered == enough || p.gathered == 1 && p.flying > 0 && p.o.Distant != nil && p.o.Distant() {
		p.poke()
	}
}

// pacing says that what waits goes when the next entry is due. The caller holds mu.
func (p *Proposer) pacing() bool { return p.row >= unpaced && !p.urgent }

// due says whether the next entry may begin; Run is poked when it may. If the majority is
// distant, it does not wait for the one before. The caller holds mu.
func (p *Proposer) due(distant bool) bool {
	if !p.pacing() {
		return true
	}
	if p.flying > 0 && !distant {
		return false
	}
	gap := pace
	if p.gathered < enough && !distant {
		gap = min(max(busyPart*p.flight, pace), slowPace)
	}
	left := gap - time.Since(p.began)
	if left > 0 {
		p.timer.Reset(left)
	}
	return left <= 0
}

// begun notes that an entry of n commands is on its way. The caller holds mu.
func (p *Proposer) begun(n int) {
	if p.pacing() && n == 1 {
		p.row = 0 // waiting gained nothing: the sender awaits each commit
	}
	p.flying++
	p.row++
	p.began, p.gathered = time.Now(), 0
	p.urgent = p.waiting() > 0 // more than an entry holds
}

// landed notes how long an entry was in flight. The caller holds mu.
func (p *Proposer) landed(took time.Duration) {
	p.flying--
	p.flight += (min(took, slowPace) - p.flight) / 8
}

// waiting is how many commands aren't on their way. The caller holds mu.
func (p *Proposer) waiting() int {
	n := len(p.single)
	for _, s := range p.streams {
		n += len(s.items) - s.next
	}
	return n
}
