package e2e

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/holdline/holdline/linkd/apps/report"
)

// fill adds the days from first up to end, counted from 1 January 2025. Each call visits a queue. Agents
// answer nine in ten, with three changes of state each. A customer calls twice.
func (p *postgres) fill(first, end, callsPerDay, agents int) {
	p.query(fmt.Sprintf(`
		CREATE TEMP VIEW made AS
		SELECT n, timestamptz '2025-01-01Z' + n * interval '24 hours' / %[3]d AS at, n %% 10 > 0 AS answered,
			'+4930' || 10000000 + n / 2 * 7919 %% 9999991 AS caller, (7000 + n %% 7)::text AS queue, (1000 + n / 10 %% %[4]d)::text AS dn
		FROM generate_series(%[1]d::bigint * %[3]d, %[2]d::bigint * %[3]d - 1) AS n;
		INSERT INTO holdline.calls (id, switch, began, ended, direction, outcome, calling, calling_withheld, called, queue, answered_by, parties, data)
		SELECT n, 'pbx', at, at + '3 minutes', 'inbound', CASE WHEN answered THEN 'answered' ELSE 'abandoned' END, caller, false, queue, queue,
			CASE WHEN answered THEN dn END, jsonb_build_array(jsonb_build_object('device', caller), jsonb_build_object('device', dn)),
			jsonb_build_object('ticket', 'T' || n)
		FROM made;
		INSERT INTO holdline.visits
		SELECT n, 'pbx', 1, queue, at, CASE WHEN answered THEN 'answered' ELSE 'abandoned' END, n %% 40000, 1000, CASE WHEN answered THEN dn END FROM made;
		INSERT INTO holdline.agent_changes (id, switch, changed, dn, agent, state, unavailable)
		SELECT n || state, 'pbx', at + step * interval '0.5 s', dn, dn, state, false
		FROM made, unnest('{busy, wrap_up, ready}'::text[]) WITH ORDINALITY AS states (state, step) WHERE answered;
		INSERT INTO holdline.progress VALUES ('pbx', '', timestamptz '2025-01-01Z' + %[2]d * interval '24 hours')
		ON CONFLICT (switch) DO UPDATE SET until = excluded.until`, first, end, callsPerDay, agents))
}

// scaledQueries must cost the same however long the history is.
var scaledQueries = []string{
	`SELECT * FROM holdline.queues_by_day WHERE day = '2025-01-02'`,
	`SELECT * FROM holdline.agents_by_day WHERE day = '2025-01-02'`,
	`SELECT * FROM holdline.missed_calls WHERE began >= '2025-01-02' AND began < '2025-01-03'`,
	`SELECT * FROM holdline.calls_with('03010007919')`,
}

// cost is what one run of a query takes.
type cost struct {
	rows, blocks int
	cpuMS        float64 // of the server, with planning
}

var cpuSeconds = regexp.MustCompile(`([0-9.]+) s user, ([0-9.]+) s system`)

// measure runs a query once to count its rows and blocks, and then several times for its CPU time.
func (p *postgres) measure(query string) cost {
	const runs = 5
	var explained [1]struct {
		Plan struct {
			Rows float64 `json:"Actual Rows"`
			Hit  int     `json:"Shared Hit Blocks"`
			Read int     `json:"Shared Read Blocks"`
		}
	}
	if err := json.Unmarshal([]byte(p.query(`SET TIME ZONE UTC; EXPLAIN (ANALYZE, BUFFERS, TIMING OFF, FORMAT JSON) `+query)), &explained); err != nil {
		p.t.Fatal(err)
	}
	out, err := p.command("psql", "-XAtq", "-d", p.url(), "-c", `SET TIME ZONE UTC; SET client_min_messages = log; `+query,
		"-c", `SET log_statement_stats = on`, "-c", strings.Repeat(query+";", runs)).CombinedOutput()
	usage := cpuSeconds.FindStringSubmatch(string(out))
	if err != nil || usage == nil {
		p.t.Fatalf("%s: %v\n%.1000s", query, err, out)
	}
	user, _ := strconv.ParseFloat(usage[1], 64)
	system, _ := strconv.ParseFloat(usage[2], 64)
	plan := explained[0].Plan
	return cost{int(plan.Rows), plan.Hit + plan.Read, (user + system) * 1000 / runs}
}

// TestArchiveQueriesScale compares DAYS of CALLS_PER_DAY with ten times as many days. It counts the blocks
// that each query reads, and checks the time only on an idle machine.
func TestArchiveQueriesScale(t *testing.T) {
	db := startPostgres(t)
	days, callsPerDay := envNumber("DAYS", 6), envNumber("CALLS_PER_DAY", 1000)
	wantArchived(t, db, report.ArchivePage{}, "0 new calls")
	grow := func(first, end int) (costs []cost) {
		db.fill(first, end, callsPerDay, min(500, callsPerDay/80))
		db.query(`VACUUM ANALYZE`)
		t.Logf("%d calls in %s", end*callsPerDay, db.query(`SELECT pg_size_pretty(pg_database_size(current_database()))`))
		for _, query := range scaledQueries {
			costs = append(costs, db.measure(query))
		}
		return costs
	}
	before, after := grow(0, days), grow(days, 10*days)
	for i, query := range scaledQueries {
		small, large := before[i], after[i]
		t.Logf("%s: %d rows; %.1f ms and %d blocks, then %.1f ms and %d blocks", query, small.rows, small.cpuMS, small.blocks, large.cpuMS, large.blocks)
		if small.rows == 0 || large.rows != small.rows {
			t.Errorf("%d rows, then %d", small.rows, large.rows)
		}
		if large.blocks > 2*small.blocks {
			t.Error("ten times the rows cost over twice the blocks")
		}
		if large.cpuMS > 2*small.cpuMS && os.Getenv("HOLDLINE_IDLE") != "" {
			t.Error("ten times the rows cost over twice the time")
		}
	}
}
