package health

import (
	"cmp"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/links/selection"
)

// flawless returns the status of an established hot standby, with one change.
func flawless(change func(*Status)) Status {
	s := Status{Stage: Working, Age: time.Hour, Role: HotStandby, NeedsMonitors: true, MonitorsAge: time.Hour, Established: true, Covers: true}
	change(&s)
	return s
}

func TestDesignHasTheTableOfObstacles(t *testing.T) {
	table := "|---|---|---|---|---|\n"
	for _, flaw := range []func(*Status){
		func(s *Status) { s.Stage = Connecting },
		func(s *Status) { s.Stage = UnderExam },
		func(s *Status) { s.Stage = NotReady },
		func(s *Status) { s.Probe = Overdue },
		func(s *Status) { s.Silent = true },
		func(s *Status) { s.Role = Selected },
		func(s *Status) { s.Unwanted = errors.New("moved") },
		func(s *Status) { s.Eventless = true },
		func(s *Status) { s.MonitorsAge = 5*time.Second - 1 },
		func(s *Status) { s.Path.Limited, s.Path.AwaitsCover = true, true },
		func(s *Status) { s.Differs = true },
		func(s *Status) { s.Exam = selection.Inconclusive },
		func(s *Status) { s.Path.AwaitsCover = true },
		func(*Status) {},
	} {
		s := flawless(flaw)
		table += "| " + cmp.Or(s.Obstacle(StandBy|FailBack), "none of these") + " |"
		for _, use := range []Use{StandBy, TakeOver, ChangeOver, FailBack} {
			table += map[bool]string{true: " yes |", false: " no |"}[s.May(use)]
		}
		table += "\n"
	}
	design, err := os.ReadFile("../DESIGN.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(design), table+"\n") {
		t.Errorf("DESIGN.md lacks the table of Status.Obstacle:\n%s", table)
	}
}

func TestSelectionElectionAndFollowerReadOneStatus(t *testing.T) {
	for name, tc := range map[string]struct {
		status       Status
		availability selection.Availability
		rank         int
		outlook      Outlook
	}{
		"down":                   {Status{Stage: Down}, selection.Unavailable, 0, Unlikely},
		"connecting":             {Status{Stage: Connecting}, selection.Pending, 0, Expected},
		"on its first exam":      {Status{Stage: UnderExam}, selection.Pending, 0, Expected},
		"under exam for refusal": {Status{Stage: UnderExam, RefusedWork: true}, selection.Unavailable, 0, Unlikely},
		"never ready":            {Status{Stage: NotReady, Age: time.Minute}, selection.Pending, 1, Unlikely},
		"starting monitors":      {flawless(func(s *Status) { s.Established, s.MonitorsAge = false, 0 }), selection.Operational, 1, Expected},
		"never anchored":         {flawless(func(s *Status) { s.Established = false }), selection.Operational, 2, Unlikely},
		"without events":         {flawless(func(s *Status) { s.Eventless = true }), selection.Operational, 1, Unlikely},
		"slow":                   {flawless(func(s *Status) { s.Probe = Late }), selection.Operational, 1, Reliable},
		"established":            {flawless(func(*Status) {}), selection.Operational, 3, Reliable},
	} {
		s := tc.status
		if s.Availability() != tc.availability || s.Rank(false) != tc.rank || s.Outlook(false) != tc.outlook {
			t.Errorf("%s: availability %d, rank %d, outlook %d; want %d, %d, %d", name,
				s.Availability(), s.Rank(false), s.Outlook(false), tc.availability, tc.rank, tc.outlook)
		}
	}
}
