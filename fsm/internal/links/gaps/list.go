package gaps

import (
	"cmp"
	"slices"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"google.golang.org/protobuf/proto"
)

const (
	// maxGaps bounds a list. Beyond it the oldest gaps merge, so that no period is forgotten.
	maxGaps = 64
	// maxText bounds each text of a gap, in bytes.
	maxText = 200
)

// list is a copy of a stored list. Its last gap, Change and Audited may be changed in place; views share the
// other gaps. A gap's start never moves while it is open, because an archive identifies it by that.
type list struct{ *fsmpb.GapList }

func copyOf(l *fsmpb.GapList) list {
	gaps := slices.Clone(l.Gaps)
	if n := len(gaps); n > 0 {
		gaps[n-1] = proto.CloneOf(gaps[n-1])
	}
	return list{&fsmpb.GapList{
		Switch: l.Switch, Gaps: gaps, Opened: l.Opened, SinceMs: l.SinceMs, Change: proto.CloneOf(l.Change), Awaited: l.Awaited,
		Audited: proto.CloneOf(l.Audited), Trust: l.Trust, Local: l.Local,
	}}
}

// last returns nil for an empty list.
func (l list) last() *fsmpb.Outage {
	if n := len(l.GetGaps()); n > 0 {
		return l.Gaps[n-1]
	}
	return nil
}

func (l list) isOpen() bool { return l.last() != nil && l.last().ToMs == 0 }

// open appends a copy of a gap, which begins after the earlier ones. No gap may be open.
func (l list) open(g *fsmpb.Outage, nowMS int64) {
	g = proto.CloneOf(g)
	g.FromMs = min(g.FromMs, nowMS)
	startAfter := func(ms int64) {
		if ms <= nowMS+1 { // a later time is from a clock that was ahead
			g.FromMs = max(g.FromMs, ms)
		}
	}
	startAfter(l.SinceMs)
	for _, earlier := range l.Gaps {
		startAfter(earlier.ToMs)
	}
	l.Gaps = append(l.Gaps, g)
	l.Opened++
}

// close ends the open gap, if there is one.
func (l list) close(nowMS int64) {
	if l.isOpen() {
		l.last().ToMs = max(nowMS, l.last().FromMs+1)
	}
}

// confirm keeps the provisional gaps.
func (l list) confirm() {
	for i, g := range l.Gaps {
		if g.Provisional {
			l.Gaps[i] = proto.CloneOf(g)
			l.Gaps[i].Provisional = false
		}
	}
}

// withdraw removes the provisional gaps. The last one may be shared afterwards.
func (l list) withdraw() { l.Gaps = slices.DeleteFunc(l.Gaps, (*fsmpb.Outage).GetProvisional) }

// fill lists those parts of a past period that no gap covers.
func (l list) fill(period *fsmpb.Outage) {
	var all []*fsmpb.Outage
	fromMS := period.FromMs
	addUntil := func(toMS int64) {
		if fromMS < toMS {
			part := proto.CloneOf(period)
			part.FromMs, part.ToMs = fromMS, toMS
			all = append(all, part)
		}
	}
	for _, g := range l.Gaps {
		addUntil(min(g.FromMs, period.ToMs))
		all = append(all, g)
		fromMS = max(fromMS, cmp.Or(g.ToMs, period.ToMs))
	}
	addUntil(period.ToMs)
	l.Gaps = all
}

// trim merges the oldest gaps of a list that is too long. The result has no cause.
func (l list) trim() {
	for len(l.Gaps) > maxGaps {
		a, b := l.Gaps[0], l.Gaps[1]
		l.Gaps[1] = &fsmpb.Outage{FromMs: min(a.FromMs, b.FromMs), ToMs: b.ToMs, Devices: max(a.Devices, b.Devices)}
		l.Gaps = l.Gaps[1:]
	}
}

func truncate(text string) string { return strings.ToValidUTF8(text[:min(len(text), maxText)], "") }
