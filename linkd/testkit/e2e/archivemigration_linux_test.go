package e2e

import (
	"bufio"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdline/holdline/linkd/apps/report"
	"github.com/jackc/pgx/v5"
)

// createRelease14 makes a database of 0.14, which had the first two migrations.
func createRelease14(t *testing.T, db *postgres) {
	for _, name := range []string{"001_tables.sql", "002_views.sql"} {
		sql, err := os.ReadFile("../../../ctl/internal/archive/schema/" + name)
		if err != nil {
			t.Fatal(err)
		}
		db.query(string(sql))
	}
	db.fill(64, 70, 200, 5) // the clocks change on the fourth day
	db.query(`INSERT INTO holdline.migrations VALUES (1), (2)`)
}

func release14Migrates(t *testing.T, db *postgres) {
	createRelease14(t, db)
	db.query(`UPDATE holdline.calls SET calling = 'tel:4711', called = NULL, answered_by = '1001' WHERE id = 13001;
		DELETE FROM holdline.agent_changes WHERE dn = '1001' AND changed > '2025-03-07';
		INSERT INTO holdline.gaps VALUES ('pbx', 'agent_overrun', '2025-03-10 12:00Z', '2025-03-10 13:00Z'), ('pbx', 'outage', '2025-03-08 12:00Z', '2025-03-08 13:00Z');
		UPDATE holdline.calls SET called = '912125550101' WHERE id = 13000;
		CREATE VIEW holdline.ours AS SELECT day, offered, holdline.covers(switch, day, ''), holdline.significant(queue) FROM holdline.queues_by_day;
		CREATE MATERIALIZED VIEW holdline.our_agents AS TABLE holdline.agents_by_day;
		CREATE VIEW holdline.our_calls AS SELECT m.* FROM holdline.missed_calls m JOIN holdline.calls_with('7001') c USING (id, switch);
		CREATE ROLE reports; GRANT USAGE ON SCHEMA holdline TO reports; GRANT SELECT ON ALL TABLES IN SCHEMA holdline TO reports`)
	const everything = `SET ROLE reports; ` + dailyViews + `SELECT * FROM holdline.ours ORDER BY 1, 2; SELECT count(*) FROM holdline.our_calls;
		SELECT * FROM holdline.calls ORDER BY 1; SELECT * FROM holdline.visits ORDER BY 1; SELECT * FROM holdline.agent_changes ORDER BY 1`
	before, until := db.query(everything), db.query(`SELECT until FROM holdline.progress`)
	wantArchived(t, db, report.ArchivePage{Until: until}, "migrating the schema")
	db.want(everything, before)
	db.want(`SELECT max(version) FROM holdline.migrations`, "2") // an archive of 0.14 stops at any later one
	db.want(`REFRESH MATERIALIZED VIEW holdline.our_agents; SELECT id FROM holdline.calls_with('+12125550101')`, "13000")
	db.want(`SET enable_seqscan = off; SELECT id FROM holdline.calls WHERE holdline.tail(calling) = '4711' AND answered_by IS NOT NULL`, "13001")
}

// watchArchive starts an archive. await reads its log up to a line with a text.
func watchArchive(t *testing.T, db *postgres) (await func(text string), stop func()) {
	c := pageArchiver(t, db, report.ArchivePage{})
	log, err := c.StderrPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	limit := time.AfterFunc(time.Minute, func() { _ = c.Process.Kill() })
	lines := bufio.NewScanner(log)
	await = func(text string) {
		t.Helper()
		for lines.Scan() {
			t.Log(lines.Text())
			if strings.Contains(lines.Text(), text) {
				return
			}
		}
		t.Fatalf("the archive has not logged %q", text)
	}
	return await, func() {
		limit.Stop()
		_ = c.Process.Kill()
		_ = c.Wait()
	}
}

// session returns a function that runs statements on one connection.
func (p *postgres) session() func(sql string) {
	conn, err := pgx.Connect(p.t.Context(), p.url())
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = conn.Close(p.t.Context()) })
	return func(sql string) {
		p.t.Helper()
		if _, err := conn.Exec(p.t.Context(), sql); err != nil {
			p.t.Fatalf("%s: %v", sql, err)
		}
	}
}

// One reader holds the tables throughout. Others hold a view each, and read all views once the migration
// waits for them.
func migrationYieldsToReaders(t *testing.T, db *postgres) {
	createRelease14(t, db)
	tables := db.session()
	tables(`BEGIN; TABLE holdline.calls; TABLE holdline.visits; TABLE holdline.agent_changes`)
	defer tables(`COMMIT`)
	views := []string{"holdline.missed_calls", "holdline.queues_by_day", "holdline.agents_by_day"}
	readers := make(map[string]func(string))
	for _, view := range views {
		readers[view] = db.session()
		readers[view](`SET jit = off; BEGIN; TABLE ` + view)
	}
	await, stop := watchArchive(t, db)
	defer stop()
	readAll := `SET lock_timeout = 1; SET jit = off; TABLE ` + strings.Join(views, `; TABLE `)
	for _, view := range views {
		await("relation=" + view)
		db.query(readAll)
		readers[view](readAll + `; COMMIT`)
	}
	await("up to date")
}

func failedMigrationIsReportedAndContinues(t *testing.T, db *postgres) {
	createRelease14(t, db)
	db.query(`DROP VIEW holdline.missed_calls; CREATE TABLE holdline.missed_calls ()`)
	await, stop := watchArchive(t, db)
	defer stop()
	await("attempts=2")
	const indexFile = `SELECT pg_relation_filenode('holdline.calls_by_number')`
	built := db.query(indexFile)
	db.query(`DROP TABLE holdline.missed_calls`)
	await("up to date")
	db.want(indexFile, built)
}
