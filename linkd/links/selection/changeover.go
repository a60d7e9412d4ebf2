package selection

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Proof is what a spare has shown of its work.
type Proof int

const (
	// Proved means that the switch has started a monitor on it, or that it needs none.
	Proved Proof = iota
	// Untried means that it has no monitor, and has had no recent exam.
	Untried
	// Inconclusive means that its exam has started no monitor, although the link has not failed.
	Inconclusive
)

// Spare is a link beside the active one.
type Spare struct {
	Link
	// Ready is true if it is operational, and has had its monitors long enough for a changeover without loss.
	Ready bool
	// NoFailback is why its connection may not be failed back to; empty: it may, or no failback is due.
	NoFailback string
	// Limited is true if the switch's limit on monitors prevents a failback. No exam could change that.
	Limited bool
	// ExpectsCover is true if a change to it would be a gap now, but probably not in a few seconds.
	ExpectsCover bool
	// Proof counts if it is ready. If the active link lacks monitors, it is about that link's devices.
	Proof Proof
	// OtherServer is true if it leads to another server than the active link, with other calls.
	OtherServer bool
}

// Active is the active link, with its switch's settings. Since is the time of its claim.
type Active struct {
	Link
	// Unwanted is why it must be left although it works, such as a new address; nil: it may stay.
	Unwanted error
	// Grace is how long an unwanted link stays while another is being opened.
	Grace time.Duration
	// LeaveAt and ForceAt are those of the last Review.
	LeaveAt, ForceAt time.Time
	// PartiallyDisabled is true while the switch reports that status on it.
	PartiallyDisabled bool
	// LacksMonitors is true while none of its monitors lasts, although it has not failed.
	LacksMonitors bool
	// Requested names the link that an operator has asked for, which may be this one.
	Requested string

	Spares                      int
	AutoFailback                bool
	FailbackAfter, RestartDelay time.Duration
}

// Review is a decision about the links beside the active one.
type Review struct {
	// Open names the links to keep open, including the active one.
	Open []string
	// Try names the spares that would become active if an exam proved them.
	Try []string
	// TestHeadroom names the proved spares whose failback is due. One without monitors must show that it could have them.
	TestHeadroom []string
	// To names the link that is to replace the active one; empty: it stays.
	To, Reason string
	// LeaveAt is when an unwanted link is left although no other works; zero: not at all.
	LeaveAt time.Time
	// ForceAt is when an operator's change of link is made without cover. It is zero unless that change waits.
	ForceAt time.Time
}

// coverWait is how long an operator's change of link waits for a cover that is expected.
const coverWait = 4 * time.Second

// Review decides which links stay open, and whether one of them becomes active.
func (a Active) Review(others []Spare, now time.Time) Review {
	r := Review{Open: a.keepOpen(others, now)}
	first := func(is func(Spare) bool) string {
		if i := slices.IndexFunc(others, is); i >= 0 {
			return others[i].Name
		}
		return ""
	}
	for _, s := range others {
		if s.Ready && s.Proof == Untried && (s.Name == a.Requested || a.failsBackTo(s, now) && !s.Limited || a.yieldsTo(s)) {
			r.Try = append(r.Try, s.Name)
		}
		if s.Proof == Proved && a.failsBackTo(s, now) {
			r.TestHeadroom = append(r.TestHeadroom, s.Name)
		}
	}
	requested := first(func(s Spare) bool { return s.Ready && s.Name == a.Requested && s.Proof != Untried })
	if slices.ContainsFunc(others, func(s Spare) bool { return s.Name == requested && s.ExpectsCover && !s.OtherServer }) {
		r.ForceAt = cmp.Or(a.ForceAt, now.Add(coverWait))
	}
	delivering := first(func(s Spare) bool { return s.Availability == Operational && !s.Eventless })
	ready := first(func(s Spare) bool { return s.Ready && (!s.Eventless || delivering == "") })
	working := first(func(s Spare) bool { return s.Availability == Operational })
	able := first(func(s Spare) bool { return a.yieldsTo(s) && s.Proof == Proved })
	better := first(func(s Spare) bool { return a.failsBackTo(s, now) && s.Proof == Proved && s.NoFailback == "" })
	switch {
	case requested != "" && !now.Before(r.ForceAt):
		r.To, r.Reason = requested, "requested by an operator"
	case ready != "" && a.Unwanted != nil:
		r.To, r.Reason = ready, a.Unwanted.Error()
	case delivering != "" && a.PartiallyDisabled:
		r.To, r.Reason = delivering, "the switch reports partiallyDisabled"
	case able != "":
		r.To, r.Reason = able, "the switch refuses every monitor on the active link, but not on this one"
	case better != "":
		r.To, r.Reason = better, fmt.Sprintf("failback: the higher-priority link has been up for %v", a.FailbackAfter)
	case working == "" && a.Unwanted != nil:
		r.LeaveAt = a.leaveAt(others, now)
	}
	return r
}

func (a Active) leaveAt(others []Spare, now time.Time) time.Time {
	switch {
	case !a.LeaveAt.IsZero():
		return a.LeaveAt
	case len(others) == 0:
		return now
	}
	return now.Add(a.Grace)
}

func (a Active) failsBackTo(s Spare, now time.Time) bool { return s.Ready && a.FailbackDue(s, now) }

// FailbackDue reports whether the settings ask for a failback to a spare now.
func (a Active) FailbackDue(s Spare, now time.Time) bool {
	if !a.AutoFailback || a.Requested == a.Name || s.OtherServer {
		return false
	}
	return s.Availability == Operational && s.Priority > a.Priority && now.Sub(s.Since) >= a.FailbackAfter
}

// yieldsTo reports whether a spare that proves itself replaces an active link that lacks monitors.
func (a Active) yieldsTo(s Spare) bool { return a.LacksMonitors && s.Ready && a.Requested != a.Name }

// keepOpen lists the active link, the requested one, all better ones, and the best spares.
func (a Active) keepOpen(others []Spare, now time.Time) []string {
	open := []string{a.Name}
	missing := a.Spares
	if a.Unwanted != nil {
		missing = max(missing, 1)
	}
	for _, s := range others {
		switch {
		case s.Name == a.Requested || s.Priority > a.Priority:
		case missing == 0:
			continue
		case s.Eventless: // only its events can clear its mark, but it is no spare
		case s.Availability == Operational:
			missing--
		case a.Unwanted == nil && now.Sub(a.Since) < a.RestartDelay:
			continue // it did not work at the selection, and is tried again later
		}
		open = append(open, s.Name)
	}
	return open
}
