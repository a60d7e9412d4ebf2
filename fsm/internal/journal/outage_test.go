package journal_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/fsm/internal/fsmtest"
	"github.com/holdline/holdline/fsm/internal/links"
	"github.com/holdline/holdline/fsm/internal/state"
)

var allDevices = []string{"A", "B", "C", "Q", "V"}

// resync applies a snapshot of each device. calls has the calls of the devices that are not idle.
func resync(r *fsmtest.Rig, calls map[string][]string) {
	for _, device := range allDevices {
		r.Snapshot(device, r.Ordinal, calls[device]...)
	}
	r.Pass(state.Second)
}

// records lists all records by ID, a live one with its caller and an ended one with its outcome.
func records(r *fsmtest.Rig) string {
	var all []string
	for id := uint64(1); id <= r.M.View().Counters().Call; id++ {
		switch c, _ := r.M.View().CallRecord("pbx", id); {
		case !c.GetEnded():
			all = append(all, fmt.Sprintf("%d from %s", id, c.GetCalling()))
		case c.Into != 0:
			all = append(all, fmt.Sprintf("%d into %d", id, c.Into))
		default:
			all = append(all, fmt.Sprintf("%d %v", id, c.Outcome))
		}
	}
	return strings.Join(all, ", ")
}

func TestResyncDecidesRecordsThatOutliveLinger(t *testing.T) {
	type snapshots = map[string][]string
	const (
		talking   = "connected calling=55 called=A parties=55:connected,A:connected"
		linked    = "A: Delivered x/A calling=55 called=A linkage=L\nA: Established x/A calling=55 called=A linkage=L"
		anonymous = "A: Delivered x/A\nA: Established x/A"
		consulted = answeredByA + "A: Held x/A\nA: Originated y/A calling=A called=B\nB: Delivered y/B calling=A called=B\nB: Established y/B calling=A called=B"
	)
	for name, c := range map[string]struct {
		before, after string // events before the outage, and between the claim and the snapshots
		calls         snapshots
		want          string
	}{
		"same ID":                    {answeredByA, "", snapshots{"A": {"x:" + talking}}, "1 into 2, 2 from 55"},
		"new ID":                     {answeredByA, "", snapshots{"A": {"n:" + talking}}, "1 into 2, 2 from 55"},
		"snapshot names no party":    {answeredByA, "", snapshots{"A": {"x:connected"}}, "1 into 2, 2 from 55"},
		"no party and a new ID":      {anonymous, "", snapshots{"A": {"n:connected"}}, "1 ANSWERED, 2 from "},
		"ended in the outage":        {answeredByA, "", nil, "1 ANSWERED"},
		"stopped ringing":            {"A: Delivered x/A calling=55 called=A", "", nil, "1 UNKNOWN"},
		"another caller has the ID":  {answeredByA, "", snapshots{"A": {"x:connected calling=66 called=A parties=66:connected,A:connected"}}, "1 ANSWERED, 2 from 66"},
		"the caller rings again":     {answeredByA, "", snapshots{"A": {"x:alerting calling=55 called=A parties=55:connected,A:alerting"}}, "1 ANSWERED, 2 from 55"},
		"redial after the outage":    {answeredByA, strings.ReplaceAll(answeredByA, "x/", "n/"), snapshots{"A": {"n:" + talking}}, "1 ANSWERED, 2 from 55"},
		"another linkage ID":         {linked, "", snapshots{"A": {"x:" + talking + " linkage=M"}}, "1 ANSWERED, 2 from 55"},
		"linkage ID at another DN":   {linked, "", snapshots{"C": {"n:connected linkage=L"}}, "1 into 2, 2 from 55"},
		"distributed by a queue":     {"Q: Queued x/Q calling=55 called=Q", "", snapshots{"B": {"n:connected calling=55 called=Q parties=55:connected,B:connected"}}, "1 into 2, 2 from 55"},
		"distributed after the gap":  {"Q: Queued x/Q calling=55 called=Q", "B: Delivered x/B calling=55 called=Q", snapshots{"B": {"x:alerting calling=55 called=Q parties=55:connected,B:alerting"}}, "1 into 2, 2 from 55"},
		"the DN calls another party": {"A: Originated x/A calling=A called=55\nA: Established x/55 calling=A called=55", "", snapshots{"A": {"x:connected calling=A called=66 parties=A:connected,66:connected"}}, "1 ANSWERED, 2 from A"},
		"transferred in the outage":  {consulted, "", snapshots{"B": {"y:connected calling=A called=B parties=55:connected,B:connected"}}, "1 into 3, 2 into 3, 3 from 55"},
	} {
		t.Run(name, func(t *testing.T) {
			r := subscribed(t)
			say(r, c.before)
			live := records(r)
			r.Down().Pass(links.DefaultLinger).WantCalls("").Pass(state.Hour)
			fsmtest.CheckRestored(t, r.M)
			r.Claim("one")
			if got := records(r); got != live {
				t.Fatalf("before the resync: %s, want %s", got, live)
			}
			say(r, c.after)
			if resync(r, c.calls); records(r) != c.want {
				t.Errorf("got %s, want %s", records(r), c.want)
			}
			all := events(r)
			if strings.Count(all, "1:ended") != 1 || strings.Count(all, "gap") != 1 || !strings.HasSuffix(all, "0:gap") {
				t.Errorf("events: %s", all)
			}
			if old, _ := r.M.View().CallRecord("pbx", 1); !old.Gap || old.Into == 0 && old.TalkMs > state.Minute {
				t.Errorf("record: %v", old)
			}
			if r.Pass(5 * state.Hour); events(r) != all {
				t.Errorf("later events: %s", strings.TrimPrefix(events(r), all))
			}
		})
	}
}

