package registrar

import (
	"hash/maphash"
	"slices"
	"sync"
	"time"

	"github.com/emiago/sipgo/sip"
	lru "github.com/hashicorp/golang-lru/v2"
)

const (
	// historyAge is how long a REGISTER is remembered: twice as long as it can be retransmitted
	// (RFC 3261, Timer F). After that a restarted sender may use a lower CSeq.
	historyAge = 64 * time.Second
	// historyDNs and historyPerDN bound the remembered changes; the oldest are dropped.
	historyDNs   = 50_000
	historyPerDN = 2 * maxContacts
)

// history recognises a REGISTER that a newer one has superseded, so that retransmission and
// reordering cannot undo the newer one (RFC 3261, 10.3, step 7).
type history struct {
	seed maphash.Seed
	mu   sync.Mutex
	byDN *lru.Cache[string, []change] // in order of first arrival
}

// change is the effect of one transaction on one binding.
type change struct {
	callID, branch uint64 // hashed
	cseq           uint32
	binding        string // a contact's name; "*": all; empty: none, the REGISTER is a query
	at             time.Time
}

func newHistory() *history {
	byDN, _ := lru.New[string, []change](historyDNs) // fails for sizes below 1 only
	return &history{seed: maphash.MakeSeed(), byDN: byDN}
}

// current records that a REGISTER, or the response to one, concerns a binding. It returns false
// if the binding has since been changed by a higher CSeq of the same Call-ID or, for a
// retransmission, by any later transaction: some PBXs use a new Call-ID for each request.
func (h *history) current(dn, binding string, m sip.Message) bool {
	if m.CallID() == nil || m.CSeq() == nil || m.Via() == nil {
		return true
	}
	c := change{
		callID: maphash.String(h.seed, m.CallID().Value()), branch: maphash.String(h.seed, m.Via().Params.GetOr("branch", "")),
		cseq: m.CSeq().SeqNo, binding: binding, at: time.Now(),
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	changes, _ := h.byDN.Get(dn)
	retransmitted := false
	for _, old := range changes {
		switch {
		case c.at.Sub(old.at) > historyAge:
		case old.callID == c.callID && old.cseq == c.cseq && old.branch == c.branch:
			retransmitted = retransmitted || old.binding == binding
		case old.affects(binding) && (retransmitted || old.callID == c.callID && old.cseq > c.cseq):
			return false
		}
	}
	if !retransmitted {
		changes = slices.DeleteFunc(changes, func(old change) bool { return c.at.Sub(old.at) > historyAge })
		h.byDN.Add(dn, append(changes[max(0, len(changes)+1-historyPerDN):], c))
	}
	return true
}

func (c change) affects(binding string) bool {
	return c.binding != "" && (c.binding == binding || c.binding == "*" || binding == "*" || binding == "")
}
