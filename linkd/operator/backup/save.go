package backup

import (
	"iter"
	"slices"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/clients/tokensecret"
)

// partBytes is the size at which a part is closed.
const partBytes = 1 << 20

// Cluster is one moment of the cluster that is saved, or restored into.
type Cluster struct {
	State   *fsm.State
	NowMS   int64 // wall time
	Secrets tokensecret.Secrets
}

// Tokens returns the valid tokens. No restore may revive another one.
func (s Cluster) Tokens() []*fsm.Token {
	return slices.DeleteFunc(slices.Collect(s.State.Tokens()), func(t *fsm.Token) bool { return !s.valid(t) })
}

func (s Cluster) valid(t *fsm.Token) bool { return fsm.Counts(t, s.NowMS) && !s.Secrets.Rotated(t) }

// CountCalls returns the number of call records.
func (s Cluster) CountCalls() (count int) {
	for sw := range s.State.Switches() {
		j, _ := s.State.Journal(sw.Name)
		for n := j.GetEnded().GetLast(); n > j.GetEnded().GetFloor(); n-- {
			if s.State.HasEndedCall(sw.Name, n) {
				count++
			}
		}
	}
	return count
}

// Parts yields the parts in the order of a restore. The tokens come last, so that no application sees a
// part of the records.
func (s Cluster) Parts() iter.Seq[*Part] {
	return func(yield func(*Part) bool) {
		v := s.State
		if !yield(&Part{lastCallID: v.PublicCallID(v.Counters().Call)}) {
			return
		}
		for sw := range v.Switches() {
			if j, ok := v.Journal(sw.Name); ok && !s.journal(j, yield) {
				return
			}
		}
		yield(&Part{Tokens: s.Tokens()})
	}
}

// journal yields a switch's parts, those with the newest calls first, and reports whether to go on.
func (s Cluster) journal(j *fsmpb.Journal, yield func(*Part) bool) bool {
	v, coverage := s.State, s.coverage(j)
	part, size := &Part{sw: j.Switch}, 0
	for w := range v.Archives() {
		if w.Switch == j.Switch {
			part.archives = append(part.archives, &fsmpb.ArchiveProgress{Client: w.Archive.Client, Backlog: w.Archive.Backlog})
		}
	}
	var public record
	for n := j.Ended.Last; n > j.Ended.Floor; n-- {
		stored, ok := v.EncodedEndedCall(j.Switch, n)
		if !ok {
			continue
		}
		public = record(stored).appendPublic(public[:0], v)
		part.calls = append(part.calls, slices.Clone(public))
		size += len(public)
		if size >= partBytes {
			slices.Reverse(part.calls)
			if !yield(part) {
				return false
			}
			part, size = &Part{sw: j.Switch}, 0
		}
	}
	slices.Reverse(part.calls)
	coverage.OldestCall, _ = public.identity()
	part.coverage = coverage
	return yield(part)
}

// coverage ends where the oldest live call began, because the backup lacks that call.
func (s Cluster) coverage(j *fsmpb.Journal) *fsmpb.RestoredCoverage {
	c := &fsmpb.RestoredCoverage{FromMs: j.CoveredMs, ToMs: s.State.WallMS(s.State.TimeMS()), Outages: j.Outages}
	for live := range s.State.CallRecords() {
		if live.Switch == j.Switch {
			c.ToMs = min(c.ToMs, live.BeganMs)
		}
	}
	return c
}
