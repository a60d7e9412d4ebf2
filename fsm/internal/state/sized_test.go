package state

import (
	"strconv"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestFeedGrowsWithTheProvisionedDNs(t *testing.T) {
	st := NewStore()
	s := DataOf(st.Live())
	for i := range 13_001 {
		st.Writers().Devices.Put(&fsmpb.Device{Switch: "pbx", Id: strconv.Itoa(i), Provisioned: true})
	}
	st.Writers().Devices.Put(&fsmpb.Device{Switch: "pbx", Id: "0"})
	for range 208_001 {
		s.Feed.append(new(fsmpb.Record))
	}
	for _, c := range []struct { // each trims further
		level, records uint32
		fixed          []string
		want           int
	}{
		{LevelLongerFeed, 100_000, nil, 208_000},
		{LevelLongerFeed - 1, 100_000, nil, 104_000},
		{LevelSizedLimits, 100_000, nil, 104_000},
		{LevelSizedLimits, 101_000, nil, 101_000},
		{LevelSizedLimits, 100_000, []string{"feed_records"}, 100_000},
		{LevelSizedLimits - 1, 100_000, nil, 100_000},
	} {
		s.Level, s.Settings = c.level, &fsmpb.Settings{FeedRecords: c.records, FeedBytes: 1 << 20, Fixed: c.fixed}
		s.Feed.trim(s.MaxFeedRecords(), s.MaxFeedBytes())
		if got := s.Feed.Len(); got != c.want || int(s.MaxFeedRecords()) != c.want {
			t.Errorf("%+v: %d records, and a limit of %d", c, got, s.MaxFeedRecords())
		}
	}
}
