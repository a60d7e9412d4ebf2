package health

import (
	"time"

	"github.com/holdline/holdline/linkd/links/selection"
	"github.com/holdline/holdline/linkd/links/standbyproof"
)

// Use is a purpose for which a connection may qualify.
type Use int

const (
	// StandBy is to count as a path to the switch, in surveys and in the promise of linkctl status.
	StandBy Use = 1 << iota
	// TakeOver is to replace an active link that is lost.
	TakeOver
	// ChangeOver is to replace an active link that works, but that an operator or a fault rules out.
	ChangeOver
	// FailBack is to replace an active link only for a higher priority. It needs WithBacklog.
	FailBack
)

// Obstacle returns the first reason against a use, or "" if there is none. A test compares this table
// with the one in links/DESIGN.md.
func (s Status) Obstacle(use Use) string {
	for _, rule := range [...]struct {
		applies bool
		forbids Use
		reason  string
	}{
		{s.Stage < UnderExam, StandBy | TakeOver | ChangeOver | FailBack, "it is not connected"},
		{s.Stage == UnderExam, StandBy | TakeOver | ChangeOver | FailBack, "it must first pass an exam"},
		{s.Stage == NotReady, StandBy | TakeOver | ChangeOver | FailBack, "the switch does not report a normal status on it"},
		{s.Probe == Overdue, StandBy | FailBack, "the response to a probe is overdue"},
		{s.Silent, StandBy | ChangeOver | FailBack, "it is silent"},
		{s.Role == Selected, TakeOver | ChangeOver | FailBack, "it is already selected"},
		{s.Unwanted != nil, ChangeOver | FailBack, "its configuration has changed"},
		{s.Eventless, FailBack, "it has sent no events while another link has"},
		{s.lacksMonitors(), ChangeOver | FailBack, "its hot standby has not had its monitors for 5 s"},
		{s.Path.Limited && s.Path.AwaitsCover, FailBack, "the switch refuses it a monitor, as it does at a limit"},
		{s.Differs, FailBack, "its events differ from those of the active link"},
		{s.Exam != selection.Proved, FailBack, "the switch has not accepted a monitor on it"},
		{s.Path.AwaitsCover, FailBack, "its standby does not cover every device yet"},
	} {
		if rule.applies && rule.forbids&use != 0 {
			return rule.reason
		}
	}
	return ""
}

// May reports whether a use has no obstacle.
func (s Status) May(use Use) bool { return s.Obstacle(use) == "" }

// lacksMonitors reports whether the active link can still deliver events from before this connection's monitors.
func (s Status) lacksMonitors() bool { return s.NeedsMonitors && s.MonitorsAge < standbyproof.Trusted }

// ExpectsCover reports whether a move to the connection would be a gap now, but probably not in a few seconds.
// It needs WithBacklog.
func (s Status) ExpectsCover() bool {
	return s.Path.Gap && s.Path.AwaitsCover && !s.Path.Limited && !s.Differs && !s.Eventless
}

// IsUnresponsive reports whether links that respond are preferred.
func (s Status) IsUnresponsive() bool { return s.Probe >= Late || s.Silent }

// Mature reports whether the connection works, and has had any monitors that it needs for long enough.
func (s Status) Mature() bool { return s.Stage == Working && !s.lacksMonitors() }

// Availability says whether a selection can take the link, or should wait for it.
func (s Status) Availability() selection.Availability {
	switch {
	case s.May(TakeOver):
		return selection.Operational
	case s.Stage == Connecting, s.Stage == NotReady, s.Stage == UnderExam && !s.RefusedWork:
		return selection.Pending
	}
	return selection.Unavailable
}

// Rank is what the connection adds to its node's standing in an election. inUse is true for the switch's
// last active link, whose standby spares the cluster a change of link.
func (s Status) Rank(inUse bool) int {
	switch {
	case s.IsUnresponsive() && s.Established && !s.Eventless: // this decides if the switch is slow on all links
		return 1
	case s.IsUnresponsive(), s.Stage < UnderExam, s.Stage == UnderExam && s.Role.StandsBy():
		return 0
	case !s.Mature(), s.Eventless:
		return 1
	case !s.Established:
		return 2
	case !inUse:
		return 3
	}
	return 4
}

// Outlook says whether a follower can rely on a link as its standby.
type Outlook int

const (
	// Unlikely means that the link has failed, or has had its time.
	Unlikely Outlook = iota
	// Expected means that it is still connecting, starting its monitors or anchoring them.
	Expected
	// Reliable means that it works as a standby, and is established.
	Reliable
)

// anchoringTime is how long a busy system may take to anchor a standby. A second one would slow it further.
const anchoringTime = time.Minute

// Outlook returns the link's outlook. catchingUp is true while its node may not start a hot standby yet.
func (s Status) Outlook(catchingUp bool) Outlook {
	switch {
	case s.RefusedWork, s.Eventless, s.Stage == Down:
		return Unlikely
	case s.Stage == Working && s.Role.StandsBy() && s.Established:
		return Reliable
	case s.Age < standbyproof.Trusted, !s.Role.StandsBy():
		return Expected
	case s.Stage != Working:
		return Unlikely
	case s.Role == Standby && catchingUp, s.Role == HotStandby && s.MonitorsAge < anchoringTime:
		return Expected
	}
	return Unlikely
}
