package e2e

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/apps/appevent"
	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/holdline/holdline/transport/api"
)

// archivePage has linkctl archive store a page, and returns its output.
func archivePage(t *testing.T, db *postgres, page report.ArchivePage) string {
	out, _ := pageArchiver(t, db, page, "--once").CombinedOutput()
	return string(out)
}

// pageArchiver returns a linkctl archive whose cluster has one page.
func pageArchiver(t *testing.T, db *postgres, page report.ArchivePage, args ...string) *exec.Cmd {
	page.Calls, page.Gaps = append([]*appevent.Call{}, page.Calls...), append([]report.Gap{}, page.Gaps...)
	page.AgentChanges, page.Cursor = append([]*appevent.Event{}, page.AgentChanges...), rand.Text()
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/v1/archive/records" {
			_ = json.NewEncoder(w).Encode(page)
		} else {
			_, _ = io.WriteString(w, `{"switches": ["pbx"]}`)
		}
	}))
	t.Cleanup(node.Close)
	return archiver(t, db, api.NewToken(nil).String(), []string{node.URL}, args...)
}

func TestArchiveSchema(t *testing.T) {
	db := startPostgres(t)
	for _, test := range []func(*testing.T, *postgres){
		oddTextStaysText, daysFollowTheClocks, missedCallsAndErasure, numbersCompareAsInTheCluster, erasureFindsWhatTheClusterErases,
		viewsNeedNoRightsOnTables, release14Migrates, migrationYieldsToReaders, failedMigrationIsReportedAndContinues, newerSchemaIsRejected,
	} {
		test(t, db)
		db.query(`DROP SCHEMA holdline CASCADE`)
	}
}

func wantArchived(t *testing.T, db *postgres, page report.ArchivePage, want string) {
	t.Helper()
	if got := archivePage(t, db, page); !strings.Contains(got, want) {
		t.Fatalf("linkctl archive printed %q, want %q", got, want)
	}
}

func oddTextStaysText(t *testing.T, db *postgres) {
	const at = "2026-03-01T08:00:00Z"
	long := make([]byte, 8000)
	_, _ = rand.Read(long)
	var page report.ArchivePage
	var want []string
	for i, text := range []string{"'); DROP TABLE calls; --", "a\x00b", `\u0000 \N "{,}" $1 %`, "\xff", "Zoë\t\r\n😀\u2028", "NULL", "007", hex.EncodeToString(long)} {
		page.Calls = append(page.Calls, &appevent.Call{
			ID: fmt.Sprint(i), Began: at, Calling: text, CallingName: text, Called: text, AnsweredBy: text, SwitchCallIDs: []string{text}, Parties: []appevent.Party{{Device: text}},
			Data: map[string]string{text: text}, UserData: []byte(text), Visits: []appevent.Visit{{Queue: text, Entered: at}},
		})
		page.AgentChanges = append(page.AgentChanges, &appevent.Event{ID: fmt.Sprint(i), Time: at, Agent: &appevent.Agent{DN: text, Agent: text, Reason: text}})
		want = append(want, fmt.Sprintf("%x|%x|t", strings.NewReplacer("\x00", "\uFFFD", "\xff", "\uFFFD").Replace(text), text))
	}
	wantArchived(t, db, page, "8 new calls")
	wantArchived(t, db, page, "0 new calls")
	db.want(`SELECT encode(convert_to(calling, 'UTF8'), 'hex'), encode(user_data, 'hex'),
		calling = ALL (ARRAY[calling_name, switch_call_ids[1], data->>calling, v.queue, a.reason])
		FROM holdline.calls c JOIN holdline.visits v ON call_id = c.id JOIN holdline.agent_changes a ON a.id = c.id::text ORDER BY c.id`, want...)
	db.want(`SELECT holdline.store_page('pbx', 'an older cursor', '{}') IS NULL`, "t")
}

