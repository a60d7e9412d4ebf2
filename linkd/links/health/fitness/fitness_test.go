package fitness

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm/fsmpb"
)

func TestClassifySeparatesLimitsAndRightsFromFailures(t *testing.T) {
	for code, want := range map[string]Response{
		"systemResourceAvailibility/resourceOutOfService": Refused,
		"systemResourceAvailability/networkOutOfService":  Refused,
		"operation/generic":                                         Refused,
		"systemResourceAvailibility/deviceOutOfService":             BadDevice,
		"operation/invalidMonitorObject":                            BadDevice,
		"operation/privilegeViolationSpecifiedDevice":               Forbidden,
		"security/generic":                                          Forbidden,
		"subscribedResourceAvailability/objectMonitorLimitExceeded": Occupied,
		"subscribedResourceAvailability/generic":                    Limited,
		"systemResourceAvailibility/overallMonitorLimitExceeded":    Limited,
	} {
		category, value, _ := strings.Cut(code, "/")
		if got := Classify(&fsmpb.UpstreamMonitor{Category: category, Value: value}); got != want {
			t.Errorf("%s is %d, want %d", code, got, want)
		}
	}
}

func TestExamOutcome(t *testing.T) {
	known := func(r Response) Device { return Device{Accepted: true, Response: r} }
	fresh := func(r Response) Device { return Device{Response: r} }
	for name, c := range map[string]struct {
		devices           []Device
		presumed, expired bool
		want              Outcome
	}{
		"no devices":                {want: Passed},
		"one monitor suffices":      {devices: []Device{known(Refused), fresh(Started), known(NoResponse)}, want: Passed},
		"a response is due":         {devices: []Device{known(Refused), fresh(NoResponse)}, want: Undecided},
		"accepted before":           {devices: []Device{known(Refused), fresh(Forbidden)}, want: Unfit},
		"never accepted":            {devices: []Device{fresh(Refused), fresh(Refused)}, want: Inconclusive},
		"never accepted, presumed":  {devices: []Device{fresh(Refused)}, presumed: true, want: Unfit},
		"mistyped, presumed":        {devices: []Device{fresh(BadDevice), fresh(BadDevice)}, presumed: true, want: Inconclusive},
		"one unplugged phone":       {devices: []Device{known(BadDevice), fresh(BadDevice)}, want: Inconclusive},
		"all phones are unknown":    {devices: []Device{known(BadDevice), known(BadDevice)}, want: Unfit},
		"limits and rights":         {devices: []Device{known(Limited), known(Forbidden)}, presumed: true, want: Inconclusive},
		"another link's monitor":    {devices: []Device{known(Refused), known(Occupied)}, want: Contended},
		"slow":                      {devices: []Device{known(Ignored)}, want: Undecided},
		"ignored":                   {devices: []Device{known(Ignored)}, expired: true, want: Unfit},
		"not yet sent under a load": {devices: []Device{known(NoResponse)}, expired: true, want: Inconclusive},
	} {
		exam := Exam{Devices: c.devices, Presumed: c.presumed}
		if got := exam.Outcome(c.expired); got != c.want {
			t.Errorf("%s: the outcome is %d, want %d", name, got, c.want)
		}
	}
}

// timeline is a record with a clock.
type timeline struct {
	Record
	t   *testing.T
	now time.Time
}

func newTimeline(t *testing.T) *timeline { return &timeline{t: t, now: time.Unix(1e9, 0)} }

func (l *timeline) note(device string, r Response, want Condition) {
	l.t.Helper()
	l.Note(Device{ID: device, Accepted: device != "mistyped", Response: r}, l.now)
	l.want(want)
}

func (l *timeline) want(c Condition) {
	l.t.Helper()
	if got := l.Condition(); got != c {
		l.t.Errorf("the condition is %d, want %d", got, c)
	}
}

func TestLinkWithAnyMonitorHasNotFailed(t *testing.T) {
	l := newTimeline(t)
	l.note("a", Started, Working)
	l.note("b", Started, Working)
	l.note("a", Ended, Working)
	l.note("a", Refused, Working)
	l.Presume()
	l.Conclude(Unfit, l.now, l.now)
	l.want(Working)
	l.note("b", Ended, Lapsed)
	l.Conclude(Unfit, l.now, l.now)
	l.note("a", Started, Failed)
}

func TestOnlyADeviceThatWasAcceptedCastsDoubt(t *testing.T) {
	l := newTimeline(t)
	l.note("mistyped", Refused, Idle)
	l.note("a", Limited, Idle)
	l.note("a", Refused, Doubted)
	l.Conclude(Passed, l.now, l.now)
	l.note("a", Refused, Idle)
	l.now = l.now.Add(examRespite)
	l.note("a", Ignored, Doubted)
	l.note("b", Started, Working)
	l.note("b", Stopped, Idle)
}

func TestPresumptionLastsUntilTheExamIsConcluded(t *testing.T) {
	l := newTimeline(t)
	l.Presume()
	l.note("a", Started, Presumed)
	l.note("a", Stopped, Presumed)
	l.Conclude(Passed, l.now, l.now)
	l.want(Idle)
}

func TestMonitorsThatEndAgainMakeALinkUnmonitorable(t *testing.T) {
	l := newTimeline(t)
	for _, want := range [][]string{nil, {"a"}} {
		l.note("a", Started, Working)
		l.note("a", Ended, Lapsed)
		l.note("a", Started, Working)
		if got := l.Unmonitorable(l.now); !slices.Equal(got, want) {
			t.Errorf("the unmonitorable devices are %v, want %v", got, want)
		}
		l.now = l.now.Add(time.Second)
	}
	if got := l.Unbroken(l.now.Add(-time.Hour), l.now); got != time.Second {
		t.Errorf("the monitors have run for %v, want 1s", got)
	}
	if got := l.Unmonitorable(l.now.Add(Steady)); got != nil {
		t.Errorf("the link stays unmonitorable for %v", got)
	}
}
