package standbyproof

import (
	"context"
	"fmt"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/drivers/driver"
	"github.com/holdline/holdline/linkd/links/placement"
)

// Only the active link commits facts, so a standby sends its findings there. Those that other nodes and later
// connections need are stored as notes of the switch.

// Reporter passes on a standby's findings. A report can be lost.
type Reporter interface {
	// Context ends when the node stops.
	Context() context.Context
	// CanLead reports whether this node could claim a link with its standby's events.
	CanLead(*fsm.State) bool
	// Report sends a finding to the node with the active link.
	Report(context.Context, placement.Finding)
	// ReportMissedEvents has the leader leave the active link of an epoch, if it too has received no events.
	ReportMissedEvents(ctx context.Context, epoch uint64)
}

// The keys of the notes. A value is the log time of its expiry, and one word.
const (
	// lagNote has the measured lag of the switch's monitors.
	lagNote = "standby/lag"
	// lateNote names the link that was last left for missing events, until it is known not to have been only late.
	lateNote = "standby/late"
	// notedFor is how long a note lasts.
	notedFor = time.Hour
)

// omitted is the reason of the gap that a standby has found.
const omitted = "the active link has omitted events that a hot standby received"

// FactsOf returns the facts by which the active link commits a finding.
func FactsOf(v *fsm.State, f *placement.Finding) (facts []*fsmpb.Fact) {
	if f.Lost && len(f.Devices) == 0 {
		facts = append(facts, driver.GapFact("", omitted))
	}
	for _, device := range f.Devices {
		facts = append(facts, driver.GapFact(device, omitted))
	}
	if isNewLag(v, f.Switch, f.Lag) {
		facts = append(facts, noteFact(v, lagNote, f.Lag.String()))
	}
	if f.Omits != "" && f.Omits == lateLink(v, f.Switch) {
		facts = append(facts, &fsmpb.Fact{Notes: []*fsmpb.Note{{Key: lateNote}}})
	}
	return facts
}

// LeavingFact is the last fact of a link that is left for missing events. The link counts as only late until a
// standby on it misses the same events, so a late link causes one change an hour at most.
func LeavingFact(v *fsm.State, link string) *fsmpb.Fact { return noteFact(v, lateNote, link) }

func lateLink(v *fsm.State, sw string) string {
	link, _ := readNote(v, sw, lateNote)
	return link
}

// MeasuredLag returns the lag of a switch's monitors that any node has measured recently; 0: none.
func MeasuredLag(v *fsm.State, sw string) time.Duration {
	word, _ := readNote(v, sw, lagNote)
	lag, _ := time.ParseDuration(word) // without a note, that is 0
	return lag
}

// isNewLag reports whether a measurement raises the noted lag, or must renew it.
func isNewLag(v *fsm.State, sw string, lag time.Duration) bool {
	_, left := readNote(v, sw, lagNote)
	return lag > MeasuredLag(v, sw) || lag > 0 && left < notedFor/2
}

// lag returns how far the switch's monitors are declared or known to lag.
func (l Link) lag(v *fsm.State) time.Duration { return max(l.MonitorLag, MeasuredLag(v, l.Switch)) }

func noteFact(v *fsm.State, key, word string) *fsmpb.Fact {
	return &fsmpb.Fact{Notes: []*fsmpb.Note{{Key: key, Value: fmt.Appendf(nil, "%d %q", v.TimeMS()+notedFor.Milliseconds(), word)}}}
}

// readNote returns a note's word and remaining time, or zero values if it is absent or has expired.
func readNote(v *fsm.State, sw, key string) (word string, left time.Duration) {
	value := v.Note(sw, key)
	if value == nil {
		return "", 0
	}
	var untilMS int64
	if _, err := fmt.Sscanf(string(value), "%d %q", &untilMS, &word); err != nil || untilMS <= v.TimeMS() {
		return "", 0
	}
	return word, time.Duration(untilMS-v.TimeMS()) * time.Millisecond
}
