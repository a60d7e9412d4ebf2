package anchor

import "time"

// undeclaredLag is the lag that bounds assume without monitor_lag. It has a margin, because they also
// cover a device whose monitor has been seen to lag.
const undeclaredLag = 4 * MinAgreement

// narrowBounds adds a finished round to a stream's bounds. Without monitor_lag, their offset must also
// pair an event, so that a longer lag than the assumed one remains a reported gap.
func (b *Buffer) narrowBounds(s *stream, began, now time.Time) {
	bounds, round := &s.search.bounds, pastRound{*s.search.current, now}
	if b.lag > MinAgreement {
		bounds.narrow(s, b.callIDs(), round, began.Add(-b.lag))
		return
	}
	bounds.narrow(s, b.callIDs(), round, began.Add(-undeclaredLag))
	from, to := s.overlap(bounds.offset)
	bounds.found = bounds.found && from < to
}

// lagBounds finds the offset of a stream whose monitors lag. Single rounds disagree whenever a copy is
// on its way. But an event that one side had in a round has reached the other side one lag later, so two
// rounds that far apart bound the offset however busy the device is.
type lagBounds struct {
	// recent has the rounds that ended less than one lag before the last one began, oldest first.
	recent []pastRound
	// limits is nil until two rounds are far enough apart. It becomes empty if the lag is understated.
	limits *offsets
	// found is true if offset is the only one within limits at which the events agree.
	found  bool
	offset int
}

// pastRound is a stream's lengths in a finished round.
type pastRound struct {
	lengths
	ended time.Time
}

// offsets is a range that includes both ends.
type offsets struct{ least, most int }

// narrow evaluates a round at probe B. All events from before horizon had arrived when that round began.
func (l *lagBounds) narrow(s *stream, ids *callIDs, r pastRound, horizon time.Time) {
	for len(l.recent) > 0 && !l.recent[0].ended.After(horizon) {
		earlier := l.recent[0]
		l.recent = l.recent[1:]
		next := offsets{earlier.logged - len(s.own), r.logged - earlier.own}
		if l.limits != nil {
			next = offsets{max(next.least, l.limits.least), min(next.most, l.limits.most)}
		}
		l.limits = &next
	}
	l.recent = append(l.recent, r)
	if l.limits != nil {
		l.offset, l.found = s.onlyOffset(l.limits.least, l.limits.most, ids)
	}
}