// In Berlin, 25 October 2026 has 25 hours, from 22:00 UTC on the 24th.
func daysFollowTheClocks(t *testing.T, db *postgres) {
	hour := func(n int) int64 { return time.Date(2026, 10, 24, 22+n, 0, 0, 0, time.UTC).UnixMilli() }
	page := report.ArchivePage{Until: appevent.Time(hour(100)), Gaps: []report.Gap{
		{Reason: "outage", FromMS: hour(-3), ToMS: hour(-2)}, {Reason: "agent_overrun", FromMS: hour(27), ToMS: hour(28)},
	}}
	for i, n := range []int{-1, 0, 24, 25} {
		visit := appevent.Visit{Queue: "7000", Entered: appevent.Time(hour(n)), Result: "answered", Agent: "eva", WaitMS: int64(19_999 + i)}
		page.Calls = append(page.Calls, &appevent.Call{ID: fmt.Sprint(i), Began: visit.Entered, Visits: []appevent.Visit{visit}})
	}
	for i, c := range []struct {
		hour         int
		group, state string
	}{{-1, "a", "ready"}, {1, "b", "ready"}, {2, "b", "busy"}, {4, "b", "wrap_up"}, {4, "b", "logged_off"}, {22, "a", "not_ready"}} {
		page.AgentChanges = append(page.AgentChanges, &appevent.Event{ID: fmt.Sprint(i), Time: appevent.Time(hour(c.hour)), Agent: &appevent.Agent{DN: "1001", Agent: "eva", Group: c.group, State: c.state}})
	}
	wantArchived(t, db, page, "4 new calls")
	const berlin = `SET TIME ZONE 'Europe/Berlin'; `
	db.want(berlin+`SELECT day, offered, service_level, average_wait_ms, complete FROM holdline.queues_by_day ORDER BY day`,
		"2026-10-24|1|1|19999|f", "2026-10-25|2|0.5|20000|t", "2026-10-26|1|0|20002|t")
	db.want(`SET holdline.threshold_ms = 30000; SELECT sum(answered_in_time) FROM holdline.queues_by_day`, "4")
	db.want(berlin+`SELECT day, answered, logged_on_ms/3600000, ready_ms/3600000, busy_ms/3600000, wrap_up_ms, not_ready_ms/3600000, complete FROM holdline.agents_by_day ORDER BY day`,
		"2026-10-24|1|1|1|0|0|0|f", "2026-10-25|2|25|20|2|0|3|t", "2026-10-26|1|2|0|0|0|2|f")
}

func missedCallsAndErasure(t *testing.T, db *postgres) {
	page := report.ArchivePage{Calls: []*appevent.Call{
		{Direction: "inbound", Outcome: "abandoned", Calling: "+49301234567"},
		{Direction: "inbound", Outcome: "abandoned", Calling: "+49401234567"},
		{Direction: "outbound", Outcome: "answered", Calling: "1001", Called: "90301234567", AnsweredBy: "90301234567"},
		{Direction: "inbound", Outcome: "no_answer", Calling: "030 1234567"},
		{Direction: "internal", Outcome: "busy", Data: map[string]string{"note": "call 0301234567 back"}},
	}}
	for i, c := range page.Calls {
		c.ID, c.Began, c.Parties = fmt.Sprint(i+1), appevent.Time(int64(i+1)), []appevent.Party{}
		c.Visits = []appevent.Visit{{Entered: c.Began}}
	}
	wantArchived(t, db, page, "5 new calls")
	db.want(`SELECT id, called_back IS NOT NULL FROM holdline.missed_calls ORDER BY id`, "1|t", "2|f", "4|f")
	db.query(`DELETE FROM holdline.calls WHERE (id, switch) IN (SELECT id, switch FROM holdline.calls_with('+49301234567'))`)
	db.want(`SELECT id FROM holdline.calls UNION SELECT call_id FROM holdline.visits`, "2")
}

func viewsNeedNoRightsOnTables(t *testing.T, db *postgres) {
	wantArchived(t, db, report.ArchivePage{}, "0 new calls")
	db.fill(0, 2, 20, 2)
	db.query(`CREATE ROLE views; GRANT USAGE ON SCHEMA holdline TO views;
		GRANT SELECT ON holdline.queues_by_day, holdline.agents_by_day, holdline.missed_calls TO views`)
	db.want(`SET ROLE views; `+dailyViews, db.query(dailyViews))
}

const dailyViews = `SET TIME ZONE 'America/New_York';
	SELECT * FROM holdline.queues_by_day ORDER BY 1, 2, 3; SELECT * FROM holdline.agents_by_day ORDER BY 1, 2, 3; SELECT * FROM holdline.missed_calls ORDER BY 1;`

func newerSchemaIsRejected(t *testing.T, db *postgres) {
	wantArchived(t, db, report.ArchivePage{}, "0 new calls")
	db.query(`UPDATE holdline.migrations SET revision = 999`)
	wantArchived(t, db, report.ArchivePage{}, "0 new calls")
	db.query(`INSERT INTO holdline.migrations VALUES (1000)`)
	wantArchived(t, db, report.ArchivePage{}, "upgrade linkctl")
}
