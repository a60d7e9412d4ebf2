package config

import (
	"strings"
	"testing"
)

func TestLargerFeedIsRecommended(t *testing.T) {
	for name, c := range map[string]struct {
		last string // DN of a range from 100000
		feed int
		want string
	}{
		"setting suffices": {"106249", 100_000, ""},
		"automatic":        {"147999", 0, ""},
		"too many DNs":     {"147999", 100_000, "limits: remove feed_records or set it to 768000 for 48000 DNs"},
		"already raised":   {"147999", 768_000, ""},
	} {
		t.Run(name, func(t *testing.T) {
			file := Config{Limits: Limits{FeedRecords: c.feed}, Switches: []Switch{{Name: "pbx", Ranges: []Range{{From: "100000", To: c.last}}}}}
			if got, _, _ := strings.Cut(strings.Join(file.Recommendations(), "\n"), ","); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
