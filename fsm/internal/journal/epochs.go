package journal

import (
	"slices"

	"github.com/holdline/holdline/fsm/fsmpb"
)

// An epoch names one history of a journal's numbers. Readers hold it in their cursors, and events in their IDs.

// recoveryStep is how far a live call's sequence jumps in a recovery.
const recoveryStep = 1_000_000

// skipSequences skips the sequence numbers that the lost nodes may have sent to receivers.
func (t *Journals) skipSequences() {
	for _, c := range slices.Collect(t.CallRecords.Values()) {
		if c.Sequence > 0 {
			t.tables.CallRecords.Edit(c, func(c *fsmpb.CallRecord) { c.Sequence += recoveryStep })
		}
	}
	for _, j := range slices.Collect(t.JoinedCalls.Values()) {
		if j.Record.Sequence > 0 {
			t.tables.JoinedCalls.Edit(j, func(j *fsmpb.JoinedCall) { j.Record.Sequence += recoveryStep })
		}
	}
}

// restart begins a new epoch of each journal, because another history may have used the same numbers.
func (t *Journals) restart() {
	for _, j := range slices.Collect(t.Journals.Values()) {
		t.tables.Journals.Edit(j, func(j *fsmpb.Journal) { j.Epoch, j.EarlierEpochs = t.Index, nil })
		t.resync(j.Switch)
	}
}

// maxEarlierEpochs bounds the outages that a cursor outlasts.
const maxEarlierEpochs = 32

// ContinueAfterOutage begins an epoch of each journal that continues the present one. The nodes may have been
// restored from disk images, so readers may have numbers that the journal is about to use again. The log index
// would repeat too, so the epoch is named by its time. A cursor up to the end of its own epoch stays valid.
func (t *Journals) ContinueAfterOutage() {
	t.skipSequences()
	for _, j := range slices.Collect(t.Journals.Values()) {
		t.tables.Journals.Edit(j, func(j *fsmpb.Journal) {
			kept := j.EarlierEpochs[max(0, len(j.EarlierEpochs)+1-maxEarlierEpochs):]
			j.EarlierEpochs = append(kept, &fsmpb.EpochEnd{Epoch: j.Epoch, Events: j.Events.Last, Ended: j.Ended.Last})
			j.Epoch = uint64(t.TimeMS)
		})
	}
}
