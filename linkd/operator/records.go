package operator

import (
	"cmp"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
)

const (
	// bytesPerRecord is the average size that a limit on call records or events allows.
	bytesPerRecord = 512
	// archiveDelay is how long a call may wait for an archive.
	archiveDelay = 15 * time.Minute
	// endSearch bounds the events that are decoded to find the end of a call.
	endSearch = 2000
)

// fill is the share of a limit that some records or events use, by their number or their bytes.
func fill(items, bytes uint64, limit uint32) float64 {
	return float64(max(items, bytes/bytesPerRecord)) / float64(max(limit, 1))
}

// records reports journals that are too small for a day, and archives that risk losing calls.
func (j *judgement) records(v *fsm.State, nowMS int64) {
	limit := cmp.Or(v.Settings().CallRecords, fsm.DefaultCallRecords)
	for sw := range v.Switches() {
		journal, _ := v.Journal(sw.Name)
		kept := journal.GetEnded()
		reach := time.Duration(nowMS-journal.GetCoveredMs()) * time.Millisecond
		if kept.GetFloor() > 0 && fill(kept.Last-kept.Floor, kept.Bytes, limit) > 0.9 && reach < 24*time.Hour {
			j.say("", recordsShort.Finding(OK, sw.Name, "raise call_records in the limits block: linkctl export FILE, edit it, then linkctl apply FILE",
				"the call records of switch %s cover less than a day, because limits.call_records is %d: daily figures are incomplete", sw.Name, limit))
		}
	}
	for w := range v.Archives() {
		if risk := archiveRisk(v, w, limit, nowMS); risk != "" {
			j.say("", archiveBehind.Finding(Degraded, w.Archive.Client+"@"+w.Switch, "check linkctl archive and its database; if the archive is retired, remove its client",
				"the archive of client %s is behind on switch %s: %s", w.Archive.Client, w.Switch, risk))
		}
	}
}

// archiveRisk describes the danger to an archive's unread records, or returns "" if there is none.
func archiveRisk(v *fsm.State, w *fsmpb.Webhook, limit uint32, nowMS int64) string {
	j, _ := v.Journal(w.Switch)
	a, kept := w.Archive, j.Ended
	read := fsm.Archived(a, j)
	unread := kept.Last - read
	unreadBytes := kept.Bytes * unread / max(kept.Last-kept.Floor, 1)
	var waitMS int64
	if c := firstCallAfter(v, j, read); c != nil {
		waitMS = nowMS - storedMS(v, c, a.Events)
	}
	switch retentionMS := v.Settings().CallRetentionMs; {
	case a.EndedEpoch == j.EndedEpoch && a.Calls < kept.Floor:
		return "unread call records have expired"
	case max(fill(unread, unreadBytes, max(limit, a.Backlog)), fill(w.Kept.GetEvents(), w.Kept.GetBytes(), w.Backlog)) > 0.5:
		return "its backlog is over half full, and unread records expire when it is full"
	case retentionMS > 0 && waitMS > retentionMS/2:
		return "unread call records have passed half of call_retention, at which they expire"
	case waitMS > archiveDelay.Milliseconds():
		return "call records have been unread for over 15 minutes"
	}
	return ""
}

// firstCallAfter returns the first kept call with a higher number, or nil.
func firstCallAfter(v *fsm.State, j *fsmpb.Journal, number uint64) *fsmpb.CallRecord {
	for n := number + 1; n <= j.Ended.Last; n++ {
		if c, ok := v.EndedCall(j.Switch, n); ok {
			return c
		}
	}
	return nil
}

// oldestAgeMS is the time since the end of a journal's first kept call, or 0 without one.
func oldestAgeMS(v *fsm.State, j *fsmpb.Journal) int64 {
	c := firstCallAfter(v, j, j.Ended.Floor)
	if c == nil {
		return 0
	}
	return v.WallMS(v.TimeMS()) - c.ChangedMs
}

// storedMS is the wall time at which an ended call was stored, which is long after its end if it never
// returned from an unmonitored queue. The end counts instead unless its event closely follows the read ones.
func storedMS(v *fsm.State, c *fsmpb.CallRecord, readEvents uint64) int64 {
	for x := range v.JournalAfter(c.Switch, readEvents) {
		if x.Number > readEvents+endSearch {
			break
		}
		if e := fsm.EventOf(x); e.Call.GetId() == c.Id && e.Call.GetEnded() {
			return e.TimeMs
		}
	}
	return c.ChangedMs
}
