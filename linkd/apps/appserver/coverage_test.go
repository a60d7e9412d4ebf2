package appserver

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/fsm"
	"github.com/holdline/holdline/fsm/fsmpb"
	"github.com/holdline/holdline/linkd/apps/report"
)

func TestReportsAdmitOutagesAndMissingRecords(t *testing.T) {
	inBubble(t, func(r *rig) {
		everywhere := func(period string, complete bool, parts ...string) {
			t.Helper()
			for _, path := range []string{"queues", "ended-calls"} {
				r.want(r.do("GET /v1/"+path+"?"+period), append(parts, fmt.Sprintf(`"complete":%t`, complete))...)
			}
			r.want(r.send("GET /v1/ended-calls?format=csv&"+period).Header.Get("Holdline-Complete"), fmt.Sprint(complete))
		}
		start := r.now()
		pass(time.Minute)
		r.call("x", "1001")
		lost := r.now()
		everywhere("from="+start, true, `"gaps":[]`)
		everywhere("to=1999-01-01T00:00:00Z", false, `"no_records"`)
		everywhere("from=1999-01-01T00:00:00Z", false, `"no_records"`, `"counted_from":"`+start)
		r.Lose()
		pass(time.Minute)
		everywhere("from="+r.now(), false, `"reason":"outage","from":"`+lost+`"}`)
		r.Claim()
		r.Ready()
		everywhere("from="+start, false, `"from":"`+lost+`","to":"`+r.now())
		everywhere("to="+lost, true)
		everywhere("from="+r.now(), true)
		if series := r.do("GET /v1/queues?interval=1m&from=" + start); strings.Count(series, `"complete":true`) != 2 {
			t.Errorf("want two of three minutes complete in %s", series)
		}
	})
}

func TestDailyBucketsFollowAChangeOfTheClocks(t *testing.T) {
	inBubble(t, func(r *rig) {
		for query, next := range map[string]string{
			"from=2026-03-28T23:00:00Z&to=2026-03-31T00:00:00Z&time_zone=Europe/Berlin":    "2026-03-29T22",
			"from=2026-10-24T22:00:00Z&to=2026-10-27T00:00:00Z&time_zone=Europe/Berlin":    "2026-10-25T23",
			"from=2024-09-07T04:00:00Z&to=2024-09-10T00:00:00Z&time_zone=America/Santiago": "2024-09-08T04",
			"from=2026-03-28T23:00:00Z&to=2026-03-31T00:00:00Z":                            "2026-03-29T23",
		} {
			r.want(r.do("GET /v1/queues?interval=1d&"+query), `{"from":"`+next)
		}
		r.want(r.do("GET /v1/queues?time_zone=Berlin"), "400", "IANA")
	})
}

func TestCSVWithoutALimitHasEveryCall(t *testing.T) {
	inBubble(t, func(r *rig) {
		for i := range maxEnded + 5 {
			r.call(fmt.Sprint(i), "1001")
		}
		rows := strings.Split(r.do("GET /v1/ended-calls?format=csv"), "\n")[1:]
		for i, row := range rows {
			if !strings.HasPrefix(row, fmt.Sprint(i+1, ",")) || len(rows) != maxEnded+5 {
				t.Fatalf("row %d of %d is %s", i+1, len(rows), row)
			}
		}
	})
}

func TestArchiveReadsEachRecordOnceAndLearnsOfAnOverrun(t *testing.T) {
	inBubble(t, func(r *rig) {
		archive := r.client(&fsm.Client{Name: "db", May: []string{"archive"}})
		r.want(r.do("GET /v1/archive/records", r.client(&fsm.Client{Name: "crm"})), "403")
		r.want(r.do("GET /v1/archive/records"), "401")
		r.want(r.do("GET /v1/archive/records?after=1-2", archive), "400")
		r.Must(&fsmpb.Command{Kind: &fsmpb.Command_PutSettings{PutSettings: &fsmpb.PutSettings{Settings: &fsmpb.Settings{CallRecords: 2}}}})
		cursor := ""
		next := func(calls int, want string) {
			t.Helper()
			for range calls {
				pass(time.Second)
				r.call(fmt.Sprint(r.Ordinal), "1001")
			}
			var page report.ArchivePage
			_ = json.NewDecoder(r.send("GET /v1/archive/records?after="+cursor, archive).Body).Decode(&page)
			var got []string
			for _, c := range page.Calls {
				got = append(got, c.ID)
			}
			for _, e := range page.AgentChanges {
				got = append(got, e.Agent.State)
			}
			for _, g := range page.Gaps {
				got = append(got, g.Reason)
			}
			cursor = page.Cursor
			if fmt.Sprint(got) != want {
				t.Errorf("the page has %v, want %s", got, want)
			}
		}
		next(1, "[1 no_records agent_overrun]")
		next(3, "[3 4 overrun]")
		r.want(r.do(`PUT /v1/archive/cursor {"backlog":1000,"cursor":"`+cursor+`"}`, archive), "200")
		r.Fact(&fsmpb.Fact{Body: &fsmpb.Fact_Agent{Agent: &fsmpb.AgentEvent{Type: fsmpb.EventType_AGENT_READY_EVENT, Device: "1002"}}})
		next(3, "[5 6 7 ready]")
		next(0, "[]")
	})
}

func TestArchiveUntilStopsAtALiveVisit(t *testing.T) {
	inBubble(t, func(r *rig) {
		archive := r.client(&fsm.Client{Name: "db", May: []string{"archive"}})
		entered := r.now()
		r.addQueues("7000")
		r.event(fsmpb.EventType_QUEUED, "waits", "7000")
		pass(time.Minute)
		r.call("x", "1001")
		r.want(r.do("GET /v1/archive/records", archive), `"until":"`+entered)
	})
}

func TestArchiveGetsNoOutageForTimeReadFromAnEarlierCluster(t *testing.T) {
	inBubble(t, func(r *rig) {
		archive := r.client(&fsm.Client{Name: "db", May: []string{"archive"}})
		r.call("x", "1001")
		r.Lose()
		r.expire(time.Minute)
		read := r.now()
		page := report.ArchivePage{Cursor: fmt.Sprintf("1-0-%[1]d.1-0-%[1]d.%[1]d-0", time.Now().UnixMilli())}
		for range 2 {
			pass(time.Minute)
			request := "GET /v1/archive/records?after=" + page.Cursor
			r.want(r.do(request, archive), `"reason":"outage","from":"`+read)
			_ = json.NewDecoder(r.send(request, archive).Body).Decode(&page)
		}
	})
}
