package status

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/auth"
	"github.com/holdline/holdline/linkd/internal/finding"
	"github.com/holdline/holdline/transport/api/apipb"
)

const (
	// bytesPerRecord is the average size that a limit on call records or events allows.
	bytesPerRecord = 512
	// archiveDelay is how long a call may wait for an archive.
	archiveDelay = 15 * time.Minute
	// endSearch bounds the events that are searched for the end of a call.
	endSearch = 2000
)

// Fill is the share of a limit that some records or events use, by their number or their bytes.
func Fill(items, bytes uint64, limit uint32) float64 {
	return float64(max(items, bytes/bytesPerRecord)) / float64(max(limit, 1))
}

func (s *snapshot) recordLimit() uint32 {
	return cmp.Or(s.state.Settings().CallRecords, fsm.DefaultCallRecords)
}

// shortRecords notes the journals that are too small for a day.
func shortRecords(s *snapshot) (found findings) {
	limit := s.recordLimit()
	for sw := range s.state.Switches() {
		journal, _ := s.state.Journal(sw.Name)
		kept := journal.GetEnded()
		reach := time.Duration(s.wallMS()-journal.GetCoveredMs()) * time.Millisecond
		if kept.GetFloor() > 0 && Fill(kept.Last-kept.Floor, kept.Bytes, limit) > 0.9 && reach < 24*time.Hour {
			found = append(found, finding.RecordsShort.New(finding.OK, sw.Name, raiseLimit("call_records"),
				"the call records of switch %s cover less than a day, because limits.call_records is %d: daily figures are incomplete", sw.Name, limit))
		}
	}
	return found
}

// laggingArchives reports the archives that risk losing calls.
func laggingArchives(s *snapshot) (found findings) {
	for w := range s.state.Archives() {
		if risk := archiveRisk(s.state, w, s.recordLimit(), s.wallMS()); risk != "" {
			found = append(found, finding.ArchiveBehind.New(finding.Degraded, w.Archive.Client+"@"+w.Switch, "check linkctl archive and its database; if the archive is retired, remove its client",
				"the archive of client %s is behind on switch %s: %s", w.Archive.Client, w.Switch, risk))
		}
	}
	return found
}

// missingArchives reports the archives that have never stored a page, and the recorded switches that no
// archive reads. A cluster without an archive's client has neither.
func missingArchives(s *snapshot) (found findings) {
	archivers := archiversOf(s.state)
	if len(archivers) == 0 {
		return nil
	}
	hasWorked, isRead := make(map[string]bool), make(map[string]bool)
	for w := range s.state.Archives() {
		hasWorked[w.Archive.Client], isRead[w.Switch] = true, true
	}
	for sw := range s.state.Switches() {
		journal, recorded := s.state.Journal(sw.Name)
		if !recorded {
			continue
		}
		excluded := func(c *fsm.Client) bool { return auth.Client{Setup: c}.MayUse(sw.Name) != nil }
		permitted := slices.DeleteFunc(slices.Clone(archivers), excluded)
		if len(permitted) == 0 {
			found = append(found, finding.ArchiveMissing.New(finding.OK, sw.Name, "to archive it, add it to the switches of an archive's client",
				"no archive reads switch %s", sw.Name))
		}
		for _, c := range permitted {
			if hasWorked[c.Name] && isRead[sw.Name] {
				continue
			}
			unread := &fsmpb.Webhook{Switch: sw.Name, Archive: &fsmpb.ArchiveProgress{EndedEpoch: journal.EndedEpoch}}
			found = append(found, neverArchived(c.Name, sw.Name, hasWorked[c.Name], archiveRisk(s.state, unread, s.recordLimit(), s.wallMS())))
		}
	}
	return found
}

// archiversOf returns the clients that have the right archive.
func archiversOf(v *fsm.State) (archivers []*fsm.Client) {
	for c := range v.Clients() {
		if slices.Contains(c.May, string(auth.MayArchive)) {
			archivers = append(archivers, c)
		}
	}
	return archivers
}

// neverArchived is the finding for a switch that a client's archive has never read. It is only a notice
// while no record is at risk. It never changes the cluster's health, because a script may read the records
// without storing a cursor.
func neverArchived(client, sw string, readsOthers bool, risk string) *apipb.Finding {
	text := fmt.Sprintf("the archive of client %s has never stored records of switch %s", client, sw)
	todo := "start linkctl archive, and check its log and its database; if the archive is retired, remove its client"
	if readsOthers {
		text = fmt.Sprintf("no archive reads switch %s, although client %s may", sw, client)
		todo = "add the switch's app_listeners to the archive's URLs, or limit the client's switches"
	}
	if risk == "" {
		return finding.ArchiveMissing.New(finding.OK, client+"@"+sw, todo, "%s", text)
	}
	return finding.ArchiveMissing.New(finding.Degraded, client+"@"+sw, todo, "%s: %s", text, risk)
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
	case max(Fill(unread, unreadBytes, max(limit, a.Backlog)), Fill(w.Kept.GetEvents(), w.Kept.GetBytes(), w.Backlog)) > 0.5:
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

// OldestAgeMS is the time since the end of a journal's first kept call, or 0 without one.
func OldestAgeMS(v *fsm.State, j *fsmpb.Journal) int64 {
	c := firstCallAfter(v, j, j.Ended.Floor)
	if c == nil {
		return 0
	}
	return v.WallMS(v.TimeMS()) - c.ChangedMs
}

// storedMS is the wall time at which an ended call was stored, which is long after its end if it never
// returned from an unmonitored queue. The end counts instead unless its event closely follows the read ones.
func storedMS(v *fsm.State, c *fsmpb.CallRecord, readEvents uint64) int64 {
	idField, _ := (&fsmpb.CallRecord{Id: c.Id}).MarshalVT() // cannot fail
	for x := range v.JournalAfter(c.Switch, readEvents) {
		if x.Number > readEvents+endSearch {
			break
		}
		if !bytes.Contains(x.Event, idField) { // every status runs this, and decoding is slow
			continue
		}
		if e := fsm.EventOf(x); e.Call.GetId() == c.Id && e.Call.GetEnded() {
			return e.TimeMs
		}
	}
	return c.ChangedMs
}
