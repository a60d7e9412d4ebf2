package xsisubs

import (
	"cmp"
	"slices"
	"time"

	"github.com/holdline/holdline/linkd/drivers/driver"
)

// A device's snapshot is an event in its stream. BroadWorks sends one after a subscription, after a refresh, and
// unsolicited when it has lost updates. A direct query for the calls would race with the events.
//
// Every method in this file must be called with the event lock held.

// solicitedFor is how long after a request a snapshot still counts as solicited.
const solicitedFor = 30 * time.Second

// request awaits a snapshot.
type request struct {
	// began is the ordinal of the last fact before it.
	began uint64
	limit driver.Timer
	done  func(arrived bool)
}

// snapshots has the requests for one device's snapshots.
type snapshots struct {
	// open has those that are awaited, oldest first.
	open []*request
	// overdue is the oldest one that is no longer awaited, but whose snapshot may be the next; nil: there is none.
	overdue *request
	// solicitedAt is when a request was last made or given up; zero: never.
	solicitedAt time.Time
	// arrivedAt is when the last snapshot was mapped; zero: none was.
	arrivedAt time.Time
}

func (t *Table) snapshotsOf(device string) *snapshots {
	if t.snapshots[device] == nil {
		t.snapshots[device] = new(snapshots)
	}
	return t.snapshots[device]
}

// giveUp ends an open request without its snapshot.
func (s *snapshots) giveUp(r *request) {
	i := slices.Index(s.open, r)
	if i < 0 {
		return
	}
	s.open = slices.Delete(s.open, i, i+1)
	s.solicitedAt = time.Now() // it may still come
	s.overdue = cmp.Or(s.overdue, r)
	r.done(false)
}

// HasOpenRequest reports whether a caller of Refresh waits for a device's snapshot.
func (t *Table) HasOpenRequest(device string) bool { return len(t.snapshotsOf(device).open) > 0 }

// AwaitsSnapshot reports whether a device's last refresh has brought no snapshot yet.
func (t *Table) AwaitsSnapshot(device string) bool {
	return t.HasOpenRequest(device) || t.snapshotsOf(device).overdue != nil
}

// MayBeSolicited reports whether a device's present snapshot may be one that this link has requested.
func (t *Table) MayBeSolicited(device string) bool {
	return t.HasOpenRequest(device) || time.Since(t.snapshotsOf(device).solicitedAt) < solicitedFor
}

// HasSolicited reports whether this link has ever subscribed to a device, or requested its snapshot.
func (t *Table) HasSolicited(device string) bool { return !t.snapshotsOf(device).solicitedAt.IsZero() }

// SnapshotAt returns when a device's last snapshot was mapped; zero: none was.
func (t *Table) SnapshotAt(device string) time.Time { return t.snapshotsOf(device).arrivedAt }

// SnapshotBegan returns the ordinal of the last fact that is surely older than a device's present snapshot. Other
// users' events can overtake a snapshot, so its span begins at the oldest request that it may answer.
func (t *Table) SnapshotBegan(device string) uint64 {
	s, began := t.snapshotsOf(device), t.conn.LastOrdinal()
	for _, r := range s.open {
		began = min(began, r.began)
	}
	if s.overdue != nil {
		began = min(began, s.overdue.began)
	}
	return began
}

// SnapshotMapped completes the open requests for a device's snapshot.
func (t *Table) SnapshotMapped(device string) {
	s := t.snapshotsOf(device)
	answered := s.open
	s.open, s.overdue, s.arrivedAt = nil, nil, time.Now()
	if len(answered) > 1 { // each request has its own snapshot
		s.overdue = answered[1]
	}
	for _, r := range answered {
		r.limit.Stop()
		r.done(true)
	}
}