func TestSuspendedRecordEndsUnknownAfterFourHours(t *testing.T) {
	r := subscribed(t)
	say(r, answeredByA)
	r.Down().Pass(links.DefaultLinger).Pass(4*state.Hour - 1)
	if got := records(r); got != "1 from 55" {
		t.Errorf("within the limit: %s", got)
	}
	r.Pass(1)
	if c, _ := r.M.View().CallRecord("pbx", 1); records(r) != "1 UNKNOWN" || c.AnsweredBy != "A" || c.TalkMs != 0 {
		t.Errorf("at the limit: %v", c)
	}
}

func monitor(device, refusal string) *fsmpb.Fact {
	return &fsmpb.Fact{Body: &fsmpb.Fact_Monitor{Monitor: &fsmpb.UpstreamMonitor{Device: device, Up: refusal == "", Category: refusal, Value: "generic"}}}
}

func TestSuspendedRecordWaitsForARefusedMonitor(t *testing.T) {
	r := subscribed(t)
	say(r, answeredByA)
	r.Down().Pass(links.DefaultLinger).Claim("one")
	r.Fact(monitor("A", "operation"))
	resync(r, nil)
	r.Pass(state.Minute).Fact(monitor("A", ""))
	if resync(r, map[string][]string{"A": {"x:connected calling=55 called=A"}}); records(r) != "1 into 2, 2 from 55" {
		t.Errorf("got %s", records(r))
	}
}

func TestUnmatchedRecordsEndInBatchesBeforeTheGap(t *testing.T) {
	r := subscribed(t)
	const n = state.BatchLimit + 10
	for i := range n {
		r.Say(fmt.Sprintf("Q: Queued x%d/Q calling=55%[1]d called=Q", i))
	}
	r.Down().Pass(links.DefaultLinger).Claim("one")
	resync(r, nil)
	if all := events(r); strings.Count(all, "ended") != n || strings.Count(all, "gap") != 1 || !strings.HasSuffix(all, "0:gap") {
		t.Errorf("%d ended; the events end with %s", strings.Count(all, "ended"), all[len(all)-50:])
	}
}

func TestGapIsReportedOnce(t *testing.T) {
	for name, c := range map[string]struct {
		pace    int64
		devices []string // that get a snapshot
	}{
		"fast resync":    {0, allDevices},
		"slow resync":    {20 * state.Second, allDevices},
		"stalled resync": {state.Second, allDevices[:2]},
	} {
		t.Run(name, func(t *testing.T) {
			r := subscribed(t)
			r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Lost{Lost: &fsmpb.EventsLost{Missed: true}}})
			for _, device := range c.devices {
				r.Pass(c.pace).Snapshot(device, r.Ordinal)
			}
			if got := events(r); got != "" {
				t.Errorf("during the resync: %s", got)
			}
			if r.Pass(state.Second); slices.Equal(c.devices, allDevices) != (events(r) == "0:gap") {
				t.Errorf("a second later: %s", events(r))
			}
			if r.Pass(30 * state.Second).Pass(30 * state.Second); events(r) != "0:gap" {
				t.Errorf("a minute later: %s", events(r))
			}
		})
	}
}

func TestLevel12EndsRecordsWithLinger(t *testing.T) {
	r := subscribed(t)
	r.Raise(12)
	say(r, answeredByA)
	if r.Down().Pass(links.DefaultLinger); records(r) != "1 ANSWERED" {
		t.Errorf("got %s", records(r))
	}
}
