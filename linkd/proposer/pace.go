package proposer

import (
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// An entry costs three nodes as much as ten events do, whatever it holds. So while the
// log has no break, events go together: one entry is on its way, and the next
// begins a few milliseconds after it did. What comes alone, and what somebody waits for,
// goes at once.
const (
	pace    = 4 * time.Millisecond // from one entry to the next
	unpaced = 8                    // entries in a row that go at once: a takeover, a call's copies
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
	if !p.pacing() || p.flying > 0 && !p.timed && p.o.Distant != nil && p.o.Distant() {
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
	left := pace - time.Since(p.began)
	if left > 0 && !p.timed {
		time.AfterFunc(left, p.poke)
	}
	p.timed = left > 0
	return left <= 0
}

// begun notes that an entry is on its way. The caller holds mu.
func (p *Proposer) begun() {
	p.flying++
	p.timed = false
	p.row++
	p.began = time.Now()
	p.urgent = p.waiting() > 0 // more than an entry holds
}

// waiting is how many commands aren't on their way. The caller holds mu.
func (p *Proposer) waiting() int {
	n := len(p.single)
	for _, s := range p.streams {
		n += len(s.items) - s.next
	}
	return n
}
