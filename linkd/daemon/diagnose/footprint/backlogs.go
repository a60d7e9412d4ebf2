package footprint

import (
	"maps"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/webhook"
)

// Backlogs is the live heap of some full backlogs, in bytes.
type Backlogs struct {
	Webhooks uint64
	Archives uint64

	undoubled uint64 // the part of both that process.PaceMemory does not let double
}

func (b Backlogs) total() uint64 { return b.Webhooks + b.Archives }

func (b Backlogs) plus(o Backlogs) Backlogs {
	return Backlogs{b.Webhooks + o.Webhooks, b.Archives + o.Archives, b.undoubled + o.undoubled}
}

// expectedBacklogs counts the receivers that are behind, or the largest receiver if that needs more.
// A backlog fills only while its receiver fails, so the sum of all would overstate a healthy site's need.
func expectedBacklogs(v *fsm.State) (expected Backlogs) {
	byReceiver := make(map[string]Backlogs)
	for _, w := range slices.AppendSeq(slices.Collect(v.Webhooks()), v.Archives()) {
		full := fullBacklog(v, w)
		receiver, _, _ := strings.Cut(w.Name, "@") // it has a queue for each switch
		byReceiver[receiver] = byReceiver[receiver].plus(full)
		if w.Kept.GetEvents() > 0 {
			expected = expected.plus(full)
		}
	}
	for _, receiver := range slices.Sorted(maps.Keys(byReceiver)) {
		if own := byReceiver[receiver]; own.total() > expected.total() {
			expected = own
		}
	}
	return expected
}

// fullBacklog is the heap that one queue adds to its journal.
func fullBacklog(v *fsm.State, w *fsmpb.Webhook) Backlogs {
	j, _ := v.Journal(w.Switch)
	limit := uint64(w.Backlog)
	if w.Archive != nil {
		records := max(uint64(w.Archive.Backlog), recordLimit(v)) - recordLimit(v)
		return Backlogs{
			Archives:  fullRecords(j, records) + limit*(usualAgentChange+changeOverhead),
			undoubled: limit * (usualAgentChange + webhook.EntryOverhead),
		}
	}
	if w.Filter == nil { // the journal's events count for its limit
		limit -= min(limit, journalEvents)
	}
	size := averageSize(j.GetEvents(), usualEvent)
	events := capacity(limit, size)
	return Backlogs{Webhooks: events * (withRoom(size) + eventOverhead), undoubled: events * (size + webhook.EntryOverhead)}
}
