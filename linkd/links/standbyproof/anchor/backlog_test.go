package anchor_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdline/holdline/linkd/links/standbyproof/anchor"
)

// Only a comparison of the events shows that the log lacks one from before its last commit.
func TestSurveyComparesTheEventsOfASmallBufferOnly(t *testing.T) {
	for pairs, wantAge := range map[int]time.Duration{10: 2 * time.Second, 1000: 0} {
		synctest.Test(t, func(t *testing.T) {
			s := newStandby(t, "a")
			s.Buffer = anchor.New(s.sw, "a", 10_000, 0)
			s.Add(monitorUp("1000"))
			var events []string
			for call := range pairs {
				events = append(events, fmt.Sprint("1000 QUEUED ", call, " +", call))
			}
			s.own(events...)
			s.own("1000 DIVERTED 0")
			time.Sleep(time.Second)
			s.log(events...)
			time.Sleep(time.Second)
			s.own("1000 DIVERTED 1")
			if age := time.Since(s.Oldest()); age != wantAge {
				t.Errorf("after %d pairs, the oldest uncommitted event is %s old, want %s", pairs, age, wantAge)
			}
		})
	}
}
