package provision

import (
	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/config"
)

// A limit that grows with the DNs is 0 in a file, and has its base value in the state.

// fixLimits converts a file's limits to the state's, and returns the value of Settings.Fixed.
func fixLimits(l *config.Limits) []string {
	records, bytes, monitors := fsm.SizedLimits()
	return fix(fix(fix(nil, records, &l.FeedRecords), bytes, &l.FeedBytes), monitors, &l.MonitorsPerSession)
}

func fix[T int | int64](fixed []string, l fsm.SizedLimit, value *T) []string {
	switch uint64(*value) {
	case 0:
		*value = T(l.Base)
	case l.Base:
		return append(fixed, l.Name)
	}
	return fixed
}

// clearGrowingLimits converts the state's limits to a file's.
func clearGrowingLimits(s *fsmpb.Settings, l *config.Limits) {
	records, bytes, monitors := fsm.SizedLimits()
	if records.Grows(s, uint64(l.FeedRecords)) {
		l.FeedRecords = 0
	}
	if bytes.Grows(s, uint64(l.FeedBytes)) {
		l.FeedBytes = 0
	}
	if monitors.Grows(s, uint64(l.MonitorsPerSession)) {
		l.MonitorsPerSession = 0
	}
}
