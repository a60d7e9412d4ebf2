package softswitch

import (
	"testing"
	"time"
)

func TestEventsAreDatedByThePBXsIntervals(t *testing.T) {
	type event struct{ stamp, arrived, want int64 } // in ms
	for name, events := range map[string][]event{
		"a stall":            {{0, 0, 0}, {100, 3500, 100}, {2500, 3500, 2502}, {6000, 6000, 6000}},
		"a late first event": {{0, 900, 900}, {1000, 1000, 1000}, {1500, 4000, 1500}},
		"set forward":        {{0, 0, 0}, {61_000, 1000, 1000}, {61_500, 4000, 1500}},
		"set back":           {{0, 0, 0}, {-59_000, 1000, 1000}, {-58_500, 4000, 1500}},
		"a slow clock":       {{0, 0, 0}, {3_599_000, 3_600_000, 3_600_000}},
		"events swapped":     {{0, 0, 0}, {500, 3000, 500}, {480, 3000, 480}},
	} {
		var k Clock
		for i, e := range events {
			const skew = 7_200_000
			if got := k.date(time.UnixMilli(skew+e.stamp), time.UnixMilli(e.arrived)).UnixMilli(); got != e.want {
				t.Errorf("%s: event %d is dated %d, want %d", name, i, got, e.want)
			}
		}
	}
}

func TestProbeTellsAClockThatWasSetBackFromALateEvent(t *testing.T) {
	for sent, want := range map[int64]int64{10: 11, 20: 21} {
		var k Clock
		k.date(time.Unix(100, 0), time.Unix(0, 0))
		k.Probed(time.Unix(110, 0), time.Unix(sent, 0))
		if got := k.date(time.Unix(111, 0), time.Unix(21, 0)).Unix(); got != want {
			t.Errorf("after a probe at %d s, the event is dated %d s, want %d s", sent, got, want)
		}
	}
}
