package gaps

import (
	"slices"
	"strconv"
	"strings"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

// A loss is noticed late, so a gap starts when events were last known to arrive.

const (
	// defaultUnnoticedMS exceeds the time in which each protocol's default keepalive finds a dead link.
	defaultUnnoticedMS = state.Minute
	// faultUnnoticedMS is how long before its report a working link may have lost events: a keepalive and its timeout.
	faultUnnoticedMS = 15 * state.Second
	// monitorsLost is MonitorsLost of package linkd/links. Releases compare it, so it never changes.
	monitorsLost = "a hot standby hears events that this link doesn't bring"
)

// workedUntilMS returns the wall time of a switch's last event before a failure. On an idle switch, the
// keepalives show that the link has worked for longer.
func (t *Lists) workedUntilMS(sw string, noticedMS int64) int64 {
	s := t.Switches.At(sw)
	if s.Protocol == "broadworks" { // it queues each user's events, so one user's prove nothing of another's
		return max(noticedMS-t.unnoticedMS(sw), 1)
	}
	var eventMS int64
	for _, l := range state.OfSwitch(t.Links.Values(), sw) {
		if l.LastEventMs <= t.nowMS()+state.Second { // a later time is from a clock that was ahead
			eventMS = max(eventMS, l.LastEventMs)
		}
	}
	active := t.Links.At(s.Link)
	lagMS := durationOf(s.Settings, "monitor_lag", 0)
	isReported := active.GetUp() && active.Reason == monitorsLost
	if eventMS != 0 && (isReported || active.GetEventless() != nil) { // it responds, but lacks a standby's events
		return eventMS - lagMS
	}
	return max(eventMS-lagMS, noticedMS-t.unnoticedMS(sw), 1)
}

// unnoticedMS is how long a switch's active link can be dead before its keepalives show that.
func (t *Lists) unnoticedMS(sw string) int64 {
	const (
		defaultKeepaliveMS = 10 * state.Second
		defaultMisses      = 2
		withoutKeepaliveMS = 24 * state.Hour
	)
	s := t.Switches.At(sw)
	settings := slices.Concat(t.Links.At(s.Link).GetSettings(), s.Settings)
	keepaliveMS := durationOf(settings, "keepalive", defaultKeepaliveMS)
	if keepaliveMS == 0 {
		return withoutKeepaliveMS
	}
	misses, err := strconv.ParseInt(state.ValueOf(settings, "keepalive_misses"), 10, 8)
	if err != nil {
		misses = defaultMisses
	}
	return max(defaultUnnoticedMS, keepaliveMS*(misses+2), 3*durationOf(settings, "heartbeat", 0))
}

// durationOf reads a setting in ms, and rounds a fraction of a second up.
func durationOf(settings []*fsmpb.Option, name string, defaultMS int64) int64 {
	text := state.ValueOf(settings, name)
	if seconds, _, hasFraction := strings.Cut(text, "."); hasFraction {
		text = seconds + "s1s"
	}
	if ms, ok := links.ParseLinger(text); ok && ms >= 0 {
		return ms
	}
	return defaultMS
}
