package archive

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// migrations has one file for each version of the schema, in the order of their names. The result of
// a released file never changes.
//
//go:embed schema/*.sql
var migrations embed.FS

// lastBreaking is the last migration that an earlier archive could not work with. An archive stops at a
// version that it does not know, so later migrations are recorded only as a revision of this one.
const lastBreaking = 2

const (
	migrationLock = 0x686f6c646c696e65 // "holdline"

	// stepMark starts a line that begins a step of a migration, and ends in the step's relation.
	stepMark = "\n-- Step that locks "

	// firstLockWait bounds a step's first wait for its relation, during which new queries queue behind it.
	// The wait doubles, so that overlapping queries cannot hold the step off for ever.
	firstLockWait = 500 * time.Millisecond
	// maxLockWait is how long other sessions can hold up a step before the migration fails.
	maxLockWait = 5 * time.Minute
)

// A step is one transaction of a migration. It locks readers out of at most one relation, so it cannot
// deadlock with them, in whichever order they take their locks. An interrupted migration starts again
// with its first step, so all steps but the last must be repeatable.
//
// A plain CREATE INDEX blocks only writers. CONCURRENTLY would need a session, which a pooler may not keep.
type step struct {
	migration int // its file's number
	sql       string
	relation  string // that it locks exclusively; empty: none
	isLast    bool
}

// migrationError is the failure of a step.
type migrationError struct{ error }

func (e migrationError) Unwrap() error { return e.error }

func isMigrationError(err error) bool {
	_, ok := errors.AsType[migrationError](err)
	return ok
}

func stepsOf(file string, number int) []step {
	text, _ := migrations.ReadFile(file) // it is embedded
	parts := strings.Split(string(text), stepMark)
	steps := []step{{migration: number, sql: parts[0]}}
	for _, part := range parts[1:] {
		relation, sql, _ := strings.Cut(part, "\n")
		steps = append(steps, step{migration: number, sql: sql, relation: strings.TrimSpace(relation)})
	}
	steps[len(steps)-1].isLast = true
	return steps
}

// migrate applies the migrations that the database lacks.
func (d *database) migrate(ctx context.Context) error {
	var version, applied int
	err := d.transact(ctx, func(tx pgx.Tx) (err error) {
		version, applied, err = lockVersion(ctx, tx)
		return err
	})
	if err != nil {
		return err
	}
	files, _ := fs.Glob(migrations, "schema/*.sql") // the pattern is valid
	if version > len(files) {
		return setupError{fmt.Errorf("the schema has version %d, and this release knows %d: upgrade linkctl", version, len(files))}
	}
	if 0 < applied && applied < len(files) {
		d.log.Info("migrating the schema: this takes minutes in a large database", "from", applied, "to", len(files))
	}
	for ; applied < len(files); applied++ {
		for _, s := range stepsOf(files[applied], applied+1) {
			if err := d.complete(ctx, s); err != nil {
				return migrationError{fmt.Errorf("apply %s: %w", files[applied], err)}
			}
		}
	}
	return nil
}

func (d *database) transact(ctx context.Context, f func(pgx.Tx) error) error {
	return pgx.BeginTxFunc(ctx, d.conn, pgx.TxOptions{IsoLevel: pgx.ReadCommitted}, f)
}

// complete applies a step, and repeats it while readers hold its relation.
func (d *database) complete(ctx context.Context, s step) error {
	if s.relation == "" {
		return d.transact(ctx, func(tx pgx.Tx) error { return s.apply(ctx, tx, maxLockWait) })
	}
	deadline := time.Now().Add(maxLockWait)
	for wait := firstLockWait; ; wait *= 2 {
		err := d.transact(ctx, func(tx pgx.Tx) error { return s.apply(ctx, tx, wait) })
		if !isLockTimeout(err) || time.Now().After(deadline) {
			return err
		}
		if err := d.awaitReaders(ctx, s.relation, deadline); err != nil {
			return err
		}
	}
}

func isLockTimeout(err error) bool {
	e, ok := errors.AsType[*pgconn.PgError](err)
	return ok && e.Code == "55P03"
}

// awaitReaders waits for the transactions that hold a relation now. It requests no lock, so a long report
// delays the migration but no other query.
func (d *database) awaitReaders(ctx context.Context, relation string, deadline time.Time) error {
	const query = `SELECT array_agg(virtualtransaction), coalesce(string_agg(DISTINCT pid::text, ', '), '') FROM pg_locks
		WHERE granted AND relation = to_regclass($1) AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
			AND ($2::text[] IS NULL OR virtualtransaction = ANY ($2))`
	var readers []string
	for first := true; ; first = false {
		var pids string
		err := d.conn.QueryRow(ctx, query, relation, readers).Scan(&readers, &pids)
		switch {
		case err != nil || len(readers) == 0:
			return err
		case time.Now().After(deadline):
			return fmt.Errorf("%s is still in use after %v: end the transactions of PostgreSQL's processes %s", relation, maxLockWait, pids)
		case first:
			d.log.Warn("schema migration waits for other transactions", "relation", relation, "pids", pids)
		}
		sleep(ctx, pause)
	}
}

// apply runs the step, unless another archive has completed its migration.
func (s step) apply(ctx context.Context, tx pgx.Tx, lockWait time.Duration) error {
	_, applied, err := lockVersion(ctx, tx)
	if err != nil || applied >= s.migration {
		return err
	}
	_, err = tx.Exec(ctx, fmt.Sprintf("SET LOCAL statement_timeout = 0; SET LOCAL lock_timeout = %d", lockWait.Milliseconds()))
	if err != nil {
		return err
	}
	_, err = tx.Exec(ctx, s.sql)
	if err != nil || !s.isLast {
		return err
	}
	record := `INSERT INTO holdline.migrations (version) VALUES ($1)`
	if s.migration > lastBreaking {
		record = `UPDATE holdline.migrations SET revision = $1 WHERE version = (SELECT max(version) FROM holdline.migrations)`
	}
	_, err = tx.Exec(ctx, record, s.migration)
	return err
}

// lockVersion waits for any other archive's migration. It returns the schema's version, and the number of
// migrations that have been applied.
func lockVersion(ctx context.Context, tx pgx.Tx) (version, applied int, err error) {
	_, err = tx.Exec(ctx, `SELECT set_config('idle_in_transaction_session_timeout', '1min', true), pg_advisory_xact_lock($1)`, int64(migrationLock))
	if err != nil {
		return 0, 0, err
	}
	var exists bool
	err = tx.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_tables WHERE schemaname = 'holdline' AND tablename = 'migrations')`).Scan(&exists)
	if exists {
		// A database of 0.14 lacks the column revision.
		const query = `SELECT max(version), max(greatest(version, (to_jsonb(m) ->> 'revision')::integer)) FROM holdline.migrations m`
		err = tx.QueryRow(ctx, query).Scan(&version, &applied)
	}
	return version, applied, err
}
